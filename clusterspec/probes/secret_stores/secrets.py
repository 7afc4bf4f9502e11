"""The content of Secrets, as digests, and the pods and workloads that use them."""

from base64 import b64decode
from collections.abc import Container, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_start_times
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.recovery.templates import list_secret_names
lazy from clusterspec.probes.cluster.kubeapi import Api

_RELOADER = "reloader.stakater.com"


@dataclass(frozen=True, slots=True)
class SecretDigests:
    """A Secret whose values are replaced by digests, so that they can be compared without being exposed.

    An empty value has the digest "". `owner` is the first owner reference as "KIND/NAME", or "". `created` is in UTC.
    """

    namespace: str
    name: str
    digests: Mapping[str, str] = field(repr=False)
    owner: str = ""
    created: datetime | None = field(default=None, compare=False)

    def __str__(self) -> str:
        empty = [key for key, value in self.digests.items() if not value]
        suffix = f", of which empty: {', '.join(empty)}" if empty else ""
        return (
            f"Secret {self.namespace}/{self.name} with {', '.join(sorted(self.digests)) or 'nothing'}{suffix}"
        )


@dataclass(frozen=True, slots=True)
class SecretUse:
    """A pod that uses a Secret. `started` is when its oldest running container started (UTC), or None."""

    namespace: str
    pod: str
    secret: str
    started: datetime | None = None

    def __str__(self) -> str:
        since = f"{self.started:%Y-%m-%d %H:%M:%S}" if self.started else "never"
        return f"{self.namespace}/{self.pod}, started {since}, with {self.secret}"


@dataclass(frozen=True, slots=True)
class Consumer:
    """A workload whose pods use Secrets. No Stakater Reloader annotation covers the Secrets in `not_reloaded`."""

    kind: str
    namespace: str
    name: str
    secrets: frozenset[str]
    not_reloaded: frozenset[str] = frozenset()

    def only(self, secrets: Container[tuple[str, str]]) -> Consumer:
        """Return a copy restricted to these Secrets, given as (namespace, name)."""
        selected_secrets = frozenset(secret for secret in self.secrets if (self.namespace, secret) in secrets)
        return replace(self, secrets=selected_secrets, not_reloaded=self.not_reloaded & selected_secrets)

    def __str__(self) -> str:
        suffix = (
            f", not annotated for Reloader: {', '.join(sorted(self.not_reloaded))}"
            if self.not_reloaded
            else ""
        )
        return f"{self.kind} {self.namespace}/{self.name} with {', '.join(sorted(self.secrets))}{suffix}"


def read(api: Api, namespace: str, name: str) -> SecretDigests | None:
    """Return a Secret; None if it does not exist."""
    path = f"/api/v1/namespaces/{namespace}/secrets/{name}"
    secret = api.get(f"the Secret {namespace}/{name}", path, optional=True)
    return None if secret is None else _parse_secret(secret)


def read_all(api: Api, namespace: str = "", selector: str = "") -> tuple[SecretDigests, ...]:
    """Return the sorted Secrets that match a label selector in a namespace ("" for all namespaces)."""
    path = f"/api/v1/namespaces/{namespace}/secrets" if namespace else "/api/v1/secrets"
    what = f"the Secrets of {namespace or 'all namespaces'}"
    secrets = map(_parse_secret, api.list(what, path, labelSelector=selector))
    return tuple(sorted(secrets, key=lambda secret: (secret.namespace, secret.name)))


def list_keys(api: Api) -> Mapping[tuple[str, str], frozenset[str]]:
    """Return the keys of all Secrets, by namespace and name. They come from managedFields, so no value is sent."""
    return {
        (secret["metadata"]["namespace"], secret["metadata"]["name"]): frozenset(
            key.removeprefix("f:")
            for writer in get_list(secret, "metadata", "managedFields")
            for key in get_mapping(writer, "fieldsV1", "f:data")
            if key.startswith("f:")
        )
        for secret in api.list("the names of the Secrets", "/api/v1/secrets", metadata=True)
    }


def list_pod_uses(api: Api) -> tuple[SecretUse, ...]:
    """Return the running pods with Secrets in their environment or in a volume.

    The kubelet updates the files of a volume, but a program may read them only at its start.
    """
    secret_uses: list[SecretUse] = []
    for item in api.list("the pods of all namespaces", "/api/v1/pods"):
        if get_mapping(item, "status").get("phase") == "Running":
            # The oldest running container read its environment variables when it started.
            metadata, started = get_mapping(item, "metadata"), min(list_start_times(item), default=None)
            used = sorted(list_secret_names(get_mapping(item, "spec"), optional=True))
            secret_uses += [
                SecretUse(metadata["namespace"], metadata["name"], secret, started) for secret in used
            ]
    return tuple(secret_uses)


def list_consumers(api: Api) -> tuple[Consumer, ...]:
    """Return the workloads of all namespaces whose pods use Secrets, sorted, without Jobs and those scaled to zero.

    Reloader reads its annotations from the workload and from its pod template.
    """
    workloads: list[Consumer] = []
    for kind in ("Deployment", "StatefulSet", "DaemonSet"):
        for item in api.list(f"the {kind}s", f"/apis/apps/v1/{kind.lower()}s"):
            metadata, template = get_mapping(item, "metadata"), get_mapping(item, "spec", "template")
            used = list_secret_names(get_mapping(template, "spec"), optional=True)
            if used and get_mapping(item, "spec").get("replicas") != 0:
                annotations = {
                    **get_mapping(metadata, "annotations"),
                    **get_mapping(template, "metadata", "annotations"),
                }
                not_reloaded = frozenset(secret for secret in used if not _is_reloaded(annotations, secret))
                namespace_and_name = metadata["namespace"], metadata["name"]
                workloads.append(Consumer(kind, *namespace_and_name, frozenset(used), not_reloaded))
    return tuple(sorted(workloads, key=lambda consumer: (consumer.namespace, consumer.kind, consumer.name)))


def _is_reloaded(annotations: Mapping[str, str], secret: str) -> bool:
    watched_secrets = {name.strip() for name in annotations.get(f"secret.{_RELOADER}/reload", "").split(",")}
    return secret in watched_secrets or any(
        annotations.get(key) == "true" for key in (f"{_RELOADER}/auto", f"secret.{_RELOADER}/auto")
    )


def _parse_secret(item: JsonObject) -> SecretDigests:
    metadata = get_mapping(item, "metadata")
    owners = get_list(metadata, "ownerReferences")
    values = {key: b64decode(value or "") for key, value in get_mapping(item, "data").items()}
    return SecretDigests(
        namespace=metadata.get("namespace", ""),
        name=metadata["name"],
        digests={key: short_sha256(value) if value else "" for key, value in values.items()},
        owner=f"{owners[0]['kind']}/{owners[0]['name']}" if owners else "",
        created=parse_timestamp(metadata.get("creationTimestamp")),
    )
