"""The dependencies between workloads, Secrets and operators during the bootstrap."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.diagnosis.look import Sight, Subject, Unseen
from clusterspec.probes.workloads import dependencies
from clusterspec.probes.workloads.dependencies import Needs


@dataclass(frozen=True, slots=True)
class Look:
    """The dependencies at one moment."""

    needs: Needs | Unseen


def _needs(subject: Subject) -> Needs:
    places = {name: each.namespace for name, each in subject.inventory.services.items()}
    return dependencies.needs(subject.api(), places)


SIGHTS: Mapping[str, Sight] = {"needs": _needs}
