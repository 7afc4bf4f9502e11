"""Compares a workload's current pod template with the previous one, which the cluster still holds.

Scrubbing removes most values, so the comparison runs before it and leaves its result in the workload's metadata.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass

from clusterspec.check.health.fields import PodIndex, get_containers, get_creation_time
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.flattening import HIDDEN_PREFIX, PRESENCE_MARKER, Flattener
from clusterspec.core.kube.rollouts import ROLLOUT_KINDS, RolloutStatus
from clusterspec.core.text import join_with_and

ROLLOUT_FIELD = "lastRollout"
_DEPTH = 12
_CHANGES_SHOWN = 4
_VERSION = re.compile(r"v?(\d+(?:\.\d+)*)(?![0-9a-f]{6})")
_DIGEST = re.compile(r"(?<=@sha256:[0-9a-f]{12})[0-9a-f]+")


@dataclass(frozen=True, slots=True)
class Rollout:
    """How the current `revision`, created `at`, differs from the `previous` one that worked or else existed.

    `paths` are the changed fields, such as "spec.containers[app].image", and `changes` describes each of them.
    """

    revision: int
    previous: int
    at: str
    paths: list[str]
    changes: list[str]

    @property
    def summary(self) -> str:
        """The first changes, as one phrase."""
        return join_with_and(self.changes, _CHANGES_SHOWN)


def get_last_rollout(snapshot: Snapshot, workload: Ref) -> Rollout | None:
    """Return a workload's last rollout; None if the snapshot does not have the previous revision."""
    item = snapshot.get(workload)
    if workload.kind not in ROLLOUT_KINDS or not item:
        return None
    # The snapshots of earlier releases have only the scrubbed ReplicaSets.
    owned = snapshot.derived(PodIndex).owned.get(workload, ())
    record = mapping_or_empty(item, "metadata", ROLLOUT_FIELD) or _compare_revisions(
        item, [snapshot.get(ref) for ref in owned if ref.kind == "ReplicaSet"]
    )
    return Rollout(*(record[field] for field in Rollout.__slots__)) if record else None


def compare_all_revisions(items: Collection[JsonObject]) -> Iterator[tuple[JsonObject, JsonObject]]:
    """Yield each workload that has a previous revision, and the fields of its `Rollout`."""
    revisions = defaultdict[tuple[object, ...], list[JsonObject]](list)
    for item in items:
        if item["kind"] in {"ReplicaSet", "ControllerRevision"}:
            for owner in filter_mappings(item["metadata"].get("ownerReferences")):
                revisions[owner.get("kind"), item["metadata"].get("namespace"), owner.get("name")].append(
                    item
                )
    for item in items:
        if item["kind"] in ROLLOUT_KINDS and ROLLOUT_FIELD not in item["metadata"]:
            key = (item["kind"], item["metadata"].get("namespace"), item["metadata"]["name"])
            if record := _compare_revisions(item, revisions.get(key, ())):
                yield item, record


def _get_number(revision: JsonObject) -> int:
    number = str(revision.get("revision") or RolloutStatus("Deployment", revision).revision)
    return int(number) if number.isdecimal() else 0


def _get_template(revision: JsonObject) -> JsonObject:
    return mapping_or_empty(mapping_or_empty(revision, "data") or revision, "spec", "template")


def _compare_revisions(workload: JsonObject, revisions: Iterable[JsonObject]) -> JsonObject:
    ordered = sorted(
        filter(_get_template, revisions), key=lambda item: (_get_number(item), get_creation_time(item))
    )
    if len(ordered) <= 1:
        return {}
    *earlier, current = ordered
    last_complete = mapping_or_empty(workload, "status").get("currentRevision")
    working = [
        item
        for item in earlier
        if mapping_or_empty(item, "status").get("readyReplicas") or item["metadata"]["name"] == last_complete
    ]
    previous = (working or earlier)[-1]
    old, new = _get_template(previous), _get_template(current)
    before, after = _flatten_differences(old, new), _flatten_differences(new, old)
    paths = [path for path in {**after, **before} if before.get(path) != after.get(path)]
    # Charts change their version labels with every release.
    paths = [path for path in paths if not path.startswith("metadata.labels")] or paths
    paths.sort(key=lambda path: (not path.endswith("].image"), path.startswith("metadata.")))
    containers = get_containers(new)
    prefix = f"containers[{containers[0].get('name')}]." if len(containers) == 1 else ""
    # A rollback reuses an old revision, whose creation time is then not the time of the rollout.
    is_reused = get_creation_time(current) < max(map(get_creation_time, earlier))
    return {
        "revision": _get_number(current),
        "previous": _get_number(previous),
        "at": "" if is_reused else get_creation_time(current),
        "paths": paths,
        "changes": [
            _describe_change(path.partition(".")[2].removeprefix(prefix), before.get(path), after.get(path))
            for path in paths
        ],
    }


def _flatten_differences(template: JsonObject, other: JsonObject) -> dict[str, str]:
    """Flatten a pod template, without the fields that are plainly equal in the other: most are."""

    def drop_equal(fields: JsonObject, others: JsonObject) -> JsonObject:
        return {
            key: value
            for key, value in fields.items()
            if key in {"name", "image"} or others.get(key) != value
        }

    spec = drop_equal(mapping_or_empty(template, "spec"), mapping_or_empty(other, "spec"))
    other_containers = {container.get("name"): container for container in get_containers(other)}
    for key in spec.keys() & {"containers", "initContainers"}:
        spec[key] = [
            drop_equal(container, other_containers.get(container.get("name"), container))
            for container in filter_mappings(spec[key])
        ]
    labels = dict(mapping_or_empty(template, "metadata", "labels"))
    labels.pop("pod-template-hash", None)
    metadata = {"labels": labels, "annotations": mapping_or_empty(template, "metadata", "annotations")}
    # Hidden values are only compared here, so they need no digest.
    flattener = Flattener(lambda _path, text: text, _DEPTH)
    return dict(flattener.mapping((), {"spec": spec or None, "metadata": metadata}))


def _describe_change(field: str, before: str | None, after: str | None) -> str:
    old, new = (
        "" if value is None or value == PRESENCE_MARKER or value.startswith(HIDDEN_PREFIX) else value
        for value in (before, after)
    )
    if before is None or after is None:
        return f"{field}{f'={old or new}' if old or new else ''} {'added' if before is None else 'removed'}"
    if not (old and new):
        return f"{field} changed"
    if field.endswith("image"):
        old, new = _DIGEST.sub("", old), _DIGEST.sub("", new)
        (old_name, _, old_tag), (name, _, tag) = (
            image.partition("@")[0].rpartition(":") for image in (old, new)
        )
        if name and name == old_name and tag != old_tag:
            return f"{field} {describe_versions(old_tag, tag)}"
    return f"{field} {old} → {new}"


def describe_versions(old: str, new: str) -> str:
    """Return "OLD → NEW", and say so if that is a downgrade."""
    old_parts, new_parts = (
        [*map(int, match[1].split("."))] if (match := _VERSION.match(version)) else []
        for version in (old, new)
    )
    length = min(len(old_parts), len(new_parts))
    return f"{old} → {new}{' (a downgrade)' * (new_parts[:length] < old_parts[:length])}"
