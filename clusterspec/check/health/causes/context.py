"""Describes a root cause further: what its owner says, which objects its message names, and what it depends on."""

import re
from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import PodIndex, get_containers, get_owner
from clusterspec.check.health.operators import reconciliation
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.scheduling.node_fit import get_bound_pv, node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import csi, sharing
from clusterspec.core.findings.excerpts import read_excerpts
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.core.kube import argocd
from clusterspec.core.text import join_with_and

_WORD = re.compile(r"[a-z]{3,}")
_MIN_NEW_WORDS = 4
_IDENTIFIER = re.compile(
    r"(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)|(?:pvc-)?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
)
_NAMES_SHOWN = 3


def quote_informative_effect(snapshot: Snapshot, root: Finding, effects: Sequence[Finding]) -> str:
    """Return the message of the root cause's owner, or of a ready provider's client, if it adds information."""
    owners = {root.object, get_owner(snapshot, root.object)}
    known_words = {*_WORD.findall(" ".join((root.object, root.message, *_list_excerpt_lines(root))).lower())}
    for effect in effects:
        is_owner = effect.check == "conditions" and effect.object in owners
        is_client = root.aside and effect.object != root.object and effect is effects[0]
        only_refers_to_root = effect.object != root.object and root.object.name in effect.message.split()
        new_words = {*_WORD.findall(effect.message.lower())} - known_words
        if (is_client or (is_owner and not only_refers_to_root)) and len(new_words) >= _MIN_NEW_WORDS:
            return f"{'Its status says' if effect.object == root.object else effect.object}: {effect.message}"
    return ""


def _list_excerpt_lines(finding: Finding) -> list[str]:
    return [line for _, lines in read_excerpts(finding.evidence) for line in lines]


def resolve_identifiers(snapshot: Snapshot, finding: Finding) -> str:
    """Return which objects the addresses, UIDs and paths in a finding's error belong to; "" if none."""
    # Read the Events again, because the finding's message may have lost its middle.
    events = (snapshot.events(ref, finding.reason)[:1] for ref in (finding.object, *finding.related[:1]))
    texts = (finding.message, *_list_excerpt_lines(finding), *(str(e[0].get("message")) for e in events if e))
    text = "\n".join(texts)
    named = dict(_find_mounted_pvcs(snapshot, finding, text))
    for identifier in _IDENTIFIER.findall(text):
        if ref := snapshot.derived(_index_identifiers).get(identifier):
            named.setdefault(ref, identifier)
    names = [
        f"{identifier} is {ref}"
        for ref, identifier in named.items()
        if ref != finding.object and str(ref) not in finding.message
    ]
    return join_with_and(names, _NAMES_SHOWN) if names else ""


def _find_mounted_pvcs(snapshot: Snapshot, finding: Finding, text: str) -> Iterator[tuple[Ref, str]]:
    for pod in (ref for ref in finding.related[:1] if ref.kind == "Pod"):
        pvcs = sharing.map_volumes_to_pvcs(snapshot, pod)
        mounts = {
            mount["mountPath"].rstrip("/"): mount["name"]
            for spec in get_containers(snapshot.get(pod))
            if f"container {spec['name']} " in finding.message
            for mount in filter_mappings(spec.get("volumeMounts"))
        }
        for path in re.findall(r"""(?<![^\s'"=])/[\w.@/-]*\w""", text):
            folder = max((folder for folder in mounts if f"{path}/".startswith(f"{folder}/")), default="")
            if mounts.get(folder) in pvcs:
                yield pvcs[mounts[folder]], folder


def _index_identifiers(snapshot: Snapshot) -> dict[str, Ref]:
    index: dict[object, Ref] = {}
    for ref, pod in snapshot.of("Pod").items():
        workload, status = snapshot.derived(PodIndex).top(ref), mapping_or_empty(pod, "status")
        index[pod["metadata"].get("uid")] = workload
        if status.get("phase") == "Running" and not mapping_or_empty(pod, "spec").get("hostNetwork"):
            index[status.get("podIP")] = workload
    for ref, service in snapshot.of("Service").items():
        index[mapping_or_empty(service, "spec").get("clusterIP")] = ref
    for ref, node in snapshot.of("Node").items():
        addresses = filter_mappings(mapping_or_empty(node, "status").get("addresses"))
        index |= {address.get("address"): ref for address in addresses}
    for ref, pvc in snapshot.of("PersistentVolumeClaim").items():
        index |= dict.fromkeys((pvc["metadata"].get("uid"), get_bound_pv(snapshot, ref).name), ref)
    return {str(identifier): ref for identifier, ref in index.items()}


def list_providers(snapshot: Snapshot, finding: Finding) -> list[str]:
    """Return the store, source, StorageClass, node and controller that a finding's object relies on."""
    item, references = snapshot.get(finding.object), snapshot.derived(ReferenceIndex).of
    users = (finding.object, *(pvc for _, _, pvc in csi.list_failing_volumes(snapshot, finding)))
    providers: list[str] = [
        reference.target
        for user in users
        for reference in references.get(user, ())
        if reference.role in {"store", "issuer", "source"} or reference.target.kind == "StorageClass"
    ]
    if argocd.is_application(item):
        providers += (f"the repository {source.url}" for source in argocd.Application(item).compared)
    nodes = {node_of(snapshot.get(ref)) for ref in finding.related if ref.kind == "Pod"}
    nodes = nodes or {
        Ref("Node", "", str(mapping_or_empty(item, "spec").get("nodeID") or node_of(item).name))
    }
    if len(nodes) == 1 < len(snapshot.of("Node")):
        providers += nodes & snapshot.objects.keys()
    if item and finding.check == "conditions" and finding.object.namespace:
        controllers = reconciliation.controllers_of(snapshot, finding.object)
        providers += controllers if len(controllers) == 1 else ()
    return [*dict.fromkeys(providers)]
