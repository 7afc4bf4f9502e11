"""``clusterspec mcp``: expose the checks to a coding agent over the Model Context Protocol (MCP)."""

import argparse
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.commands import check
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core import extras, paths
from clusterspec.core.suites import INVENTORY
lazy from clusterspec.cli import user_settings
lazy from clusterspec.cli.workflows import mcp_server, mcp_tools
lazy from clusterspec.target import kubeconfig

_SKILL = paths.DEPLOY / "skills/clusterspec/SKILL.md"
_HELP_DETAILS = """\
The agent starts this server and talks to it over standard input and output. The tools are check, verify, backups,
next_node and explain. They only read the cluster, and write only to the folder of saved runs.
The kubeconfig context is fixed when the server starts; no tool can select another cluster."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "mcp",
        "run a read-only MCP server for coding agents",
        _run_mcp,
        *("--kubeconfig", "--context", "--run-dir"),
        more=_HELP_DETAILS,
    )
    parsing.add_checkout(parser)
    parser.add_argument(
        "--accepted",
        type=parsing.parse_path,
        metavar="FILE",
        help=f"a TOML file with [[accepted]] findings, as for check (default: the checkout's {INVENTORY})",
    )
    parser.add_argument(
        "--network", action="store_true", help="let check and verify also request the websites"
    )
    check.add_ca_file(parser)
    check.add_secrets(parser)
    parser.add_argument(
        "--skill", action="store_true", help="print the agent skill file instead of starting the server"
    )
    parser.set_defaults(optional_node=[], operators=[], disable=[], strict=False)


def _run_mcp(args: argparse.Namespace) -> CommandResult:
    if args.skill:
        skill = _SKILL.read_text(encoding="utf-8")
        return CommandResult(skill, {"skill": skill})
    extras.require("mcp")
    if args.output == "json":
        raise Failure("standard output is reserved for MCP: leave out --output")
    if args.ca_file and not args.network:
        raise Failure("--ca-file requires --network")
    folder = (args.repository or Path.cwd()).absolute()
    if not folder.is_dir():
        raise Failure(f"--repository {args.repository} is not a folder")
    has_settings = user_settings.load_settings(args, folder / INVENTORY) != user_settings.UserSettings()
    mcp_server.serve(
        mcp_tools.ServerConfig(
            kubeconfig.find(args.kubeconfig, args.context),
            folder,
            (args.run_dir or paths.default_runs_dir(folder)).absolute(),
            accepted=(args.accepted or folder / INVENTORY).absolute() if has_settings else None,
            network=args.network,
            secrets=args.secrets,
            authorities=args.ca_file and args.ca_file.absolute(),
        )
    )
    return CommandResult()
