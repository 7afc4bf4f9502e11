"""IngressClasses, Ingresses and the ingress controller."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.diagnosis.snapshot import UNRECORDED, Collector, Unavailable
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.web import ingresses
from clusterspec.probes.web.ingresses import Ingress, IngressClass


@dataclass(frozen=True, slots=True)
class Observations:
    """Ingress at one moment.

    controllers: the workloads of the ingress controller.
    without_secret: the hosts whose TLS Secret does not exist, each with that Secret as "NAMESPACE/NAME".
    """

    classes: tuple[IngressClass, ...] | Unavailable
    ingresses: tuple[Ingress, ...] | Unavailable
    controllers: tuple[Workload, ...] | Unavailable
    without_secret: Mapping[str, str] | Unavailable = UNRECORDED


COLLECTORS: Mapping[str, Collector] = {
    "classes": lambda context: context.ask(ingresses.classes),
    "ingresses": lambda context: context.ask(ingresses.ingresses),
    "controllers": lambda context: context.workloads("ingress"),
    # Skip the Ingresses that scenarios create, because their certificates may not be issued yet.
    "without_secret": lambda context: ingresses.find_missing_tls_secrets(
        context.api(), ingresses.ingresses(context.api(), selector=NOT_OURS)
    ),
}
