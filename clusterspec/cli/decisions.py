"""``clusterspec decisions``: run the repository checks on a GitOps repository."""

from __future__ import annotations

import argparse
import contextlib
import signal
import threading
from collections.abc import Generator
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import extras
from clusterspec.cli import garbage, parsing
from clusterspec.cli.output import Answer, Failure

if TYPE_CHECKING:
    from clusterspec.repository.audit import Audit
    from clusterspec.repository.checking import Terms

_MORE = """\
Findings are printed as `path:line: rule message`; `clusterspec explain RULE` says why a rule exists.
The exit status is 1 for a violation, and 2 if there is none but something could not be read or checked.
A warning affects the exit status only if --enable names its rule or --against shows that it is new.
On first use, --write-baseline accepts the existing findings, so that only new findings fail.
In a pull request, --against origin/main needs no baseline."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    about = "check a GitOps repository against architecture rules; needs no cluster"
    parser = parsing.command(commands, "decisions", about, _decisions, more=_MORE)
    parser.add_argument(
        "repository", nargs="?", type=parsing.path, default=Path(), metavar="FOLDER", help="the checkout (default: .)"
    )
    parser.add_argument("--rules", action="store_true", help="list the rules and whether each is enabled in FOLDER")
    parser.add_argument(
        "--enable",
        action="append",
        default=[],
        metavar="RULE",
        help="enable this rule, or fail on its warnings; `all` enables every rule",
    )
    parser.add_argument(
        "--against",
        metavar="REV",
        help="report only findings introduced since this commit or branch, and what the change would destroy",
    )
    parser.add_argument("--each", action="store_true", help="list every finding instead of one per cause")
    parser.add_argument("-v", "--verbose", action="store_true", help="also list what cannot be checked from the files alone")
    for option, about in (
        ("--waivers", "violations that are permitted until a date (default: FOLDER/clusterspec-waivers.toml)"),
        ("--baseline", "known findings to ignore (default: FOLDER/clusterspec-baseline.toml)"),
        ("--sarif", "write the findings as SARIF 2.1.0"),
    ):
        parser.add_argument(option, type=parsing.path, metavar="FILE", help=about)
    kept = parser.add_mutually_exclusive_group()
    kept.add_argument("--write-baseline", action="store_true", help="accept all current findings")
    kept.add_argument("--no-baseline", action="store_true", help="also list the findings of the baseline")
    parser.add_argument("--annotations", choices=("github",), help="print the findings as annotations too")


def _decisions(given: argparse.Namespace) -> Answer:
    extras.require("repository")
    with garbage.rarely_collected(), _interrupted_by_sigterm():
        return _answer(given)


def _refuse_wrong(given: argparse.Namespace) -> None:
    from clusterspec.repository import settings
    from clusterspec.repository.decision import discover

    if not given.repository.is_dir():
        raise Failure(f"{given.repository} is not a folder")
    for named in (given.waivers, None if given.write_baseline else given.baseline):
        if named is not None and not named.is_file():
            raise Failure(f"{named} is not a file")
    for complaint in settings.unknown(set(given.enable) - {settings.ALL}, discover()):
        raise Failure(f"--enable: {complaint}")
    if given.against is not None and given.write_baseline:
        raise Failure("--write-baseline accepts the whole repository, and cannot be combined with --against")


def _answer(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import decisions_output
    from clusterspec.repository import baseline, checking, stored, waivers
    from clusterspec.resources import process_locks

    _refuse_wrong(given)
    root: Path = given.repository.absolute()
    of_baseline = (given.baseline or root / baseline.NAME).absolute()
    try:
        terms = checking.terms(
            root,
            (given.waivers or root / waivers.NAME).absolute(),
            None if given.write_baseline or given.no_baseline else of_baseline,
            (*given.enable, *checking.held_by(of_baseline)),
        )
    except stored.BadFile as wrong:
        raise Failure(str(wrong)) from None
    if given.rules:
        return decisions_output.rules(terms.rules)
    for left in process_locks.dead(checking.STAGED):
        process_locks.remove(left)
    with process_locks.folder(checking.STAGED, "command") as folder:
        if given.against is None:
            checked, compared = terms.judge(terms.read(folder)), ""
        else:
            checked, compared = _change(terms, given.against, folder)
    if given.write_baseline:
        _write_baseline(checked, of_baseline)
        checked = checking.with_baseline(terms, of_baseline).judge(checked.repository)
    if given.sarif:
        decisions_output.write_sarif(checked, given.sarif)
    written = given.baseline or given.repository / baseline.NAME if given.write_baseline else None
    return decisions_output.answer(
        checked,
        given.repository,
        each=given.each,
        annotations=bool(given.annotations),
        written=written,
        compared=compared,
        verbose=given.verbose,
    )


def _change(terms: Terms, against: str, folder: Path) -> tuple[Audit, str]:
    """Check a change. Return the audit and the base commit."""
    from clusterspec.repository.against import comparing, revision

    try:
        commit = revision.find(terms.root, against)
        before = comparing.earlier(terms, commit, folder)
    except revision.NoRevision as error:
        raise Failure(f"--against: {error}") from None
    return comparing.judge(terms, terms.read(folder), before), str(commit)


def _write_baseline(checked: Audit, file: Path) -> None:
    from clusterspec.repository import baseline, waivers
    from clusterspec.repository.reading import programs

    for each in checked.unread:
        # These errors describe this machine, not the repository. Accepting them would hide findings on other
        # machines.
        if programs.INSTALL in each.why or each.place.file == ".":
            raise Failure(f"no baseline is written: {each.why}")
    entries = [baseline.entry(waivers.UNREAD, each) for each in checked.unread]
    for slug, one in checked.judgements.items():
        # The entry for an unreadable file already covers the violation that makes it unreadable.
        findings = (finding for finding in one.findings if finding.unread is None)
        entries += (baseline.entry(slug, each) for each in (*findings, *one.unsure) if not one.why)
    baseline.write(file, entries)


@contextlib.contextmanager
def _interrupted_by_sigterm() -> Generator[None]:
    """Treat SIGTERM like Ctrl-C, so that Kustomize processes and the staged copy are cleaned up."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    before = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, before)
