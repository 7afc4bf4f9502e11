"""Snapshot of the dependencies between workloads, Secrets and operators, used to detect bootstrap cycles."""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.check.diagnosis.snapshot import Collector, Context, Unavailable
from clusterspec.probes.workloads import dependencies
from clusterspec.probes.workloads.dependencies import Needs


@dataclass(frozen=True, slots=True)
class Observations:
    """The snapshot. `needs` is the dependency graph, which maps each object to the objects that it requires."""

    needs: Needs | Unavailable


def _collect_dependencies(context: Context) -> Needs:
    namespaces = {name: service.namespace for name, service in context.inventory.services.items()}
    return dependencies.build_graph(context.api(), namespaces)


COLLECTORS: Mapping[str, Collector] = {"needs": _collect_dependencies}
