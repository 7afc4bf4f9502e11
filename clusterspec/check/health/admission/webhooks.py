"""Find admission webhooks that block pod creation, including the creation of their own pods."""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import PodIndex, is_ready
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references.index import WEBHOOK_KINDS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of, occupies_node
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import join_with_and

WEBHOOK_STOPS_PODS = Rule(
    "WebhookStopsPods",
    summary="A fail-closed admission webhook has no ready pod, so evicted pods could not be recreated.",
    remediation="Fix the webhook's unready pods, or delete the webhook if its application was uninstalled.",
    failing="The program behind a webhook for all new pods was uninstalled.",
    harmless="A webhook without a ready pod has `failurePolicy: Ignore`.",
    check="admission",
    needs=("Namespace", "Pod", "Service"),
)
WEBHOOK_BLOCKS_ITSELF = Rule(
    "WebhookBlocksItself",
    summary="A fail-closed admission webhook intercepts its own pods, so it cannot recover once all of them are gone.",
    remediation="Exclude the webhook's own namespace in its namespaceSelector.",
    failing="A webhook for all new pods has `failurePolicy: Fail` and no selector.",
    harmless="The webhook's namespaceSelector excludes its own namespace.",
    check="webhooks",
    needs=("Namespace", "Pod", "Service"),
    permanent=True,
)

_POD_CREATION_RULE = {
    "operations": {"CREATE", "*"},
    "apiGroups": {"", "*"},
    "resources": {"pods", "*", "*/*"},
}


def analyze_further(snapshot: Snapshot, _known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the webhook findings that are part of every analysis. `health.analysis` calls this hook by name.

    `find_webhooks_blocking_drain` is not included, because it runs only when a scenario requests it.
    """
    yield from find_self_blocking_webhooks(snapshot)


def find_self_blocking_webhooks(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield findings for fail-closed webhooks that intercept their own pods."""
    for ref, webhook in _list_blocking_webhooks(snapshot):
        if webhook_pods := _find_own_intercepted_pods(snapshot, webhook):
            yield Finding.of(
                WEBHOOK_BLOCKS_ITSELF,
                ref,
                f"{webhook['name']} intercepts its own pods, so they cannot be recreated if all of them stop",
                Evidence("its pods", join_with_and([pod.name for pod in webhook_pods])),
                remediation=f"Exclude namespace {webhook_pods[0].namespace} in the webhook's namespaceSelector.",
                latent=True,
                aside=True,
            )


def find_webhooks_blocking_drain(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield findings for webhooks that reject new pods now, or would after their only node is drained."""
    self_blocking = {finding.object: finding for finding in find_self_blocking_webhooks(snapshot)}
    for ref, webhook in _list_blocking_webhooks(snapshot):
        service = _get_service_ref(webhook)
        nodes = _find_nodes_with_ready_pods(snapshot, service)
        if nodes is None:
            continue
        if not nodes and (pod := _describe_intercepted_pod(snapshot, webhook)):
            message = f"{webhook['name']} has no ready pod behind {service}, so {pod} could not be recreated"
            yield Finding.of(WEBHOOK_STOPS_PODS, ref, message, because=(service,))
        elif len(nodes) == 1 and ref in self_blocking and _find_own_intercepted_pods(snapshot, webhook):
            yield self_blocking[ref]


def _list_blocking_webhooks(snapshot: Snapshot) -> Iterator[tuple[Ref, JsonObject]]:
    for kind in WEBHOOK_KINDS:
        for ref, configuration in snapshot.of(kind).items():
            for webhook in filter(_can_block_pod_creation, get_list(configuration, "webhooks")):
                yield ref, webhook


def _get_service_ref(webhook: JsonObject) -> Ref:
    server = get_mapping(webhook, "clientConfig", "service")
    return Ref("Service", server.get("namespace", ""), server.get("name", ""))


def _find_nodes_with_ready_pods(snapshot: Snapshot, service: Ref) -> set[str] | None:
    """Return the nodes with a ready pod of the Service; None for a URL or a Service without a selector."""
    if service.name and snapshot.lacks(service):
        return set()
    selector = get_mapping(snapshot.get(service), "spec", "selector")
    if not selector or not snapshot.knows("Pod", service.namespace):
        return None
    pods = Service(snapshot, service).pods().values()
    return {get_mapping(pod, "spec").get("nodeName", "") for pod in pods if is_ready(pod)}


def _describe_intercepted_pod(snapshot: Snapshot, webhook: JsonObject) -> str:
    """Return "pod of Deployment shop/wiki" for a ready pod whose replacement the webhook would intercept."""
    for ref, pod in snapshot.of("Pod").items():
        workload = snapshot.derived(PodIndex).top(ref)
        in_namespace = _selects_namespace(snapshot, webhook, ref.namespace)
        is_recreated_after_drain = is_ready(pod) and workload.kind in {"Deployment", "StatefulSet"}
        if is_recreated_after_drain and in_namespace and _selects_pod(webhook, pod):
            return f"pod of {workload}"
    return ""


def _selects_namespace(snapshot: Snapshot, webhook: JsonObject, name: str) -> bool:
    selector = get_mapping(webhook, "namespaceSelector")
    namespace = snapshot.get(Ref("Namespace", "", name))
    # The namespace's labels are unknown if the snapshot lacks the Namespace object.
    return not selector or (bool(namespace) and selector_matches(selector, labels_of(namespace)))


def _selects_pod(webhook: JsonObject, pod: JsonObject) -> bool:
    return selector_matches(get_mapping(webhook, "objectSelector"), labels_of(pod))


def _can_block_pod_creation(webhook: JsonObject) -> bool:
    """Whether a webhook intercepts pod creation and fails closed.

    Webhooks with matchConditions are skipped: the conditions are not evaluated and may exclude the webhook's own
    pods.
    """
    if webhook.get("failurePolicy") == "Ignore" or webhook.get("matchConditions"):
        return False
    return any(
        rule.get("scope") != "Cluster"
        and all(
            not matching_values.isdisjoint(rule.get(key) or ())
            for key, matching_values in _POD_CREATION_RULE.items()
        )
        for rule in get_list(webhook, "rules")
    )


def _find_own_intercepted_pods(snapshot: Snapshot, webhook: JsonObject) -> list[Ref]:
    """Return the pods that serve a webhook and that also match the webhook's own selectors."""
    service = _get_service_ref(webhook)
    selector = get_mapping(snapshot.get(service), "spec", "selector")
    if not selector or not _selects_namespace(snapshot, webhook, service.namespace):
        return []
    return [
        ref
        for ref, pod in snapshot.of("Pod", service.namespace).items()
        if occupies_node(pod)
        and selector_matches({"matchLabels": selector}, labels_of(pod))
        and _selects_pod(webhook, pod)
    ]
