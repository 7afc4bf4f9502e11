"""Steps that send a test trace to the collector and check that the trace store has all of it."""

from collections.abc import Iterator

from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.shared.monitoring import CONFIG_CHECK_TIMEOUTS, AwaitNoFindings, Monitoring
from clusterspec.journeys.wiring import GetNodeVantage
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import traces
from clusterspec.probes.observability.servers import Backend
from clusterspec.probes.observability.traces import Trace
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("observability/traces.feature")


@when("a pod sends a trace of three spans by OTLP", target_fixture="sent_trace")
def pod_sends_trace(
    settles: AwaitNoFindings, api: Api, inventory: Inventory, pod_on: GetNodeVantage
) -> Trace:
    pod, trace = pod_on((inventory.workers or inventory.nodes)[0].name), Trace.new()
    settles(
        lambda: _send_trace(api, inventory, pod, trace),
        f"the collector accepts {trace}",
        timeouts=CONFIG_CHECK_TIMEOUTS,
    )
    return trace


def _send_trace(api: Api, inventory: Inventory, pod: Vantage, trace: Trace) -> Iterator[Finding]:
    service, port = inventory.traces.collector, inventory.traces.collector_port
    # Look up the collector first, so that a missing collector is reported as such.
    Backend(api, service, port).found()
    namespace, _, name = service.partition("/")
    return traces.send_trace(pod, Ref("Service", namespace, name), f"http://{name}.{namespace}:{port}", trace)


@then("the trace store has each span with its parent, name, duration and attribute")
def trace_is_whole(
    settles: AwaitNoFindings, monitoring: Monitoring, inventory: Inventory, sent_trace: Trace
) -> None:
    settles(
        lambda: traces.check_stored_trace(inventory.traces.kind, monitoring.traces(), sent_trace),
        "no span is missing",
    )
