"""``python -m tests.apiserver.night ARGUMENTS…`` is ``clusterspec nightly`` with only the scenarios of a check.

The others need kubelets and registries.
"""

import sys

from clusterspec import cli
from clusterspec.nightly.profiles import PROFILES

PROFILES["conformance"] = ("-m", "health", "--without-logs")
sys.exit(cli.main(["nightly", *sys.argv[1:]]))
