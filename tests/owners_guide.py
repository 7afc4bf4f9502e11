"""The commands and settings of docs/bootstrap/reference-platform.md, as a reader would copy them."""

import re
import tomllib

from clusterspec.core import paths

PAGE = (paths.ROOT / "docs/bootstrap/reference-platform.md").read_text(encoding="utf-8")
BLOCKS = re.findall(r"(?ms)^```(\w*)\n(.*?)^```", PAGE)
COMMANDS = [line for language, text in BLOCKS if language == "sh" for line in text.splitlines()]
(SETTINGS,) = (tomllib.loads(text) for language, text in BLOCKS if language != "sh")


def add_settings(inventory):
    """Return a parsed inventory with the keys that the page tells the reader to add."""
    return inventory | {table: inventory.get(table, {}) | keys for table, keys in SETTINGS.items()}
