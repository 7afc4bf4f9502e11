"""Read the SecretStores and ExternalSecrets of the External Secrets Operator (API v1 or v1beta1)."""

import re
from dataclasses import dataclass, field
from datetime import datetime, timedelta
lazy from collections.abc import Iterator

from clusterspec.core.durations import extract_timedelta
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.status import parse_timestamp, read_readiness
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api

GROUP = "external-secrets.io"
_DEFAULT_REFRESH_INTERVAL = timedelta(hours=1)
_VALUE_CHANGING_OPTIONS = ("decodingStrategy", "metadataPolicy", "version")
_SINGLE_VALUE_TEMPLATE = re.compile(
    r'\{\{-?\s*(?:\.(\w+)|index\s+\.\s+"([^"]+)")\s*(?:\|\s*toString\s*)?-?\}\}'
)


@dataclass(frozen=True, slots=True)
class Store:
    """A SecretStore or ClusterSecretStore.

    Attributes:
        provider: The name of the backend, such as "vault".
        mount: The mount path of Vault's KV engine, such as "kv". It is "" if unset or for other providers.
        reason: The reason and message of the Ready condition.
        login: The mount path of the Vault auth method that the operator uses, such as "kubernetes".
        role: The Vault role with which the operator logs in.
        version: The KV engine version that the store is configured for, "v1" or "v2".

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

    def place(self, key: str) -> tuple[str, str]:
        """Resolve a `remoteRef.key` to the Vault mount and the secret's path below that mount.

        The key may start with the store's mount. If the store sets no mount, the key's first segment is the mount.
        """
        mount = self.mount or key.partition("/")[0]
        rest = key.removeprefix(f"{mount}/")
        return mount, rest if rest == key else rest.removeprefix("data/")

    def __str__(self) -> str:
        where = f"{self.namespace}/{self.name}" if self.namespace else self.name
        return f"{self.kind} {where} of {self.provider}: " + (
            "Ready" if self.ready else f"not Ready ({self.reason})"
        )


@dataclass(frozen=True, slots=True)
class Source:
    """The origin of one key of a Secret: a property of the secret at `path` in the store.

    `key` is "" if all properties are copied.
    """

    key: str
    path: str
    property: str


@dataclass(frozen=True, slots=True)
class ExternalSecret:
    """The configuration and sync status of an ExternalSecret.

    Attributes:
        target: The name of the Secret that the operator writes.
        reason: The reason and message of the Ready condition.
        store: The store as "KIND/NAME", or "" if the ExternalSecret names none and uses only generators.
        sources: The origin of each key whose value is copied unchanged, directly or through a template.
        generators: The generators that it uses, each as "KIND/NAME".
        refresh: The refresh interval, or None if it is never refreshed.
        synced: The time of the last refresh, in UTC.
        reads_store: Whether any value comes from a store. `store` can be set even if all values are generated.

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
    reads_store: bool = field(default=False, compare=False)

    def is_from(self, store: Store) -> bool:
        """Return whether this ExternalSecret refers to the store. A SecretStore must be in the same namespace."""
        return self.store == f"{store.kind}/{store.name}" and store.namespace in {"", self.namespace}

    def overdue(self, now: datetime, late: timedelta) -> bool:
        """Tell whether the next refresh is more than `late` behind schedule."""
        return self.refresh is not None and (self.synced is None or now - self.synced > self.refresh + late)

    def __str__(self) -> str:
        state = "synced" if self.ready else f"not synced ({self.reason})"
        frequency = "never refreshed" if self.refresh is None else f"every {self.refresh}"
        last = f" at {self.synced:%Y-%m-%d %H:%M:%S}" if self.synced else ""
        origin = ", ".join((*filter(None, [self.store]), *self.generators)) or "nowhere"
        return f"{self.namespace}/{self.name} from {origin}: {state}{last}, {frequency}"


def get_api_version(api: Api) -> str:
    """Return the "GROUP/VERSION" of the operator's objects.

    Raises:
        CannotObserve: the cluster does not serve them.

    """
    what = "the API of External Secrets"
    group = api.get(what, f"/apis/{GROUP}", optional=True)
    preferred = get_mapping(group or {}, "preferredVersion").get("groupVersion")
    if not preferred:
        raise CannotObserve(what, api.vantage.name, f"the cluster does not serve the group {GROUP}")
    return str(preferred)


def list_stores(api: Api) -> tuple[Store, ...]:
    """Return all stores, ClusterSecretStores first, sorted."""
    base = f"/apis/{get_api_version(api)}"
    all_stores = [
        _parse_store(kind, item)
        for kind, plural in (("ClusterSecretStore", "clustersecretstores"), ("SecretStore", "secretstores"))
        for item in api.list(f"the {plural}", f"{base}/{plural}")
    ]
    return tuple(sorted(all_stores, key=lambda store: (store.kind, store.namespace, store.name)))


def list_external_secrets(api: Api, namespace: str = "", selector: str = "") -> tuple[ExternalSecret, ...]:
    """Return the sorted ExternalSecrets that match a label selector in a namespace ("" for all namespaces)."""
    base = f"/apis/{get_api_version(api)}"
    path = f"{base}/namespaces/{namespace}/externalsecrets" if namespace else f"{base}/externalsecrets"
    what = f"the ExternalSecrets of {namespace or 'all namespaces'}"
    resources = map(_parse_external_secret, api.list(what, path, labelSelector=selector))
    return tuple(sorted(resources, key=lambda resource: (resource.namespace, resource.name)))


def _parse_store(kind: str, item: JsonObject) -> Store:
    metadata, provider = get_mapping(item, "metadata"), get_mapping(item, "spec", "provider")
    name = next(iter(provider), "")
    ready, reason = read_readiness(item)
    login = get_mapping(provider, "vault", "auth", "kubernetes")
    return Store(
        kind=kind,
        namespace=metadata.get("namespace", ""),
        name=metadata["name"],
        provider=name,
        ready=ready,
        mount=str(get_mapping(provider, name).get("path") or "").strip("/") if name == "vault" else "",
        reason=reason,
        login=str(login.get("mountPath") or "").strip("/"),
        role=str(login.get("role") or ""),
        version=str(get_mapping(provider, "vault").get("version") or "v2"),
    )


def _parse_external_secret(item: JsonObject) -> ExternalSecret:
    metadata, spec = get_mapping(item, "metadata"), get_mapping(item, "spec")
    ready, reason = read_readiness(item)
    store = get_mapping(spec, "secretStoreRef")
    return ExternalSecret(
        namespace=metadata["namespace"],
        name=metadata["name"],
        target=get_mapping(spec, "target").get("name") or metadata["name"],
        ready=ready,
        reason=reason,
        store=f"{store.get('kind') or 'SecretStore'}/{store['name']}" if store.get("name") else "",
        sources=tuple(_resolve_template_sources(get_mapping(spec, "target", "template"), spec)),
        generators=tuple(_list_generators(spec)),
        refresh=_parse_refresh_interval(spec),
        synced=parse_timestamp(get_mapping(item, "status").get("refreshTime")),
        reads_store=any(
            {"remoteRef", "extract", "find"} & entry.keys() for entry in _list_data_entries(spec)
        ),
    )


def _list_data_entries(spec: JsonObject) -> list[JsonObject]:
    return [*get_list(spec, "dataFrom"), *get_list(spec, "data")]


def _is_unchanged(entry: JsonObject, remote: JsonObject) -> bool:
    """Return whether an entry copies the latest values from the ExternalSecret's store unchanged."""
    changed = any(remote.get(option) not in {None, "", "None"} for option in _VALUE_CHANGING_OPTIONS)
    return bool(remote.get("key")) and not (changed or entry.get("rewrite") or entry.get("sourceRef"))


def _list_sources(spec: JsonObject) -> Iterator[Source]:
    """Yield the origin of each value that is fetched unchanged, before any template is applied."""
    for entry in get_list(spec, "data"):
        if _is_unchanged(entry, remote := get_mapping(entry, "remoteRef")) and remote.get("property"):
            yield Source(str(entry.get("secretKey", "")), str(remote["key"]), str(remote["property"]))
    # Only the last `dataFrom` entry is reliable, because it can overwrite the keys of earlier entries.
    for entry in get_list(spec, "dataFrom")[-1:]:
        if _is_unchanged(entry, remote := get_mapping(entry, "extract")) and not remote.get("property"):
            yield Source("", str(remote["key"]), "")


def _resolve_template_sources(template: JsonObject, spec: JsonObject) -> Iterator[Source]:
    """Yield the origin of each key of the Secret. A templated key counts only if it is just `{{ .value }}`."""
    sources, texts = list(_list_sources(spec)), get_mapping(template, "data")
    # Fetched keys reach the Secret unchanged without a template, or if a merged template does not overwrite them.
    if not template.get("templateFrom"):
        if not texts:
            yield from sources
        elif template.get("mergePolicy") == "Merge":
            yield from (source for source in sources if source.key and source.key not in texts)
    secret_keys = {entry.get("secretKey") for entry in get_list(spec, "data")}
    for key, text in texts.items():
        if not (match := _SINGLE_VALUE_TEMPLATE.fullmatch(str(text))):
            continue
        variable = str(match[1] or match[2])
        # The variable is a key of `data`, or else a property that the only `dataFrom` entry extracts.
        if variable in secret_keys or len(get_list(spec, "dataFrom")) == 1:
            source_key = variable if variable in secret_keys else ""
            for source in sources:
                if source.key == source_key:
                    yield Source(key, source.path, source.property or variable)


def _list_generators(spec: JsonObject) -> list[str]:
    references = (get_mapping(entry, "sourceRef", "generatorRef") for entry in _list_data_entries(spec))
    return [f"{entry.get('kind', '')}/{entry['name']}" for entry in references if entry.get("name")]


def _parse_refresh_interval(spec: JsonObject) -> timedelta | None:
    """Return the refresh interval; None where the policy or an interval of 0 turns refreshes off."""
    if spec.get("refreshPolicy") in {"CreatedOnce", "OnChange"}:
        return None
    text = spec.get("refreshInterval")
    if text is None:
        return _DEFAULT_REFRESH_INTERVAL
    return extract_timedelta(text) or None
