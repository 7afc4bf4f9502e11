"""Find the independent cycles that block a bootstrap."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass

from clusterspec.repository.rules._bootstrap.edits import Chain, find_smallest_edit
from clusterspec.repository.rules._bootstrap.steps import Link, Need, Needs, Step, find_blocked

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
    omitted = {need for _, needs in cuts for need in needs}
    cuts += _cut_cycles(omit_needs(graph, omitted))
    if not cuts:
        return
    omitted = {need for _, needs in cuts for need in needs}
    reported: set[Need] = set()
    acyclic = omit_needs(graph, omitted | uncertain)
    edited, history = dict(acyclic), list[tuple[str, Needs]]()  # history: (advice, graph after that edit)
    for step, needs in cuts:
        single_cycle_graph = {**acyclic, step: (*acyclic[step], *needs)}
        if not needs[0].certain:
            single_cycle_graph = omit_needs(graph, omitted - set(needs))
        # An object's need can block both its sync wave and the health of its Application.
        if needs[0] in reported or not (chain := _find_shortest_cycle(single_cycle_graph, step, needs[0])):
            continue
        reported.add(needs[0])
        trial = {**edited, step: (*edited[step], *needs)} if needs[0].certain else single_cycle_graph
        if not find_blocked(trial):
            # An earlier edit breaks this cycle too.
            edited = trial
            states = ((text, {**state, step: (*state[step], *needs)}) for text, state in history)
            advice = next((text for text, state in states if not find_blocked(state)), _NO_SINGLE_EDIT)
        elif edit := find_smallest_edit(trial, _find_shortest_cycle(trial, step, needs[0])):
            advice = edit.text
            if needs[0].certain:
                edited = {**trial, **edit.changes}
                history.append((advice, edited))
        else:
            advice = _NO_SINGLE_EDIT
        yield Deadlock(chain, advice)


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
