"""IngressClasses, Ingresses and the ingress controller."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.diagnosis.look import UNRECORDED, Sight, Unseen
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.web import ingresses
from clusterspec.probes.web.ingresses import Ingress, IngressClass


@dataclass(frozen=True, slots=True)
class Look:
    """Ingress at one moment.

    controllers: the workloads of the ingress controller.
    without_secret: the hosts whose TLS Secret does not exist, each with that Secret as "NAMESPACE/NAME".
    """

    classes: tuple[IngressClass, ...] | Unseen
    ingresses: tuple[Ingress, ...] | Unseen
    controllers: tuple[Workload, ...] | Unseen
    without_secret: Mapping[str, str] | Unseen = UNRECORDED


SIGHTS: Mapping[str, Sight] = {
    "classes": lambda subject: subject.ask(ingresses.classes),
    "ingresses": lambda subject: subject.ask(ingresses.ingresses),
    "controllers": lambda subject: subject.workloads("ingress"),
    # The new website of a scenario has no certificate yet.
    "without_secret": lambda subject: ingresses.without_secret(
        subject.api(), ingresses.ingresses(subject.api(), selector=NOT_OURS)
    ),
}
