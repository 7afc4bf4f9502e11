"""``clusterspec lab cache``: manage the lab's cached binaries and images."""

import argparse

from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core import extras
lazy from clusterspec.lab.artifacts import build, build_display, system

_HELP_DETAILS = """\
To upgrade a Go module: change it in pins.toml and in the go.mod of its folder, put the hash of the new
version into go.sum, run `go list -mod=mod -deps tool` in the folder that --source lays out, put the sha256 of go.sum
into pins.toml, and build. If Go had to upgrade other modules, go.sum gains thousands of lines: keep only those of the
versions in go.mod. For a conda-forge package, change its version, build and sha256 in pins.toml.
Set CLUSTERSPEC_CACHE to change the location of the cache."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    help_text = "build the programs and images of the lab; list, save or restore them"
    parser = parsing.add_command(commands, "cache", help_text, _run_cache, more=_HELP_DETAILS)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--list", action="store_true", help="list the artifacts without building them")
    choice.add_argument("--only", metavar="NAME", help="build or download the programs of one artifact")
    choice.add_argument("--source", metavar="NAME", help="create the folder in which a Go artifact is built")
    choice.add_argument("--system", action="store_true", help="build only the lab's Debian system")
    choice.add_argument(
        "--save", metavar="FILE", type=parsing.parse_path, help="write the cache to a file; print its hash"
    )
    choice.add_argument(
        "--restore",
        metavar="FILE",
        type=parsing.parse_path,
        help="import a file written by --save into the cache",
    )
    parser.add_argument("--sha256", metavar="HASH", help="with --restore: the hash that the file must have")


def _run_cache(args: argparse.Namespace) -> CommandResult:
    if args.sha256 is not None and not args.restore:
        raise Failure("--sha256 requires --restore")
    extras.require("lab")
    if args.list:
        rows = build.status()
        artifacts = [
            {"name": row.name, "version": row.version, "cached": row.cached, "folder": row.entry}
            for row in rows
        ]
        return CommandResult("\n".join(map(str, rows)), {"artifacts": artifacts})
    if args.save:
        sha256 = build.save(args.save)
        return CommandResult(f"{sha256}  {args.save}", {"file": args.save, "sha256": sha256})
    if args.restore:
        names = build.restore(args.restore, args.sha256)
        return CommandResult(f"restored: {', '.join(names)}", {"restored": names})
    if args.system:
        with build_display.show_build_progress(system.NAME) as progress:
            build.debian_system(progress)
        return CommandResult()
    if args.source:
        folder = build.prepare_source_folder(args.source)
    elif args.only:
        with build_display.show_build_progress(args.only) as progress:
            folder = build.build_artifact(args.only, progress)
    else:
        with build_display.show_build_progress() as progress:
            folder = build.ensure(progress).bin
    return CommandResult(str(folder), {"folder": folder})
