"""Takes a snapshot from an API server: one list of each kind, and the logs of a few containers."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from urllib.parse import urlencode

from clusterspec.check.health.logs import excerpts as log_excerpts
from clusterspec.check.health.logs.requests import ApiLogs, NoLogs
from clusterspec.check.health.nodes.certificate_requests import get_requesting_node
from clusterspec.check.health.pods.restarts import START_ERROR_REASONS
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.secrets.unread import list_backup_secrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots.scrubbing import Scrubber
from clusterspec.check.health.snapshots.secret_detail import DECLINED, SecretDetail
from clusterspec.check.health.snapshots.secret_requests import SecretResponse, fetch_secrets, list_pod_secrets
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.core.kube.fields import name_of
from clusterspec.core.kube.objects import ALL_NAMESPACES, ref_of
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.api_discovery import discover_listable_kinds, get_with_media_type
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.resources import Served
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_MAX_SINGLE_REQUESTS = 100
"""With more Secrets to read than this, one list is faster."""

_TABLE_MEDIA_TYPE = "application/json;as=Table;g=meta.k8s.io;v=v1"
_IGNORED_KINDS = frozenset(
    {
        "ComponentStatus",
        "CSIStorageCapacity",
        "Endpoints",
        "IPAddress",
        "Lease",
        "PodTemplate",
        "ResourceSlice",
        "CiliumEndpoint",
        "CiliumEndpointSlice",
        "CiliumIdentity",
        "ClusterTrustBundle",
    }
)
"""Kinds that can be very numerous and are irrelevant to health."""
_OPTIONAL_KINDS = frozenset({"CertificateSigningRequest", "ControllerRevision"})
"""Kinds that only help to explain failures. A user who may not list them misses no check."""
_IGNORED_GROUPS = (
    "metrics.k8s.io",
    "events.k8s.io",
    "aquasecurity.github.io",
    "wgpolicyk8s.io",
    "reports.kyverno.io",
)
_CRD_KIND = "CustomResourceDefinition"
_SELECTORS: Mapping[str, Mapping[str, str]] = {
    "Event": {"fieldSelector": "type=Warning"},
    "Secret": {"fieldSelector": "type!=helm.sh/release.v1"},  # megabytes each
}


def capture_snapshot(
    api: Api,
    namespace: str = "",
    *,
    secrets: SecretDetail = "keys",
    logs: bool = True,
    before_scrubbing: Callable[[Sequence[JsonObject]], None] | None = None,
) -> Snapshot:
    """Read the cluster-scoped objects and the objects of a namespace ("" for all namespaces).

    A kind that the user may not list is unknown in the snapshot. Access to Secrets and logs is optional and is not
    recorded as a required permission. `before_scrubbing` receives the unredacted objects, in several calls, and
    must not keep values.

    Raises:
        CannotObserve: the API server does not respond, or the pods cannot be listed.

    """
    with api.burst:
        return _read_snapshot(api, namespace, secrets, before_scrubbing, logs=logs)


def _read_snapshot(
    api: Api,
    namespace: str,
    secrets: SecretDetail,
    before_scrubbing: Callable[[Sequence[JsonObject]], None] | None,
    *,
    logs: bool,
) -> Snapshot:
    unrecorded_api = api.unrecorded()
    served, now = discover_listable_kinds(api)
    relevant_kinds = [
        kind for kind in served if _is_relevant(kind) and (kind.kind != "Secret" or secrets != "none")
    ]
    responses = _list_kinds(api, relevant_kinds, namespace, keys=secrets == "keys")
    items: list[JsonObject] = []
    optional_items: list[JsonObject] = []
    complete: dict[str, set[str]] = {}
    unread: dict[str, str] = {}
    for kind in relevant_kinds:
        response = responses[kind]
        if kind.name in _OPTIONAL_KINDS:
            listed = [] if isinstance(response, CannotObserve) else response
            optional_items += ({**item, "kind": kind.kind, "apiVersion": kind.version} for item in listed)
            continue
        if isinstance(response, CannotObserve):
            unread[kind.name] = response.because
            continue
        complete[kind.name] = {namespace if namespace and kind.namespaced else ALL_NAMESPACES}
        if kind.kind == _CRD_KIND:
            response = [_fetch_unserved_crd(unrecorded_api, kind, item, served) for item in response]
        items += ({**item, "kind": kind.kind, "apiVersion": kind.version} for item in response)
    # Another group may have a kind of the same name.
    complete = {kind: namespaces for kind, namespaces in complete.items() if kind not in unread}
    if before_scrubbing:
        before_scrubbing(items)
    if not logs:
        drop_termination_messages(items)
    scrubber = Scrubber()
    scrubber.objects([*items, *optional_items])
    items += filter(get_requesting_node, optional_items)
    objects_only = Snapshot(items, now, complete)
    reader = _SecretReader(unrecorded_api, objects_only, namespace, scrubber, before_scrubbing)
    if secrets not in DECLINED:
        reader.read([*objects_only.derived(ReferenceIndex).to, *list_backup_secrets(objects_only)])
    source = ApiLogs(unrecorded_api, objects_only, raw=True)
    excerpts, unread_logs = log_excerpts.collect_excerpts(objects_only, source if logs else NoLogs())
    if secrets not in DECLINED:
        # The pods of finished Jobs and of earlier revisions may use Secrets that nothing refers to any more.
        pods = [objects_only.get(log.pod) for log in excerpts]
        pods += filter(_has_termination_message, objects_only.all("Pod"))
        reader.read(secret for pod in pods for secret in list_pod_secrets(pod))
    if reader.absent:
        items = [item for item in items if item["kind"] != "Secret" or ref_of(item) not in reader.absent]
    snapshot = Snapshot(
        (*items, *reader.unlisted),
        now,
        complete,
        namespace=namespace,
        unread=unread,
        logs=scrubber.finish(excerpts),
        unread_logs=source.reclassify_failures(unread_logs),
    )
    snapshot.absent, snapshot.secret_errors = frozenset(reader.absent), reader.errors
    snapshot.secrets_declined = secrets in DECLINED
    return snapshot


class _SecretReader:
    """Completes the Secrets of a snapshot whose other objects are already scrubbed.

    A Secret that was listed by name is updated in place. The others are collected in `unlisted`.
    """

    def __init__(
        self,
        api: Api,
        snapshot: Snapshot,
        namespace: str,
        scrubber: Scrubber,
        before_scrubbing: Callable[[Sequence[JsonObject]], None] | None,
    ) -> None:
        self._api, self._snapshot, self._namespace = api, snapshot, namespace
        self._scrubber, self._before_scrubbing = scrubber, before_scrubbing
        self._requested: set[Ref] = set()
        self.unlisted: list[JsonObject] = []
        self.absent: set[Ref] = set()
        self.errors: dict[Ref, str] = {}

    def read(self, refs: Iterable[Ref]) -> None:
        """Read the unread Secrets among these objects."""
        wanted = {
            ref
            for ref in refs
            if ref.kind == "Secret" and ref not in self._requested and self._snapshot.is_unread_secret(ref)
        }
        self._requested |= wanted
        responses = self._fetch(wanted)
        found = {ref: response for ref, response in responses.items() if isinstance(response, dict)}
        self.absent.update(ref for ref, response in responses.items() if response is None)
        self.errors |= {
            ref: error.because for ref, error in responses.items() if isinstance(error, CannotObserve)
        }
        if self._before_scrubbing and found:
            self._before_scrubbing([*found.values()])
        self._scrubber.add_secrets(found.values())
        for ref, secret in found.items():
            if listed := self._snapshot.get(ref):
                listed.update(secret)
            else:
                self.unlisted.append(secret)

    def _fetch(self, wanted: set[Ref]) -> dict[Ref, SecretResponse]:
        responses: dict[Ref, SecretResponse] = {}
        if len(wanted) > _MAX_SINGLE_REQUESTS and "Secret" in self._snapshot.complete:
            scope = f"/namespaces/{self._namespace}" if self._namespace else ""
            with suppress(CannotObserve):
                listed = _list_secrets(self._api, f"/api/v1{scope}/secrets")
                secrets = ({**secret, "kind": "Secret", "apiVersion": "v1"} for secret in listed)
                responses = {ref: secret for secret in secrets if (ref := ref_of(secret)) in wanted}
        return responses | fetch_secrets(self._api, sorted(wanted - responses.keys()))


def _has_termination_message(pod: JsonObject) -> bool:
    return any(
        get_mapping(container, state, "terminated").get("message")
        for container in list_container_statuses(pod)
        for state in ("state", "lastState")
    )


def _list_kinds(
    api: Api, kinds: Sequence[Served], namespace: str, *, keys: bool
) -> dict[Served, list[JsonObject] | CannotObserve]:
    """List all kinds: pods first, since they are required, and Secrets last, since they need namespaces."""
    responses: dict[Served, list[JsonObject] | CannotObserve] = {}

    def list_kind(kind: Served) -> list[JsonObject] | CannotObserve:
        path, selectors = kind.collection(namespace), _SELECTORS.get(kind.name, {})
        try:
            if kind.name == "Secret":
                return (
                    _list_secrets(api.unrecorded(), path) if keys else _list_secret_names(api, namespaces())
                )
            # Call the base class, because a subclass may filter the results of `list` for scenarios.
            client = api.unrecorded() if kind.name in _OPTIONAL_KINDS else api
            return Api.list(client, f"the {kind.plural}", path, metadata=kind.kind == _CRD_KIND, **selectors)
        except CannotObserve as error:
            if kind.name == "Pod":
                raise
            return error

    def namespaces() -> list[str]:
        if namespace:
            return [namespace]
        namespace_list = next(
            (response for kind, response in responses.items() if kind.name == "Namespace"), None
        )
        if namespace_list is None:
            raise CannotObserve("the namespaces", api.vantage.name, "the API does not list namespaces")
        if isinstance(namespace_list, CannotObserve):
            raise namespace_list
        return list(map(name_of, namespace_list))

    pods = [kind for kind in kinds if kind.name == "Pod"]
    secrets = [kind for kind in kinds if kind.name == "Secret"]
    others = [kind for kind in kinds if kind.name not in {"Pod", "Secret"}]
    for batch in (pods, others, secrets):
        responses |= map_concurrently(list_kind, batch, most=objects.MAX_CONCURRENT_REQUESTS)
    return responses


def drop_termination_messages(items: Sequence[JsonObject]) -> None:
    """Remove termination messages, which often contain log lines, unless the runtime wrote them."""
    for pod in (item for item in items if item["kind"] == "Pod"):
        for container in list_container_statuses(pod):
            for state in ("state", "lastState"):
                termination = get_mapping(container, state, "terminated")
                if termination.get("reason") not in START_ERROR_REASONS:
                    termination.pop("message", None)


def _is_relevant(kind: Served) -> bool:
    return kind.kind not in _IGNORED_KINDS and not kind.group.endswith(_IGNORED_GROUPS)


def _fetch_unserved_crd(api: Api, kind: Served, item: JsonObject, served: list[Served]) -> JsonObject:
    """Fetch a full CRD only if its kind is not served. All schemas together are tens of megabytes."""
    name = item["metadata"]["name"]
    if all(f"{other.plural}.{other.group}" != name for other in served):
        with suppress(CannotObserve):
            return api.get(f"the definition {name}", f"{kind.collection()}/{name}") or item
    return item


def _list_secrets(api: Api, path: str) -> list[JsonObject]:
    secrets = Api.list(api, "the secrets", path, metadata=False, **_SELECTORS["Secret"])
    return [{"data": {}, **secret} for secret in secrets]


def _list_secret_names(api: Api, namespaces: Sequence[str]) -> list[JsonObject]:
    """List Secret names in the API's Table format, because annotations can contain Secret values.

    Table rows omit the namespace, so each namespace is queried separately.
    """
    secrets_by_namespace = map_concurrently(
        partial(_fetch_secret_table, api.unrecorded()), namespaces, most=objects.MAX_CONCURRENT_REQUESTS
    )
    return [secret for secrets in secrets_by_namespace.values() for secret in secrets]


def _fetch_secret_table(api: Api, namespace: str) -> list[JsonObject]:
    query = urlencode({"includeObject": "None", **_SELECTORS["Secret"]})
    data, _ = get_with_media_type(
        api, "the names of the secrets", f"/api/v1/namespaces/{namespace}/secrets?{query}", _TABLE_MEDIA_TYPE
    )
    rows = (row["cells"] for row in get_list(parse_json_object(data) or {}, "rows"))
    return [
        {"metadata": {"name": name, "namespace": namespace}, "type": secret_type}
        for name, secret_type, *_ in rows
    ]
