"""Writes the events of a run to its record (``run.json``), from which all report files are generated.

There is one recorder for a run, in the process that owns the run (with pytest-xdist: the controller). Even if that
process is killed, ``run.json`` is complete up to the last event; scenarios that did not finish are recorded as
*not run* or *unknown*.

A pytest run calls `run_started`, then `scenario_started` and `scenario_finished` for each scenario, and finally
`run_finished`. A command that already has all results, such as `clusterspec check`, calls only `whole_run`.

Each scenario and each other field of the run (the "header") is redacted, encoded and scanned for secrets once, and
then cached. A new secret changes the redactor's ``generation``, and the parts that may contain it are redacted again.
"""

import contextlib
import hashlib
import json
import os
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import fields, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, NamedTuple

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor, SecretFound
from clusterspec.core.state import atomic
from clusterspec.reports import publish
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.reports.record import archive, codec, gitignore, store
from clusterspec.reports.record.attachments import AttachmentWriter
from clusterspec.reports.record.model import (
    NOT_REACHED,
    UNFINISHED,
    Fact,
    Phase,
    Run,
    Scenario,
    Step,
    Verdict,
)

_TEXT_LIMIT = 32 * 1024
"""Characters of one text in the record; longer texts belong in an attachment."""
FACT_LIMIT = 64 * 1024
"""The maximum size, in bytes, of one fact (the JSON data of an observation) in the record."""
_REFRESH_EVERY = 60.0
_REFRESH_SHARE = 0.02
"""Minimum seconds between page refreshes, and the maximum fraction of run time that they may take."""
_UNREDACTED_FIELDS = frozenset({"path", "media_type"})
_HEADER_FIELDS = tuple(field.name for field in fields(Run) if field.name != "scenarios")


class _CachedField(NamedTuple):
    """A header field, its JSON, and the redactor's generation when that JSON was scanned for secrets."""

    value: object
    encoded: bytes
    generation: int


class Recorder:
    """Writes ``out/runs/<run id>/run.json`` after each event, and all documents at the end. Thread-safe.

    Secrets can be registered at any time (``redactor.know``). ``evidence`` writes attachments; another process
    creates its own ``AttachmentWriter`` for the same ``folder``.

    If ``refreshes`` is true, the recorder also writes the report files at the start and about once a minute.
    Otherwise ``reports.live`` does that.
    """

    def __init__(
        self,
        out: Path,
        redactor: Redactor | None = None,
        *,
        now: Callable[[], datetime] = lambda: datetime.now(UTC),
        refreshes: bool = True,
    ) -> None:
        self.redactor = redactor or Redactor()
        self.out = out
        self._now = now
        self._refreshes = refreshes
        self._lock = threading.RLock()
        self._run: Run | None = None
        self._folder: Path | None = None
        self._evidence: AttachmentWriter | None = None
        self._scenarios: dict[str, Scenario] = {}
        self._encoded_scenarios: dict[str, bytes] = {}
        self._phases: list[Phase] = []
        self._started_at = time.monotonic()
        self._scanned_generation = 0
        self._header_cache: dict[str, _CachedField] = {}
        self._refresh_at = self._started_at + _REFRESH_EVERY

    @property
    def folder(self) -> Path:
        """The folder of the run. Raises RuntimeError before ``run_started``."""
        if self._folder is None:
            raise RuntimeError("the run has not started: call run_started first")
        return self._folder

    @property
    def evidence(self) -> AttachmentWriter:
        """Writes attachments into the folder of the run. Raises RuntimeError before ``run_started``."""
        if self._evidence is None:
            raise RuntimeError("the run has not started: call run_started first")
        return self._evidence

    @property
    def run(self) -> Run:
        """The record so far. Raises RuntimeError before ``run_started``."""
        with self._lock:
            return self._snapshot()

    def redacted(self) -> Run:
        """Return a copy of the record that also redacts secrets learned since the last event.

        The stored record is not modified: a secret learned between redaction and scan would invalidate a verdict.
        """
        with self._lock:
            run, scanned_generation = self._snapshot(), self._scanned_generation
            encoded_scenarios = dict(self._encoded_scenarios)
            header_fields = tuple(self._header_cache.values())
        if scanned_generation == self.redactor.generation:
            return run
        scenarios = tuple(
            self._redact(scenario)
            if self.redactor.needs_rescan(encoded_scenarios[scenario.id], scanned_generation)
            else scenario
            for scenario in run.scenarios
        )
        header = replace(run, scenarios=())
        if any(self.redactor.needs_rescan(field.encoded, scanned_generation) for field in header_fields):
            header = self._redact(header)
        return replace(header, scenarios=scenarios)

    def refresh_all_but_the_page(self) -> RunEvaluation:
        """Write all report files except the page, without blocking new events."""
        record = self._run
        _, evaluation = publish.write_reports(
            self.out, self.folder, self.redacted(), self.redactor, with_page=False
        )
        if self._run is not record:
            # An event arrived meanwhile. Backdate results.json so that it is not considered up to date.
            with contextlib.suppress(OSError):
                earlier = (self.folder / store.RUN_FILE).stat().st_mtime_ns - 1
                os.utime(self.folder / store.RESULTS_FILE, ns=(earlier, earlier))
        return evaluation

    def run_started(self, run: Run) -> None:
        """Start the record. ``run.id`` comes from ``store.new_run_id``; ``started`` may be ``""``.

        ``run.scenarios`` may hold the collected scenarios (see ``collected``).
        """
        with self._lock:
            run = self._exclude_from_git(run)
            self._folder = store.run_folder(self.out, run.id)
            self._evidence = AttachmentWriter(self._folder, self.redactor)
            self._run = self._redact(
                replace(run, started=run.started or self._stamp(), scenarios=(), phases=())
            )
            self._started_at = time.monotonic()
            self._phases = [self._redact(phase) for phase in run.phases]
            self._store_scenarios(
                replace(scenario, verdict=Verdict.NOT_RUN, reason=NOT_REACHED) for scenario in run.scenarios
            )
            self._save()
            if self._refreshes:
                publish.write_reports(self.out, self.folder, self._snapshot(), self.redactor)

    def collected(self, scenarios: Iterable[Scenario]) -> None:
        """Record the scenarios that will run. Their verdict is *not run* until they start."""
        with self._lock:
            self._store_scenarios(
                replace(scenario, verdict=Verdict.NOT_RUN, reason=NOT_REACHED) for scenario in scenarios
            )
            self._save()

    def scenario_started(self, scenario: Scenario) -> None:
        """Record that a scenario runs: *unknown* until it finishes."""
        with self._lock:
            started = scenario.started or self._stamp()
            self._store_scenarios(
                [replace(scenario, verdict=Verdict.UNKNOWN, reason=UNFINISHED, started=started)]
            )
            self._save()

    def scenario_finished(self, scenario: Scenario) -> None:
        """Record a scenario's observed result (pass, fail or unknown), even if the scenario is planned."""
        with self._lock:
            previous = self._scenarios.get(self._redact_text(scenario.id))
            if previous is not None and previous.reason not in (NOT_REACHED, UNFINISHED):
                self._add_problem(f"The scenario {previous.id} was recorded twice; a rerun is not a verdict.")
            self._store_scenarios([scenario])
            self._save()
            self._refresh()

    def scenarios_explained(self, scenarios: Iterable[Scenario]) -> None:
        """Replace the records of finished scenarios with versions that have more detail about their causes."""
        with self._lock:
            self._store_scenarios(
                [scenario for scenario in scenarios if scenario != self._scenarios.get(scenario.id)]
            )
            self._save()

    def phase(self, phase: Phase) -> None:
        """Record one phase of provisioning."""
        with self._lock:
            self._phases.append(self._redact(phase))
            self._save()

    def problem(self, sentence: str) -> None:
        """Record a problem of the suite itself. This fails the run."""
        with self._lock:
            self._add_problem(sentence)
            self._save()

    def facts(self, facts: Mapping[str, Fact]) -> None:
        """Add facts about the machine or the target, such as ``peak_memory_bytes``."""
        with self._lock:
            self._update(facts={**self._require_run().facts, **facts})
            self._save()

    def update(self, change: Callable[[Run], Run]) -> None:
        """Change the run's own fields (identity, versions, substitutes), but not its scenarios."""
        with self._lock:
            self._run = self._redact(change(self._require_run()))
            self._save()

    def run_finished(self, interrupted: str = "") -> RunEvaluation:
        """End the record, evaluate it, write the reports. ``interrupted`` is the reason if the run ended early.

        A document in which a known secret is found is withheld; the record says so, and the run fails.
        """
        with self._lock:
            self._update(finished=self._stamp(), interrupted=interrupted)
            for problem in publish.remove_leaks(self.folder, self._snapshot(), self.redactor):
                self._add_problem(problem)
            self._save()
            withheld, evaluation = publish.write_reports(
                self.out, self.folder, self._snapshot(), self.redactor
            )
            if withheld:
                for problem in withheld:
                    self._add_problem(problem)
                self._save()
                _, evaluation = publish.write_reports(self.out, self.folder, self._snapshot(), self.redactor)
            archive.prune_runs(self.out)
            return evaluation

    def whole_run(self, run: Run) -> tuple[RunEvaluation, bool]:
        """Record a finished run and write its reports. Return the evaluation and whether the reports were written.

        If the folder is not writable, the run is still evaluated and gets a note about the missing report.
        """
        with self._lock:
            run = self._exclude_from_git(run)
            self._folder = store.run_folder(self.out, run.id)
            self._run = self._redact(replace(run, scenarios=()))
            self._store_scenarios(run.scenarios)
            try:
                record = _encode_json(codec.to_json(self._snapshot()))
                store.write(self._folder / store.RUN_FILE, record, self.redactor, list)
                problems, evaluation = publish.write_reports(
                    self.out, self._folder, self._snapshot(), self.redactor
                )
                archive.prune_runs(self.out)
            except (OSError, SecretFound) as error:
                reason = error.strerror if isinstance(error, OSError) and error.strerror else error
                problems = (
                    f"No report was written to {self.out}: {reason}. Choose another folder with --run-dir.",
                )
            else:
                if not problems:
                    return evaluation, True
            self._update(notes=(*run.notes, *problems))
            return evaluate_run(self._snapshot()), False

    def _exclude_from_git(self, run: Run) -> Run:
        gitignore.create_ignored_folder(self.out)
        new_notes = (note for note in gitignore.list_warnings(self.out) if note not in run.notes)
        return replace(run, notes=(*run.notes, *new_notes))

    def _require_run(self) -> Run:
        if self._run is None:
            raise RuntimeError("the run has not started: call run_started first")
        return self._run

    def _update(self, **changes: object) -> None:
        self._run = self._redact(replace(self._require_run(), **changes))  # pyright: ignore[reportArgumentType]

    def _add_problem(self, sentence: str) -> None:
        self._update(problems=tuple(dict.fromkeys((*self._require_run().problems, sentence))))

    def _stamp(self) -> str:
        return text.format_timestamp(self._now())

    def _redact[T](self, part: T) -> T:
        return codec.map_text(part, self._redact_text, facts=self._redact_fact, spare=_UNREDACTED_FIELDS)

    def _redact_text(self, value: str) -> str:
        return text.truncate_middle(self.redactor.text(value), _TEXT_LIMIT)[0]

    def _redact_fact(self, fact: Any) -> Any:
        """The redacted fact; one that is too long is replaced by its size and SHA-256."""
        clean = self.redactor.data(fact)
        encoded = _encode_json(clean)
        if len(encoded) <= FACT_LIMIT:
            return clean
        return {"left out": {"bytes": len(encoded), "sha256": hashlib.sha256(encoded).hexdigest()}}

    def _store_scenarios(self, scenarios: Iterable[Scenario]) -> None:
        # Only changed scenarios are encoded and scanned, so that the cost of an event hardly grows with the run.
        for scenario in map(self._redact, scenarios):
            encoded = _encode_scenario(scenario)
            secret_names = self.redactor.leaks(encoded)
            stored = self._strip_texts(scenario, secret_names) if secret_names else scenario
            self._scenarios[stored.id] = stored
            self._encoded_scenarios[stored.id] = _encode_scenario(stored) if secret_names else encoded

    def _strip_texts(self, scenario: Scenario, secret_names: tuple[str, ...]) -> Scenario:
        """The scenario without its texts: the final scan found a secret that redaction missed."""

        def mask_if_leaking(value: str) -> str:
            is_leaking = self.redactor.leaks(value.encode("utf-8", "backslashreplace"))
            return text.make_slug(value) if is_leaking else value

        return Scenario(
            id=mask_if_leaking(scenario.id),
            feature=mask_if_leaking(scenario.feature),
            node=mask_if_leaking(scenario.node),
            name=mask_if_leaking(scenario.name),
            verdict=Verdict.UNKNOWN,
            reason="Its evidence is withheld because it contained a secret "
            f"({text.join_with_and(list(secret_names))}).",
            chapter=mask_if_leaking(scenario.chapter),
            feature_file=mask_if_leaking(scenario.feature_file),
            tags=tuple(map(mask_if_leaking, scenario.tags)),
            seconds=scenario.seconds,
            started=scenario.started,
            broken=True,
            steps=tuple(
                Step(step.keyword, "withheld", step.verdict, seconds=step.seconds) for step in scenario.steps
            ),
        )

    def _save(self) -> None:
        """Write ``run.json``, whose parts have all been redacted and scanned."""
        if self._scanned_generation != self.redactor.generation:
            self._redact_new_secrets()
        run = self._require_run()
        seconds = time.monotonic() - self._started_at
        self._run = replace(run, updated=self._stamp(), seconds=seconds, weak_secrets=self.redactor.weak)
        header = b", ".join(b'"%s": %s' % (name.encode(), encoded) for name, encoded in self._encode_header())
        body = b",\n".join(self._encoded_scenarios.values())
        try:
            atomic.write(self.folder / store.RUN_FILE, b'{%s, "scenarios": [\n%s\n]}\n' % (header, body))
        except OSError as problem:
            self._add_problem(store.describe_write_error(problem))

    def _encode_header(self) -> Iterator[tuple[str, bytes]]:
        """Yield the name and JSON of each header field. Raises SecretFound if a field contains a secret."""
        run, generation = replace(self._require_run(), phases=tuple(self._phases)), self.redactor.generation
        for name in _HEADER_FIELDS:
            value, cached = getattr(run, name), self._header_cache.get(name)
            if cached is None or cached.value != value:
                encoded = _encode_json(codec.to_json(value))
                secret_names = self.redactor.leaks(encoded)
            elif cached.generation != generation:
                encoded, secret_names = cached.encoded, self.redactor.leaks(cached.encoded, cached.generation)
            else:
                encoded, secret_names = cached.encoded, ()
            if secret_names:
                raise SecretFound(store.RUN_FILE, secret_names, ["the run's own facts"])
            self._header_cache[name] = _CachedField(value, encoded, generation)
            yield name, encoded

    def _redact_new_secrets(self) -> None:
        """Redact and rescan the parts of the record that may contain a newly registered secret."""
        scanned_generation, self._scanned_generation = self._scanned_generation, self.redactor.generation
        run = replace(self._require_run(), phases=tuple(self._phases))
        if any(self._may_hold_new_secret(run, name, scanned_generation) for name in _HEADER_FIELDS):
            self._run = self._redact(self._require_run())
            self._phases = [self._redact(phase) for phase in self._phases]
        scenarios, encoded_scenarios = self._scenarios, self._encoded_scenarios
        self._scenarios, self._encoded_scenarios = {}, {}
        for name, scenario in scenarios.items():
            if self.redactor.needs_rescan(encoded_scenarios[name], scanned_generation):
                self._store_scenarios([scenario])
            else:
                self._scenarios[name], self._encoded_scenarios[name] = scenario, encoded_scenarios[name]

    def _may_hold_new_secret(self, run: Run, header_field: str, scanned_generation: int) -> bool:
        cached = self._header_cache.get(header_field)
        if cached is None or cached.value != getattr(run, header_field):
            return True
        return self.redactor.needs_rescan(cached.encoded, scanned_generation)

    def _refresh(self) -> None:
        """Update the page during a long run, so that a killed run also has a recent page."""
        if not self._refreshes or time.monotonic() < self._refresh_at:
            return
        started_at = time.monotonic()
        publish.write_reports(self.out, self.folder, self._snapshot(), self.redactor)
        took = time.monotonic() - started_at
        self._refresh_at = time.monotonic() + max(_REFRESH_EVERY, took / _REFRESH_SHARE)

    def _snapshot(self) -> Run:
        return replace(
            self._require_run(), phases=tuple(self._phases), scenarios=tuple(self._scenarios.values())
        )


def _encode_scenario(scenario: Scenario) -> bytes:
    return _encode_json(codec.to_json(scenario))


def _encode_json(value: Any) -> bytes:
    return json.dumps(value, ensure_ascii=False).encode("utf-8", "backslashreplace")
