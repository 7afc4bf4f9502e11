"""Typed accessors for Flux resources.

Assumptions about the order of status updates follow kustomize-controller 1.9.
"""

import posixpath
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Literal

from clusterspec.core.durations import extract_timedelta
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_string, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition, is_observed, list_conditions
from clusterspec.core.kube.gitops import BRANCH_REF_PREFIX, AppliedObject, SyncStage
from clusterspec.core.kube.status import is_condition_true, parse_timestamp

FLUX_GROUP = "toolkit.fluxcd.io"
OWNER_NAME_LABEL = f"kustomize.{FLUX_GROUP}/name"
"""The label that holds the name of the Kustomization that applied an object."""
OWNER_NAMESPACE_LABEL = f"kustomize.{FLUX_GROUP}/namespace"
RELEASE_NAME_LABEL = f"helm.{FLUX_GROUP}/name"
"""The label that holds the name of the HelmRelease that applied an object."""
APPLIER_KINDS = ("HelmRelease", "Kustomization")
_RELEASE_NAMESPACE_LABEL = f"helm.{FLUX_GROUP}/namespace"
_ORIGIN_REVISION_KEY = "org.opencontainers.image.revision"
_MIN_ID_UNDERSCORES = 3
_MIN_INTERVAL_FACTOR = 0.95
"""Flux controllers add up to 5% of jitter to each interval."""
_COMMON_EXEMPTIONS = (("reconcile", "disabled"), ("ssa", "ignore"))
_EXEMPTIONS = {
    "apply": _COMMON_EXEMPTIONS,
    "update": (*_COMMON_EXEMPTIONS, ("ssa", "ifnotpresent")),
    "prune": (*_COMMON_EXEMPTIONS, ("prune", "disabled")),
}


def find_exemption(item: JsonObject, action: Literal["apply", "update", "prune"]) -> str:
    """Return the label or annotation that exempts an object from the action, such as "ssa: Ignore"."""
    for section in ("labels", "annotations"):
        for key, value in _EXEMPTIONS[action]:
            actual = str(mapping_or_empty(item, "metadata", section).get(f"kustomize.{FLUX_GROUP}/{key}"))
            if actual.lower() == value:
                return f"{key}: {actual}"
    return ""


def kustomization_of(labels: Mapping[str, str]) -> Ref | None:
    """Return the Kustomization that has applied an object with these labels."""
    if OWNER_NAME_LABEL not in labels:
        return None
    return Ref("Kustomization", labels.get(OWNER_NAMESPACE_LABEL, ""), labels[OWNER_NAME_LABEL])


def get_flux_owner(item: JsonObject) -> Ref | None:
    """Return the HelmRelease or Kustomization that applied an object."""
    labels = mapping_or_empty(item, "metadata", "labels")
    if RELEASE_NAME_LABEL in labels:
        return Ref("HelmRelease", labels.get(_RELEASE_NAMESPACE_LABEL, ""), labels[RELEASE_NAME_LABEL])
    return kustomization_of(labels)


def list_applied_objects(item: JsonObject) -> list[AppliedObject]:
    """Return the objects that a Kustomization or a HelmRelease has applied."""
    entries = filter_mappings(mapping_or_empty(item, "status", "inventory").get("entries"))
    ids = [str(entry.get("id")) for entry in entries]
    return [parse_inventory_entry(entry_id) for entry_id in ids if entry_id.count("_") >= _MIN_ID_UNDERSCORES]


def parse_inventory_entry(entry_id: str) -> AppliedObject:
    """Parse an id from `status.inventory`, such as shop_web_apps_Deployment.

    The format is NAMESPACE_NAME_GROUP_KIND. Flux writes a colon in the name as "__".
    """
    namespace, _, rest = entry_id.partition("_")
    name, group, kind = rest.rsplit("_", 2)
    return AppliedObject(kind, group, namespace, name.replace("__", ":"))


def is_source(item: JsonObject) -> bool:
    """Whether an object belongs to source-controller's API group."""
    return str(item.get("apiVersion")).startswith(f"source.{FLUX_GROUP}/")


def is_watched(item: JsonObject) -> bool:
    """Whether changing a ConfigMap or Secret triggers reconciliation of the resources that use it."""
    return mapping_or_empty(item, "metadata", "labels").get("reconcile.fluxcd.io/watch") == "Enabled"


def get_tracked_branch(spec: JsonObject) -> str:
    """Return the branch that a GitRepository follows; "" for a tag, a range of versions or another reference."""
    ref = mapping_or_empty(spec, "ref")
    if name := str(ref.get("name") or ""):
        return name.removeprefix(BRANCH_REF_PREFIX) if name.startswith(BRANCH_REF_PREFIX) else ""
    if ref.get("semver") or ref.get("tag"):
        return ""
    return str(ref.get("branch") or ("" if ref.get("commit") else "master"))


@dataclass(frozen=True, slots=True, repr=False)
class Resource:
    """A Flux resource. `item` is the object as the API server returns it, or {} if it is unknown."""

    item: JsonObject

    @property
    def is_suspended(self) -> bool:
        """Whether reconciliation is suspended."""
        return bool(mapping_or_empty(self.item, "spec").get("suspend"))

    @property
    def interval(self) -> timedelta:
        """The reconciliation interval."""
        return extract_timedelta(mapping_or_empty(self.item, "spec").get("interval"))

    @property
    def ready(self) -> JsonObject:
        """The Ready condition, which may describe an earlier generation; empty if there is none."""
        return get_condition(self.item, "Ready")

    @property
    def is_ready(self) -> bool:
        """Whether the resource is Ready at its latest generation."""
        # A HelmRepository of type oci is only an address: it has no conditions.
        if mapping_or_empty(self.item, "spec").get("type") == "oci" and not list_conditions(self.item):
            return True
        return is_observed(self.item) and self.ready.get("status") == "True"

    @property
    def has_failed(self) -> bool:
        """Whether the Ready condition is False, which means that the last reconciliation failed."""
        return self.ready.get("status") == "False"

    @property
    def last_request(self) -> str:
        """The last handled reconcile request, such as one from a Receiver."""
        return get_string(self.item, "status", "lastHandledReconcileAt")

    @property
    def has_seen_its_spec(self) -> bool:
        """Whether the Ready condition describes the latest generation."""
        generation = mapping_or_empty(self.item, "metadata").get("generation")
        return self.ready.get("observedGeneration") in {generation, None}

    @property
    def reconciled(self) -> datetime | None:
        """When the last reconciliation ended; None while one is in progress."""
        if self.ready.get("status") not in {"True", "False"}:
            return None
        return parse_timestamp(self.ready.get("lastTransitionTime"))

    @property
    def is_stalled(self) -> bool:
        """Whether Flux has stopped retrying until the spec changes."""
        return is_condition_true(self.item, "Stalled") and self.has_seen_its_spec

    @property
    def waits_for_dependency(self) -> bool:
        """Whether reconciliation is waiting for a dependency to become Ready."""
        return self.has_failed and self.ready.get("reason") == "DependencyNotReady"

    def resolve_reference(self, reference: JsonObject, kind: str = "") -> Ref:
        """Resolve a reference in the spec. `kind` is the default if the reference has none."""
        namespace = get_string(reference, "namespace") or get_string(self.item, "metadata", "namespace")
        return Ref(get_string(reference, "kind") or kind, namespace, get_string(reference, "name"))


class Source(Resource):
    """A repository, a bucket, a chart or an artifact."""

    __slots__ = ()

    @property
    def url(self) -> str:
        """The source URL, which may contain credentials."""
        return get_string(self.item, "spec", "url")

    @property
    def branch(self) -> str:
        """The tracked branch; "" unless this is a GitRepository."""
        if self.item.get("kind") != "GitRepository":
            return ""
        return get_tracked_branch(mapping_or_empty(self.item, "spec"))

    @property
    def reference(self) -> str:
        """The tracked Git or OCI reference as a normalized string."""
        entries = sorted(mapping_or_empty(self.item, "spec", "ref").items())
        return (
            f"branch {self.branch}" if self.branch else ", ".join(f"{key} {value}" for key, value in entries)
        )

    @property
    def digest(self) -> str:
        """The digest of the current artifact."""
        return get_string(self.item, "status", "artifact", "digest")

    @property
    def revision(self) -> str:
        """The revision of the current artifact; "" if nothing was fetched yet."""
        return get_string(self.item, "status", "artifact", "revision")

    @property
    def origin(self) -> str:
        """The revision from which an OCI artifact was built, if recorded; otherwise the artifact's revision."""
        return get_string(self.item, "status", "artifact", "metadata", _ORIGIN_REVISION_KEY) or self.revision

    @property
    def artifact(self) -> str:
        """The in-cluster URL of the current artifact."""
        return get_string(self.item, "status", "artifact", "url")

    @property
    def fetched(self) -> datetime | None:
        """When the artifact was last updated."""
        return parse_timestamp(get_string(self.item, "status", "artifact", "lastUpdateTime"))


@dataclass(frozen=True, slots=True)
class Reconciliation:
    """An entry of a Kustomization's `status.history`.

    `origin` is the revision from which an OCI artifact was built, if recorded; otherwise it equals `revision`.
    `last` is when this revision was last reconciled.
    """

    revision: str
    origin: str
    last: datetime | None


class Kustomization(Resource):
    """A Kustomization."""

    __slots__ = ()

    @property
    def source(self) -> Ref:
        """The source from which the Kustomization reads its manifests."""
        return self.resolve_reference(mapping_or_empty(self.item, "spec", "sourceRef"))

    @property
    def path(self) -> str:
        """The value of `spec.path`."""
        return get_string(self.item, "spec", "path")

    @property
    def dependencies(self) -> list[Ref]:
        """The Kustomizations in `spec.dependsOn`."""
        entries = filter_mappings(mapping_or_empty(self.item, "spec").get("dependsOn"))
        return [self.resolve_reference(entry, "Kustomization") for entry in entries]

    @property
    def components(self) -> list[str]:
        """The paths of the kustomize components, relative to the source root."""
        entries: list[object] = mapping_or_empty(self.item, "spec").get("components") or []
        return [posixpath.join(self.path, str(folder)) for folder in entries]

    @property
    def substitutes_from(self) -> list[Ref]:
        """The ConfigMaps and Secrets that provide variables for post-build substitution."""
        entries = filter_mappings(mapping_or_empty(self.item, "spec", "postBuild").get("substituteFrom"))
        return [self.resolve_reference(entry) for entry in entries]

    @property
    def duration(self) -> timedelta:
        """The duration of the last reconciliation; zero before Flux 2.7."""
        history = filter_mappings(mapping_or_empty(self.item, "status").get("history"))
        return extract_timedelta(history[0].get("lastReconciledDuration")) if history else timedelta()

    @property
    def due(self) -> datetime | None:
        """The earliest time of the next scheduled reconciliation; None unless the last one succeeded."""
        if not (self.reconciled and self.is_ready):
            return None
        return self.reconciled + self.interval * _MIN_INTERVAL_FACTOR

    def is_overtaken(self, source: Source) -> bool:
        """Whether the reported failure concerns an older revision than the source's current one."""
        if not (self.has_failed and source.revision) or self.is_stalled or self.waits_for_dependency:
            return False
        if self.ready.get("reason") != "ArtifactFailed":
            return self.attempted not in {source.revision, ""}
        return bool(self.reconciled and source.fetched and self.reconciled < source.fetched)

    @property
    def applied(self) -> str:
        """The last revision that has succeeded."""
        return get_string(self.item, "status", "lastAppliedRevision")

    @property
    def applied_origin(self) -> str:
        """The revision that the applied OCI artifact was built from; "" for other sources."""
        return get_string(self.item, "status", "lastAppliedOriginRevision")

    @property
    def attempted(self) -> str:
        """The last attempted revision. Its objects may be in the cluster even if the attempt failed."""
        return get_string(self.item, "status", "lastAttemptedRevision")

    @property
    def history(self) -> list[Reconciliation]:
        """The last five revisions that changed the applied objects, newest first; empty before Flux 2.7."""
        return [
            Reconciliation(
                get_string(entry, "metadata", "revision"),
                get_string(entry, "metadata", "originRevision") or get_string(entry, "metadata", "revision"),
                parse_timestamp(entry.get("lastReconciled")),
            )
            for entry in filter_mappings(mapping_or_empty(self.item, "status").get("history"))
        ]

    def stage(self, revision: str) -> tuple[SyncStage, str]:
        """Return the stage of applying the source's `revision` ("" if unknown), and the reason."""
        failure = self.ready.get("reason") if self.has_failed else None
        if revision:
            is_applied = self.applied == revision and self.attempted in {revision, ""}
        else:
            # Without permission to list sources, rely on the Kustomization's own status.
            is_applied = self.ready.get("status") == "True" or not (self.applied or self.attempted or failure)
        if is_applied and is_observed(self.item):
            return "applied", ""
        if self.is_suspended:
            return "held", "it is suspended"
        if self.waits_for_dependency:
            return "waiting", "it waits for a Kustomization that it depends on"
        return self._classify_attempt(revision, failure)

    def _classify_attempt(self, revision: str, failure: object) -> tuple[SyncStage, str]:
        generation = mapping_or_empty(self.item, "metadata").get("generation")
        is_current = is_observed(self.item) or self.ready.get("observedGeneration") == generation
        is_attempted = is_current and self.attempted == revision
        is_health_unknown = get_condition(self.item, "Healthy").get("status") == "Unknown"
        if is_attempted and (is_health_unknown or failure == "HealthCheckFailed"):
            return "checking", "it is waiting for its health checks"
        # If the path or source is missing, Flux fails before it records the attempted revision.
        failed_before_attempt = failure == "ArtifactFailed" or is_condition_true(self.item, "Stalled")
        if failure and (is_attempted or (is_current and failed_before_attempt)):
            return "failed", f"it fails with {failure}"
        if is_health_unknown and not failure:
            return "under way", "it still waits for the health checks of an earlier revision"
        return "under way", "it has not applied the revision of its source yet"


@dataclass(frozen=True, slots=True)
class Release:
    """A HelmRelease history entry. `chart` is "NAME@VERSION"; `values` is the digest of the values."""

    number: int
    status: str
    chart: str
    values: str
    deployed: datetime


class HelmRelease(Resource):
    """A HelmRelease."""

    __slots__ = ()

    @property
    def is_under_way(self) -> bool:
        """Whether the install or upgrade for the latest generation has neither succeeded nor failed yet."""
        return not (self.has_seen_its_spec and self.ready.get("status") in {"True", "False"})

    @property
    def chart(self) -> Ref:
        """The source in `chartRef`, or the HelmChart generated from the chart template."""
        if reference := mapping_or_empty(self.item, "spec", "chartRef"):
            return self.resolve_reference(reference)
        source = self.resolve_reference(mapping_or_empty(self.item, "spec", "chart", "spec", "sourceRef"))
        metadata = mapping_or_empty(self.item, "metadata")
        return Ref("HelmChart", source.namespace, f"{metadata.get('namespace')}-{metadata.get('name')}")

    @property
    def values_from(self) -> list[tuple[Ref, str]]:
        """The ConfigMaps and Secrets in `spec.valuesFrom`, each with the key that holds the Helm values."""
        entries = filter_mappings(mapping_or_empty(self.item, "spec").get("valuesFrom"))
        return [
            (self.resolve_reference(entry), get_string(entry, "valuesKey") or "values.yaml")
            for entry in entries
        ]

    @property
    def dependencies(self) -> list[Ref]:
        """The HelmReleases in `spec.dependsOn`."""
        return [
            self.resolve_reference(entry, "HelmRelease")
            for entry in filter_mappings(mapping_or_empty(self.item, "spec").get("dependsOn"))
        ]

    def has_tried(self, chart: Source) -> bool:
        """Whether the last attempt used the source's current revision, which for a HelmChart is its version."""
        if digest := get_string(self.item, "status", "lastAttemptedRevisionDigest"):
            return chart.revision.endswith(digest)
        version = get_string(self.item, "status", "lastAttemptedRevision")
        return chart.revision.partition("@")[0].removeprefix("v") == version.removeprefix("v")

    @property
    def history(self) -> list[Release]:
        """The Helm releases, newest first. Flux keeps them back to the previous successful release."""
        releases = (
            Release(
                int(entry["version"]),
                get_string(entry, "status"),
                f"{get_string(entry, 'chartName')}@{get_string(entry, 'chartVersion')}",
                get_string(entry, "configDigest"),
                datetime.fromisoformat(entry["lastDeployed"]),
            )
            for entry in filter_mappings(mapping_or_empty(self.item, "status").get("history"))
        )
        return sorted(releases, key=lambda release: -release.number)


def last_change_time(item: JsonObject) -> str:
    """Return when a Kustomization or HelmRelease last changed its objects, in ISO 8601; "" if unknown."""
    history = filter_mappings(mapping_or_empty(item, "status").get("history"))
    if not history:
        return ""
    return get_string(history[0], "firstReconciled") or get_string(history[0], "lastDeployed")
