"""The `clusterspec` command, whose reports list zot as a substitute. The inventory describes zot as `harbor`."""

import sys

from clusterspec.cli import main
from clusterspec.runner.building import RecordingProvider

if __name__ == "__main__":
    RecordingProvider.stand_ins = lambda _builder: {
        "zot": ("Harbor", "Harbor is not available as a package", "product"),
        "Keycloak": ("authentik", "authentik is not available as a package", "product"),
    }
    sys.exit(main())
