"""The digest: a run's result in the order that the terminal, HTML, notifications and JSON all use.

Outages that affect users come first, then the other causes by severity, scenarios that could not be observed,
warnings, unchecked objects, and finally the pass counts.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from clusterspec.core import text
from clusterspec.core.findings.slugs import format_reason
from clusterspec.reports.evaluation import pins, same_fault, selection, throwaway
from clusterspec.reports.evaluation.findings import get_finding_key
from clusterspec.reports.evaluation.roots import (
    RootCause,
    find_unrelated_problems,
    group_by_root_cause,
    list_run_reasons,
)
from clusterspec.reports.evaluation.run_evaluation import (
    NOTHING_PASSED,
    PROFILES,
    TIERS,
    RunEvaluation,
    ScenarioResult,
    evaluate_run,
)
from clusterspec.reports.evaluation.working_hosts import LOGIN_FAILURES
from clusterspec.reports.record.model import CHECK, Cause, Conclusion, Entry, NotJudged, Run, Verdict

_NOUNS_SHOWN = 12
# Find out why it is not renewed: `kubectl -n shop describe certificate/web`
_COMMAND_AT_THE_END = re.compile(r"(?s)(?P<words>.*?)(?:^|[:.,;]\s+)`(?P<command>[^`]+ [^`]+)`\.?")


@dataclass(frozen=True, slots=True)
class NextStep:
    """The next step for the user: a description, a command, or both."""

    words: str = ""
    command: str = ""

    @classmethod
    def from_remediation(cls, remediation: str) -> NextStep:
        """Split a remediation whose command is in backticks at its end."""
        match = _COMMAND_AT_THE_END.fullmatch(remediation.strip())
        return cls(match["words"], match["command"]) if match else cls(remediation.strip())

    def __bool__(self) -> bool:
        return bool(self.words or self.command)

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.words, self.command)))


@dataclass(frozen=True, slots=True)
class DigestEntry:
    """One problem, one warning, or one reason why nothing could be observed.

    Attributes:
        cause: The broken object and the reason. If the cause is unknown, its object is "" and its message is what
            the failed step observed.
        scenarios: The ids of the affected scenarios.
        root: The group of failed scenarios that share this root cause, or None for a warning.
        is_new: True if this finding is new since the previous run while other findings of that run persist.
        stored: The entry of a saved conclusion, which has what `root` would provide.

    """

    cause: Cause
    scenarios: tuple[str, ...]
    root: RootCause | None = None
    is_new: bool = False
    stored: Entry | None = field(default=None, kw_only=True)

    @classmethod
    def load(cls, entry: Entry) -> DigestEntry:
        """Return the entry that `store` has saved."""
        return cls(entry.cause, entry.scenarios, is_new=entry.is_new, stored=entry)

    def store(self) -> Entry:
        """Return what the reports need of this entry."""
        return Entry(self.cause, self.scenarios, self.is_new, self.subject, self.observations, self.similar)

    @property
    def subject(self) -> str:
        """The broken object, or else the failed scenario or the number of them."""
        if self.stored:
            return self.stored.subject
        if self.cause.object or not self.scenarios:
            return self.cause.object or "Cause unknown"
        if self.root and len(self.scenarios) == 1:
            return self.root.results[0].scenario.name
        return text.pluralize(len(self.scenarios), "scenario")

    @property
    def similar(self) -> tuple[str, ...]:
        """The other objects that fail for the same reason."""
        merged = self.root.merged if self.root else ()
        others = tuple(other.object for other in merged if other.reason == self.cause.reason)
        return self.stored.similar if self.stored else others

    @property
    def reason(self) -> str:
        """The one-word reason that is printed after the object: a rule name, or a reason such as CrashLoopBackOff."""
        return format_reason(self.cause.reason)

    @property
    def rule_name(self) -> str:
        """The name of the rule, if ``reason`` is not that name already."""
        name = self.root.rule_name if self.root and not self.cause.object else self.cause.rule
        return "" if name == self.reason else name

    @property
    def observations(self) -> tuple[str, ...]:
        """The observations of the failed steps, shown before the cause."""
        source = self.root or self.stored
        return source.observations if source else ()

    @property
    def substitutes(self) -> tuple[str, ...]:
        """The sentences that say which substitutes ran instead of the products that the scenarios name."""
        results = self.root.results if self.root else ()
        return tuple(dict.fromkeys(sentence for result in results for sentence in result.substitutes))

    @property
    def step(self) -> NextStep:
        """The remediation, split into a description and a command."""
        return NextStep.from_remediation(self.cause.remediation)

    @property
    def places(self) -> list[str]:
        """The repository lines that violate the entry's rule or could not be checked."""
        results = self.root.results if self.root else ()
        findings = (
            finding for result in results for finding in result.scenario.findings if not finding.waived
        )
        locations: list[str] = []
        for finding in findings:
            subject = "" if finding.object == finding.file else finding.object
            locations.append(
                ": ".join(filter(None, (f"{finding.file}:{finding.line}", subject, finding.found)))
            )
        return locations

    @property
    def outage(self) -> str:
        """The outage as in "a.example.org and b.example.org are down", or "" if none is known."""
        hosts = list(self.cause.affects)
        if hosts and self.cause.reason in LOGIN_FAILURES:
            return f"nobody can sign in to {text.join_with_and(hosts, 4)}"
        verb = "is" if len(hosts) == 1 and hosts != ["new websites"] else "are"
        return f"{text.join_with_and(hosts, 4)} {verb} down" if hosts else ""


@dataclass(frozen=True, slots=True)
class Digest:
    """The summary of an evaluated run.

    Attributes:
        place: the cluster, with its version and the namespace that was checked.
        colour: the verdict: "green", "red" or "unknown".
        problems: the causes of failed scenarios.
        unobserved: why scenarios are unknown, or were not run.
        flaws: why the run as a whole is not green.
        warnings: findings based only on a log or a heuristic, and problems unrelated to the failures.
        gaps: the objects, kinds and logs that were not checked, each with its count and reason.
        unsupported: the scenarios that were not checked, grouped by reason.
        accepted: the findings that match an ``[[accepted]]`` entry.
        notes: sentences about the run, such as an entry of ``[[accepted]]`` that matches nothing.
        passes: the counts of scenarios, in one line.
        scope: the extent of a partial run, such as "12 scenarios of smoke"; "" for a whole run or a check.
        to_pin: advice to update the expected results (the pins file), or "" if they match the scenarios.
        unproved: the counts of selected scenarios that are neither green nor red, such as "2 unsupported".
        left_out: the note, also in ``notes``, about the scenarios outside the selection.
        title: the headline of a conclusion.
        older: the problems that a verified change did not cause.

    """

    place: str
    colour: str
    problems: tuple[DigestEntry, ...]
    unobserved: tuple[DigestEntry, ...]
    flaws: tuple[str, ...]
    warnings: tuple[DigestEntry, ...]
    gaps: tuple[NotJudged, ...]
    unsupported: tuple[NotJudged, ...]
    accepted: tuple[Cause, ...]
    notes: tuple[str, ...]
    passes: str
    scope: str = ""
    to_pin: str = ""
    # Keyword-only, so that the fields of subclasses keep their positions.
    unproved: str = field(default="", kw_only=True)
    left_out: str = field(default="", kw_only=True)
    title: str = field(default="", kw_only=True)
    older: tuple[DigestEntry, ...] = field(default=(), kw_only=True)

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """Everything that was not checked: objects first, then unsupported scenarios."""
        return (*self.gaps, *self.unsupported)

    @property
    def headline(self) -> str:
        """The one-line result, such as "2 problems, 1 warning"."""
        if self.title:
            return self.title
        undecided = sum(len(entry.scenarios) for entry in self.unobserved)
        parts: list[str] = []
        if self.problems:
            parts.append(text.pluralize(len(self.problems), "problem"))
        if undecided:
            parts.append(f"{text.pluralize(undecided, 'scenario')} could not be evaluated")
        if not parts:
            unproved = f" ({self.unproved})" if self.unproved else ""
            all_clear = f"no problems in {self.scope}{unproved}" if self.scope else "no problems"
            parts.append(all_clear if self.colour == "green" else "no verdict")
        if self.warnings:
            parts.append(text.pluralize(len(self.warnings), "warning"))
        return "; ".join(filter(None, (", ".join(parts), self.to_pin)))


def build_digest(run: Run, judged: RunEvaluation, *, by_fault: bool = True) -> Digest:
    """Build the digest of an evaluated run. For ``by_fault``, see `group_by_root_cause`."""
    if run.conclusion:
        return _load_conclusion(run, run.conclusion)
    root_causes = group_by_root_cause(run, judged, by_fault=by_fault)
    comparison = judged.changes.findings
    new_keys = {get_finding_key(finding) for finding in comparison.new if comparison.still_there}
    entries = [
        replace(
            _make_entry(root), is_new=any(get_finding_key(cause) in new_keys for cause in _list_causes(root))
        )
        for root in root_causes
    ]
    warnings = _collect_warnings(judged, root_causes)
    problems = [entry for entry in entries if _is_problem(entry)]
    return Digest(
        place=_describe_cluster(run),
        colour=judged.colour,
        problems=tuple(sorted(problems, key=_rank_severity)),
        unobserved=tuple(entry for entry in entries if not _is_problem(entry)),
        flaws=tuple(
            flaw for flaw in list_run_reasons(judged, root_causes) if not (entries and flaw == NOTHING_PASSED)
        ),
        warnings=_merge_equal_warnings(warnings) if by_fault else warnings,
        gaps=tuple(_collect_gaps(judged)),
        unsupported=tuple(group_unsupported(judged.results)),
        accepted=_collect_accepted(judged),
        notes=judged.attention,
        passes=_format_counts(judged, throwaway.describe_extent(run)),
        scope=_describe_scope(run, judged),
        to_pin=pins.summarize_outdated(run),
        unproved=_format_neutral_counts(judged),
        left_out=selection.describe_left_out(run, (*PROFILES, *TIERS)),
    )


def build_digest_to_compare(run: Run) -> Digest:
    """Build the digest of a run's own scenarios, with one entry for each finding, to compare it with a baseline."""
    run = replace(run, conclusion=None)
    return build_digest(run, evaluate_run(run), by_fault=False)


def _load_conclusion(run: Run, conclusion: Conclusion) -> Digest:
    return Digest(
        place=conclusion.place or _describe_cluster(run),
        colour=conclusion.verdict.colour,
        problems=tuple(map(DigestEntry.load, conclusion.problems)),
        unobserved=tuple(map(DigestEntry.load, conclusion.unobserved)),
        flaws=conclusion.flaws,
        warnings=tuple(map(DigestEntry.load, conclusion.warnings)),
        gaps=conclusion.gaps,
        unsupported=(),
        accepted=(),
        notes=conclusion.notes,
        passes=conclusion.passes or conclusion.headline,
        title=conclusion.headline,
        older=tuple(map(DigestEntry.load, conclusion.older)),
    )


def _describe_scope(run: Run, judged: RunEvaluation) -> str:
    if run.kind == CHECK or not run.selection:
        return ""
    decided = text.pluralize(judged.counts[Verdict.PASS] + judged.counts[Verdict.FAIL], "scenario")
    profile = run.selection.removeprefix("-m ")
    return f"{decided} of {profile}" if profile in {*PROFILES, *TIERS} else decided


def _describe_cluster(run: Run) -> str:
    version = run.versions.get("kubernetes")
    cluster = f"{run.cluster} ({version})" if version else run.cluster
    return f"{cluster}, namespace {run.namespace}" if run.namespace else cluster


def _make_entry(root: RootCause) -> DigestEntry:
    scenarios = tuple(result.scenario.id for result in root.results)
    remediation = root.incident.cure if root.incident else ""
    if root.cause is None:
        return DigestEntry(Cause("", "", root.title, remediation), scenarios, root)
    return DigestEntry(replace(root.cause, remediation=remediation), scenarios, root)


def _is_problem(entry: DigestEntry) -> bool:
    """Return whether an entry has a confirmed cause or a failed scenario. Any other entry is "unobserved"."""
    results = entry.root.results if entry.root else ()
    confirmed = bool(entry.cause.object) and not entry.cause.suspect
    return confirmed or any(result.verdict is Verdict.FAIL for result in results)


def _rank_severity(entry: DigestEntry) -> tuple[bool, ...]:
    """Sort outages first, then known objects. Ties keep their order, which is by number of scenarios explained."""
    cause = entry.cause
    return not cause.affects, not cause.object, cause.blamed, cause.warning, cause.latent, cause.suspect


def _collect_warnings(judged: RunEvaluation, root_causes: Sequence[RootCause]) -> tuple[DigestEntry, ...]:
    problems = {(cause.object, cause.reason) for root in root_causes for cause in _list_causes(root)}
    entries: dict[tuple[str, str], DigestEntry] = {}
    for scenario in (result.scenario for result in judged.results):
        for cause in scenario.warnings:
            earlier = entries.get((cause.object, cause.reason), DigestEntry(cause, ()))
            entries[cause.object, cause.reason] = replace(
                earlier, scenarios=(*earlier.scenarios, scenario.id)
            )
    for cause in find_unrelated_problems(judged, root_causes):
        entries.setdefault((cause.object, cause.reason), DigestEntry(cause, ()))
    return _newest_first([entry for key, entry in entries.items() if key not in problems])


def _list_causes(root: RootCause) -> tuple[Cause, ...]:
    return (root.cause, *root.merged) if root.cause else ()


def _merge_equal_warnings(entries: Sequence[DigestEntry]) -> tuple[DigestEntry, ...]:
    groups: dict[object, list[DigestEntry]] = {}
    for index, entry in enumerate(entries):
        groups.setdefault(same_fault.make_key(entry.cause) or index, []).append(entry)
    return tuple(
        replace(first, cause=same_fault.combine_equal(first.cause, [entry.cause for entry in others]))
        if others
        else first
        for first, *others in groups.values()
    )


def _newest_first(entries: Sequence[DigestEntry]) -> tuple[DigestEntry, ...]:
    """Sort entries newest first, since old warnings are less urgent. Undated entries count as newest."""
    newest = max((entry.cause.since for entry in entries), default="")
    return tuple(sorted(entries, key=lambda entry: entry.cause.since or newest, reverse=True))


def _collect_gaps(judged: RunEvaluation) -> Iterator[NotJudged]:
    """Yield the largest gap for each reason, because several scenarios report the same gaps."""
    widest: dict[str, NotJudged] = {}
    for gap in (gap for result in judged.results for gap in result.scenario.not_judged):
        if gap.why not in widest or widest[gap.why].count < gap.count:
            widest[gap.why] = gap
    yield from widest.values()


def group_unsupported(results: Sequence[ScenarioResult]) -> Iterator[NotJudged]:
    """Group unsupported scenarios by reason.

    Reasons such as "the cluster has no X" and "the cluster has no Y" are merged into one. Partly checked scenarios
    are omitted, because `Digest.gaps` already explains them.
    """
    by_prefix: dict[str, list[tuple[str, str]]] = {}
    for result in results:
        if result.verdict is Verdict.UNSUPPORTED and not result.scenario.not_judged:
            prefix, separator, noun = result.reason.removesuffix(".").partition(" no ")
            by_prefix.setdefault(f"{prefix}{separator}", []).append((noun, result.scenario.id))
    for prefix, group in sorted(by_prefix.items(), key=lambda item: -len(item[1])):
        nouns = [noun for noun, _ in Counter(noun for noun, _ in group if noun).most_common()]
        noun_list = ", no ".join(nouns[:_NOUNS_SHOWN]) + (", …" if len(nouns) > _NOUNS_SHOWN else "")
        ids = tuple(scenario for _, scenario in group)
        yield NotJudged(len(ids), text.pluralize(len(ids), "scenario"), f"{prefix}{noun_list}", ids)


def _collect_accepted(judged: RunEvaluation) -> tuple[Cause, ...]:
    causes: list[Cause] = []
    for result in judged.results:
        causes += result.scenario.accepted
        if result.known:
            causes += result.scenario.diagnosis
    return tuple({(cause.object, cause.reason): cause for cause in causes if cause.accepted}.values())


def _format_neutral_counts(judged: RunEvaluation) -> str:
    partly_checked = sum(
        result.verdict is Verdict.UNSUPPORTED and bool(result.scenario.not_judged)
        for result in judged.results
    )
    others = {
        "partly checked": partly_checked,
        "unsupported": judged.counts[Verdict.UNSUPPORTED] - partly_checked,
        "planned": judged.counts[Verdict.PLANNED],
        "known to fail": len(judged.known),
    }
    return ", ".join(f"{count:,} {word}" for word, count in others.items() if count)


def _format_counts(judged: RunEvaluation, extent: Sequence[str]) -> str:
    passed, rest = judged.counts[Verdict.PASS], _format_neutral_counts(judged)
    decided = passed + sum(result.red for result in judged.results)
    none_decided = "no scenario passed" if judged.known else "no scenario was decided"
    passes = f"{passed:,} of {text.pluralize(decided, 'scenario')} passed" if decided else none_decided
    return "; ".join(filter(None, (passes, *extent, rest)))
