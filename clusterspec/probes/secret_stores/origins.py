"""Finds the runtime Secrets whose values no ExternalSecret provides."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.field_managers import BOOTSTRAP_TOOLS, INTERACTIVE_TOOLS
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.recovery.templates import list_secret_names

_CLUSTER_TYPES = frozenset(
    {"kubernetes.io/service-account-token", "bootstrap.kubernetes.io/token", "helm.sh/release.v1"}
)
_CERTIFICATE_KEY = re.compile(r".+\.crt|tls\.key|ca\.key|ca|cert")
_TEMPLATES = {
    "/api/v1/pods": ("spec",),
    "/apis/apps/v1/deployments": ("spec", "template", "spec"),
    "/apis/apps/v1/statefulsets": ("spec", "template", "spec"),
    "/apis/apps/v1/daemonsets": ("spec", "template", "spec"),
    "/apis/batch/v1/cronjobs": ("spec", "jobTemplate", "spec", "template", "spec"),
}


@dataclass(frozen=True, slots=True)
class UnmanagedSecret:
    """A Secret, and the field managers that wrote its values."""

    namespace: str
    name: str
    writers: tuple[str, ...]

    def __str__(self) -> str:
        written = f" (written by {', '.join(self.writers)})" if self.writers else ""
        return f"{self.namespace}/{self.name}{written}"


def find_unmanaged_secrets(api: Api, exempt: Collection[Ref]) -> tuple[UnmanagedSecret, ...]:
    """Return the Secrets that a person wrote, and those that a workload uses and that nothing manages.

    Certificates, Kubernetes' own tokens and the Secrets in `exempt` are left out. Another Secret counts as managed if
    it has an owner, such as a SealedSecret or an operator's object, or if a bootstrap tool wrote it.
    """
    used = set(_list_used_secrets(api))
    unmanaged: list[UnmanagedSecret] = []
    for secret in api.list("the Secrets", "/api/v1/secrets", labelSelector=NON_TEST_SELECTOR):
        metadata = get_mapping(secret, "metadata")
        ref = Ref("Secret", metadata["namespace"], metadata["name"])
        if ref in exempt or not _holds_runtime_values(secret):
            continue
        writers = _list_value_writers(metadata)
        is_manual = any(map(INTERACTIVE_TOOLS.fullmatch, writers))
        is_managed = metadata.get("ownerReferences") or (
            writers and all(map(BOOTSTRAP_TOOLS.fullmatch, writers))
        )
        if is_manual or (ref in used and not is_managed):
            unmanaged.append(UnmanagedSecret(ref.namespace, ref.name, writers))
    return tuple(sorted(unmanaged, key=str))


def _holds_runtime_values(secret: JsonObject) -> bool:
    keys = get_mapping(secret, "data").keys()
    is_certificate = secret.get("type") == "kubernetes.io/tls" or all(map(_CERTIFICATE_KEY.fullmatch, keys))
    return not is_certificate and secret.get("type") not in _CLUSTER_TYPES


def _list_value_writers(metadata: JsonObject) -> tuple[str, ...]:
    entries = get_list(metadata, "managedFields")
    writers = (
        entry for entry in entries if {"f:data", "f:stringData"} & get_mapping(entry, "fieldsV1").keys()
    )
    return tuple(sorted({str(entry.get("manager", "")) for entry in writers}))


def _list_used_secrets(api: Api) -> Iterator[Ref]:
    for path, template in _TEMPLATES.items():
        for item in api.list(f"the {path.rpartition('/')[2]}", path):
            spec = get_mapping(item, *template)
            pull_secrets = (reference.get("name", "") for reference in get_list(spec, "imagePullSecrets"))
            for name in (*list_secret_names(spec, optional=True), *pull_secrets):
                yield Ref("Secret", get_mapping(item, "metadata").get("namespace", ""), name)
