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
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run, is_planned
from clusterspec.reports.exports import junit, results
from clusterspec.reports.pages import html, links, specification, status
from clusterspec.reports.record import archive, attachments, codec, history, store
from clusterspec.reports.record.model import Run, Scenario

Renderer = Callable[[Run, RunEvaluation, Path, Redactor], str]

PAGE = "index.html"
_OBSOLETE_FILE = "cucumber.json"
"""A file that earlier releases wrote. It is deleted so that it is not mistaken for this run's result."""
PYTEST_PAGE = html.PYTEST_PAGE
STATE_DOCUMENTS = (status.PAGE, status.BADGE, specification.PAGE, PAGE)
"""The documents that show the state of the whole cluster, which a schedule's run changes too."""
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
    evaluation = evaluate_with_history(out, run)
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
            for destination in copies:
                atomic.write(destination / name, relocate_to_top(out, folder.name, name, document))
        except Exception as problem:  # noqa: BLE001 - one broken document must not prevent the others
            problems.append(redactor.text(_describe_error(name, problem)))
            for destination in destinations:
                with contextlib.suppress(OSError):  # the disk may be full
                    (destination / name).unlink(missing_ok=True)
                    if name == PAGE:
                        store.write(destination / name, _error_page(run, problems[-1]), redactor, list)
    if with_page:
        _write_missing_pages(out, evaluation)
        if copies and run.finished and (main := store.get_main_folder(out)) != out:
            _update_main_folder(main, run, evaluation, redactor)
    return tuple(dict.fromkeys(problems)), evaluation


def get_location(out: Path) -> str:
    """Return the path of a folder of runs relative to the main one: "." or "schedules/NAME"."""
    return out.relative_to(store.get_main_folder(out)).as_posix()


def relocate_to_top(out: Path, run_id: str, name: str, document: bytes) -> bytes:
    """Return a document of a run with the links that it needs in ``out``."""
    location = get_location(out)
    return (
        links.relocate(document, f"{location}/runs/{run_id}", location)
        if name.endswith(".html")
        else document
    )


def list_linked_files(folder: Path) -> list[str]:
    """Return the files of a run that its pages may link to, relative to its folder. The page itself comes last."""
    evidence = (file.relative_to(folder).as_posix() for file in sorted(folder.glob("evidence/*/*")))
    documents = (name for name in (PYTEST_PAGE, *reversed(DOCUMENTS)) if (folder / name).is_file())
    return [*filter(attachments.is_inert, evidence), *documents]


def _write_missing_pages(out: Path, evaluation: RunEvaluation) -> None:
    """Give each run that the report may link to a page. Imported runs and those of earlier releases may lack one."""
    runs = f"{out}/runs"
    for past in (*evaluation.later, *evaluation.before.runs):
        if not store.get_mtime(f"{runs}/{past.folder.removeprefix('../')}/{PAGE}"):
            with contextlib.suppress(OSError, store.UnreadableRun):
                archive.write_short_page(history.locate_run(out, past))


def _update_main_folder(main: Path, scheduled: Run, evaluation: RunEvaluation, redactor: Redactor) -> None:
    """Show the result of a schedule's run on the pages at the top of the main folder."""
    with contextlib.suppress(OSError, store.UnreadableRun, SecretFound):
        if (folder := store.find_newest(main)) is None:
            return
        run = store.load(folder)
        newest = evaluate_with_history(main, run)
        tables = (evaluation.before, results.get_table(scheduled, evaluation))
        # The other pages are large, and change little while nothing is red. An unfinished run writes its own.
        needs_pages = run.finished and any(table.red for table in tables)
        for name in STATE_DOCUMENTS if needs_pages else (status.PAGE, status.BADGE):
            document = DOCUMENTS[name](run, newest, folder, redactor).encode("utf-8", "backslashreplace")
            if not store.has_newer(main, run.id):
                store.write(main / name, relocate_to_top(main, run.id, name, document), redactor, list)


def list_destinations(out: Path, folder: Path) -> list[Path]:
    """Return the folders for a run's reports: its own folder, and ``out`` unless a newer run has begun."""
    return [folder] if out == folder or store.has_newer(out, folder.name) else [folder, out]


def evaluate_with_history(out: Path, run: Run) -> RunEvaluation:
    """Evaluate a run against the other runs of its cluster. Only the newest run of ``out`` sees later ones."""
    runs = history.load_cluster_runs(out, run)
    earlier = [past for past in runs if past.id < run.id]
    later = [] if store.has_newer(out, run.id) else [past for past in runs if past.id > run.id]
    if run.objects and earlier:  # only the last green run needs its objects, which the index omits
        verdicts = {
            scenario.id: scenario.verdict for scenario in run.scenarios if not is_planned(scenario.tags)
        }
        baseline = changes.find_last_green_run(earlier, verdicts)
        earlier = [history.load_with_objects(out, past) if past is baseline else past for past in earlier]
    return evaluate_run(run, earlier, later)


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
