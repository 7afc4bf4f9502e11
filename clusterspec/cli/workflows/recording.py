"""Runs ``clusterspec record``: a temporary scenario signs in, and its last step hands the browser to the recorder."""

import argparse
import io
import itertools
import os
import re
import sys
import tempfile
from collections.abc import Sequence
from contextlib import redirect_stdout, suppress
from dataclasses import asdict, dataclass, replace
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.cli import parsing, session
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.core import suites
from clusterspec.core.state import atomic
from clusterspec.core.text import pluralize
from clusterspec.journeys.recorder import listing
from clusterspec.journeys.recorder.replay import ReplayResult
from clusterspec.journeys.recorder.sentences import make_identifier, strip_possible_secrets
from clusterspec.probes.browser import launch
from clusterspec.runner import recorder
from clusterspec.target import inventory as inventories
from clusterspec.target.inventory.users import is_allowed
from clusterspec.target.inventory.write import flatten_inventory

_DEFAULT_TITLE = "Recorded journey"
_KEYWORD = re.compile(r"^(?:Given|When|Then|And|But|\*) +")
_SIGN_IN = re.compile(r'"[^"]+" (?:is signed|signs) in to "')
_VISITOR_INVENTORY = '[cluster]\nname = "app"\nprovider = "none"\n'


@dataclass(frozen=True, slots=True)
class _Scenario:
    """A scenario, and the steps that precede the recorded ones."""

    title: str
    id: str
    subject: str
    opening: Sequence[str]

    def format_feature(self, lines: Sequence[str]) -> str:
        steps = "".join(f"    {line}\n" for line in (*self.opening, *lines))
        return (
            f"@conformance @browser\nFeature: {self.subject} works for its users\n\n"
            f"  @id:{self.id}\n  Scenario: {self.title}\n{steps}"
        )


def record_journey(args: argparse.Namespace) -> CommandResult:
    """Record a journey into a new feature file, or list the controls of a page. Raises ``Failure``."""
    is_listing = args.list or not launch.has_display()
    _validate_arguments(args)
    if obstacle := launch.describe_obstacle(headed=not is_listing):
        raise Failure(obstacle, Status.UNKNOWN)
    with tempfile.TemporaryDirectory(prefix="clusterspec-record-") as name:
        folder = Path(name)
        if parsing.find_inventory_file(args) is None and is_listing and not args.user:
            args.inventory = folder / suites.INVENTORY
            args.inventory.write_text(_VISITOR_INVENTORY, encoding="utf-8")
        elif parsing.find_inventory_file(args) is None:
            raise Failure(
                f"there is no {suites.INVENTORY} in this folder\n  to do: run `clusterspec init URL` first"
            )
        run.locate_inventory(args)
        # The browser gets the whole URL, but nothing that is printed or saved does.
        opening = _draft_opening(args, strip_possible_secrets(args.url))
        if is_listing:
            return _list_controls(args, folder, opening)
        return _record(args, folder, opening)


def _validate_arguments(args: argparse.Namespace) -> None:
    texts = (("the URL", args.url), ("--name", args.name), *(("--step", step) for step in args.step))
    for option, text in texts:
        if text is not None and not (text.strip() and text.isprintable()):
            raise Failure(f"{option} must be one line of text")
    if not re.match(r"https?://[^/?#]|\{[\w.-]+\}", args.url) or re.search(r'["\\\s]', args.url):
        raise Failure(
            "the URL must begin with http:// or https:// and a host, and have no space, quote or backslash"
        )
    if "@" in re.split(r"[/?#]", args.url.partition("://")[2])[0]:
        raise Failure(
            "the URL must not contain a user name or a password\n  to do: use [users] in the inventory"
        )
    try:
        _ = urlsplit(re.sub(r"\{[\w.-]+\}", "1", args.url)).port
    except ValueError:
        raise Failure("the URL has an invalid host or port") from None


def _draft_opening(args: argparse.Namespace, written_url: str) -> list[str]:
    """Return the steps that sign in and open the URL, followed by those of ``--step``."""
    try:
        inventory = inventories.load(args.inventory)
    except inventories.InventoryErrors as error:
        raise Failure(str(error)) from None
    flattened = flatten_inventory(inventory)
    extras = {key: value.rstrip("/") for key, value in flattened.items() if key.startswith("extra.")}
    url = re.sub(r"^\{([\w.-]+)\}", lambda match: extras.get(match[1], match[0]), written_url)
    start, path = _split_at_front_page(url, extras) or (written_url, "")
    steps = [_KEYWORD.sub("", step.strip()) for step in args.step]
    if steps and _SIGN_IN.match(steps[0]):
        opening = [steps.pop(0), *([f'she opens "{start}{path}"'] if path.strip("/") else [])]
    elif user := _choose_user(args, inventory, url):
        opening = [
            f'"{user}" is signed in to "{start}"',
            *([f'she opens "{path}"'] if path.strip("/") else []),
        ]
    else:
        opening = [f'a visitor opens "{start}{path}"']
    is_whole = written_url.rstrip("?#") == args.url.rstrip("?#")
    notes = [] if is_whole else ["# To do: parts that may be secrets were removed from this URL."]
    return [
        *notes,
        *(f"{'And' if index else 'Given'} {step}" for index, step in enumerate((*opening, *steps))),
    ]


def _split_at_front_page(url: str, extras: dict[str, str]) -> tuple[str, str] | None:
    """Return the placeholder of the shortest inventory URL with which a URL begins, and the remaining path."""
    for key in sorted(extras, key=lambda key: (len(extras[key]), key)):
        if "://" in extras[key] and re.match(rf"{re.escape(extras[key])}(/|$)", url):
            return f"{{{key}}}", url.removeprefix(extras[key])
    return None


def _choose_user(args: argparse.Namespace, inventory: inventories.ParsedInventory, url: str) -> str:
    users = inventory.users or {}
    if args.user and args.user not in users:
        raise Failure(f"[users] has no {args.user}{parsing.suggest_similar(args.user, users)}")
    if args.user or args.visitor or not users:
        return args.user or ""
    candidates = [name for name, user in users.items() if is_allowed(url, user.hosts)] or list(users)
    if len(candidates) > 1:
        raise Failure(
            f"several users could sign in: {', '.join(candidates)}\n  to do: pass --user NAME, or --visitor"
        )
    return candidates[0]


def _list_controls(args: argparse.Namespace, folder: Path, opening: Sequence[str]) -> CommandResult:
    job = recorder.Job(None, _announce)
    _run_scenario(args, folder, job)
    lines = [*opening, f"# The controls of {job.url}:", *job.lines]
    if job.left_out:
        lines.append(f"# {job.left_out} more are beyond the limit of {listing.MAX_CONTROLS} controls.")
    data = {
        "url": job.url,
        "opening": _list_steps(opening),
        "steps": _list_steps(job.lines),
        "left_out": job.left_out,
    }
    return CommandResult("\n".join(lines), data)


def _record(args: argparse.Namespace, folder: Path, opening: Sequence[str]) -> CommandResult:
    scenario, file = _plan_scenario(args, opening)

    def format_feature(lines: Sequence[str]) -> str:
        return replace(scenario, subject=job.application or scenario.subject).format_feature(lines)

    def save(lines: Sequence[str]) -> None:
        atomic.save(file, format_feature(lines).encode())

    wants_replay = args.replay if args.replay is not None or (sys.stdin and sys.stdin.isatty()) else False
    notice = {
        True: "Afterwards, a replay repeats your actions once to check them.",
        None: "Afterwards, you can let a replay repeat your actions once to check them.",
        False: "The recording will not be replayed; --replay would repeat your actions once to check them.",
    }[wants_replay]
    job = recorder.Job(
        save, _announce, partial(_store_file, (file.parent.parent, folder), scenario.id), notice
    )
    _run_scenario(args, folder, job, "--browser-headed")
    if not job.lines:
        file.unlink(missing_ok=True)
        return CommandResult("Nothing was recorded, so no file was written.", {"file": None, "steps": []})
    if _list_steps(job.lines) and (_confirm_replay() if wants_replay is None else wants_replay):
        _run_scenario(args, folder, job)
        if job.replayed is None:
            raise Failure(f"the replay did not finish, but the recording is in {os.path.relpath(file)}")
    if not any(line.startswith("Then ") for line in job.lines):
        job.lines.append('# To do: check the result, with a step such as: Then she sees "TEXT".')
        save(job.lines)
    shown_file, steps = os.path.relpath(file), _list_steps(job.lines)
    advice = (
        'resolve each "To do", then run'
        if any(line.startswith("#") for line in (*opening, *job.lines))
        else "run"
    )
    text = (
        f"{format_feature(job.lines)}\nWrote {pluralize(len(steps), 'recorded step')} to {shown_file}.\n"
        f"{_describe_replay(job.replayed)}\nNext: {advice} `clusterspec run --watch {scenario.id}`."
    )
    data = {"file": str(file), "id": scenario.id, "opening": _list_steps(opening), "steps": steps}
    status = Status.RED if job.replayed and job.replayed.step else Status.OK
    return CommandResult(text, {**data, "replay": job.replayed and asdict(job.replayed)}, status)


def _confirm_replay() -> bool:
    _announce("Replay the recording now? This repeats your actions in the application. [Y/n]")
    with suppress(KeyboardInterrupt):
        return sys.stdin.readline().lower() in {"\n", "y\n", "yes\n"}
    return False


def _describe_replay(result: ReplayResult | None) -> str:
    if result is None:
        return "The recording was not replayed."
    lines = [f"The replay {repair}." for repair in result.repairs]
    lines += [result.leftover, f"The replay stops at: {result.step}" if result.step else "The replay passes."]
    return "\n".join(filter(None, (*lines, *(f"  {line}" for line in result.reason.splitlines()))))


def _store_file(roots: Sequence[Path], scenario_id: str, name: str, data: bytes) -> str:
    """Copy an uploaded file into each suite, without replacing another file. Return its path, or "" on failure."""
    if not name.isprintable() or re.search(r"^\.|[/\\{}]|unique\d{4}", name):
        return ""
    with suppress(OSError):
        for path in (f"files/{name}", f"files/{scenario_id}/{name}"):
            if not os.path.lexists(existing := roots[0] / path) or existing.read_bytes() == data:
                for root in roots:
                    atomic.save(root / path, data)
                return path
    return ""


def _plan_scenario(args: argparse.Namespace, opening: Sequence[str]) -> tuple[_Scenario, Path]:
    """Choose an id and a file that the suite does not have yet."""
    all_suites = suites.find_suites(args.suite, args.inventory)
    if not (suite := next((suite for suite in all_suites if suite.own), None)):
        raise Failure(
            "there is no suite for the scenario\n  to do: pass --suite FOLDER, or run `clusterspec init`"
        )
    if not os.access(suite.features if suite.features.exists() else suite.root, os.W_OK):
        raise Failure(f"{suite.features} is not writable")
    numbered = (f"{_DEFAULT_TITLE} {number}" for number in itertools.count(2))
    for title in [args.name.strip()] if args.name else itertools.chain([_DEFAULT_TITLE], numbered):
        scenario_id = make_identifier(title) or make_identifier(_DEFAULT_TITLE)
        file = suite.features / f"{scenario_id.replace('-', '_')}.feature"
        if os.path.lexists(file) or any(
            suites.find_feature_files(scenario_id, other) for other in all_suites
        ):
            continue
        subject = urlsplit(str(args.url)).netloc or "The application"
        return _Scenario(title, scenario_id, subject, opening), file
    raise Failure(f"a scenario or a file for {args.name!r} exists already\n  to do: choose another --name")


def _run_scenario(args: argparse.Namespace, folder: Path, job: recorder.Job, *options: str) -> None:
    """Run the opening steps and the recorder. pytest's output is only shown if they fail."""
    feature = folder / suites.FEATURES / "record.feature"
    scenario = _Scenario("The journey begins", "record", "The application", _draft_opening(args, args.url))
    atomic.write(feature, scenario.format_feature([f"Then {recorder.STEP}"]).encode())
    atomic.write(folder / "conftest.py", recorder.CONFTEST.encode())
    forwarded = session.build_pytest_options(argparse.Namespace(**{**vars(args), "suite": folder}))
    with redirect_stdout(io.StringIO()) as output:
        result = session.run(
            ["-qq", "--no-header", "--capture=no", "--no-report", *forwarded, *options, str(feature)],
            plugins=[job],
        )
    if result.status is Status.OK and job.is_finished:
        return
    address = re.sub(r"^\w+://[^/?#]*|^\{[\w.-]+\}", "", args.url)
    _announce(output.getvalue().rstrip().replace(address, strip_possible_secrets(address)))
    if not job.is_finished:
        reason = (
            "the recording ended early, but its steps were saved" if job.lines else "the page was not reached"
        )
        raise Failure(reason, result.status or Status.UNKNOWN)


def _list_steps(lines: Sequence[str]) -> list[str]:
    return [line for line in lines if not line.startswith("#")]


def _announce(text: str) -> None:
    print(text, file=sys.stderr, flush=True)
