"""``python -m provisioning.lab.artifacts``: build the programs and images of the lab, or list them."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.lab.artifacts import build, conda, watching

_TOOLS = ("kubectl", "kustomize", "helm")
_EPILOG = """
To raise the version of a Go module: change it in pins.toml and in the go.mod of its folder, put the hash of the new
version into go.sum, run `go list -mod=mod -deps tool` in the folder that --source lays out, put the sha256 of go.sum
into pins.toml, and build. For a package of conda-forge, change its version, build and sha256 in pins.toml.
CLUSTERSPEC_CACHE moves the cache.
"""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line; return 0, or 1 after an error that the user can correct."""
    program = "python -m provisioning.lab.artifacts"
    parser = argparse.ArgumentParser(prog=program, description=__doc__, epilog=_EPILOG)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--list", action="store_true", help="list the artifacts without building them")
    choice.add_argument("--only", metavar="NAME", help="build or download the programs of one artifact")
    choice.add_argument(
        "--source", metavar="NAME", help="create the folder in which one Go artifact is built"
    )
    choice.add_argument("--save", metavar="FILE", type=Path, help="write the cache to a file; print its hash")
    choice.add_argument("--restore", metavar="FILE", type=Path, help="add a saved cache to this one")
    choice.add_argument("--tools", metavar="FOLDER", type=Path, help=f"put {', '.join(_TOOLS)} into a folder")
    parser.add_argument("--sha256", metavar="HASH", help="with --restore: the hash that the file must have")
    chosen = parser.parse_args(arguments)
    if chosen.sha256 is not None and not chosen.restore:
        parser.error("--sha256 belongs to --restore")
    try:
        if chosen.list:
            _list()
        elif chosen.only:
            with watching.shown(chosen.only) as progress:
                folder = build.only(chosen.only, progress)
            _say(str(folder))
        elif chosen.source:
            _say(str(build.laid_out(chosen.source)))
        elif chosen.save:
            _say(f"{build.save(chosen.save.expanduser())}  {chosen.save}")
        elif chosen.restore:
            _say(f"restored {len(build.restore(chosen.restore.expanduser(), chosen.sha256))} artifacts")
        elif chosen.tools:
            _tools(chosen.tools)
        else:
            with watching.shown() as progress:
                made = build.ensure(progress)
            _say(f"programs in {made.bin}")
    except Problem as problem:
        sys.stderr.write(f"error: {problem}\n")
        return 1
    return 0


def _list() -> None:
    for row in build.status():
        _say(f"{row.name:<22} {row.version:<10} {'cached' if row.cached else 'to build':<9} {row.entry}")


def _tools(folder: Path) -> None:
    if conda.is_served():
        conda.install(_TOOLS, folder)
    else:
        _say(f"{', '.join(_TOOLS)} are pinned for Linux on x86-64; here they are taken from PATH")


def _say(line: str) -> None:
    sys.stdout.write(line + "\n")


if __name__ == "__main__":
    sys.exit(main())
