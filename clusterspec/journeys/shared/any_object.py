"""Reusable steps that check any application's Kubernetes objects.

The docstrings of the steps are the usage examples that `clusterspec explain` prints.
"""

from collections.abc import Callable, Sequence

from pytest_bdd import given, parsers, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import CONDITION_NOT_MET, WORKLOAD_INCOMPLETE
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX, Sentence, capture_argument
from clusterspec.journeys.wiring import Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import resources
from clusterspec.probes.cluster.resources import Resource, Served
from clusterspec.probes.kubernetes import Api, Workload

_READERS = {
    "Deployment": kubernetes.deployment,
    "StatefulSet": kubernetes.statefulset,
    "DaemonSet": kubernetes.daemonset,
}
_WORKLOAD = parsers.re(
    rf"the (?P<kind>{'|'.join(_READERS)}) {capture_argument('name')}"
    rf" is available(?: with at least (?P<pods>\d+) pods?)?{WITHIN_SUFFIX}"
)
_EVERY_WORKLOAD = parsers.re(
    rf"every workload in the namespace {capture_argument('namespace')} is available{WITHIN_SUFFIX}"
)
_CONDITION = parsers.re(
    rf"the (?P<kind>[A-Z][\w.-]*) {capture_argument('name')}"
    rf" (?:is Ready|has the condition {capture_argument('condition')}){WITHIN_SUFFIX}"
)


def build_workload_reader(api: Api, kind: str, namespace: str, name: str) -> Callable[[], Workload | str]:
    """Return a function that reads the workload, or returns a message if the workload does not exist."""
    if not namespace:
        raise ValueError(f'a {kind} is namespaced: write "NAMESPACE/{name}"')
    return lambda: _READERS[kind](api, namespace, name) or f"there is no {kind} {namespace}/{name}"


def is_available(workload: Workload | str, pods: int = 1) -> bool:
    """Return whether all pods are up to date and ready, and there are at least `pods` of them."""
    return (
        isinstance(workload, Workload)
        and workload.complete
        and not workload.surge
        and workload.ready >= max(pods, 1)
    )


def _are_all_available(workloads: tuple[Workload, ...]) -> bool:
    """Return whether all workloads are available, ignoring DaemonSets that select no node."""
    required = [
        workload
        for workload in workloads
        if workload.kind != "DaemonSet" or workload.desired or not workload.complete
    ]
    return bool(required) and all(map(is_available, required))


def validate_reference(kinds: Sequence[Served], ref: Ref) -> None:
    """Raise ValueError if several kinds match a reference, or if its namespace does not fit the kind."""
    if kinds[1:]:
        raise ValueError(
            f"the kind is ambiguous; write {' or '.join(f'{served.kind}.{served.group}' for served in kinds)}"
        )
    if kinds[0].namespaced != bool(ref.namespace):
        raise ValueError(
            f'write the name of a {ref.kind} as "{"NAMESPACE/" * kinds[0].namespaced}{ref.name}"'
        )


def _build_resource_reader(api: Api, kind: str, namespace: str, name: str) -> Callable[[], Resource | str]:
    """Return a function that reads the object, or returns a message if the object does not exist.

    The function raises ValueError if the kind is ambiguous or is Secret, or if the namespace does not fit the kind.
    """
    kinds: list[Served] = []

    def observe() -> Resource | str:
        kinds[:] = kinds or resources.find_served_kinds(api, kind)
        if not kinds:
            return f"the cluster has no kind {kind}"
        validate_reference(kinds, Ref(kind, namespace, name))
        if kinds[0].plural == "secrets" and not kinds[0].group:
            raise ValueError(
                "this step cannot check a Secret: a Secret has no conditions, and its value is not read"
            )
        resource = resources.resource(api, kinds[0], namespace, name)
        return resource or f"there is no {kind} {'/'.join(filter(None, (namespace, name)))}"

    return observe


@given(_WORKLOAD)
@then(_WORKLOAD)
def workload_is_available(
    eventually: Wait, api: Api, sentence: Sentence, kind: str, name: str, pods: str | None, within: str | None
) -> None:
    """Then the Deployment "wiki/wiki" is available.

    Then the StatefulSet "wiki/database" is available with at least 2 pods.
    """
    with blaming(WORKLOAD_INCOMPLETE, Ref(kind, *sentence.named(name))):
        eventually(
            build_workload_reader(api, kind, *sentence.named(name)),
            lambda workload: is_available(workload, int(pods or 1)),
            expected=f"all pods of the {kind} {sentence.text(name)} are up to date and ready (at least {pods or 1})",
            timeouts=sentence.timeouts(within, "workload"),
        )


@given(_EVERY_WORKLOAD)
@then(_EVERY_WORKLOAD)
def every_workload_is_available(
    eventually: Wait, api: Api, sentence: Sentence, namespace: str, within: str | None
) -> None:
    """Then every workload in the namespace "wiki" is available."""
    with blaming(WORKLOAD_INCOMPLETE, Ref("Namespace", "", sentence.text(namespace))):
        eventually(
            lambda: kubernetes.workloads(api, sentence.expand_nonempty(namespace)),
            _are_all_available,
            expected=f"namespace {sentence.text(namespace)} has workloads, and all pods of each workload are "
            "ready (at least 1)",
            timeouts=sentence.timeouts(within, "workload"),
        )


@given(_CONDITION)
@then(_CONDITION)
def object_meets_condition(
    eventually: Wait,
    api: Api,
    sentence: Sentence,
    kind: str,
    name: str,
    condition: str | None,
    within: str | None,
) -> None:
    """Then the Certificate "wiki/wiki-tls" is Ready.

    Then the Cluster.postgresql.cnpg.io "wiki/database" has the condition "ContinuousArchiving".
    Then the ClusterIssuer "letsencrypt" is Ready within 30 seconds.
    """
    with blaming(CONDITION_NOT_MET, Ref(kind, *sentence.named(name))):
        eventually(
            _build_resource_reader(api, kind, *sentence.named(name)),
            lambda resource: isinstance(resource, Resource) and resource.meets(condition or "Ready"),
            expected=f"the {kind} {sentence.text(name)} has {condition or 'Ready'}=True",
            timeouts=sentence.timeouts(within, "workload"),
        )
