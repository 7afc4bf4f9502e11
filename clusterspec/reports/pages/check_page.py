"""Renders the HTML report of ``clusterspec check``: the problems found and the state of each application."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from clusterspec.reports.evaluation import folding
from clusterspec.reports.evaluation.digest import Digest, build_digest
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.exports import results
from clusterspec.reports.pages import backups, templating
from clusterspec.reports.record.model import Application, Run
from clusterspec.reports.text import summary

_VERDICT_STYLES = {
    "down": "fail",
    "failing": "fail",
    "warning": "unknown",
    "starting": "planned",
    "unknown": "unsupported",
    "accepted": "unsupported",
    "idle": "unsupported",
    "ok": "pass",
}
"""Application states, most severe first, each mapped to the verdict whose colour and icon it uses."""
_SEVERITY = {state: number for number, state in enumerate(_VERDICT_STYLES)}
_MAX_APPLICATIONS_TO_EXPAND_ALL = 30


@dataclass(frozen=True, slots=True)
class _Namespace:
    """A namespace's section of the page. `states` counts applications by state; `open` expands the section."""

    namespace: str
    applications: tuple[Application, ...]
    states: list[tuple[str, int]]
    open: bool


def render(run: Run, judged: RunEvaluation) -> str:
    """Return the HTML page for a run and its evaluation (``judged``)."""
    run_digest = build_digest(run, judged)
    table, script = results.get_table(run, judged), templating.load_scripts("ages")
    still_red = table.group_red(without={result.scenario.id for result in judged.results if result.red})
    return templating.load_template("check.html").render(
        table=table,
        still_red=still_red,
        still_red_headline=summary.describe_still_red(still_red),
        script=script,
        script_hash=templating.compute_csp_hash(script),
        run=run,
        judged=judged,
        digest=run_digest,
        down=[*dict.fromkeys(host for entry in run_digest.problems for host in entry.cause.affects)],
        anchors=_build_anchors(run_digest),
        looks=defaultdict(lambda: "unsupported", _VERDICT_STYLES),
        states=_count_states(run.applications),
        groups=_group_by_namespace(run.applications),
        data=backups.build_rows(run),
        style=templating.load_styles("shared", "style", "causes", "digest"),
    )


def _build_anchors(run_digest: Digest) -> dict[tuple[str, str], str]:
    return {
        (entry.cause.object, entry.cause.reason): f"{section}-{number}"
        for section, entries in (("warnings", run_digest.warnings), ("problems", run_digest.problems))
        for number, entry in enumerate(folding.sample_by_reason(entries, templating.MAX_ENTRIES), start=1)
    }


def _rank_severity(state: str) -> int:
    return _SEVERITY.get(state, len(_SEVERITY))


def _count_states(applications: Iterable[Application]) -> list[tuple[str, int]]:
    counts = Counter(application.state for application in applications)
    return sorted(counts.items(), key=lambda item: _rank_severity(item[0]))


def _group_by_namespace(applications: Sequence[Application]) -> list[_Namespace]:
    """Group applications by namespace. The namespaces with the most severe state come first, expanded."""
    by_namespace = defaultdict[str, list[Application]](list)
    for application in sorted(applications, key=lambda application: _rank_severity(application.state)):
        by_namespace[application.namespace].append(application)
    expand_all = len(applications) <= _MAX_APPLICATIONS_TO_EXPAND_ALL
    groups = (
        _Namespace(
            name,
            tuple(members),
            _count_states(members),
            open=expand_all or _rank_severity(members[0].state) <= _SEVERITY["warning"],
        )
        for name, members in by_namespace.items()
    )
    return sorted(groups, key=lambda group: (_rank_severity(group.states[0][0]), group.namespace))
