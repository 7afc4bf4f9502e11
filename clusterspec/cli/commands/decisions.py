"""``clusterspec decisions``: run the repository checks on a GitOps repository."""

import argparse
import contextlib
import signal
import threading
from collections.abc import Generator
from dataclasses import replace
from pathlib import Path

from clusterspec.cli import garbage, parsing
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core import extras
lazy from clusterspec.bootstrap.repository import baseline, checking, settings, stored, waivers
lazy from clusterspec.bootstrap.repository.against import comparing, revision
lazy from clusterspec.bootstrap.repository.audit import Audit
lazy from clusterspec.bootstrap.repository.checking import AuditConfig
lazy from clusterspec.bootstrap.repository.decision import discover
lazy from clusterspec.bootstrap.repository.reading import programs
lazy from clusterspec.bootstrap.repository.waivers import UNREAD_RULE
lazy from clusterspec.cli.results import decisions_output
lazy from clusterspec.target.inventory.load import enables_conventions
lazy from clusterspec.target.resources import process_locks

_HELP_DETAILS = """\
Findings are printed as `path:line: rule message`; `clusterspec explain RULE` says why a rule exists.
The exit status is 1 for a violation, and 2 if there is none but something could not be read or checked.
A warning affects the exit status only if --enable names its rule or --against shows that it is new.
On first use, --write-baseline accepts the existing findings, so that only new findings fail.
In a pull request, --against origin/main needs no baseline."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    help_text = "check a GitOps repository for faults that break a deployment or a bootstrap"
    parser = parsing.add_command(commands, "decisions", help_text, _run_decisions, more=_HELP_DETAILS)
    parser.add_argument(
        "repository",
        nargs="?",
        type=parsing.parse_path,
        default=Path(),
        metavar="FOLDER",
        help="the checkout (default: .)",
    )
    parsing.add_shared_option(
        parser,
        "--inventory",
        help="with cluster.conventions, this file enables the reference platform's rules (default: inventory.toml)",
    )
    parser.add_argument(
        "--rules", action="store_true", help="list the rules and whether each is enabled in FOLDER"
    )
    parser.add_argument(
        "--enable",
        action="append",
        default=[],
        metavar="RULE",
        help="enable this rule, or fail on its warnings; `all` enables every rule",
    )
    parser.add_argument(
        "--only", action="append", default=[], metavar="RULE", help="run only this rule (repeatable)"
    )
    parser.add_argument(
        "--against",
        metavar="REV",
        help="report only findings introduced since this commit or branch, and what the change would destroy",
    )
    parser.add_argument("--each", action="store_true", help="list every finding instead of one per cause")
    parser.add_argument(
        "-v",
        "--verbose",
        action="store_true",
        help="also list notes, and what cannot be checked from the files alone",
    )
    for option, help_text in (
        (
            "--waivers",
            "violations that are permitted until a date (default: FOLDER/clusterspec-waivers.toml)",
        ),
        ("--baseline", "known findings to ignore (default: FOLDER/clusterspec-baseline.toml)"),
        ("--sarif", "write the findings as SARIF 2.1.0"),
    ):
        parser.add_argument(option, type=parsing.parse_path, metavar="FILE", help=help_text)
    baseline_group = parser.add_mutually_exclusive_group()
    baseline_group.add_argument("--write-baseline", action="store_true", help="accept all current findings")
    baseline_group.add_argument(
        "--no-baseline", action="store_true", help="also list the findings that the baseline file accepts"
    )
    parser.add_argument(
        "--annotations", choices=("github",), help="also print the findings as GitHub Actions annotations"
    )


def _run_decisions(args: argparse.Namespace) -> CommandResult:
    extras.require("repository")
    with garbage.reduce_collection(), _interrupt_on_sigterm():
        return _check_repository(args)


def _validate_args(args: argparse.Namespace) -> None:
    if not args.repository.is_dir():
        raise Failure(f"{args.repository} is not a folder")
    for file in (args.waivers, None if args.write_baseline else args.baseline):
        if file is not None and not file.is_file():
            raise Failure(f"{file} is not a file")
    for error_message in settings.report_unknown_rules(set(args.enable) - {settings.ALL}, discover()):
        raise Failure(f"--enable: {error_message}")
    for error_message in settings.report_unknown_rules(args.only, discover()):
        raise Failure(f"--only: {error_message}")
    if args.only and (args.write_baseline or args.against is not None):
        raise Failure("--only cannot be combined with --write-baseline or --against, which cover all rules")
    if args.against is not None and args.write_baseline:
        raise Failure(
            "--write-baseline accepts all findings in the repository, and cannot be combined with --against"
        )


def _check_repository(args: argparse.Namespace) -> CommandResult:
    _validate_args(args)
    root: Path = args.repository.absolute()
    baseline_file = (args.baseline or root / baseline.FILE_NAME).absolute()
    inventory = parsing.find_inventory_file(args)
    platform_rules = checking.list_platform_rules() if inventory and enables_conventions(inventory) else []
    try:
        audit_config = checking.load_audit_config(
            root,
            (args.waivers or root / waivers.WAIVERS_FILE_NAME).absolute(),
            None if args.write_baseline or args.no_baseline else baseline_file,
            (*args.enable, *args.only, *platform_rules, *checking.rules_enabled_by_baseline(baseline_file)),
        )
    except stored.BadFile as error:
        raise Failure(str(error)) from None
    if args.only:
        audit_config = _select_rules(audit_config, args.only)
    if args.rules:
        return decisions_output.list_rules(audit_config.rules)
    for stale_folder in process_locks.find_orphaned_folders(checking.STAGING_LABEL):
        process_locks.remove(stale_folder)
    with process_locks.create_locked_folder(checking.STAGING_LABEL, "command") as folder:
        if args.against is None:
            audit, base_commit = audit_config.run_audit(audit_config.read(folder)), ""
        else:
            audit, base_commit = _check_change(audit_config, args.against, folder)
    if args.write_baseline:
        _write_baseline(audit, baseline_file)
        audit = checking.with_baseline(audit_config, baseline_file).run_audit(audit.repository)
    if args.sarif:
        decisions_output.write_sarif(audit, args.sarif)
    new_baseline = args.baseline or args.repository / baseline.FILE_NAME if args.write_baseline else None
    return decisions_output.build_result(
        audit,
        args.repository,
        each=args.each,
        annotations=bool(args.annotations),
        written=new_baseline,
        compared=base_commit,
        verbose=args.verbose,
    )


def _select_rules(audit_config: AuditConfig, slugs: list[str]) -> AuditConfig:
    """Keep only these rules. The waivers of the others would be reported as unused."""
    kept = tuple(waiver for waiver in audit_config.waivers.waivers if waiver.rule in (*slugs, UNREAD_RULE))
    return replace(
        audit_config,
        rules=tuple(rule for rule in audit_config.rules if rule.slug in slugs),
        waivers=replace(audit_config.waivers, waivers=kept),
    )


def _check_change(audit_config: AuditConfig, against: str, folder: Path) -> tuple[Audit, str]:
    """Check a change. Return the audit and the base commit."""
    try:
        commit = revision.find(audit_config.root, against)
        before = comparing.read_commit(audit_config, commit, folder)
    except revision.NoRevision as error:
        raise Failure(f"--against: {error}") from None
    return comparing.audit_change(audit_config, audit_config.read(folder), before), str(commit)


def _write_baseline(audit: Audit, file: Path) -> None:
    """Write the current findings, including uncertain ones and unreadable files, to the baseline file."""
    for unread in audit.unread:
        # These errors describe this machine, not the repository. Accepting them would hide findings on other
        # machines.
        if programs.INSTALL_HINT in unread.why or unread.place.file == ".":
            raise Failure(f"no baseline is written: {unread.why}")
    entries = [baseline.build_entry(waivers.UNREAD_RULE, unread) for unread in audit.unread]
    for slug, rule_result in audit.judgements.items():
        # The entry for an unreadable file already covers the violation that makes it unreadable.
        findings = (finding for finding in rule_result.findings if finding.unread is None)
        entries += (
            baseline.build_entry(slug, finding)
            for finding in (*findings, *rule_result.unsure)
            if not rule_result.why
        )
    baseline.write(file, entries)


@contextlib.contextmanager
def _interrupt_on_sigterm() -> Generator[None]:
    """Treat SIGTERM like Ctrl-C, so that Kustomize processes and the staged copy are cleaned up."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    previous_handler = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, previous_handler)
