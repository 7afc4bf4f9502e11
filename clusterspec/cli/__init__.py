"""The ``clusterspec`` command.

Each subcommand is a module of `commands` whose ``add(commands)`` registers it with ``parsing.add_command``. ``--help``
imports all of these modules, so they import the rest of the project lazily.
"""

import argparse
import atexit
import gc
import importlib
import os
import sys
from collections.abc import Sequence

lazy import argcomplete
lazy from argcomplete.shell_integration import shellcode

from clusterspec.cli import output, parsing
from clusterspec.core import paths
lazy from clusterspec.probes.cluster import request_timeout

COMMAND_GROUPS = {
    "for everyday use": ("init", "record", "run", "check", "verify"),
    "that need only a kubeconfig": ("backups", "next_node", "without", "snapshot", "mcp"),
    "that need an inventory, which init writes": ("nightly", "drift", "rebuild", "faults", "proxmox"),
    "that need no cluster": ("decisions", "explain", "report"),
    "that need root, on Linux": ("lab",),
}
"""The subcommand modules as ``--help`` lists them: the everyday ones first, and the others by prerequisite."""
COMMANDS = tuple(name for names in COMMAND_GROUPS.values() for name in names)
_SHELLS = ("bash", "fish", "zsh")
_DESCRIPTION = """\
The executable specification of a self-hosted Kubernetes platform.
It answers four questions:

  Does it come up from nothing?
      clusterspec init --repository=.
      pytest -m bootstrap --target=throwaway
  Do my applications work?
      clusterspec init URL, then record and run
  What is broken?
      clusterspec check
      without a cluster: clusterspec check --snapshot example
  Did my commit break anything?
      before the merge, an upgrade test:
          pytest -m bootstrap --target=throwaway --upgrade-from=origin/main
      after the merge: clusterspec verify"""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run one command line; return its exit status, which is a ``Status``."""
    if "_ARGCOMPLETE" in os.environ:
        argcomplete.autocomplete(parser(), always_complete_options=False)
    if arguments is None:
        # At exit, Python would search everything that is loaded for garbage, which takes a tenth of a short command.
        atexit.register(gc.freeze)
        # Imports create many objects and no garbage. By default, Python would search them after every 700 allocations.
        gc.set_threshold(200_000)
    argv = sys.argv[1:] if arguments is None else list(arguments)
    # Register only the requested subcommand, because registering all of them would dominate short commands.
    requested_modules = [name for name in COMMANDS if argv[:1] == [name.replace("_", "-")]]
    try:
        args = _build_parser(requested_modules or COMMANDS).read(argv)
    except SystemExit as system_exit:
        return int(system_exit.code or 0)
    args.typed = argv  # the original command line, which is saved with the run
    if timeout := getattr(args, "request_timeout", None):
        with request_timeout.override_timeout(timeout):
            return output.run_handler(args.handler, args)
    return output.run_handler(args.handler, args)


def parser() -> parsing.Parser:
    """Build the parser with all subcommands."""
    return _build_parser(COMMANDS)


def _build_parser(modules: Sequence[str]) -> parsing.Parser:
    root_parser = parsing.Parser(
        prog="clusterspec",
        description=_DESCRIPTION,
        epilog=output.format_exit_statuses(),
    )
    root_parser.add_argument("--version", action=_VersionAction, nargs=0, help="print the version")
    root_parser.add_argument(
        "--completion",
        action=_CompletionAction,
        choices=_SHELLS,
        help='print the shell completion script: eval "$(clusterspec --completion bash)"',
    )
    commands = parsing.add_subcommands(root_parser)
    for name in modules:
        importlib.import_module(f"{__name__}.commands.{name}").add(commands)
    parsing.list_in_groups(root_parser, commands, COMMAND_GROUPS)
    return root_parser


class _VersionAction(argparse.Action):
    """Look up the version lazily; argparse's built-in action needs it when the parser is built."""

    def __call__(self, parser: argparse.ArgumentParser, *_: object, **__: object) -> None:
        print(f"clusterspec {paths.version()}")
        parser.exit()


class _CompletionAction(argparse.Action):
    def __call__(  # pyright: ignore[reportIncompatibleMethodOverride]
        self, parser: argparse.ArgumentParser, _namespace: argparse.Namespace, shell: object, *_: object
    ) -> None:
        print(shellcode([parser.prog], shell=str(shell)))
        parser.exit()
