"""Collects a snapshot of IngressClasses, Ingresses and the ingress controller."""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.check.diagnosis.snapshot import UNRECORDED, Collector, Unavailable
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.web import ingresses
from clusterspec.probes.web.ingresses import Ingress, IngressClass


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the ingress configuration.

    Attributes:
        controllers: The workloads of the ingress controller.
        without_secret: Maps each host whose TLS Secret does not exist to that Secret's "NAMESPACE/NAME".

    """

    classes: tuple[IngressClass, ...] | Unavailable
    ingresses: tuple[Ingress, ...] | Unavailable
    controllers: tuple[Workload, ...] | Unavailable
    without_secret: Mapping[str, str] | Unavailable = UNRECORDED


COLLECTORS: Mapping[str, Collector] = {
    "classes": lambda context: context.ask(ingresses.list_classes),
    "ingresses": lambda context: context.ask(ingresses.list_ingresses),
    "controllers": lambda context: context.workloads("ingress"),
    # Skip the Ingresses that scenarios create, because their certificates may not be issued yet.
    "without_secret": lambda context: ingresses.find_missing_tls_secrets(
        context.api(), ingresses.list_ingresses(context.api(), selector=NON_TEST_SELECTOR)
    ),
}
