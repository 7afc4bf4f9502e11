"""``clusterspec proxmox``: power commands for Proxmox VE machines, for use in an inventory's ``[power]``."""

import argparse
import os

from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure
lazy from clusterspec.target.proxmox import Proxmox
lazy from clusterspec.target.secret import Secret

TOKEN_ENV_VAR = "PROXMOX_VE_API_TOKEN"  # noqa: S105 - not a secret
_HELP_DETAILS = f"""\
`off` is a power cut, not a shutdown. Each action prints the resulting state, `on` or `off`. The API token,
USER@REALM!NAME=SECRET, is read from --token-file or ${TOKEN_ENV_VAR}; it needs VM.Audit and VM.PowerMgmt."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "proxmox",
        "power a Proxmox VE virtual machine on or off, for [power]",
        _run_proxmox,
        more=_HELP_DETAILS,
    )
    parser.add_argument("action", choices=("off", "on", "status"), help="what to do")
    parser.add_argument("machine", metavar="NAME", help="the name of the virtual machine")
    parser.add_argument("--url", required=True, help="the API URL: https://HOST:8006")
    parser.add_argument("--host", required=True, metavar="NAME", help="the name of the host in Proxmox")
    parser.add_argument(
        "--ids",
        required=True,
        type=_parse_ids,
        metavar="ID,…",
        help="the IDs of the VMs that this command may power on or off",
    )
    parser.add_argument(
        "--token-file",
        type=parsing.parse_path,
        metavar="FILE",
        help=f"the file with the API token; default: ${TOKEN_ENV_VAR}",
    )
    parser.add_argument(
        "--roots",
        type=parsing.parse_path,
        metavar="FILE",
        help="the API's CA certificate; default: the system trust store",
    )


def _parse_ids(text: str) -> frozenset[int]:
    try:
        return frozenset(map(int, text.split(",")))
    except ValueError:
        raise argparse.ArgumentTypeError("expected comma-separated numbers") from None


def _run_proxmox(args: argparse.Namespace) -> CommandResult:
    file = args.token_file
    token = (file.read_text("utf-8", "replace") if file else os.environ.get(TOKEN_ENV_VAR, "")).strip()
    if not token:
        raise Failure(
            f"{file} is empty"
            if file
            else f"no Proxmox API token was provided: use --token-file, or set {TOKEN_ENV_VAR}"
        )
    proxmox = Proxmox(args.url, args.host, args.ids, Secret("proxmox", token), args.roots)
    if args.action == "status":
        power = "on" if proxmox.is_on(args.machine) else "off"
    else:
        power = args.action
        proxmox.switch(args.machine, on=power == "on")
    return CommandResult(power, {"machine": args.machine, "power": power})
