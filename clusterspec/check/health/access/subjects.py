"""Explain a denied request by a role binding that names the wrong ServiceAccount.

Bindings to missing ServiceAccounts are common in healthy clusters, so one is only reported after a logged denial.
"""

import difflib
import re
from collections.abc import Iterator

from clusterspec.check.health.access import rights
from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Level, Rule
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty

SUBJECT_NOT_FOUND = Rule(
    "SubjectNotFound",
    summary="A role binding names a ServiceAccount that does not exist, while a pod with a similar, unbound "
    "ServiceAccount logs that its requests are forbidden.",
    remediation="Correct the name or namespace of the binding's subject.",
    failing="A RoleBinding names `indexr`, and a pod that runs as `indexer` keeps logging `403 Forbidden`.",
    harmless="A RoleBinding is left over from a removed application, and no request is denied.",
    check="references",
    needs=("ServiceAccount", "RoleBinding", CONTAINER_LOGS),
)

_DENIED = re.compile(r"(?i)\bforbidden\b|(?:status|code|http|error|exception)\W{1,4}403\b")
_API_PATH = re.compile(r"/api/v1/(?:namespaces|nodes|pods)\b|/apis/[\w.-]+/v\d")
_MIN_SIMILARITY = 0.75


def find_misdirected_bindings(
    snapshot: Snapshot, pod: Ref, log: Evidence, level: Level = "problem"
) -> Iterator[Finding]:
    """Report the bindings that were probably meant for the ServiceAccount of a pod whose `log` shows a denial."""
    spec = mapping_or_empty(snapshot.get(pod), "spec")
    if spec.get("automountServiceAccountToken") is False or not any(
        _may_be_api_denial(snapshot, text) for text in log.text.splitlines()
    ):
        return
    service_account = Ref("ServiceAccount", pod.namespace, spec.get("serviceAccountName") or "default")
    subjects = [
        (ref, Ref("ServiceAccount", subject.get("namespace") or ref.namespace, subject.get("name", "")))
        for kind in ("RoleBinding", "ClusterRoleBinding")
        for ref, binding in snapshot.of(kind).items()
        for subject in filter_mappings(binding.get("subjects"))
        if subject.get("kind") == "ServiceAccount"
    ]
    if any(subject == service_account for _, subject in subjects):
        return
    workload = snapshot.derived(PodIndex).top(pod)
    for binding, subject in subjects:
        if snapshot.lacks(subject) and _is_similar(subject, service_account):
            yield Finding.of(
                SUBJECT_NOT_FOUND,
                binding,
                (
                    f"the binding names {subject}, which does not exist; {workload} runs as "
                    f"{service_account} and is denied access"
                ),
                log,
                remediation=f"If the role is meant for {service_account}, correct the subject: "
                f"`{binding.kubectl('edit')}`",
                level=level,
                related=(workload,),
            )


def _may_be_api_denial(snapshot: Snapshot, text: str) -> bool:
    """Whether a line reports a 403 response and names no server other than the API server."""
    if not _DENIED.search(text) or rights.verify_denial(snapshot, text) == "granted":
        return False
    api_address = mapping_or_empty(snapshot.get(Ref("Service", "default", "kubernetes")), "spec").get(
        "clusterIP"
    )
    return bool(_API_PATH.search(text)) or all(
        host in {"kubernetes", api_address} or host.startswith("kubernetes.default")
        for host, _ in extract_addresses(text)
    )


def _is_similar(subject: Ref, service_account: Ref) -> bool:
    if subject.namespace != service_account.namespace:
        return subject.name == service_account.name != "default"
    shorter, longer = sorted((subject.name, service_account.name), key=len)
    return (
        f"-{shorter}-" in f"-{longer}-"
        or difflib.SequenceMatcher(None, shorter, longer).ratio() >= _MIN_SIMILARITY
    )
