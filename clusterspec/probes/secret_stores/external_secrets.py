"""SecretStores and ExternalSecrets (API v1 or v1beta1, whichever the cluster serves)."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from clusterspec.probes.jsonobjects import JsonObject, duration, part, parts
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

GROUP = "external-secrets.io"
_DEFAULT = timedelta(hours=1)
"""The operator's default refresh interval."""


@dataclass(frozen=True, slots=True)
class Store:
    """A store. kind: "ClusterSecretStore" or "SecretStore"; provider: for example "vault".

    mount: Vault's engine ("kv"), else "". version: of that engine as the store reads it, "v1" or "v2".
    reason: of the condition Ready; not compared.
    login, role: the path ("kubernetes") and role of the operator's login at Vault.
    """

    kind: str
    namespace: str
    name: str
    provider: str
    ready: bool
    mount: str = ""
    reason: str = field(default="", compare=False)
    login: str = ""
    role: str = ""
    version: str = "v2"

    def __str__(self) -> str:
        where = f"{self.namespace}/{self.name}" if self.namespace else self.name
        return f"{self.kind} {where} of {self.provider}: " + (
            "Ready" if self.ready else f"not Ready ({self.reason})"
        )


@dataclass(frozen=True, slots=True)
class Source:
    """The path and property in a store that one key of a Secret is copied from. key: "" for all keys of the path."""

    key: str
    path: str
    property: str


@dataclass(frozen=True, slots=True)
class ExternalSecret:
    """An ExternalSecret.

    target: the Secret's name. store: "KIND/NAME", "" if it only has generators.
    sources: of each key that is copied unchanged; none with a template. generators: "KIND/NAME".
    refresh: the interval; None for never. synced: the last refresh, UTC. reason: of the condition Ready; not compared.
    """

    namespace: str
    name: str
    target: str
    ready: bool
    reason: str = field(default="", compare=False)
    store: str = ""
    sources: tuple[Source, ...] = ()
    generators: tuple[str, ...] = ()
    refresh: timedelta | None = None
    synced: datetime | None = field(default=None, compare=False)

    def is_from(self, store: Store) -> bool:
        """Tell whether it reads this store; a SecretStore must be in its own namespace."""
        return self.store == f"{store.kind}/{store.name}" and store.namespace in {"", self.namespace}

    def overdue(self, now: datetime, late: timedelta) -> bool:
        """Tell whether the next refresh is more than `late` behind schedule."""
        return self.refresh is not None and (self.synced is None or now - self.synced > self.refresh + late)

    def __str__(self) -> str:
        state = "synced" if self.ready else f"not synced ({self.reason})"
        often = "never refreshed" if self.refresh is None else f"every {self.refresh}"
        last = f" at {self.synced:%Y-%m-%d %H:%M:%S}" if self.synced else ""
        origin = ", ".join((*filter(None, [self.store]), *self.generators)) or "nowhere"
        return f"{self.namespace}/{self.name} from {origin}: {state}{last}, {often}"


def version(api: Api) -> str:
    """Return the "GROUP/VERSION" of the operator's objects.

    Raises:
        CannotObserve: the cluster does not serve them.

    """
    what = "the API of External Secrets"
    found = api.get(what, f"/apis/{GROUP}", optional=True)
    preferred = part(found or {}, "preferredVersion").get("groupVersion")
    if not preferred:
        raise CannotObserve(what, api.vantage.name, f"the cluster does not serve the group {GROUP}")
    return str(preferred)


def stores(api: Api) -> tuple[Store, ...]:
    """Return all stores, ClusterSecretStores first, sorted."""
    base = f"/apis/{version(api)}"
    found = [
        _store(kind, item)
        for kind, plural in (("ClusterSecretStore", "clustersecretstores"), ("SecretStore", "secretstores"))
        for item in api.list(f"the {plural}", f"{base}/{plural}")
    ]
    return tuple(sorted(found, key=lambda one: (one.kind, one.namespace, one.name)))


def external_secrets(api: Api, namespace: str = "", selector: str = "") -> tuple[ExternalSecret, ...]:
    """Return the ExternalSecrets of a namespace ("": of all), sorted; `selector` is a label selector."""
    base = f"/apis/{version(api)}"
    path = f"{base}/namespaces/{namespace}/externalsecrets" if namespace else f"{base}/externalsecrets"
    what = f"the ExternalSecrets of {namespace or 'all namespaces'}"
    found = map(_external_secret, api.list(what, path, labelSelector=selector))
    return tuple(sorted(found, key=lambda one: (one.namespace, one.name)))


def _ready(item: JsonObject) -> tuple[bool, str]:
    """Return whether the condition Ready is True, with its reason and message."""
    for one in parts(item, "status", "conditions"):
        if one.get("type") == "Ready":
            why = ": ".join(filter(None, [one.get("reason"), one.get("message")]))
            return one.get("status") == "True", why
    return False, "no condition Ready"


def _store(kind: str, item: JsonObject) -> Store:
    metadata, provider = part(item, "metadata"), part(item, "spec", "provider")
    name = next(iter(provider), "")
    ready, reason = _ready(item)
    login = part(provider, "vault", "auth", "kubernetes")
    return Store(
        kind=kind,
        namespace=metadata.get("namespace", ""),
        name=metadata["name"],
        provider=name,
        ready=ready,
        mount=str(part(provider, name).get("path") or "").strip("/") if name == "vault" else "",
        reason=reason,
        login=str(login.get("mountPath") or "").strip("/"),
        role=str(login.get("role") or ""),
        version=str(part(provider, "vault").get("version") or "v2"),
    )


def _external_secret(item: JsonObject) -> ExternalSecret:
    metadata, spec = part(item, "metadata"), part(item, "spec")
    ready, reason = _ready(item)
    synced = part(item, "status").get("refreshTime")
    templated = bool(part(spec, "target", "template").get("data"))
    store = part(spec, "secretStoreRef")
    return ExternalSecret(
        namespace=metadata["namespace"],
        name=metadata["name"],
        target=part(spec, "target").get("name") or metadata["name"],
        ready=ready,
        reason=reason,
        store=f"{store.get('kind') or 'SecretStore'}/{store['name']}" if store.get("name") else "",
        sources=() if templated else tuple(_sources(spec)),
        generators=tuple(_generators(spec)),
        refresh=_refresh(spec),
        synced=datetime.fromisoformat(synced) if synced else None,
    )


def _sources(spec: JsonObject) -> list[Source]:
    found = [
        Source(str(one.get("secretKey", "")), str(remote.get("key", "")), str(remote.get("property") or ""))
        for one in parts(spec, "data")
        if (remote := part(one, "remoteRef"))
    ]
    extracted = (part(one, "extract") for one in parts(spec, "dataFrom") if not one.get("rewrite"))
    return found + [Source("", str(one["key"]), "") for one in extracted if one.get("key")]


def _generators(spec: JsonObject) -> list[str]:
    every = [*parts(spec, "dataFrom"), *parts(spec, "data")]
    found = (part(one, "sourceRef", "generatorRef") for one in every)
    return [f"{one.get('kind', '')}/{one['name']}" for one in found if one.get("name")]


def _refresh(spec: JsonObject) -> timedelta | None:
    """Return the refresh interval; None where the policy or an interval of 0 turns refreshes off."""
    if spec.get("refreshPolicy") in {"CreatedOnce", "OnChange"}:
        return None
    text = spec.get("refreshInterval")
    if text is None:
        return _DEFAULT
    return duration(text) or None
