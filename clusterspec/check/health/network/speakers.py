"""Finds the nodes from which MetalLB's speaker can announce an address."""

import re
from collections.abc import Collection, Iterator

from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    get_pod_template,
    is_ready,
)
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.routes import list_status_addresses
from clusterspec.core.text import join_with_and

_EXCLUDE_LABEL = "node.kubernetes.io/exclude-from-external-load-balancers"
_IMAGE = re.compile(r"metallb.*speaker")
# The label is honoured since 0.14 (metallb/metallb, pull requests 2073 and 2280).
_EARLY_VERSION = re.compile(r":v?0\.(?:\d|1[0-3])\.")
_IGNORE_FLAG = re.compile(r"--?ignore-exclude-lb(?!=false)")
_START_SECONDS = 120
_NAMES_SHOWN = 4


def check_speakers(snapshot: Snapshot, rule: Rule, service: Ref, nodes: Collection[str]) -> Iterator[Finding]:
    """Report a Service if none of the eligible `nodes` has a speaker that announces the Service's address."""
    speakers = snapshot.derived(_index_speakers)
    if len(speakers) != 1 or not nodes:
        return
    ((speaker, container),) = speakers.items()
    address = list_status_addresses(snapshot.get(service))[0]
    names = join_with_and(sorted(nodes), _NAMES_SHOWN)
    usable = {name for name in nodes if not _is_excluded(snapshot.get(Ref("Node", "", name)), container)}
    if not usable:
        message = (
            f"every node that could announce {address} ({names}) has the label {_EXCLUDE_LABEL}, so none does"
        )
        advice = (
            "Start the speaker with --ignore-exclude-lb (the Helm value speaker.ignoreExcludeLB), or remove the label "
            "from a node. On Talos, remove it from the machine configuration."
        )
        yield Finding.of(rule, service, message, remediation=advice, because=(speaker,))
        # One finding on the speaker groups all Services.
        yield Finding.of(rule, speaker, message, remediation=advice, check="other", needed_by=(service,))
        return
    pods = [pod for _, pod in snapshot.derived(PodIndex).alive(speaker)]
    local = [pod for pod in pods if node_of(pod).name in usable]
    if pods and not any(map(is_ready, local)):
        changes = [
            *(
                get_condition(pod, "Ready").get("lastTransitionTime") or get_creation_time(pod)
                for pod in local or pods
            ),
            *(
                get_condition(snapshot.get(Ref("Node", "", name)), "Ready").get("lastTransitionTime")
                for name in usable
            ),
        ]
        # A speaker that is being replaced has no live pod for a moment.
        is_replaced = len(snapshot.derived(PodIndex).of[speaker]) > len(pods)
        yield Finding.of(
            rule,
            service,
            f"{speaker} has no ready pod on {join_with_and(sorted(usable), _NAMES_SHOWN)}, "
            f"so no node announces {address}",
            remediation=f"Check the speaker's nodeSelector, tolerations and Events: `{speaker.kubectl('describe')}`",
            because=(speaker,),
            young=is_replaced or min(map(snapshot.age, changes)) < _START_SECONDS,
        )


def _index_speakers(snapshot: Snapshot) -> dict[Ref, JsonObject]:
    return {
        ref: container
        for ref, item in snapshot.of("DaemonSet").items()
        for container in get_containers(get_pod_template(item))[::-1]
        if _IMAGE.search(str(container.get("image")))
    }


def _is_excluded(node: JsonObject, speaker: JsonObject) -> bool:
    words = " ".join(map(str, (*(speaker.get("command") or ()), *(speaker.get("args") or ()))))
    ignores_label = _IGNORE_FLAG.search(words) or _EARLY_VERSION.search(str(speaker.get("image")))
    return _EXCLUDE_LABEL in labels_of(node) and not ignores_label
