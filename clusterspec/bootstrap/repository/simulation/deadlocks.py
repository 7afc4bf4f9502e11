"""Find the independent cycles that block a bootstrap, each with the smallest edit that breaks it.

A cut is a step and the needs that were removed from it to break one cycle.
"""

from collections.abc import Collection, Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.simulation.edits import Chain, find_smallest_edit
from clusterspec.bootstrap.repository.simulation.steps import Link, Need, Needs, Step, find_blocked

_NO_SINGLE_EDIT = "no cycle; several paths lead back to this object, so more than one edit is needed"


@dataclass(frozen=True, slots=True)
class Deadlock:
    """A cycle that starts at the need that best explains it, and the edit that breaks it."""

    chain: Chain
    advice: str

    @property
    def certain(self) -> bool:
        """Whether the files prove every link."""
        return all(need.certain for _, need in self.chain)

    def describe_chain(self) -> str:
        """Return the links in order, each with its file and line."""
        return " → ".join(f"{need.text} ({need.place})" for _, need in self.chain if need.text)


def omit_needs(graph: Needs, omitted: Collection[Need]) -> dict[Step, tuple[Need, ...]]:
    """Return a graph without these needs."""
    return {step: tuple(need for need in needs if need not in omitted) for step, needs in graph.items()}


def find_deadlocks(graph: Needs) -> Iterator[Deadlock]:
    """Yield each deadlock, including those behind another one. Proven deadlocks come first.

    Needs are cut until no cycle remains. Each cut is then restored alone, as if the other cycles were fixed, to find
    its cycle and its edit. The edits for proven cycles accumulate, so that they can all be applied together.
    """
    uncertain = {need for needs in graph.values() for need in needs if not need.certain}
    cuts = list(_cut_cycles(omit_needs(graph, uncertain)))
    cut_needs = {need for _, needs in cuts for need in needs}
    cuts += _cut_cycles(omit_needs(graph, cut_needs))  # the cycles that have an uncertain need
    if not cuts:
        return
    cut_needs = {need for _, needs in cuts for need in needs}
    acyclic = omit_needs(graph, cut_needs | uncertain)
    edited: Needs = acyclic  # with the cycles handled so far restored, and their edits applied
    graphs_after_edits: list[tuple[str, Needs]] = []
    reported: set[Need] = set()
    for step, needs in cuts:
        need = needs[0]
        # `isolated` has only this cycle, and gives the chain to report. `trial` also has the earlier edits, and is the
        # graph that this cycle's edit must unblock.
        if need.certain:
            isolated, trial = _restore_needs(acyclic, step, needs), _restore_needs(edited, step, needs)
        else:
            isolated = trial = omit_needs(graph, cut_needs - set(needs))
        # An object's need can block both its sync wave and the health of its Application.
        if need in reported or not (chain := _find_shortest_cycle(isolated, step, need)):
            continue
        reported.add(need)
        if not find_blocked(trial):  # an earlier edit breaks this cycle too
            edited = trial
            yield Deadlock(chain, _find_earlier_advice(graphs_after_edits, step, needs))
            continue
        edit = find_smallest_edit(trial, _find_shortest_cycle(trial, step, need))
        if edit and need.certain:
            edited = {**trial, **edit.changes}
            graphs_after_edits.append((edit.text, edited))
        yield Deadlock(chain, edit.text if edit else _NO_SINGLE_EDIT)


def _restore_needs(graph: Needs, step: Step, needs: tuple[Need, ...]) -> Needs:
    return {**graph, step: (*graph[step], *needs)}


def _find_earlier_advice(
    graphs_after_edits: list[tuple[str, Needs]], step: Step, needs: tuple[Need, ...]
) -> str:
    for advice, graph in graphs_after_edits:
        if not find_blocked(_restore_needs(graph, step, needs)):
            return advice
    return _NO_SINGLE_EDIT


def _cut_cycles(graph: Needs) -> Iterator[tuple[Step, tuple[Need, ...]]]:
    """Remove needs until nothing is blocked, and yield each step with the needs that it lost."""
    remaining = dict(graph)
    while blocked := find_blocked(remaining):
        path: dict[Step, Need] = {}
        step = next(step for step in remaining if step in blocked)
        while step not in path:  # follow unmet needs until a step repeats
            path[step] = next(need for need in remaining[step] if blocked.issuperset(need.options))
            step = path[step].options[0]
        cycle = list(path.items())[list(path).index(step) :]
        step, need = min(cycle, key=_rank_link)
        equivalent_needs = tuple(
            other
            for other in remaining[step]
            if other is need or (need.target and other.target == need.target)
        )
        remaining[step] = tuple(other for other in remaining[step] if other not in equivalent_needs)
        yield step, equivalent_needs


def _rank_link(link: tuple[Step, Need]) -> tuple[bool, int, bool, str]:
    """Rank the link to cut and report first: an uncertain one, then the least obvious type, then one across stages."""
    step, need = link
    links = (Link.ADMISSION, Link.REFERENCE, Link.HEALTH_CHECK, Link.DEPENDS_ON, Link.WAITS_FOR)
    rank = links.index(need.link) if need.link in links else len(links)
    return need.certain, rank, need.options[0].stage is step.stage, need.text


def _find_shortest_cycle(graph: Needs, start: Step, first: Need) -> Chain:
    """Return the shortest cycle of blocked steps that begins with a need, or nothing if there is none."""
    blocked = find_blocked(graph)
    if not blocked.issuperset(first.options):
        return ()
    reached_by = {first.options[0]: (start, first)}
    steps = [first.options[0]]
    for step in steps:  # The list grows during the loop.
        for need in graph[step]:
            for option in need.options if blocked.issuperset(need.options) else ():
                if option not in reached_by:
                    reached_by[option] = (step, need)
                    steps.append(option)
    if start not in reached_by:
        return ()
    chain = [reached_by[start]]
    while chain[-1][0] is not start:
        chain.append(reached_by[chain[-1][0]])
    return tuple(reversed(chain))
