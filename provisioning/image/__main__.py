"""``python -m provisioning.image``: build the OCI image of the suite, and push it to a registry."""

from __future__ import annotations

import argparse
import subprocess
import sys
from collections.abc import Sequence

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.image import build
from clusterspec.provisioning.lab.artifacts.progress import Console


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line; return 0, or 1 after an error that the user can correct."""
    parser = argparse.ArgumentParser(prog="python -m provisioning.image", description=__doc__)
    parser.add_argument(
        "--push",
        metavar="REGISTRY/NAME:TAG",
        help="push it there, with the credentials of `skopeo login REGISTRY`",
    )
    chosen = parser.parse_args(arguments)
    try:
        made = build.build(Console())
    except Problem as problem:
        sys.stderr.write(f"error: {problem}\n")
        return 1
    print(f"image   oci:{made.layout}:{build.TAG}\ndigest  {made.digest}\nsize    {made.size / 1e6:.0f} MB")
    if chosen.push:
        copy = ["skopeo", "copy", f"oci:{made.layout}:{build.TAG}", f"docker://{chosen.push}"]
        return subprocess.run(copy, check=False).returncode
    return 0


if __name__ == "__main__":
    sys.exit(main())
