"""Constants that living code no longer has."""

from pathlib import Path

RECORDED = Path("tests/recorded")
ALONE = Path("tests/products/pins.toml")
THEN = "CLUSTERSPEC_THEN"
