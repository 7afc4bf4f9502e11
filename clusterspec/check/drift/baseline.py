"""Reads and writes the baseline: the accepted settings against which configuration drift is detected.

The baseline is a JSON file next to the inventory. It contains no secrets and belongs in Git. Settings are grouped by
"source", the system that they are read from, such as Vault, the DNS zone or RBAC.
"""

from collections.abc import Iterable, Mapping
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from pydantic import TypeAdapter, ValidationError

from clusterspec.check.drift.products import SOURCES, ProductAdminAccess
from clusterspec.core import userfiles
from clusterspec.core.state import atomic
from clusterspec.core.state.formats import Format
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.settings.holdings import TRACKED_OBJECTS_KEY
from clusterspec.probes.settings.recorded import Settings
from clusterspec.target.inventory import LeftOut
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.secret import notify_of_secrets
from clusterspec.target.target import Target

SUFFIX = ".settings.json"
FORMAT = Format("file of accepted settings", indented=True)
_ALL_SOURCES = (*SOURCES, TRACKED_OBJECTS_KEY)
_MIN_SECRET_LENGTH = 8
_MAX_FILE_BYTES = 16 * 2**20


@dataclass(frozen=True, slots=True)
class CurrentSettings:
    """The settings that the cluster has now. Sources that the inventory does not configure are omitted.

    Both fields are keyed by source. `unread` holds the error message of each source that could not be read.
    """

    settings: dict[str, Settings] = field(default_factory=dict[str, Settings])
    unread: dict[str, str] = field(default_factory=dict[str, str])


def locate_baseline(inventory: Path) -> Path:
    """Return the path of the baseline file for an inventory."""
    return inventory.with_suffix(SUFFIX)


def read(file: Path) -> dict[str, Settings]:
    """Return the accepted settings by source, or an empty mapping if the file is missing. Raises ``UserError``."""
    if not file.exists():
        return {}
    try:
        document = TypeAdapter(dict[str, object]).validate_json(
            userfiles.read_text(file, limit=_MAX_FILE_BYTES)
        )
        stored = FORMAT.current(document).get("settings")
        return dict(TypeAdapter(dict[str, dict[str, dict[str, str]]]).validate_python(stored))
    except (OSError, ValueError, userfiles.Unreadable) as error:
        reason = (
            f"it holds no accepted settings ({_locate_error(error)})"
            if isinstance(error, ValidationError)
            else error
        )
        advice = "correct or restore the file, or remove it and accept the settings again"
        raise UserError(f"{file} cannot be read: {reason}", advice) from None


def _locate_error(error: ValidationError) -> str:
    """Describe where the file is invalid, so that the user can repair it. Recreating it would accept any drift."""
    first = error.errors()[0]
    if first["type"] == "json_invalid":
        return first["msg"]
    return f"{' / '.join(map(str, first['loc'])) or 'settings'}: {first['msg']}"


def write(file: Path, settings: Mapping[str, Settings]) -> None:
    """Overwrite the baseline file. Raises OSError."""
    atomic.save(file, FORMAT.encode({"settings": settings}))


def read_current_settings(target: Target, sources: Iterable[str] = _ALL_SOURCES) -> CurrentSettings:
    """Read the current settings of all accessible sources. A source that contains a known secret is not recorded."""
    current, secrets = CurrentSettings(), dict[str, str]()
    with ExitStack() as stack, notify_of_secrets(lambda name, value: secrets.update({value: name})):
        products = ProductAdminAccess(
            target, Api(target.kubeconfig, target.vantages["workstation"], recorded=False), stack
        )
        for source in sources:
            try:
                settings = products.settings(source)
            except LeftOut:
                continue
            except CannotObserve as error:
                current.unread[source] = str(error)
                continue
            text = "\n".join(value for fields in settings.values() for value in fields.values())
            if leaked := [
                name for value, name in secrets.items() if len(value) >= _MIN_SECRET_LENGTH and value in text
            ]:
                current.unread[source] = f"a setting contains {leaked[0]}"
            else:
                current.settings[source] = settings
    return current


def accept_first(target: Target, inventory: Path) -> None:
    """Record the settings of a newly built lab cluster as the baseline, for each source that has no baseline yet."""
    accepted = read(file := locate_baseline(inventory))
    if unrecorded_settings := read_current_settings(
        target, (source for source in _ALL_SOURCES if source not in accepted)
    ).settings:
        write(file, {**accepted, **unrecorded_settings})
