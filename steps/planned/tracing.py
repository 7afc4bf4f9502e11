"""Steps that check that the cluster has an OpenTelemetry collector that accepts a span."""

from http import HTTPStatus

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import NOT_YET_BUILT
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.pods import StartEchoPods
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import GetPodVantage
from clusterspec.probes import kubernetes, planned
from clusterspec.probes.kubernetes import Api, Service
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Inventory

scenarios("planned/tracing.feature")


@given("the OpenTelemetry collector of the cluster", target_fixture="collector")
def collector_of_the_cluster(api: Api, record: Recorder) -> Service:
    collectors = record(
        f"services that listen for OTLP ({planned.OTLP_PORT})", _find_services_by_port(api, planned.OTLP_PORT)
    )
    with blaming(NONE_EXISTS, Ref("Application", "", "OpenTelemetry collector")):
        assert collectors, f"no service of the cluster listens for OTLP ({planned.OTLP_PORT})"
    return collectors[0]


def _find_services_by_port(api: Api, port: int) -> list[Service]:
    return [
        service for service in kubernetes.services(api) if port in {offered.port for offered in service.ports}
    ]


@when("a pod sends it a span", target_fixture="reply")
def pod_sends_span(
    start_greeters: StartEchoPods, inventory: Inventory, in_pod: GetPodVantage, collector: Service
) -> Response | NetworkFailure:
    node = inventory.workers[0].name
    pod = start_greeters([node]).pods[node]
    return planned.send_span(in_pod(pod.namespace, pod.name), collector.cluster_ip)


@then("it accepts the span")
def span_is_accepted(reply: Response | NetworkFailure, collector: Service, record: Recorder) -> None:
    answer = record("the collector's answer", reply, "a pod on the first worker")
    with blaming(NOT_YET_BUILT, Ref("Service", collector.namespace, collector.name)):
        assert isinstance(answer, Response), (
            f"the test span could not be sent to the collector on port {planned.OTLP_PORT}: {answer}"
        )
        assert answer.status == HTTPStatus.OK, f"the collector does not accept the span: {answer}"
