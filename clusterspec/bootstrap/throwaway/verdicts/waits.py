"""Determine which objects of an unfinished bootstrap wait for which others, and find the cycles among them."""

import graphlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from clusterspec.bootstrap.throwaway.verdicts.states import SUSPENDED, Blame, State
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.kube import flux

CYCLE, SUSPENDED_DEPENDENCY = "DependencyCycle", "DependencySuspended"


def link_states(states: Sequence[State], exempt: Callable[[State], str]) -> list[State]:
    """Add Flux' waits to the states, and mark a cycle among them as a permanent failure.

    `exempt` returns the reason why an object is not tested, which then also holds for what only waits for it.
    """
    unready = {state.ref: state for state in states if not state.is_ready}
    linked = {state.ref: _link_state(state, unready) if state.message else state for state in states}
    reasons = {ref: reason for ref, state in linked.items() if (reason := exempt(state))}
    while reasons:
        linked |= {ref: replace(linked[ref], message="", untested=reason) for ref, reason in reasons.items()}
        exempted = {ref for ref, state in linked.items() if state.untested not in {"", SUSPENDED}}
        reasons = {
            ref: f"it waits for {state.awaits[0]}"
            for ref, state in linked.items()
            if state.message and state.awaits and exempted.issuperset(state.awaits)
        }
    # An object that is still Ready from an earlier reconciliation blocks nothing.
    waiting = (state for state in linked.values() if state.message and not flux.Resource(state.item).is_ready)
    if cycle := find_cycle({state.ref: state.awaits for state in waiting}):
        linked[cycle[0]] = replace(
            linked[cycle[0]], message=describe_cycle(cycle), reason=CYCLE, blame=Blame.PERMANENT
        )
    return [*linked.values()]


def _link_state(state: State, unready: Mapping[Ref, State]) -> State:
    if state.ref.kind not in flux.APPLIER_KINDS:
        return state
    if state.reason != "DependencyNotReady":
        return replace(state, awaits=tuple(_list_checked_objects(state, unready.values())))
    awaits = tuple(ref for ref in list_dependencies(state) if ref in unready)
    for ref in (ref for ref in awaits if unready[ref].untested == SUSPENDED):
        message = f"it depends on {ref}, which is suspended and so never becomes ready"
        return replace(state, message=message, reason=SUSPENDED_DEPENDENCY, blame=Blame.FAILING)
    return replace(state, awaits=awaits)


def list_dependencies(state: State) -> list[Ref]:
    """Return the objects in `dependsOn` that must be Ready. An entry with `readyExpr` has another requirement."""
    entries = get_list(state.item, "spec", "dependsOn")
    resolve = flux.Resource(state.item).resolve_reference
    return [resolve(entry, state.ref.kind) for entry in entries if not entry.get("readyExpr")]


def _list_checked_objects(parent: State, unready: Iterable[State]) -> Iterator[Ref]:
    """Yield the unready objects for which a Kustomization's health checks or a Helm installation wait."""
    if parent.blame is not Blame.WAITING:
        return
    spec, is_release = get_mapping(parent.item, "spec"), parent.ref.kind == "HelmRelease"
    named = {*map(flux.Resource(parent.item).resolve_reference, get_list(spec, "healthChecks"))}
    for state in unready:
        # Flux does not check a Kustomization that applies itself, and Helm does not check custom resources.
        is_own = flux.get_flux_owner(state.item) == parent.ref != state.ref and not (
            is_release and state.path
        )
        if is_own if is_release or spec.get("wait") else state.ref in named:
            yield state.ref


def find_cycle(awaits: Mapping[Ref, Iterable[Ref]]) -> list[Ref]:
    """Return objects of which each waits for the next, and the last for the first; empty if there are none."""
    try:
        graphlib.TopologicalSorter(awaits).prepare()
    except graphlib.CycleError as error:
        cycle: list[Ref] = error.args[1][:0:-1]
        first = cycle.index(min(cycle))
        return cycle[first:] + cycle[:first]
    return []


def describe_cycle(cycle: Sequence[Ref]) -> str:
    """Return the message for the first object of a cycle."""
    chain = ", which waits for ".join((*cycle[1:], cycle[0]))
    return f"it is in a dependency cycle: it waits for {chain}"
