"""Reads the resources of backup tools using the field paths in ``tools.toml``."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from datetime import UTC

from clusterspec.check.health.backups import tools
from clusterspec.check.health.backups.model import PVC_KIND, Backup, Copied, Needed, Run
from clusterspec.check.health.backups.tools import GroupKind
from clusterspec.check.health.fields import PodIndex, get_creation_time, get_owner, get_pod_template, is_alive
from clusterspec.check.health.operators import descriptions, overdue
from clusterspec.check.health.operators.suspensions import is_suspended
from clusterspec.check.health.scheduling.node_fit import list_pvcs
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.status import parse_timestamp

_REDACTED = "[redacted"


def get_by_kind(snapshot: Snapshot, kind: GroupKind) -> Mapping[Ref, JsonObject]:
    """Return the objects of a kind that ``tools.toml`` describes, except those being deleted."""
    return snapshot.derived(_index_by_kind).get(kind, {})


def _index_by_kind(snapshot: Snapshot) -> dict[GroupKind, dict[Ref, JsonObject]]:
    index = defaultdict[GroupKind, dict[Ref, JsonObject]](dict)
    known_kinds = tools.load_kinds()
    for ref, item in snapshot.objects.items():
        if (kind := tools.group_kind(item)) in known_kinds and "deletionTimestamp" not in item["metadata"]:
            index[kind][ref] = item
    return index


def resolve_ref(snapshot: Snapshot, kind: GroupKind, namespace: str, name: str) -> Ref:
    """Return the snapshot's key for an object, qualified with the API group where necessary."""
    group, plain_kind = kind
    with_group = Ref(f"{plain_kind}.{group}", namespace, name)
    return with_group if with_group in snapshot.objects else Ref(plain_kind, namespace, name)


def text_at(item: JsonObject, *paths: str) -> str:
    """Return the first non-empty string at these dotted field paths; "" if there is none."""
    return next(iter(texts_at(item, *paths)), "")


def texts_at(item: JsonObject, *paths: str) -> list[str]:
    """Return all non-empty strings at these dotted field paths."""
    values = (value for path in paths for value in descriptions.values_at(item, path))
    return [value for value in values if isinstance(value, str) and value]


def time_at(item: JsonObject, *paths: str) -> str:
    """Return the first time at these paths in UTC, so that times can be compared as text."""
    times = filter(None, map(parse_timestamp, texts_at(item, *paths)))
    return next((f"{time.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}" for time in times), "")


def is_redacted(text: str) -> bool:
    """Whether a value was redacted. Snapshots saved by earlier releases redact more fields."""
    return text.startswith(_REDACTED)


def get_tool_entry(item: JsonObject) -> tools.Kind:
    """Return the ``tools.toml`` entry for an object."""
    return tools.load_kinds()[tools.group_kind(item)]


def parse_run(snapshot: Snapshot, ref: Ref) -> Run | None:
    """Return the run that an object represents; None unless it has succeeded, failed or is running."""
    item = snapshot.get(ref)
    entry = get_tool_entry(item)
    for state in ("succeeded", "failed", "running"):
        patterns = getattr(entry, state)
        if patterns and descriptions.Entry(entry.tool, entry.group, when=patterns).holds_for(snapshot, item):
            return Run(
                ref,
                state,
                time_at(item, *entry.started) or get_creation_time(item),
                time_at(item, *entry.ended),
            )
    return None


def list_runs(snapshot: Snapshot, refs: Iterable[Ref]) -> tuple[Run, ...]:
    """Return the runs among these objects, the oldest first."""
    runs = filter(None, (parse_run(snapshot, ref) for ref in refs))
    return tuple(sorted(runs, key=lambda run: (run.started, run.object)))


def group_by_plan(snapshot: Snapshot, kind: GroupKind) -> Mapping[tuple[str, str], list[Ref]]:
    """Group objects by the namespace and name of their plan. The name is "" for manual runs."""
    index = defaultdict[tuple[str, str], list[Ref]](list)
    for ref, item in get_by_kind(snapshot, kind).items():
        parent = get_owner(snapshot, ref)
        name = labels_of(item).get(get_tool_entry(item).plan_label) or (parent.name if parent else "")
        index[ref.namespace, name].append(ref)
    return index


def get_last_success_time(runs: Iterable[Run]) -> str:
    """Return when the last of these runs succeeded; "" if none did."""
    return max((run.ended or run.started for run in runs if run.state == "succeeded"), default="")


def uid_of(item: JsonObject) -> str:
    """Return the UID of an object; "" if the object comes from a dump that omits UIDs."""
    return str(mapping_or_empty(item, "metadata").get("uid") or "")


def get_last_write_time(item: JsonObject, field: str) -> str:
    """Return when a field such as "spec.sourcePVC" may last have been written; "" if the snapshot does not say."""
    writes = filter_mappings(mapping_or_empty(item, "metadata").get("managedFields"))
    return max((time_at(write, "time") for write in writes if field in write.get("fields", ())), default="")


def infer_from_status(snapshot: Snapshot, plan: Ref, data: Ref, last: str, field: str) -> Copied:
    """Return evidence that `plan` backed up `data` at `last`, the time of its last success.

    The evidence is uncertain if `field`, in which the plan names its source, was written after that time.
    """
    is_changed = get_last_write_time(snapshot.get(plan), field) > last
    doubt = (
        f"{plan} was changed after its last run, which may have backed up different data; check again after "
        "the next run"
    )
    return Copied(data, plan, last, last, doubt=doubt if is_changed else "")


def check_password_change(snapshot: Snapshot, secret: Ref, key: str, copied: Copied) -> str:
    """Return a warning if the repository password was written after a backup had read it; otherwise ""."""
    item = snapshot.get(secret)
    created = get_creation_time(item)
    written = max(get_last_write_time(item, f"{field}.{key}") for field in ("data", "stringData"))
    # A run reads the password when it starts, but waits for a Secret that does not exist yet.
    is_changed = created > copied.ended or written > max(created, copied.started or copied.ended)
    doubt = (
        f"{secret} was updated after {copied.run} started and may no longer decrypt that backup; "
        "check again after the next run"
    )
    return doubt if is_changed else ""


def list_dependencies(snapshot: Snapshot, ref: Ref) -> Iterator[Needed]:
    """Yield the destinations and credentials that an object refers to, recursively."""
    item = snapshot.get(ref)
    entry = tools.load_kinds().get(tools.group_kind(item))
    for need in entry.needs if entry else ():
        for name in dict.fromkeys(texts_at(item, need.path)):
            if not is_redacted(name):
                target = resolve_ref(snapshot, (need.group, need.kind), ref.namespace, name)
                yield from expand_dependency(snapshot, ref, target, need.what)


def expand_dependency(
    snapshot: Snapshot, by: Ref, target: Ref, what: str = "destination"
) -> Iterator[Needed]:
    """Yield a dependency on `target`, followed by the target's own dependencies."""
    yield Needed(target, what, by, snapshot.lacks(target))
    yield from list_dependencies(snapshot, target)


def build_backup(
    snapshot: Snapshot,
    plan: Ref,
    data: Iterable[Ref],
    run_kind: GroupKind | None = None,
    runs: Iterable[Ref] = (),
) -> Backup:
    """Build a `Backup` from a plan object. `runs` are the plan's objects of kind `run_kind`."""
    item = snapshot.get(plan)
    entry = get_tool_entry(item)
    attempts = list_runs(snapshot, runs)
    succeeded = [run for run in attempts if run.state == "succeeded" and run.ended]
    last = max(time_at(item, entry.last_success), get_last_success_time(attempts))
    is_known = last or entry.last_success or not run_kind or snapshot.knows(run_kind[1], plan.namespace)
    return Backup(
        entry.tool,
        plan,
        tuple(data),
        is_one_run=bool(entry.succeeded),
        schedules=tuple(texts_at(item, entry.schedule) or overdue.declared_schedules(snapshot, item)),
        is_suspended=is_suspended(item),
        last_success=last if is_known else None,
        runs=attempts,
        usual_seconds=max(
            (snapshot.age(run.started) - snapshot.age(run.ended) for run in succeeded),
            default=overdue.last_duration_seconds(item),
        ),
        needs=tuple(list_dependencies(snapshot, plan)),
    )


class PvcUsers:
    """The pods and workloads that mount each PVC. Use `snapshot.derived(PvcUsers)`.

    Attributes:
        pods: the pods that have not terminated.
        workloads: the workloads, even if they have no pods, except the Jobs of backup tools.

    """

    def __init__(self, snapshot: Snapshot) -> None:
        self.pods = defaultdict[Ref, list[Ref]](list)
        self.workloads = defaultdict[Ref, dict[Ref, None]](dict)
        find_workload = snapshot.derived(PodIndex).top
        for kind in ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Pod"):
            for ref, item in snapshot.of(kind).items():
                if kind == "Pod" and not is_alive(item):
                    continue
                workload = find_workload(ref)
                mounted = list_pvcs(ref.namespace, mapping_or_empty(get_pod_template(item), "spec"))
                for pvc in (*mounted, *_list_template_pvcs(snapshot, ref)):
                    if kind == "Pod":
                        self.pods[pvc].append(ref)
                    if workload.kind != "Job" and not is_made_by_a_tool(snapshot, workload):
                        self.workloads[pvc][workload] = None

    def claims(self, workload: Ref) -> list[Ref]:
        """Return the PVCs that a workload mounts."""
        return [pvc for pvc, users in self.workloads.items() if workload in users]


def _list_template_pvcs(snapshot: Snapshot, ref: Ref) -> Iterator[Ref]:
    """Yield the PVCs created from a StatefulSet's volumeClaimTemplates."""
    for claim_template in filter_mappings(
        mapping_or_empty(snapshot.get(ref), "spec").get("volumeClaimTemplates")
    ):
        prefix = f"{mapping_or_empty(claim_template, 'metadata').get('name')}-{ref.name}-"
        claims = snapshot.of(PVC_KIND, ref.namespace)
        yield from (
            pvc for pvc in claims if pvc.name.startswith(prefix) and pvc.name[len(prefix) :].isdigit()
        )


def is_made_by_a_tool(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an object is a backup tool's cache, mover or temporary copy. Database objects are not."""
    owners = filter_mappings(mapping_or_empty(snapshot.get(ref), "metadata").get("ownerReferences"))
    groups = {group for group, _ in tools.load_kinds()}
    return any(group in groups and kind != "Cluster" for group, kind in map(tools.group_kind, owners))
