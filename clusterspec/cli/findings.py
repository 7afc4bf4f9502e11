"""The answer of ``clusterspec check``: what is wrong, object by object, and what to do."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path

from clusterspec.cli.answer import Answer, Status
from clusterspec.cli.session import Ended
from clusterspec.diagnosis import facts
from clusterspec.discovery.survey import Survey
from clusterspec.health.acceptance import ACCEPTED
from clusterspec.health.judging import UNREAD
from clusterspec.inventory.errors import HAS_NO
from clusterspec.probes.findings import Finding
from clusterspec.probes.workloads.availability import Unhealthy
from clusterspec.reports import store
from clusterspec.reports.judge import Judged, Result, judge
from clusterspec.reports.model import Cause, Incident, Verdict
from clusterspec.reports.publish import PAGE
from clusterspec.text import clean, counted, listed

_SHOWN = 20
"""Objects of one scenario on the terminal; the report and the JSON document have all."""
WORDS = {Status.OK: "green", Status.RED: "red", Status.INTERRUPTED: "interrupted"}


def answer(ended: Ended, folder: Path, found: Survey) -> Answer:
    """The answer for the run that is saved in this folder."""
    run = store.load(folder)
    judged = judge(run)
    # That nothing was there to pass is no failure of the cluster.
    status = (
        Status.UNKNOWN if ended.status is Status.RED and not judged.counts[Verdict.FAIL] else ended.status
    )
    incidents = {each.slug: each for each in run.incidents}
    page = folder / PAGE
    results = sorted(judged.results, key=lambda each: (each.scenario.feature_file, each.scenario.line))
    shown = set[tuple[str, str]]()
    lines = [
        *(f"pass     {each.scenario.name}" for each in results if each.verdict is Verdict.PASS),
        *(line for each in results if each.red for line in _of_result(each, incidents, shown)),
        "",
        *_remarks(judged),
        *_not_checked(judged),
        *(f"note: {each}" for each in (*found.notes, *judged.run_reasons)),
        f"{WORDS.get(status, 'unknown')}: {_counts(judged)} {_place(found)}",
        f"report: {page.relative_to(Path.cwd()) if page.is_relative_to(Path.cwd()) else page}",
    ]
    data = {
        **ended.answer.data,
        "namespace": found.namespace or None,
        "remarks": found.notes,
        "unavailable": [asdict(one) for each in judged.results for one in _unavailable(each)],
    }
    return Answer("\n".join(map(clean, lines)), data, status)


def _unavailable(result: Result) -> list[Unhealthy]:
    recorded = [one.fact for step in result.scenario.steps for one in step.observations]
    return list(facts.facts(recorded, Unhealthy))


def _of_result(
    result: Result, incidents: Mapping[str, Incident], shown: set[tuple[str, str]]
) -> Iterator[str]:
    yield f"{result.verdict.value.upper():<8} {result.scenario.name} ({result.scenario.id})"
    if result.scenario.diagnosis:
        yield from of_causes(result.scenario.diagnosis, shown)
        return
    yield f"  {result.observed or result.reason}"
    for cause in (incidents[slug] for slug in result.scenario.causes if slug in incidents):
        yield f"  to do ({cause.slug}): {cause.cure}"


def of_causes(causes: Sequence[Cause | Finding], shown: set[tuple[str, str]]) -> Iterator[str]:
    """Yield the lines of the causes of a scenario. shown: object and reason of earlier ones; these are added."""
    for one in causes[:_SHOWN]:
        named = f"  {'suspect: ' * one.suspect}{one.object}: {one.reason}"
        if (one.object, one.reason) in shown:
            yield f"{named} (see above)"
            continue
        shown.add((one.object, one.reason))
        yield named
        yield f"    {one.message}"
        for quoted in one.evidence:
            first, *rest = quoted.splitlines() or [""]
            if rest or first.partition(": ")[2].rpartition(": ")[2] not in one.message:
                yield from (f"    {first}", *(f"      {each}" for each in rest))
        if one.remediation:
            yield f"    to do: {one.remediation}"
    if causes[_SHOWN:]:
        yield f"  and {len(causes) - _SHOWN:,} more, which --output json has"


def _remarks(judged: Judged) -> Iterator[str]:
    """Yield the accepted findings, and the kinds that were not read."""
    recorded = (one for each in judged.results for step in each.scenario.steps for one in step.observations)
    for what, value in dict.fromkeys(
        (one.what, one.fact) for one in recorded if one.what in {ACCEPTED, UNREAD}
    ):
        yield (
            f"accepted: {value}"
            if what == ACCEPTED
            else f"note: the user may not list {listed(str(value).split(', '))}"
        )


def _not_checked(judged: Judged) -> Iterator[str]:
    """The inventory is not the user's, so what it lacks was not found."""
    reasons = [
        each.reason.removesuffix(".") for each in judged.results if each.verdict is Verdict.UNSUPPORTED
    ]
    own = [each for each in dict.fromkeys(reasons) if not each.startswith(HAS_NO)]
    if any(each.startswith(HAS_NO) for each in reasons):
        own.append("other parts of the platform were not found")
    if reasons:
        yield f"not checked ({len(reasons)}): {'; '.join(own)}"


def _counts(judged: Judged) -> str:
    passed = judged.counts[Verdict.PASS]
    judgeable = passed + sum(each.red for each in judged.results)
    return f"{passed} of {counted(judgeable, 'scenario')} passed" if judgeable else "nothing to check"


def _place(found: Survey) -> str:
    cluster = found.inventory.cluster
    version = f" ({cluster.kubernetes_version})" if cluster.kubernetes_version else ""
    within = f"in the namespace {found.namespace} of" if found.namespace else "on"
    return f"{within} {cluster.name}{version}"
