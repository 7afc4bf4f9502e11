"""Builds a fingerprint from a cluster's raw objects and their snapshot.

A snapshot omits values that may be secret. To detect changes in those values too, they are hashed with a secret key
before the objects are scrubbed.
"""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime

from clusterspec.check.health.fields import get_owner, is_scratch
from clusterspec.check.health.references.index import ROUTE_KINDS, ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots import live
from clusterspec.check.health.snapshots.secret_detail import SecretDetail
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_string, mapping_or_empty
from clusterspec.core.kube import routes
from clusterspec.core.kube.objects import ref_of
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.verify.changes import data_locations, dependencies, fields, key, revisions
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS, Dependencies, get_custom_api_group
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.changes.model import DesiredState, Fingerprint, Revision
lazy from clusterspec.check.health.snapshots import files

_CONTROLLER_INTERNAL_KINDS = frozenset(
    {"CiliumNode", "CSINode", "EndpointSlice", "Event", "HelmChart", "PersistentVolume", "VolumeAttachment"}
)
"""Kinds that controllers write for themselves."""
_KINDS_RECORDED_WHEN_OWNED = frozenset(
    {"Certificate", "ConfigMap", "CronJob", "DaemonSet", "Deployment", "ExternalSecret", "Secret", "Service"}
    | {"StatefulSet", "PersistentVolumeClaim", "ServiceAccount", "NetworkPolicy", "Application", *ROUTE_KINDS}
)
"""Kinds that are recorded even if they have an owner. Other owned objects, such as pods, are transient."""


def take_with_snapshot(
    api: Api, namespace: str = "", *, secrets: SecretDetail = "referenced", logs: bool = False
) -> tuple[Snapshot, Fingerprint]:
    """Return a snapshot as `health.capture_snapshot` does, and a fingerprint built from the same responses.

    Raises CannotObserve if the API server does not respond or does not list the pods.
    """
    builder = _FingerprintBuilder(key.load_key(api))
    snapshot = live.capture_snapshot(
        api, namespace, secrets=secrets, logs=logs, before_scrubbing=builder.read
    )
    return snapshot, builder.fingerprint(snapshot)


def build_from_objects(
    items: Sequence[JsonObject],
    secret: HmacKey,
    taken: datetime | None = None,
    complete: Mapping[str, Iterable[str]] | None = None,
) -> Fingerprint:
    """Return the fingerprint of objects that have not been scrubbed.

    `complete` lists, for each kind, the namespaces for which `items` contains all objects.
    """
    builder = _FingerprintBuilder(secret)
    builder.read(items)
    return builder.fingerprint(files.snapshot_from_objects(items, (), taken, complete))


def build_from_snapshot(snapshot: Snapshot) -> Fingerprint:
    """Return a snapshot's fingerprint. Changes to scrubbed values show only as a new object version."""
    builder = _FingerprintBuilder(HmacKey())
    builder.read(list(snapshot.objects.values()))
    return builder.fingerprint(snapshot, scrubbed=True)


class _FingerprintBuilder:
    """Collects the data that is only available before the objects are scrubbed."""

    def __init__(self, secret: HmacKey) -> None:
        self._key = secret
        self._fields: dict[tuple[str, Ref], Mapping[str, str]] = {}
        self._configs_in_args: dict[Ref, list[Ref]] = {}
        self._data_settings: dict[Ref, dict[str, str]] = {}
        self._values_digests: dict[Ref, str] = {}
        self._revisions: tuple[Revision, ...] = ()

    def read(self, items: Sequence[JsonObject]) -> None:
        declared_objects = [(ref_of(item), item) for item in items if _is_declared(item)]
        config_refs = {ref for ref, _ in declared_objects if ref.kind in {"ConfigMap", "Secret"}}
        by_ref = dict(declared_objects)
        for ref, item in declared_objects:
            if ref.kind in CONTROLLER_KINDS and self._key.secret:
                self._data_settings[ref] = data_locations.read_data_settings(ref, item, by_ref, self._key)
            elif ref.kind == "HelmRelease" and (digest := _read_values_digest(item)):
                self._values_digests[ref] = self._key.digest(ref, digest)
            self._fields[str(item.get("apiVersion")), ref] = fields.flatten_object(ref, item, self._key)
            words = sorted(dependencies.find_names_in_args(item))
            candidates = (
                Ref(kind, ref.namespace, word) for word in words for kind in ("ConfigMap", "Secret")
            )
            self._configs_in_args[ref] = [
                config_ref for config_ref in candidates if config_ref in config_refs
            ]
        self._revisions += revisions.list_revisions(items)

    def fingerprint(self, snapshot: Snapshot, *, scrubbed: bool = False) -> Fingerprint:
        edges, appliers = Dependencies(snapshot), revisions.map_gitops_owners(snapshot)
        objects: dict[Ref, DesiredState] = {}
        for ref, item in sorted(snapshot.objects.items(), key=lambda entry: entry[0]):
            declared = self._fields.get((str(item.get("apiVersion")), ref_of(item)))
            if declared is None or is_scratch(snapshot, ref):
                continue
            metadata, applier = item["metadata"], appliers.get(ref)
            # A HelmRelease counts as a dependency, because its values configure the rendered objects. A Kustomization
            # does not count, because it only passes manifests on.
            release = [applier] if applier and applier.kind == "HelmRelease" else []
            uses = dict.fromkeys((*edges.uses(ref), *self._configs_in_args.get(ref, ()), *release))
            written, manager = fields.find_last_write(item)
            objects[ref] = DesiredState(
                fields=_drop_autoscaled_replicas(snapshot, ref, declared),
                version=str(metadata.get("generation") or written),
                written=written,
                by=manager,
                applier=applier,
                owner=get_owner(snapshot, ref),
                uses=tuple(
                    other for other in uses if other != ref and other.kind not in _CONTROLLER_INTERNAL_KINDS
                ),
                calls=tuple(dict.fromkeys(edges.calls(ref))),
                hosts=tuple(dict.fromkeys(map(str, _list_hosts(ref, item)))),
                group=get_custom_api_group(item),
                rollout=RolloutStatus("Deployment", item).revision,
                volume=data_locations.read_bound_volume(snapshot, ref),
                mounts=data_locations.read_mounts(ref, item) if ref.kind in CONTROLLER_KINDS else {},
                data_settings=self._data_settings.get(ref, {}),
                values_digest=self._values_digests.get(ref, ""),
            )
        return Fingerprint(
            taken=text.format_timestamp(snapshot.taken),
            key=self._key.name,
            objects=objects,
            complete={
                kind: tuple(sorted(namespaces)) for kind, namespaces in sorted(snapshot.complete.items())
            },
            revisions=self._revisions,
            controllers=edges.controllers,
            scrubbed=scrubbed,
            records_volumes=True,
            records_all_paths=True,
            cluster=str(
                mapping_or_empty(snapshot.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid", "")
            ),
        )


def _is_declared(item: JsonObject) -> bool:
    """Return whether an object is part of the desired state, rather than transient controller output."""
    metadata, kind = mapping_or_empty(item, "metadata"), item["kind"]
    owners = {owner.get("kind") for owner in filter_mappings(metadata.get("ownerReferences"))}
    if kind in _CONTROLLER_INTERNAL_KINDS or metadata.get("generateName"):
        return False
    is_static_pod = kind == "Pod" and owners == {"Node"}
    return not owners or is_static_pod or kind in _KINDS_RECORDED_WHEN_OWNED


def _read_values_digest(release: JsonObject) -> str:
    released = (
        get_string(entry, "configDigest")
        for entry in filter_mappings(mapping_or_empty(release, "status").get("history"))
    )
    return get_string(release, "status", "lastAttemptedConfigDigest") or next(released, "")


def _list_hosts(ref: Ref, item: JsonObject) -> list[str]:
    if ref.kind == "Service":
        return routes.list_status_addresses(item)
    return routes.list_hostnames(item) if ref.kind in ROUTE_KINDS else []


def _drop_autoscaled_replicas(snapshot: Snapshot, ref: Ref, declared: Mapping[str, str]) -> Mapping[str, str]:
    """Remove `spec.replicas` if an autoscaler manages it."""
    if any(use.role == "scale-target" for _, use in snapshot.derived(ReferenceIndex).to.get(ref, ())):
        return {path: value for path, value in declared.items() if path != "spec.replicas"}
    return declared
