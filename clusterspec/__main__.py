"""``python -m clusterspec``."""

import sys

from clusterspec.cli import main

if __name__ == "__main__":
    sys.exit(main())
