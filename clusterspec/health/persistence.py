"""Data that end with their pod or are left behind, although the objects show that they are meant to last."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

from clusterspec.health import data_paths
from clusterspec.health.model import Defect, Ref
from clusterspec.health.reading import Pods, containers, created, desired, table, tables, template
from clusterspec.health.references import References
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject

_OF_A_DATABASE = re.compile(
    r"/(?:(?:var/lib|bitnami)/(?:postgresql|mysql|mariadb|mongodb|etcd)(?:/data)?|data/db|vault/(?:data|file))/?"
)
"""The folders in which the usual images keep a database."""
_OF_THE_POD = {"emptyDir", "configMap", "secret", "projected", "downwardAPI"}
_ROLLOUT, _WEEK = 60, 7 * 86400


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield all these findings."""
    for ref in snapshot.of("Deployment"):
        yield from _replaced(snapshot, ref)
    for ref, item in {**snapshot.of("Deployment"), **snapshot.of("StatefulSet")}.items():
        volumes = {one.get("name"): one for one in tables(table(template(item), "spec").get("volumes"))}
        mounts = [
            one
            for each in containers(template(item))
            for one in (*tables(each.get("volumeMounts")), *tables(each.get("volumeDevices")))
        ]
        # A mount without a volume is that of a StatefulSet's own claim.
        passing = all(_OF_THE_POD & volumes.get(one.get("name"), {}).keys() for one in mounts)
        if any(snapshot.derived(Pods).alive(ref)):
            empty = [one["mountPath"] for one in mounts if "emptyDir" in volumes.get(one.get("name"), {})]
            found = ([*_unmounted(snapshot, ref)] or [*_database(ref, item, empty)]) if passing else []
            yield from found or _beside(ref, item)


def _beside(ref: Ref, item: JsonObject) -> Iterator[Defect]:
    """Yield the data in a container's own file system. Without a claim, only a single database is meant to last."""
    claims = {*_claims(item), *_templates(item)}
    for container in tables(table(template(item), "spec").get("containers")):
        mounts = tables(container.get("volumeMounts"))
        lasting = [
            one["mountPath"] for one in mounts if one.get("name") in claims and not one.get("readOnly")
        ]
        for setting in container.get(data_paths.FIELD, ()):
            if lasting or (data_paths.DATABASE.fullmatch(setting) and desired(ref, item) == 1):
                where = f"outside its volume at {', '.join(lasting)}" if lasting else "on no volume"
                yield Defect(
                    ref,
                    "DataNotPersistent",
                    f"{setting} puts the data of container {container['name']} {where}, so they end with the container",
                    remediation="Save the data first; then mount a claim at that path.",
                    check="references",
                    latent=True,
                    aside=True,
                )


def _unmounted(snapshot: Snapshot, ref: Ref) -> Iterator[Defect]:
    """Yield the claim of its template, or one with its name that no pod has asked for: a bound one may be left over."""
    templates = {f"{name}-{ref.name}-0" for name in _templates(snapshot.get(ref))}
    for claim, item in snapshot.of("PersistentVolumeClaim", ref.namespace).items():
        own = re.fullmatch(rf"{re.escape(ref.name)}(-data|-pvc|-storage)?", claim.name)
        if claim.name in templates or (
            own
            and table(item, "status").get("phase") == "Pending"
            and not snapshot.derived(References).to.get(claim)
        ):
            yield Defect(
                ref,
                "ClaimNotMounted",
                f"its containers do not mount {claim}, nor any other lasting volume, so its data end with its pod",
                remediation="Save the data, and mount the claim at their folder.",
                check="references",
                related=(claim,),
                latent=True,
                young=snapshot.age(created(item)) < _ROLLOUT,
            )


def _templates(item: JsonObject) -> list[str]:
    return [
        table(one, "metadata").get("name", "")
        for one in tables(table(item, "spec").get("volumeClaimTemplates"))
    ]


def _claims(item: JsonObject) -> dict[str, str]:
    volumes = tables(table(template(item), "spec").get("volumes"))
    return {
        one["name"]: name for one in volumes if (name := table(one, "persistentVolumeClaim").get("claimName"))
    }


def _replaced(snapshot: Snapshot, ref: Ref) -> Iterator[Defect]:
    """Yield that a rollout has brought another claim. One that was made before it may have been filled."""
    owned = snapshot.derived(Pods).owned.get(ref, ())
    versions = sorted((snapshot.get(one) for one in owned if one.kind == "ReplicaSet"), key=created)
    for volume, name in _claims(snapshot.get(ref)).items():
        for earlier, later in pairwise(versions):
            old, new = (
                Ref("PersistentVolumeClaim", ref.namespace, one)
                for one in (_claims(earlier).get(volume, name), name)
            )
            age, claim = snapshot.age(created(later)), snapshot.get(new)
            empty = abs(snapshot.age(created(claim)) - age) < _ROLLOUT and not table(
                claim, "spec", "dataSourceRef"
            )
            left = table(snapshot.get(old), "status").get("phase") == "Bound" and not snapshot.derived(
                References
            ).to.get(old)
            if old != new and _claims(later).get(volume) == name and empty and left and age < _WEEK:
                yield Defect(
                    ref,
                    "ClaimReplaced",
                    f"its volume {volume} is now the new claim {name}; its data are in {old}, which no pod mounts",
                    remediation="Name the earlier claim again; or copy the data, and delete it.",
                    check="references",
                    related=(old, new),
                    latent=True,
                    since=created(later),
                )


def _database(ref: Ref, item: JsonObject, empty: list[str]) -> Iterator[Defect]:
    """A Deployment may be a queue or a cache, and replicas restore each other."""
    if ref.kind == "StatefulSet" and desired(ref, item) == 1:
        for folder in filter(_OF_A_DATABASE.fullmatch, empty):
            yield Defect(
                ref,
                "DataNotPersistent",
                f"its database in {folder} is on an emptyDir, and ends with its only pod",
                remediation="Save the data, and give it a claim.",
                check="references",
                latent=True,
            )
