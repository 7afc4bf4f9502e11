"""The result of simulating a bootstrap, with the queries that the ordering rules and the report need."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from clusterspec.bootstrap.repository.analysis.apply_order import Key
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation import argo, flux
from clusterspec.bootstrap.repository.simulation.deadlocks import Deadlock, find_deadlocks, omit_needs
from clusterspec.bootstrap.repository.simulation.steps import (
    OPERATOR,
    Link,
    Need,
    Stage,
    Step,
    Target,
    after,
    collect_needs,
    find_blocked,
    find_reachable,
)

ORDER_LINKS = (Link.SEQUENCE, Link.DEPENDS_ON, Link.APPLIED_BY, Link.WAITS_FOR, Link.HEALTH_CHECK)
"""The links that a controller enforces by waiting. The others are enforced by failing and retrying."""


@dataclass(frozen=True, slots=True)
class Retry:
    """A need that is met eventually, but perhaps only after a failure.

    ``provider`` is the stage that meets the need. With ``can_depend``, ``stage`` can safely depend on it.
    """

    stage: Stage
    need: Need
    provider: Stage
    can_depend: bool


class Simulation:
    """The bootstrap of one Flux cluster (with each Kustomization's stage in ``by_key``), or of all Applications."""

    def __init__(self, name: str, stages: Sequence[Stage], by_key: Mapping[Key, Stage]) -> None:
        self.name, self.stages, self.by_key = name, stages, by_key
        self._graph = collect_needs(stages)
        self._earlier_steps: dict[Step, set[Step]] = {}

    @cached_property
    def deadlocks(self) -> tuple[Deadlock, ...]:
        """The cycles, including those with a link that the files do not prove."""
        return tuple(find_deadlocks(self._graph))

    @cached_property
    def blocked(self) -> set[Step]:
        """The steps that never happen."""
        uncertain = {need for needs in self._graph.values() for need in needs if not need.certain}
        return find_blocked(omit_needs(self._graph, uncertain))

    def _find_earlier_steps(self, step: Step) -> set[Step]:
        if step not in self._earlier_steps:
            self._earlier_steps[step] = find_reachable(self._graph, step, ORDER_LINKS)
        return self._earlier_steps[step]

    def can_depend_on(self, dependent: Key, dependency: Key) -> bool:
        """Whether a new ``dependsOn`` entry is certain not to create a cycle."""
        if dependent not in self.by_key or dependency not in self.by_key:
            return False  # The name of a Kustomization is invalid.
        return self.by_key[dependent].started not in find_reachable(
            self._graph, self.by_key[dependency].ready
        )

    def find_advice(self, key: Key, target: Target | Link) -> str:
        """Return the edit for a deadlock in which a Kustomization waits for a target or through a link, or ""."""
        for deadlock in self.deadlocks:
            links = (need for step, need in deadlock.chain if step.stage is self.by_key.get(key))
            if deadlock.certain and any(target in (need.target, need.link) for need in links):
                return deadlock.advice
        return ""

    def list_suspended_dependencies(self) -> Iterator[tuple[Step, Need]]:
        """Yield each `dependsOn` entry of an active object for one that is suspended, and so never becomes Ready."""
        owners = (owner for stage in self.stages for owner in (stage, *stage.members))
        suspended = [owner for owner in owners if owner.object.get("spec", "suspend") is True]
        never_ready = {owner.ready for owner in suspended}
        idle = {owner.started if isinstance(owner, Stage) else owner.installed for owner in suspended}
        for step, needs in self._graph.items():
            for need in needs:
                is_stuck = need.link is Link.DEPENDS_ON and never_ready.issuperset(need.options)
                if is_stuck and not idle & find_reachable(
                    self._graph, step, (Link.SEQUENCE, Link.APPLIED_BY)
                ):
                    yield step, need

    def list_retries(self) -> Iterator[Retry]:
        """Yield the first unordered need between each pair of stages that are not blocked."""
        seen: set[tuple[Stage, Stage]] = set()
        in_cycles = {need for deadlock in self.deadlocks for _, need in deadlock.chain}
        # Each suggested dependency is added, so that the suggestions are also safe together.
        graph = dict(self._graph)
        for step, needs in self._graph.items():
            for need in needs if step not in self.blocked else ():
                stage, provider = step.stage, need.options[0].stage
                if not (stage and provider and need.target) or (stage, provider) in seen or need in in_cycles:
                    continue
                is_vague = need.assumed or need.target.kind in ("Service", OPERATOR)
                if is_vague or self._is_ordered(step, stage, need):
                    continue
                seen.add((stage, provider))
                can_depend = stage.is_flux and stage.started not in find_reachable(graph, provider.ready)
                if can_depend:
                    graph[stage.started] += (after(provider.ready),)
                yield Retry(stage, need, provider, can_depend)

    def _is_ordered(self, step: Step, stage: Stage, need: Need) -> bool:
        """Whether a need requires no retry: its provider is in the same stage, or the declared order puts it first."""
        earlier = self._find_earlier_steps(stage.started)
        for option in need.options:
            if option.stage in (stage, None) or option in earlier:
                return True
            # A chart installs its CRDs some time after it is applied.
            is_chart = any(option is member.installed for member in option.stage.members)
            if option.stage.applied in earlier and not (is_chart and need.link is Link.ADMISSION):
                return True
        # A HelmRelease has dependencies of its own.
        return not find_reachable(self._graph, step, ORDER_LINKS).isdisjoint(need.options)


def simulate_cluster(repo: Repository, cluster: Cluster) -> Simulation:
    """Return the bootstrap of a Flux cluster. It is simulated once for all rules."""

    def simulate() -> Simulation:
        stages = flux.build_stages(repo, cluster)
        return Simulation(cluster.name, list(stages.values()), stages)

    return repo.once(f"bootstrap {id(cluster)} {repo.provided} {repo.trusts_mentions}", simulate)


def simulate_applications(repo: Repository) -> Simulation:
    """Return the bootstrap of the Argo CD Applications."""
    return repo.once(
        f"bootstrap {repo.provided} {repo.trusts_mentions}",
        lambda: Simulation("Argo CD", argo.build_stages(repo, repo.synced) if repo.synced else (), {}),
    )


def simulate_implied_applications(repo: Repository) -> Simulation:
    """Return the first sync of each kustomization that has sync waves but no known Application."""
    outputs = list(argo.list_implied_outputs(repo))
    return Simulation("Argo CD", argo.build_stages(repo, outputs) if outputs else (), {})
