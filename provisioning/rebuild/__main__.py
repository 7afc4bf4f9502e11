"""A legacy alias of ``clusterspec rebuild``. Exit status: 0, or 1 after an error."""

import argparse
import sys
from collections.abc import Sequence

from clusterspec.cli import rebuild
from clusterspec.compat.entries import formerly


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command; return 0, or 1 after an error that the user can correct."""
    parser = argparse.ArgumentParser(prog="python -m provisioning.rebuild", description=__doc__)
    rebuild.add_arguments(parser)
    return formerly(rebuild.rebuild, parser.parse_args(arguments))


if __name__ == "__main__":
    sys.exit(main())
