"""The status of Flux sources, Kustomizations, HelmReleases and Alerts."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from http import HTTPStatus
from typing import Any

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube import flux
from clusterspec.core.kube.flux import FLUX_GROUP
from clusterspec.core.kube.gitops import Revision
from clusterspec.probes.cluster import kubestate, objects
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api, format_api_error
from clusterspec.probes.gitops.flux_troubles import classify_failure
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut

SOURCE_PLURALS = ("gitrepositories", "ocirepositories", "helmrepositories", "helmcharts", "buckets")
_ARTIFACT_URL = re.compile(r"http://([^./:]+)\.([^./:]+)\.svc[^/:]*(:\d+)?(/.+)")
_OK = range(200, 300)
_GATEWAY_ERRORS = range(502, 505)
_SUCCEEDED = frozenset({"deployed", "superseded"})


@dataclass(frozen=True, slots=True)
class Reconciled:
    """The status of an object that a Flux controller reconciles.

    Attributes:
        ready: Whether the Ready condition is true for the latest spec.
        revision: The fetched or applied revision, such as "main@sha1:COMMIT", or "" if there is none yet.
        trouble: Why the object is not ready, as a category from `probes.gitops.flux_troubles`; otherwise "".
        said: The message of the Ready condition.

    """

    kind: str
    namespace: str
    name: str
    ready: bool
    suspended: bool = False
    revision: str = ""
    trouble: str = ""
    interval: timedelta = timedelta()
    reason: str = field(default="", compare=False)
    said: str = field(default="", compare=False)

    @property
    def key(self) -> str:
        """The object's "NAMESPACE/NAME"."""
        return f"{self.namespace}/{self.name}"

    @property
    def commit(self) -> str:
        """The hash at the end of the revision."""
        return Revision.read(self.revision).digest

    def __str__(self) -> str:
        state = "Ready" if self.ready else f"not Ready ({self.reason}: {self.said})"
        suspended = ", suspended" if self.suspended else ""
        return f"{self.kind} {self.key} at {self.revision or 'no revision'}: {state}{suspended}"


@dataclass(frozen=True, slots=True)
class Source(Reconciled):
    """A Flux source, such as a GitRepository.

    Attributes:
        artifact: The in-cluster URL of the fetched content.
        fetched: When the content was fetched, in UTC.
        asked: The token of the last reconcile request that the controller handled, for example from a Receiver.

    """

    url: str = ""
    branch: str = ""
    artifact: str = ""
    fetched: datetime | None = field(default=None, compare=False)
    asked: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class Kustomization(Reconciled):
    """A Flux Kustomization.

    Attributes:
        source: Its source, as "KIND NAMESPACE/NAME".
        needs: The Kustomizations in `dependsOn`, as "NAMESPACE/NAME".
        objects: The objects in its inventory, such as "Deployment.apps NAMESPACE/NAME" (see `object_key`).

    """

    source: str = ""
    path: str = ""
    needs: tuple[str, ...] = ()
    objects: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class Upgrade:
    """One revision of a Helm release. `values` is the digest of the Helm values, and `deployed` is in UTC."""

    number: int
    status: str
    chart: str
    values: str
    deployed: datetime


@dataclass(frozen=True, slots=True)
class HelmRelease(Reconciled):
    """A Flux HelmRelease.

    Attributes:
        upgrades: The Helm revisions, newest first, back to the previous successful deployment.
        edited: When the spec last changed, in UTC, or None if it never changed.

    """

    upgrades: tuple[Upgrade, ...] = ()
    edited: datetime | None = field(default=None, compare=False)

    @property
    def repeated(self) -> bool:
        """Whether the latest Helm revision repeats a successful one, and no change of the specification explains it.

        postRenderers and commonMetadata cause an upgrade, and are not in the digest of the values.
        """
        if len(self.upgrades) <= 1:
            return False
        latest, previous = self.upgrades[:2]
        is_successor = latest.number == previous.number + 1
        is_identical = latest.chart == previous.chart and latest.values == previous.values
        if not (is_successor and is_identical and previous.status in _SUCCEEDED):
            return False
        return self.edited is None or self.edited < previous.deployed

    def has_upgrade_loop(self, commit: datetime, since: datetime | None = None) -> bool:
        """Return whether the release was upgraded twice for one commit, or once although nothing changed.

        `commit` is when the latest commit was fetched. Upgrades before `since` are ignored, because they stay in
        the history until the next upgrade.
        """
        if since and not any(upgrade.deployed > since for upgrade in self.upgrades):
            return False
        # If even the previous revision is newer than the commit, there were two upgrades. Revision 1 is the install.
        previous = [upgrade for upgrade in self.upgrades[1:2] if upgrade.status in _SUCCEEDED]
        return self.repeated or any(upgrade.number > 1 and upgrade.deployed > commit for upgrade in previous)

    def __str__(self) -> str:
        history = ", ".join(
            f"revision {upgrade.number} {upgrade.status} at {upgrade.deployed:%F %T}"
            for upgrade in self.upgrades
        )
        return f"{Reconciled.__str__(self)}; {history or 'never installed'}"


@dataclass(frozen=True, slots=True)
class Alert:
    """A Flux Alert. `failure` is the error of a notification that failed within the last hour, or ""."""

    namespace: str
    name: str
    failed: bool
    failure: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"Alert {self.namespace}/{self.name}: {self.failure or 'no failure within the last hour'}"


@dataclass(frozen=True, slots=True)
class Download:
    """An attempt to download the artifact of a Flux source.

    Attributes:
        failure: The error, or "" if the download succeeded.
        blocked: Whether the API server could not reach source-controller, as with Flux's default NetworkPolicies.

    """

    source: str
    failure: str = ""
    blocked: bool = False


def list_sources(api: Api, selector: str = NON_TEST_SELECTOR) -> tuple[Source, ...]:
    """Return all sources, sorted. Raises CannotObserve, also if the cluster does not serve GitRepositories."""
    return tuple(sorted(map(_parse_source, _list_objects(api, "source", SOURCE_PLURALS, selector)), key=str))


def list_kustomizations(api: Api, selector: str = NON_TEST_SELECTOR) -> tuple[Kustomization, ...]:
    """Return all Kustomizations, sorted. Raises CannotObserve, also if the cluster does not serve them."""
    items = _list_objects(api, "kustomize", ["kustomizations"], selector)
    return tuple(sorted(map(_parse_kustomization, items), key=str))


def list_helm_releases(api: Api) -> tuple[HelmRelease, ...]:
    """Return all HelmReleases, sorted. Raises CannotObserve, also if the cluster does not serve them."""
    return tuple(sorted(map(_parse_helm_release, _list_objects(api, "helm", ("helmreleases",))), key=str))


def serves_alerts(api: Api) -> bool:
    """Return whether the cluster has the kind Alert, which comes with the optional notification-controller."""
    paths = objects.discover_group_versions(api).get(f"notification.{FLUX_GROUP}", ())
    kinds = (
        kind for path in paths for kind in get_list(api.get("the alerts of Flux", path) or {}, "resources")
    )
    return any(kind["name"] == "alerts" for kind in kinds)


def list_alerts(api: Api) -> tuple[Alert, ...]:
    """Return the sorted Alerts that are not suspended, with the delivery failures reported in their events."""
    items = [
        alert
        for alert in _list_objects(api, "notification", ("alerts",))
        if not flux.Resource(alert).is_suspended
    ]
    namespaces = {alert["metadata"]["namespace"] for alert in items}
    failures = {
        (namespace, event.subject): event.message
        for namespace in namespaces
        for event in kubestate.events(api, namespace)
        if event.reason == "NotificationDispatchFailed"
    }
    names = sorted((alert["metadata"]["namespace"], alert["metadata"]["name"]) for alert in items)
    alerts: list[Alert] = []
    for namespace, name in names:
        failure = failures.get((namespace, f"Alert/{name}"))
        alerts.append(Alert(namespace, name, failed=failure is not None, failure=failure or ""))
    return tuple(alerts)


def try_artifact_download(api: Api, source: Source) -> Download:
    """Request the first byte of a source's artifact, through the API server's proxy. Raises CannotObserve."""
    match = _ARTIFACT_URL.fullmatch(source.artifact)
    if match is None:
        return Download(source.key, "the source has no in-cluster artifact URL")
    service, namespace, port, path = match.groups()
    proxy = f"/api/v1/namespaces/{namespace}/services/{service}{port or ':80'}/proxy{path}"
    reply = api.request("GET", proxy, what=f"the artifact of {source.key}", extra={"Range": "bytes=0-0"})
    if isinstance(reply, TimedOut):
        return Download(source.key, str(reply), blocked=True)
    if isinstance(reply, NetworkFailure) or reply.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        reason = str(reply) if isinstance(reply, NetworkFailure) else format_api_error(reply)
        raise CannotObserve(f"the artifact of {source.key}", api.vantage.name, reason)
    if reply.status in _GATEWAY_ERRORS and b"no endpoints available" not in reply.data:
        return Download(source.key, format_api_error(reply), blocked=True)
    # A body longer than the requested byte is a proxy's own page, not the artifact.
    return Download(
        source.key, "" if reply.status in _OK and len(reply.data) == 1 else format_api_error(reply)
    )


def get_git_repository(api: Api, namespace: str, name: str) -> Source | None:
    """Return a GitRepository; None if it does not exist. Raises CannotObserve."""
    wanted = ("GitRepository", namespace, name)
    return next(
        (source for source in list_sources(api) if (source.kind, source.namespace, source.name) == wanted),
        None,
    )


def get_api_version(api: Api, group: str, plural: str) -> str:
    """Return the preferred "GROUP/VERSION" of a Flux kind.

    `group` is the first label of the API group, such as "source". Raises CannotObserve if the kind is not served.
    """
    return _discover_versions(api, group, (plural,))[plural]


def _discover_versions(api: Api, group: str, plurals: Sequence[str]) -> dict[str, str]:
    """Return the preferred "GROUP/VERSION" of several kinds in a group, querying each version once."""
    api_group, versions = f"{group}.{FLUX_GROUP}", dict[str, str]()
    for path in objects.discover_group_versions(api).get(api_group, ()):
        if versions.keys() >= set(plurals):
            break
        resources = get_list(api.get(f"the {plurals[0]} of Flux", path) or {}, "resources")
        served = {resource["name"] for resource in resources}
        group_version = path.removeprefix("/apis/")
        # A version that was found earlier is preferred, so it overrides this one.
        versions = {plural: group_version for plural in plurals if plural in served} | versions
    if missing := [plural for plural in plurals if plural not in versions]:
        reason = f"the cluster does not serve them ({api_group})"
        raise CannotObserve(f"the {missing[0]} of Flux", api.vantage.name, reason)
    return versions


def _list_objects(
    api: Api, group: str, plurals: Sequence[str], selector: str = NON_TEST_SELECTOR
) -> list[JsonObject]:
    """List the objects of these kinds. By default, skip the deliberately broken objects of scenarios."""
    paths = {
        f"the {plural} of Flux": f"/apis/{group_version}/{plural}"
        for plural, group_version in _discover_versions(api, group, plurals).items()
    }
    return [item for what, path in paths.items() for item in api.list(what, path, labelSelector=selector)]


def _parse_common_fields(resource: flux.Resource, revision: str) -> dict[str, Any]:
    metadata, ready = resource.item["metadata"], resource.ready
    reason, message = str(ready.get("reason", "never reconciled")), str(ready.get("message", ""))
    return {
        "kind": resource.item["kind"],
        "namespace": metadata.get("namespace", ""),
        "name": metadata["name"],
        "ready": resource.is_ready,
        "suspended": resource.is_suspended,
        "revision": revision,
        "trouble": "" if resource.is_ready else classify_failure(reason, message),
        "interval": resource.interval,
        "reason": reason,
        "said": message,
    }


def _parse_source(item: JsonObject) -> Source:
    source = flux.Source(item)
    return Source(
        **_parse_common_fields(source, source.revision),
        url=source.url,
        branch=source.branch,
        artifact=source.artifact,
        fetched=source.fetched,
        asked=source.last_request,
    )


def _parse_kustomization(item: JsonObject) -> Kustomization:
    kustomization = flux.Kustomization(item)
    return Kustomization(
        **_parse_common_fields(kustomization, kustomization.applied),
        source=str(kustomization.source),
        path=kustomization.path,
        needs=tuple(f"{needed.namespace}/{needed.name}" for needed in kustomization.dependencies),
        objects=frozenset(
            object_key(entry.kind, entry.group, entry.namespace, entry.name)
            for entry in flux.list_applied_objects(item)
        ),
    )


def _parse_helm_release(item: JsonObject) -> HelmRelease:
    release = flux.HelmRelease(item)
    upgrades = tuple(
        Upgrade(entry.number, entry.status, entry.chart, entry.values, entry.deployed)
        for entry in release.history
    )
    spec_writes = [
        entry
        for entry in get_list(item, "metadata", "managedFields")
        if "f:spec" in get_mapping(entry, "fieldsV1")
    ]
    times = [datetime.fromisoformat(entry["time"]) for entry in spec_writes if entry.get("time")]
    edited = max(times) if times and item["metadata"].get("generation", 1) > 1 else None
    return HelmRelease(
        **_parse_common_fields(release, upgrades[0].chart if upgrades else ""),
        upgrades=upgrades,
        edited=edited,
    )


def object_key(kind: str, group: str, namespace: str, name: str) -> str:
    """Return "KIND.GROUP NAMESPACE/NAME", omitting empty parts."""
    return f"{'.'.join(filter(None, (kind, group)))} {'/'.join(filter(None, (namespace, name)))}"
