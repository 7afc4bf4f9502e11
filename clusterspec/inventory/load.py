"""Load an inventory from a TOML file, or raise one exception that lists all errors."""

from __future__ import annotations

import codecs
import difflib
import tomllib
from pathlib import Path

from clusterspec.inventory import checks
from clusterspec.inventory.errors import InventoryError, InventoryErrors
from clusterspec.inventory.grammar import keys
from clusterspec.inventory.kinds import Origin
from clusterspec.inventory.model import Inventory
from clusterspec.inventory.read import read

_ALLOWED = "an inventory: a TOML file in UTF-8"
_BYTE_ORDER_MARKS = (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)


def load(path: Path, *, destroyed: bool = False) -> Inventory:
    """Read one inventory. Relative paths in it start at its own folder.

    destroyed: a rebuild may have removed files that it names, such as the kubeconfig.

    Raises:
        InventoryErrors: all errors at once, in the order of the sections in ``inventories/README.md``.

    """
    try:
        return checked(_toml(path), path, destroyed=destroyed)
    except RecursionError:
        raise InventoryErrors(
            [InventoryError(str(path), "", "tables or lists that are nested too deeply", _ALLOWED)]
        ) from None


def checked(document: dict[str, object], path: Path, *, destroyed: bool = False) -> Inventory:
    """Return the inventory of a parsed document that is, or will be, at this path. Raises as `load`."""
    sections, findings = read(document, Origin(path.absolute().parent, destroyed))
    findings += checks.run(sections, findings)
    if not findings:
        return Inventory(**sections)
    order = list(keys(Inventory))
    findings.sort(key=lambda each: order.index(each.section) if each.section in order else -1)
    raise InventoryErrors(InventoryError(str(path), *each) for each in findings)


def _toml(path: Path) -> dict[str, object]:
    allowed = _ALLOWED
    try:
        content = path.read_bytes()
        if content.startswith(_BYTE_ORDER_MARKS):
            found, allowed = "a byte order mark at its start", f"{_ALLOWED}, without a byte order mark"
        else:
            return tomllib.loads(content.decode())
    except tomllib.TOMLDecodeError as error:
        found = f"text that is not TOML ({error})"
    except UnicodeDecodeError:
        found = "text that is not UTF-8"
    except ValueError:  # of int()
        found = "a number with too many digits"
    except IsADirectoryError:
        found = "a folder"
    except FileNotFoundError:
        found, allowed = "no such file", _others(path)
    except OSError as error:
        found = f"a file that cannot be read ({error.strerror})"
    raise InventoryErrors([InventoryError(str(path), "", found, allowed)])


def _others(path: Path) -> str:
    """The other inventories in the folder of a missing one, the most similar name first."""
    names = sorted(each.name for each in path.parent.glob("*.toml")) if path.parent.is_dir() else []
    near = difflib.get_close_matches(path.name, names, n=1)
    rest = [*near, *(name for name in names if name not in near)]
    return ", ".join(rest) if rest else "the path of a TOML file that exists"
