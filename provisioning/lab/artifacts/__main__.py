"""``python -m provisioning.lab.artifacts``: build the programs and images of the lab, or list them."""

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path

from clusterspec.inventory.problem import UserError
from clusterspec.provisioning.lab.artifacts import build, build_display, conda, system

_TOOLS = ("kubectl", "kustomize", "helm")


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line; return 0, or 1 after an error that the user can correct."""
    program = "python -m provisioning.lab.artifacts"
    parser = argparse.ArgumentParser(
        prog=program, description=__doc__, epilog="See `clusterspec lab cache --help`."
    )
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--list", action="store_true", help="list the artifacts without building them")
    choice.add_argument("--only", metavar="NAME", help="build or download the programs of one artifact")
    choice.add_argument(
        "--source", metavar="NAME", help="create the folder in which one Go artifact is built"
    )
    choice.add_argument("--tools", metavar="FOLDER", type=Path, help=f"put {', '.join(_TOOLS)} into a folder")
    choice.add_argument(
        "--system", action="store_true", help="build the lab's Debian system, unless it is cached"
    )
    args = parser.parse_args(arguments)
    try:
        if args.list:
            _print_line("\n".join(map(str, build.status())))
        elif args.only:
            with build_display.show_build_progress(args.only) as progress:
                folder = build.build_artifact(args.only, progress)
            _print_line(str(folder))
        elif args.source:
            _print_line(str(build.prepare_source_folder(args.source)))
        elif args.system:
            with build_display.show_build_progress(system.NAME) as progress:
                build.debian_system(progress)
        elif args.tools:
            _install_tools(args.tools)
        else:
            with build_display.show_build_progress() as progress:
                artifacts = build.ensure(progress)
            _print_line(f"programs in {artifacts.bin}")
    except UserError as problem:
        sys.stderr.write(f"error: {problem}\n")
        return 1
    return 0


def _install_tools(folder: Path) -> None:
    if conda.is_platform_supported():
        conda.install(_TOOLS, folder)
    else:
        _print_line(
            f"{', '.join(_TOOLS)} are pinned for Linux on x86-64; on this machine they are taken from PATH"
        )


def _print_line(line: str) -> None:
    sys.stdout.write(line + "\n")


if __name__ == "__main__":
    sys.exit(main())
