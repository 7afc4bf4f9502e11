"""``clusterspec check``: check a cluster's health without an inventory."""

import argparse
import re

from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core.suites import INVENTORY
lazy from clusterspec.cli import attempt, user_settings
lazy from clusterspec.cli.results import check_result, rules
lazy from clusterspec.cli.user_settings import UserSettings
lazy from clusterspec.cli.workflows import live, offline

_LIVE_ONLY_OPTIONS = ("kubeconfig", "context", "network", "secrets", "no_logs")
WEBSITES, ALL = "websites", "all"
_HELP_DETAILS = """\
The check changes nothing, reads no Secret values, and without --network connects only to the API server.
It needs only the get and list permissions, and reports which resources it was not allowed to read.
A problem makes the result red. A warning is based only on a log or a heuristic, and is red only with --strict."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "check",
        "report what is broken in a cluster, and why; needs only a kubeconfig",
        _run_check,
        *("--kubeconfig", "--context", "--run-dir"),
        more=_HELP_DETAILS,
    )
    add_scope(parser)
    parser.add_argument(
        "--snapshot",
        type=parsing.parse_path,
        metavar="FILE",
        help="check a file instead of the cluster: output of `clusterspec snapshot`, JSON or YAML from `kubectl get`, "
        "or a support bundle; `example` selects a bundled snapshot with three faults",
    )
    add_expectations(parser)
    parser.add_argument("--rules", action="store_true", help="list the rules and exit")
    add_levels(parser)
    add_verbosity(parser)
    add_network(parser, "all read-only scenarios that apply")


def add_network(parser: argparse.ArgumentParser, scenarios: str) -> None:
    """Add ``--network`` and ``--ca-file``. ``scenarios`` describes the scenarios for the help text."""
    parser.add_argument(
        "--network",
        nargs="?",
        const=ALL,
        choices=(ALL, WEBSITES),
        help=f"also request the published hosts and their login pages, read the firing alerts, and run {scenarios}, "
        f"which connect to nodes and name servers; --network={WEBSITES} skips the scenarios",
    )
    add_ca_file(parser)


def add_expectations(parser: argparse.ArgumentParser) -> None:
    """Add the options with which the user declares that a state is intended."""
    parser.add_argument(
        "--accepted",
        type=parsing.parse_path,
        metavar="FILE",
        help=f"a TOML file, such as an inventory, with [[accepted]] findings to ignore (default: {INVENTORY})",
    )
    parser.add_argument(
        "--optional-node",
        action="append",
        default=[],
        metavar="NODE",
        help="a node that may be offline: laptop-*, label:KEY=VALUE or taint:KEY (repeatable)",
    )
    parser.add_argument(
        "--operators",
        action="append",
        default=[],
        type=parsing.parse_path,
        metavar="FILE",
        help="a file that describes which status fields report an operator's health (repeatable)",
    )


def add_ca_file(parser: argparse.ArgumentParser) -> None:
    """Declare ``--ca-file``."""
    parser.add_argument(
        "--ca-file",
        type=parsing.parse_path,
        metavar="FILE",
        help="with --network: a PEM file of CA certificates to trust in addition to the system's",
    )


def add_levels(parser: argparse.ArgumentParser) -> None:
    """Add the options that control which findings fail the check."""
    parser.add_argument("--strict", action="store_true", help="treat warnings as problems")
    parser.add_argument(
        "--disable", action="append", default=[], metavar="REASON", help="disable this rule (repeatable)"
    )


def add_verbosity(parser: argparse.ArgumentParser) -> None:
    """Add the options that control the level of detail of the output."""
    parser.add_argument("-v", "--verbose", action="store_true", help="print full messages and evidence")
    parser.add_argument("--short", action="store_true", help="print JSON with only the causes and next steps")


def add_scope(parser: argparse.ArgumentParser, secrets: str = "referenced") -> None:
    """Add the options that limit what is read. ``secrets`` is the default shown in the help."""
    namespace_group = parser.add_mutually_exclusive_group()
    namespace_group.add_argument(
        "-n", "--namespace", type=_parse_namespace, metavar="NAME", help="limit the command to this namespace"
    )
    namespace_group.add_argument(
        "-A", "--all-namespaces", action="store_true", help="all namespaces that you may read (the default)"
    )
    add_secrets(parser, secrets)
    parser.add_argument("--no-logs", action="store_true", help="do not read container logs")


def add_secrets(parser: argparse.ArgumentParser, default: str = "referenced") -> None:
    """Add the option that limits what is read from Secrets. ``default`` is only shown in the help."""
    parser.add_argument(
        "--secrets",
        choices=("none", "names", "referenced", "keys"),
        help="read the keys of all Secrets, or of the referenced ones, and discard the values; with `none` or "
        f"`names`, the result does without them (default: {default})",
    )


def _parse_namespace(text: str) -> str:
    if not re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", text):
        raise argparse.ArgumentTypeError(
            f"the namespace {text!r} is not a name of lower-case letters, digits and hyphens"
        )
    return text


def _run_check(args: argparse.Namespace) -> CommandResult:
    if args.network == ALL and args.namespace:
        raise Failure(
            f"--network checks the whole cluster: leave out --namespace, or use --network={WEBSITES}"
        )
    if args.ca_file and not args.network:
        raise Failure("--ca-file requires --network")
    if args.snapshot and (options := [name for name in _LIVE_ONLY_OPTIONS if getattr(args, name)]):
        raise Failure(f"--snapshot cannot be combined with --{options[0].replace('_', '-')}")
    if args.rules or (args.snapshot and not args.run_dir):  # these save no run
        return _check(args)
    with attempt.record_attempt(args, attempt.name_check_target(args)):
        return _check(args)


def _check(args: argparse.Namespace) -> CommandResult:
    settings = user_settings.load_settings(args)
    if args.rules:
        return rules.list_rules(settings.expectations)
    if args.network == ALL:
        return live.check_with_network(args, settings)
    with check_result.without_garbage_collection():
        return _check_objects(args, settings)


def _check_objects(args: argparse.Namespace, settings: UserSettings) -> CommandResult:
    if args.snapshot:
        return offline.check_snapshot(
            args.snapshot, args.namespace or "", settings.accepted, settings.expectations, args
        )
    return live.check_cluster(args, settings)
