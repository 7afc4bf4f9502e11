"""A legacy alias of ``clusterspec lab image``. Exit status: 0, or 1 after an error."""

import argparse
import sys
from collections.abc import Sequence

from clusterspec.cli import lab
from clusterspec.compat.entries import formerly


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line; return 0, or 1 after an error that the user can correct."""
    parser = argparse.ArgumentParser(prog="python -m provisioning.image", description=__doc__)
    lab.add_image(parser)
    return formerly(lab.image, parser.parse_args(arguments))


if __name__ == "__main__":
    sys.exit(main())
