"""Deletions that do not end, volumes that are not bound, drains that cannot finish, and kinds that cannot be read."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.health import mentions
from clusterspec.health.fitting import misfits
from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.placement import adrift, homes
from clusterspec.health.reading import (
    Pods,
    conditions,
    created,
    is_alive,
    labels,
    line,
    of_condition,
    of_event,
    selects,
)
from clusterspec.health.references import References
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.text import listed

DELETION, PROVISIONING = 60, 60
"""Seconds that these may take."""
_STATIC = "kubernetes.io/no-provisioner"


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield all these findings."""
    going = [ref for ref, item in snapshot.objects.items() if "deletionTimestamp" in item["metadata"]]
    yield from (_terminating(snapshot, ref, going) for ref in going)
    for ref, item in snapshot.of("PersistentVolumeClaim").items():
        if "deletionTimestamp" not in item["metadata"]:
            yield from _claim(snapshot, ref, item)
    for ref, item in snapshot.of("PersistentVolume").items():
        if (status := part(item, "status")).get("phase") == "Failed":
            yield Defect(
                ref, "VolumeFailed", line(status.get("message")), (), "Reclaim it by hand.", "conditions"
            )
    yield from _drains(snapshot)
    yield from adrift(snapshot)
    for kind, why in snapshot.unread.items():
        if "conversion webhook" in why:
            name = next(
                (
                    one.name
                    for one in snapshot.of("CustomResourceDefinition")
                    if one.name.startswith(kind.lower()[:-1])
                ),
                kind,
            )
            ref, servers = (
                Ref("CustomResourceDefinition", "", name),
                tuple(mentions.unreached(snapshot, why, "")),
            )
            yield Defect(
                ref,
                "ConversionFails",
                line(why),
                (),
                "Mend its conversion webhook.",
                "conditions",
                (),
                servers,
            )


def _terminating(snapshot: Snapshot, ref: Ref, going: list[Ref]) -> Defect:
    item, pods = snapshot.get(ref), snapshot.derived(Pods)
    since, finalizers = (
        item["metadata"]["deletionTimestamp"],
        item["metadata"].get("finalizers") or list[str](),
    )
    said = [
        of_condition(ref, one)
        for one in conditions(item)
        if ref.kind == "Namespace" and one.get("status") == "True"
    ]
    said += (
        of_event(ref, one)
        for one in snapshot.events(ref)[:1]
        if snapshot.age(one.get("lastTimestamp")) <= snapshot.age(since)
    )
    uses = snapshot.derived(References).to.get(ref, ()) if ref.kind == "PersistentVolumeClaim" else ()
    users = tuple(user for user, _ in uses if any(pods.alive(user)))
    if ref.kind == "PersistentVolume" and part(item, "status").get("phase") == "Bound":
        claim = part(item, "spec", "claimRef")
        held = Ref("PersistentVolumeClaim", claim.get("namespace", ""), claim.get("name", ""))
        users = (held,) if held not in going else ()
    because = [one for one in going if one.namespace == ref.name] if ref.kind == "Namespace" else []
    if any("DiscoveryFailed" in one.text for one in said):
        because += (
            one
            for one in snapshot.of("APIService")
            if (group := one.name.partition(".")[2]) and any(group in each.text for each in said)
        )
    if ref.kind == "Pod" and not finalizers:
        because.append(Ref("Node", "", part(item, "spec").get("nodeName", "")))
    notes = (
        f"it has been Terminating since {since}",
        *([f"it waits for the finalizer {listed(finalizers)}"] if finalizers else ()),
        *([f"{users[0]} still uses it"] if users else ()),
        *(one.text for one in said[-1:]),
    )
    return Defect(
        ref,
        "StuckTerminating",
        "; ".join(notes),
        tuple(said),
        "Save its data now: it goes when it is no longer used."
        if users
        else "Mend what it waits for; remove a finalizer only if its controller is gone.",
        "terminating",
        (*users, *([pods.top(ref)] if pods.top(ref) != ref else ())),
        tuple(because),
        latent=ref.kind != "Pod",
        young=snapshot.age(since) < DELETION and not users and not any("Fail" in one.source for one in said),
        since=since,
    )


def _claim(snapshot: Snapshot, ref: Ref, item: JsonObject) -> Iterator[Defect]:
    phase, spec = part(item, "status").get("phase"), part(item, "spec")
    needs = tuple(one.target for one in snapshot.derived(References).of.get(ref, ()))
    if phase == "Lost":
        message = f"its volume {spec.get('volumeName')} is gone"
        yield Defect(ref, "ClaimLost", message, (), "Restore the volume, or make a new claim.", "conditions")
    if phase != "Pending":
        return
    kind = snapshot.get(Ref("StorageClass", "", spec.get("storageClassName") or ""))
    mounting = [
        (name, pod)
        for user, _ in snapshot.derived(References).to.get(ref, ())
        for name, pod in snapshot.derived(Pods).alive(user)
        if any(
            part(one, "persistentVolumeClaim").get("claimName") == ref.name
            for one in parts(pod, "spec", "volumes")
        )
    ]
    chosen = "volume.kubernetes.io/selected-node" in part(item, "metadata", "annotations")
    events = snapshot.events(ref)[:1]
    # It waits for its first pod, or may.
    waits = kind.get("volumeBindingMode") == "WaitForFirstConsumer" and not spec.get("volumeName")
    patient = waits or not snapshot.knows("StorageClass")
    if patient and not (events or chosen or mounting):
        return
    if (
        waits
        and not chosen
        and (placed := [one for one, pod in mounting if part(pod, "spec").get("nodeName")])
    ):
        message = (
            f"its class is WaitForFirstConsumer, but {placed[0]} has a nodeName, which skips the scheduler"
        )
        yield Defect(
            ref,
            "NoNodeSelected",
            message,
            (),
            "Replace nodeName by a nodeSelector.",
            "conditions",
            (placed[0],),
        )
        return
    volume = snapshot.get(Ref("PersistentVolume", "", spec.get("volumeName") or ""))
    released = [
        one
        for one, each in snapshot.of("PersistentVolume").items()
        if part(each, "status").get("phase") == "Released"
        and (
            each is volume
            or [part(each, "spec", "claimRef").get(key) for key in ("namespace", "name")]
            == [ref.namespace, ref.name]
        )
    ]
    classless = not spec.get("storageClassName") and not spec.get("volumeName")
    notes = [line(one.get("message")) for one in events]
    notes += ["it names no StorageClass, and got no default one"] * classless
    notes += (f"{one} is Released, and still reserved for an earlier claim" for one in released[:1])
    static = kind.get("provisioner", _STATIC) == _STATIC or spec.get("volumeName") or spec.get("selector")
    unfit = [*misfits(snapshot, ref).items()][:1] if static else []
    notes += (f"{one} is free, but {why}" for one, why in unfit)
    awaited = kind and not events and not unfit
    makers = mentions.controllers(snapshot, "", "persistentvolumes", "create") if awaited else []
    yield Defect(
        ref,
        str(events[0].get("reason")) if events else "NoStorageClass" if classless else "ClaimPending",
        "; ".join(notes) or f"no volume has come from {kind.get('provisioner') or 'its class'}",
        tuple(of_event(ref, one) for one in events),
        "Name a class that exists, mend its provisioner, or provide a volume that fits.",
        "other" if patient and not (events or chosen) else "conditions",
        (*needs, *released, *(one for one, _ in unfit)),
        (*needs, *makers),
        young=not (events or classless or released or unfit) and snapshot.age(created(item)) < PROVISIONING,
        since=created(item),
    )


def _drains(snapshot: Snapshot) -> Iterator[Defect]:
    """A cordoned node and a strict budget may both be meant; together they are a drain that does not end."""
    cordoned = {
        ref.name: ref for ref, item in snapshot.of("Node").items() if part(item, "spec").get("unschedulable")
    }
    for ref in cordoned.values():
        tied = [
            one
            for one, item in snapshot.of("PersistentVolume").items()
            if part(item, "status").get("phase") == "Bound" and homes(snapshot, one) == [ref]
        ]
        message = "it is cordoned, and takes no new pods" + "".join(
            f"; the pod of {one} can start nowhere else" for one in tied[:1]
        )
        yield Defect(
            ref,
            "Cordoned",
            message,
            (),
            f"Run `kubectl uncordon {ref.name}`.",
            "conditions" if tied else "other",
            tuple(tied),
        )
    covered, pods = defaultdict[Ref, list[Ref]](list), snapshot.derived(Pods)
    for ref, item in snapshot.of("PodDisruptionBudget").items():
        status, selector = part(item, "status"), part(item, "spec").get("selector")
        wanted = part(item, "spec", "selector", "matchLabels")
        near = pods.labelled(ref.namespace, wanted) if wanted else snapshot.of("Pod", ref.namespace)
        own = [
            one
            for one in near
            if one.kind == "Pod"
            and selector is not None
            and is_alive(snapshot.get(one))
            and selects(selector, labels(snapshot.get(one)))
        ]
        for one in own:
            covered[one].append(ref)
        held = [one for one in own if part(snapshot.get(one), "spec").get("nodeName") in cordoned]
        if own and status.get("disruptionsAllowed") == 0 and status.get("expectedPods"):
            short = status.get("currentHealthy", 0) < status["expectedPods"]
            counts = f"it wants {status.get('desiredHealthy')} of {status['expectedPods']} pods healthy"
            message = f"{counts}, and allows no eviction" + "".join(
                f" of {one} from its cordoned node" for one in held[:1]
            )
            evidence = tuple(
                Evidence(f"status of {ref}", f"{key}: {status[key]}") for key in ("disruptionsAllowed",)
            )
            workloads = tuple(dict.fromkeys(map(pods.top, own)))
            check = "conditions" if held else "other"
            yield Defect(
                ref,
                "BlocksEviction",
                message,
                evidence,
                "Add a replica, or loosen it.",
                check,
                workloads,
                workloads * short,
                latent=not held,
            )
    for pod, (first, *others) in covered.items():
        for one in others:
            message = f"{first} also covers {pod}, and the API evicts no pod that has two budgets"
            yield Defect(
                one, "BudgetsOverlap", message, (), "Remove one of them.", "conditions", (first,), latent=True
            )
