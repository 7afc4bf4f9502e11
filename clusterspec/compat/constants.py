"""Backward compatibility: removed constants that ``former.toml`` keeps importable from their old modules."""

from pathlib import Path

# Formerly in `runner.limits`: the directory of recorded test data.
RECORDED = Path("tests/recorded")
# Formerly in `runner.limits`: the expected results of the tests against individual products.
ALONE = Path("tests/products/pins.toml")
# Formerly in `provisioning.lab.artifacts.build_display`: the name of an environment variable.
THEN = "CLUSTERSPEC_THEN"
