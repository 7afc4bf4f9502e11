"""Finds errors about other objects in the logs of cluster-wide controllers."""

import re
from collections import defaultdict

from clusterspec.check.health.fields import PodIndex, get_containers, to_single_line
from clusterspec.check.health.logs import lines
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty

_OBJECT_KEYS = (
    # "key"="shop/web"
    re.compile(r"[\"' =](?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9.-]+)"),
    # "Widget": {"name": "chat", "namespace": "shop"}
    re.compile(r'"name": ?"(?P<name>[^"]+)", ?"namespace": ?"(?P<namespace>[^"]+)"'),
)
_TOKEN = re.compile(r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?")
_PROXY = re.compile(r"ingress|gateway|proxy|traefik|envoy|nginx|caddy|kong|contour|istio")
# -7d9f8c6b5-x2x9q    -1-2181985444
_GENERATED_SUFFIX = re.compile(r"(?:-(?:[a-z0-9]{5}|[a-z]*\d[a-z0-9]*))*-(?:[b-df-hj-np-tv-z0-9]{5,}|\d{6,})")
_PHRASE_WORDS = 6


def names_object(text: str, ref: Ref) -> bool:
    """Whether a log line is about an object, or about an object named after it, such as its pod.

    The name alone is not enough, because an application's namespace and hostname often have the same name.
    """
    tokens = _TOKEN.findall(text.lower()) if ref.name in text else []
    if ref.namespace and any(f"{token}.".startswith(f"{ref.name}.{ref.namespace}.") for token in tokens):
        return True
    named = next((token for token in tokens if _is_named_after(token, ref.name)), None)
    if named is None or not ref.namespace:
        return ref.name in tokens
    tokens.remove(named)
    return ref.namespace in tokens or (named == ref.name and ref.kind.lower() in tokens)


def _is_named_after(token: str, name: str) -> bool:
    return token == name or (token.startswith(name) and bool(_GENERATED_SUFFIX.fullmatch(token, len(name))))


def repeats_message(text: str, message: str) -> bool:
    """Whether a line and a message have six consecutive words in common."""
    line, words = " ".join(_TOKEN.findall(text.lower())), _TOKEN.findall(message.lower())
    starts = range(len(words) - _PHRASE_WORDS + 1)
    return any(" ".join(words[start : start + _PHRASE_WORDS]) in line for start in starts)


def is_proxy(snapshot: Snapshot, pod: Ref) -> bool:
    """Whether a pod is an ingress controller, whose access log shows the failures of its backends."""
    images = (str(spec.get("image")) for spec in get_containers(snapshot.get(pod)))
    return is_cluster_controller(snapshot, pod) and bool(_PROXY.search(" ".join((pod.name, *images))))


def is_cluster_controller(snapshot: Snapshot, pod: Ref) -> bool:
    """Whether a pod's ServiceAccount has a ClusterRoleBinding."""
    service_account = mapping_or_empty(snapshot.get(pod), "spec").get("serviceAccountName") or "default"
    return (pod.namespace, service_account) in snapshot.derived(_list_cluster_service_accounts)


def _list_cluster_service_accounts(snapshot: Snapshot) -> set[tuple[str, str]]:
    return {
        (subject.get("namespace", ""), subject["name"])
        for binding in snapshot.of("ClusterRoleBinding").values()
        for subject in filter_mappings(binding.get("subjects"))
    }


def find_errors_about(snapshot: Snapshot, ref: Ref) -> tuple[Evidence, ...]:
    """Return the last controller error that mentions this object's namespace, name and kind, if any."""
    errors = snapshot.derived(_index_errors).get((ref.namespace, ref.name), ())
    return tuple(error for error in errors if ref.kind.lower() in error.text.lower())[-1:]


def _index_errors(snapshot: Snapshot) -> dict[tuple[str, str], list[Evidence]]:
    by_object = defaultdict[tuple[str, str], list[Evidence]](list)
    for log in (log for log in snapshot.logs if log.errors and is_cluster_controller(snapshot, log.pod)):
        source = f"error of {snapshot.derived(PodIndex).top(log.pod)}"
        for error in lines.parse_timestamped(log.errors):
            for key in (key for pattern in _OBJECT_KEYS for key in pattern.finditer(error.text)):
                by_object[key["namespace"], key["name"]].append(Evidence(source, to_single_line(error.text)))
    return by_object
