"""Takes a snapshot from an API server: one list of each kind, and the logs of a few containers."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from http import HTTPStatus
from typing import Literal
from urllib.parse import urlencode

from clusterspec.findings.ref import Ref
from clusterspec.health.logs import excerpts as log_excerpts
from clusterspec.health.logs import selection
from clusterspec.health.logs.requests import ApiLogs, NoLogs
from clusterspec.health.pods.restarts import NOT_EXECUTED
from clusterspec.health.snapshot import EVERYWHERE, Snapshot, kind_of
from clusterspec.health.snapshots.scrubbing import Scrubber
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api, refusal
from clusterspec.probes.cluster.resources import Served
from clusterspec.probes.jsonobjects import JsonObject, parsed, part, parts
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import at_once

Secrets = Literal["none", "names", "keys"]
"""What is asked of Secrets. For "names" the server sends no value; for "keys" it does, and they are dropped."""

_DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"
_TABLE = "application/json;as=Table;g=meta.k8s.io;v=v1"
_SILENT = frozenset(
    {
        "ComponentStatus",
        "ControllerRevision",
        "CSIStorageCapacity",
        "CertificateSigningRequest",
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
"""Kinds of which there may be very many, and that say nothing of health."""
_SILENT_GROUPS = (
    "metrics.k8s.io",
    "events.k8s.io",
    "aquasecurity.github.io",
    "wgpolicyk8s.io",
    "reports.kyverno.io",
)
_DEFINITION = "CustomResourceDefinition"
_SELECTORS: Mapping[str, Mapping[str, str]] = {
    "Event": {"fieldSelector": "type=Warning"},
    "Secret": {"fieldSelector": "type!=helm.sh/release.v1"},  # megabytes each
}


def take(
    api: Api,
    namespace: str = "",
    *,
    secrets: Secrets = "keys",
    logs: bool = True,
    before_scrubbing: Callable[[Sequence[JsonObject]], None] | None = None,
) -> Snapshot:
    """Read all objects of a namespace ("": of all), and those that belong to none.

    A kind that the user may not list is unknown in the snapshot. Rights to Secrets and logs are used where they exist,
    and are not recorded as needed. before_scrubbing: is shown the objects with their values, and must keep none.

    Raises:
        CannotObserve: the API does not answer, or does not list the pods.

    """
    with api.burst:
        return _take(api, namespace, secrets, before_scrubbing, logs=logs)


def _take(
    api: Api,
    namespace: str,
    secrets: Secrets,
    before_scrubbing: Callable[[Sequence[JsonObject]], None] | None,
    *,
    logs: bool,
) -> Snapshot:
    optional = api.unrecorded()
    served, now = _served(api)
    wanted = [kind for kind in served if _tells(kind) and (kind.kind != "Secret" or secrets != "none")]

    def listed(kind: Served) -> list[JsonObject] | CannotObserve:
        try:
            if kind.kind == "Secret" and not kind.group:
                return _secrets(optional, _path(kind, namespace), keys=secrets == "keys")
            # A subclass may narrow `list` for scenarios.
            path, only = _path(kind, namespace), _SELECTORS.get(_name(kind), {})
            return Api.list(api, f"the {kind.plural}", path, metadata=kind.kind == _DEFINITION, **only)
        except CannotObserve as error:
            if _name(kind) == "Pod":
                raise
            return error

    items: list[JsonObject] = []
    complete: dict[str, set[str]] = {}
    unread: dict[str, str] = {}
    for kind, answer in at_once(listed, wanted, most=objects.AT_ONCE).items():
        if isinstance(answer, CannotObserve):
            unread[_name(kind)] = answer.because
            continue
        complete[_name(kind)] = {namespace if namespace and kind.namespaced else EVERYWHERE}
        if kind.kind == _DEFINITION:
            answer = [_definition(optional, kind, item, served) for item in answer]  # noqa: PLW2901
        items += ({**item, "kind": kind.kind, "apiVersion": _version(kind)} for item in answer)
    # Another group may have a kind of the same name.
    complete = {kind: where for kind, where in complete.items() if kind not in unread}
    if before_scrubbing:
        before_scrubbing(items)
    if not logs:
        _drop_termination_messages(items)
    scrubber = Scrubber()
    scrubber.objects(items)
    objects_only = Snapshot(items, now, complete)
    source = ApiLogs(optional, objects_only)
    excerpts, unread_logs = log_excerpts.gather(objects_only, source if logs else NoLogs())
    return Snapshot(
        items,
        now,
        complete,
        namespace=namespace,
        unread=unread,
        logs=scrubber.finish(excerpts),
        unread_logs=source.settled(unread_logs),
    )


def _drop_termination_messages(items: Sequence[JsonObject]) -> None:
    """Such a message is often the end of the log, unless the runtime has written it."""
    for status in (part(item, "status") for item in items if item["kind"] == "Pod"):
        for container in (*parts(status, "initContainerStatuses"), *parts(status, "containerStatuses")):
            for end in (part(container, state, "terminated") for state in ("state", "lastState")):
                if end.get("reason") not in NOT_EXECUTED:
                    end.pop("message", None)


def _version(kind: Served) -> str:
    return kind.path.split("/", 2)[2]


def _name(kind: Served) -> str:
    return kind_of(kind.kind, _version(kind))


def _path(kind: Served, namespace: str) -> str:
    return f"{kind.path}{f'/namespaces/{namespace}' if namespace and kind.namespaced else ''}/{kind.plural}"


def _tells(kind: Served) -> bool:
    return kind.kind not in _SILENT and not kind.group.endswith(_SILENT_GROUPS)


def _asked(api: Api, what: str, path: str, accept: str) -> tuple[bytes, Mapping[str, str]]:
    reply = api.request("GET", path, what=what, extra={"Accept": accept})
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(what, api.vantage.name, f"{reply} ({api.server})")
    if reply.status != HTTPStatus.OK:
        raise CannotObserve(what, api.vantage.name, refusal(reply))
    return reply.data, reply.headers


def _served(api: Api) -> tuple[list[Served], datetime]:
    """Return the kinds that can be listed, each in its preferred version, and the server's time."""
    found: dict[tuple[str, str], Served] = {}
    now = datetime.now(UTC)
    for root in ("/api", "/apis"):
        data, headers = _asked(api, "the kinds of the API", root, _DISCOVERY)
        with suppress(ValueError):
            now = parsedate_to_datetime(headers.get("Date", ""))
        document = parsed(data) or {}
        if document.get("kind") != "APIGroupDiscoveryList":
            return _served_by_group(api), now
        for group in parts(document, "items"):
            name = part(group, "metadata").get("name", "")
            for version in parts(group, "versions"):
                path = "/".join(filter(None, (root, name, version["version"])))
                for resource in parts(version, "resources") if version.get("freshness") != "Stale" else ():
                    kind, scope = part(resource, "responseKind").get("kind", ""), resource.get("scope")
                    if "list" in (resource.get("verbs") or ()):
                        served = Served(kind, name, path, resource["resource"], scope == "Namespaced")
                        found.setdefault((name, kind), served)
    return list(found.values()), now


def _served_by_group(api: Api) -> list[Served]:
    """Before Kubernetes 1.30 each group is asked."""

    def kinds(path: str) -> list[JsonObject]:
        try:
            return parts(api.get(f"the kinds of {path}", path) or {}, "resources")
        except CannotObserve:
            return []

    groups = {path: group for group, paths in objects.versions(api).items() for path in paths}
    found: dict[tuple[str, str], Served] = {}
    for path, resources in at_once(kinds, groups, most=objects.AT_ONCE).items():
        for resource in resources:
            name, namespaced = resource["name"], bool(resource.get("namespaced"))
            if "/" not in name and "list" in (resource.get("verbs") or ()):
                served = Served(resource["kind"], groups[path], path, name, namespaced)
                found.setdefault((served.group, served.kind), served)
    return list(found.values())


def _definition(api: Api, kind: Served, item: JsonObject, served: list[Served]) -> JsonObject:
    """Only a definition that is not served is read whole: with their schemas they are tens of megabytes."""
    name = item["metadata"]["name"]
    if all(f"{other.plural}.{other.group}" != name for other in served):
        with suppress(CannotObserve):
            return api.get(f"the definition {name}", f"{_path(kind, '')}/{name}") or item
    return item


def _secrets(api: Api, path: str, *, keys: bool) -> list[JsonObject]:
    only = _SELECTORS["Secret"]
    if keys:
        return [
            {"data": {}, **secret} for secret in Api.list(api, "the secrets", path, metadata=False, **only)
        ]
    # A table without objects has no namespaces, so each is asked; even metadata can quote the values.
    if "/namespaces/" in path:
        return _names_of_secrets(api, path.split("/")[-2])
    spaces = Api.list(api, "the namespaces", "/api/v1/namespaces", metadata=True)
    names = (namespace["metadata"]["name"] for namespace in spaces)
    found = at_once(lambda name: _names_of_secrets(api, name), names, most=objects.AT_ONCE)
    return [secret for secrets in found.values() for secret in secrets]


def _names_of_secrets(api: Api, namespace: str) -> list[JsonObject]:
    query = urlencode({"includeObject": "None", **_SELECTORS["Secret"]})
    data, _ = _asked(
        api, "the names of the secrets", f"/api/v1/namespaces/{namespace}/secrets?{query}", _TABLE
    )
    rows = (row["cells"] for row in parts(parsed(data) or {}, "rows"))
    return [{"metadata": {"name": name, "namespace": namespace}, "type": kind} for name, kind, *_ in rows]


def worth_reading(items: list[JsonObject]) -> Iterator[tuple[Ref, str, bool]]:
    """Yield the pod, the container and whether its previous run, for the logs that may explain a finding."""
    for runs in selection.failing(items)[: selection.MOST_FAILING]:
        yield from runs
