"""Evaluates a run and writes its report files to the run's folder and, for the newest run, to ``out``."""

import contextlib
import html as escaping
import json
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.core.state import atomic
from clusterspec.reports.evaluation import changes
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.reports.exports import junit, results
from clusterspec.reports.pages import html, specification, status
from clusterspec.reports.record import attachments, codec, store
from clusterspec.reports.record.history import History, load_with_objects, query_index
from clusterspec.reports.record.model import Run, Scenario
from clusterspec.reports.record.past import PastRun

Renderer = Callable[[Run, RunEvaluation, Path, Redactor], str]

PAGE = "index.html"
_OBSOLETE_FILE = "cucumber.json"
"""A file that earlier releases wrote. It is deleted so that it is not mistaken for this run's result."""
PYTEST_PAGE = html.PYTEST_PAGE
DOCUMENTS: dict[str, Renderer] = {
    PAGE: html.render,
    store.RESULTS_FILE: results.render,
    "junit.xml": junit.render,
    specification.PAGE: specification.render,
    status.PAGE: status.render,
    status.BADGE: status.render_badge,
}


def save_run(out: Path, run: Run, redactor: Redactor) -> tuple[str, ...]:
    """Write a run's record and its reports, and return the errors of the reports. Raises OSError and SecretFound.

    The scenarios must have been redacted already.
    """
    header = codec.map_text(replace(run, scenarios=()), redactor.text, facts=redactor.data)
    run, folder = replace(header, scenarios=run.scenarios), store.run_folder(out, run.id)
    store.write(folder / store.RUN_FILE, json.dumps(codec.to_json(run), ensure_ascii=False), redactor, list)
    return write_reports(out, folder, run, redactor)[0]


def write_reports(
    out: Path, folder: Path, run: Run, redactor: Redactor, *, with_page: bool = True
) -> tuple[tuple[str, ...], RunEvaluation]:
    """Write all report files of a run. For a run in progress, ``reports.live`` writes the page instead.

    Returns error messages for files that could not be written, and the run's evaluation. An older version of such a
    file is deleted so that it is not mistaken for this run's. The page is replaced with one that gives the reason.
    """
    evaluation = evaluate_run(run, load_past_runs(out, run))
    _, *copies = destinations = list_destinations(out, folder)
    problems: list[str] = []
    if copies:
        with contextlib.suppress(OSError):
            (out / _OBSOLETE_FILE).unlink()
    for name, render in DOCUMENTS.items():
        if name == PAGE and not with_page:
            continue
        try:
            document = render(run, evaluation, folder, redactor).encode("utf-8", "backslashreplace")
            store.write(folder / name, document, redactor, lambda: _find_leak_sources(run, folder, redactor))
            if name == PAGE:
                # The pytest-html page stays in the run's folder, next to the evidence that it links to.
                link, relocated_link = f'href="{PYTEST_PAGE}"', f'href="runs/{folder.name}/{PYTEST_PAGE}"'
                document = document.replace(link.encode(), relocated_link.encode())
            for destination in copies:
                atomic.write(destination / name, document)
        except Exception as problem:  # noqa: BLE001 - one broken document must not prevent the others
            problems.append(redactor.text(_describe_error(name, problem)))
            for destination in destinations:
                with contextlib.suppress(OSError):  # the disk may be full
                    (destination / name).unlink(missing_ok=True)
                    if name == PAGE:
                        store.write(destination / name, _error_page(run, problems[-1]), redactor, list)
    return tuple(dict.fromkeys(problems)), evaluation


def list_destinations(out: Path, folder: Path) -> list[Path]:
    """Return the folders for a run's reports: its own folder, and ``out`` unless a newer run has begun."""
    return [folder] if out == folder or store.has_newer(out, folder.name) else [folder, out]


def load_past_runs(out: Path, run: Run) -> list[PastRun]:
    """Return earlier runs of the same cluster and target, newest first, except runs with injected faults."""

    def list_earlier(index: History) -> list[PastRun]:
        runs = index.runs(run.cluster, run.target, before=run.id)
        return [past_run for past_run in runs if past_run.verdicts and past_run.is_comparable(run.selection)]

    runs = query_index(out, list_earlier, before=run.id)
    last_passed_run = changes.find_last_passing_run(runs)
    return [
        load_with_objects(out, past_run) if past_run is last_passed_run else past_run for past_run in runs
    ]


def remove_leaks(folder: Path, run: Run, redactor: Redactor) -> Iterable[str]:
    """Redact secrets from evidence files that were written by a process that did not know those secrets.

    An example is a log that contains another worker's session cookie. A file that cannot be redacted is deleted,
    and a message is yielded for each deleted file.
    """
    owners = {
        attachment.path: (scenario.name, attachment.media_type)
        for scenario in run.scenarios
        for attachment in attachments.list_attachments(scenario)
        if attachment.path
    }
    for path in sorted(file for file in (folder / "evidence").rglob("*") if file.is_file()):
        content = path.read_bytes()
        if names := redactor.leaks_packed(content):
            unowned = ("a scenario that did not finish", "")
            owner, media_type = owners.get(path.relative_to(folder).as_posix(), unowned)
            try:
                store.write(path, attachments.redact_content(content, media_type, redactor), redactor, list)
            except Exception:  # noqa: BLE001 - a file that cannot be redacted must be deleted
                path.unlink(missing_ok=True)
                secrets = text.join_with_and(list(names))
                yield f"Evidence of “{owner}” was removed because it contained a secret ({secrets})."


def _find_leak_sources(run: Run, folder: Path, redactor: Redactor) -> list[str]:
    """Names of the scenarios whose record or evidence holds a known secret."""
    names = [scenario.name for scenario in run.scenarios if _has_leak(scenario, folder, redactor)]
    return names or ["the run's own facts"]


def _has_leak(scenario: Scenario, folder: Path, redactor: Redactor) -> bool:
    pieces = [str(codec.to_json(scenario)).encode("utf-8", "backslashreplace")]
    pieces += [
        attachments.read_content(folder, attachment) or b""
        for attachment in attachments.list_attachments(scenario)
    ]
    return any(redactor.leaks(piece) for piece in pieces)


def _describe_error(name: str, problem: Exception) -> str:
    if isinstance(problem, SecretFound):
        return str(problem)
    if isinstance(problem, OSError):
        return store.describe_write_error(problem)
    return text.ensure_full_stop(f"{name} could not be written: {type(problem).__name__}: {problem}")


def _error_page(run: Run, message: str) -> str:
    title, reason = escaping.escape(f"No report for the run {run.id}"), escaping.escape(message)
    return (
        f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title>'
        f"<body><h1>{title}</h1><p>{reason}</p><p>The record of the run is in its run.json.</p>\n"
    )
