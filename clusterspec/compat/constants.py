"""Constants that were removed from their modules."""

from pathlib import Path

RECORDED = Path("tests/recorded")
ALONE = Path("tests/products/pins.toml")
THEN = "CLUSTERSPEC_THEN"
