"""Velero test cases, using file system backup through the node agent."""

import json
import time

from bench.restores.kubectl import Object, at, wait
from bench.restores.site import HOST_PATH, LABEL, PREFIX, RETAINED, VELERO, Site, build_metadata, volume_name
from bench.restores.story import Story, StoryScript, daily_schedule

_OPT_IN, _OPT_OUT = "backup.velero.io/backup-volumes", "backup.velero.io/backup-volumes-excludes"
_EXCLUDED = {"velero.io/exclude-from-backup": "true"}
_FINAL_PHASES = {"Completed", "PartiallyFailed", "Failed", "FailedValidation"}


def add_location(site: Site, name: str = PREFIX) -> None:
    """Create a BackupStorageLocation with a folder of its own."""
    bucket, _, prefix = site.path(name).partition("/")
    spec = {**site.location, "default": False, "objectStorage": {"bucket": bucket, "prefix": prefix}}
    manifest = {"kind": "BackupStorageLocation", "metadata": build_metadata(name, "all"), "spec": spec}
    site.kubectl.create("backupstoragelocations", VELERO, manifest)
    wait(
        f"the location {name} is available",
        lambda: at(site.kubectl.get("backupstoragelocations", VELERO, name), "status.phase") == "Available",
    )


def _annotate_volumes(*pvcs: str, key: str = _OPT_IN, separator: str = ",") -> Object:
    return {"annotations": {key: separator.join(map(volume_name, pvcs))}}


def _declare_annotated_app(story: Story, state: str) -> str:
    """Declare an application with one PVC that is opted in by a pod annotation."""
    pvc = story.declare_pvc(state)
    return story.declare_deployment([pvc], _annotate_volumes(pvc))


def _create_schedule(story: Story, *, paused: bool = False, **template: object) -> None:
    template = {"includedNamespaces": [story.namespace], "storageLocation": PREFIX, "ttl": "720h", **template}
    spec = {"schedule": daily_schedule(), "paused": paused, "template": template}
    manifest = {"kind": "Schedule", "metadata": build_metadata(story.namespace, story.name), "spec": spec}
    story.kubectl.create("schedules.velero", VELERO, manifest)


def _patch_schedule(story: Story, **spec: object) -> None:
    story.kubectl.patch("schedules.velero", VELERO, story.namespace, {"spec": spec})


def _list_backups(story: Story) -> list[Object]:
    return story.kubectl.list("backups.velero", VELERO, f"{LABEL}={story.name}")


def _trigger_backup(story: Story) -> None:
    """Trigger a backup from the Schedule. Velero checks whether one is due when the spec changes."""
    before = len(_list_backups(story))
    time.sleep(2)
    _patch_schedule(story, schedule="@every 1s")
    wait(f"{story.namespace} has started a run", lambda: len(_list_backups(story)) > before, every=0.5)
    _patch_schedule(story, schedule=daily_schedule())
    wait(
        f"the run of {story.namespace} has ended",
        lambda: all(at(run, "status.phase") in _FINAL_PHASES for run in _list_backups(story)),
    )


def _back_up(story: Story, **template: object) -> None:
    story.start()
    _create_schedule(story, paused=False, **template)
    _trigger_backup(story)


def opt_in(story: Story) -> None:
    """Back up the volumes that pod annotations list."""
    for pvcs in story.declare_ordinary_pvcs(8):
        story.declare_deployment(pvcs, _annotate_volumes(*pvcs))
    story.declare_stateful_set({"annotations": {_OPT_IN: "data"}})
    opted_in = [
        story.declare_pvc("of which the pod mounts a subfolder"),
        story.declare_pvc("mounted read-only"),
        story.declare_pvc("with files that only root can read", then="chmod -R go= documents"),
        story.declare_pvc("on a retained volume", storage_class=RETAINED),
        story.declare_pvc("on a hostPath volume", storage_class=HOST_PATH),
        story.declare_pvc("that no container mounts"),
    ]
    pod = story.site.pod([*opted_in, story.declare_pvc("not annotated, beside others that are")])
    mounts = pod["containers"][0]["volumeMounts"]
    mounts[0]["subPath"], mounts[1]["readOnly"] = "settings", True
    del mounts[len(opted_in) - 1]
    story.declare_deployment([], _annotate_volumes(*opted_in), pod)
    shared = story.declare_pvc("of two pods, of which one is annotated")
    story.declare_deployment([shared])
    story.declare_deployment([shared], _annotate_volumes(shared))
    pair = [
        story.declare_pvc("annotated before a comma and a blank"),
        story.declare_pvc("annotated after a blank"),
    ]
    misnamed = story.declare_pvc("annotated by the name of the claim, not of the volume")
    listed = _annotate_volumes(*pair, separator=", ")["annotations"][_OPT_IN]
    outside = story.declare_pvc("annotated on its Deployment, not on its pod")
    story.declare_deployment(
        [*pair, misnamed, outside],
        {"annotations": {_OPT_IN: f"{listed},{misnamed}"}},
        **_annotate_volumes(outside),
    )
    _back_up(story)


def changes(story: Story) -> None:
    """Applications that do not run during the backup, or change after it."""
    stopped = _declare_annotated_app(story, "stopped before the run")
    pvc = story.declare_pvc("of a Pending pod")
    pending = story.declare_deployment(
        [], _annotate_volumes(pvc), story.site.pod([pvc]) | {"nodeSelector": {"gpu": "yes"}}
    )
    pvc = story.declare_pvc("of a pod that was Pending during the run")
    late = story.declare_deployment(
        [], _annotate_volumes(pvc), story.site.pod([pvc]) | {"nodeSelector": {"gpu": "yes"}}
    )
    forgotten = story.declare_pvc("annotated after the run")
    unannotated_app = story.declare_deployment([forgotten])
    paused, restarted = (
        _declare_annotated_app(story, "stopped after the run"),
        _declare_annotated_app(story, "restarted after the run"),
    )
    recreated = story.declare_pvc("made anew after the run")
    recreated_app = story.declare_deployment([recreated], _annotate_volumes(recreated))
    lost = story.declare_pvc("made anew and empty, its former volume Released", storage_class=RETAINED)
    lost_app = story.declare_deployment([lost], _annotate_volumes(lost))
    story.start(stopped=[stopped], pending=[pending, late])
    story.recreate_pvc(lost, lost_app, with_new_data=False)
    _back_up(story)
    story.change(late, template={"spec": {"nodeSelector": None}})
    story.change(unannotated_app, template={"metadata": _annotate_volumes(forgotten)})
    story.change(paused, replicas=0)
    story.change(restarted, template={"metadata": {"labels": {"restarted": "yes"}}})
    story.recreate_pvc(recreated, recreated_app, with_new_data=True)
    _declare_annotated_app(story, "added after the run")
    story.start()


def opt_out(story: Story) -> None:
    """Back up all volumes of labelled pods, with several kinds of exclusion."""
    labels = {"backup": "yes"}
    for pvcs in story.declare_ordinary_pvcs(8):
        story.declare_deployment(pvcs, {"labels": labels})
    excluded = story.declare_pvc("excluded by the annotation of its pod")
    beside = story.declare_pvc("beside one that is excluded")
    story.declare_deployment(
        [excluded, beside], {"labels": labels, **_annotate_volumes(excluded, key=_OPT_OUT)}
    )
    story.declare_deployment(
        [story.declare_pvc("excluded by its label", labels=_EXCLUDED)], {"labels": labels}
    )
    story.declare_deployment(
        [story.declare_pvc("of an excluded pod", labels=labels)], {"labels": labels | _EXCLUDED}
    )
    story.declare_deployment([story.declare_pvc("selected, while its pod is not", labels=labels)])
    story.declare_pvc("that no pod has", labels=labels)
    _back_up(story, defaultVolumesToFsBackup=True, labelSelector={"matchLabels": labels})


def policy(story: Story) -> None:
    """Select volumes with a resource policy ConfigMap."""
    rules = [
        {"conditions": {"pvcLabels": {"files": action}}, "action": {"type": action}}
        for action in ("skip", "fs-backup")
    ]
    data = {"policy.yaml": json.dumps({"version": "v1", "volumePolicies": rules})}
    manifest = {"kind": "ConfigMap", "metadata": build_metadata(story.namespace, story.name), "data": data}
    story.kubectl.create("configmaps", VELERO, manifest)
    skipped = story.declare_pvc("annotated, and skipped by a policy", labels={"files": "skip"})
    story.declare_deployment(
        [skipped, story.declare_pvc("chosen by a policy", labels={"files": "fs-backup"})],
        _annotate_volumes(skipped),
    )
    _back_up(story, resourcePolicy={"kind": "configmap", "name": story.namespace})


def two_runs(story: Story) -> None:
    """Change applications between two backups."""
    stopped = _declare_annotated_app(story, "stopped between two runs")
    first, second = story.declare_pvc("in both of two runs"), story.declare_pvc("annotated between two runs")
    application = story.declare_deployment([first, second], _annotate_volumes(first))
    _back_up(story)
    story.change(stopped, replicas=0)
    story.change(application, template={"metadata": _annotate_volumes(first, second)})
    _declare_annotated_app(story, "added between two runs")
    story.start()
    _trigger_backup(story)


def namespace_added(story: Story) -> None:
    """Add the namespace to the Schedule after its only backup."""
    _declare_annotated_app(story, "in a namespace that was added to the schedule after the run")
    _back_up(story, includedNamespaces=["kube-public"])
    _patch_schedule(story, template={"includedNamespaces": ["kube-public", story.namespace]})


def paused_after(story: Story) -> None:
    """Pause the Schedule after one backup."""
    _declare_annotated_app(story, "of a schedule that was paused after its run")
    _back_up(story)
    _patch_schedule(story, paused=True)


def paused(story: Story) -> None:
    """The Schedule has never run."""
    _declare_annotated_app(story, "of a schedule that was always paused")
    story.start()
    _create_schedule(story, paused=True)


def expired(story: Story) -> None:
    """Let the only backup expire."""
    _declare_annotated_app(story, "whose only copy has expired")
    _back_up(story, ttl="1m")
    wait(f"the run of {story.namespace} has expired", lambda: not _list_backups(story), every=5)


def failing_hook(story: Story) -> None:
    """The run ends as PartiallyFailed."""
    _declare_annotated_app(story, "in a run in which the hook of another pod fails")
    story.declare_deployment([], {"annotations": {"pre.hook.backup.velero.io/command": "/bin/false"}})
    _back_up(story)


def only_pods(story: Story) -> None:
    """Back up the files but not the PVC objects."""
    _declare_annotated_app(story, "in a run without the resource persistentvolumeclaims")
    _back_up(story, includedResources=["pods", "deployments"])


def no_volumes(story: Story) -> None:
    """Back up the files but not the PersistentVolume objects."""
    _declare_annotated_app(story, "in a run without the resources of the cluster")
    _back_up(story, includeClusterResources=False)


def location_gone(story: Story) -> None:
    """Switch the Schedule to another BackupStorageLocation, and delete the old one."""
    _declare_annotated_app(story, "whose location was deleted after the run")
    add_location(story.site, story.namespace)
    _back_up(story, storageLocation=story.namespace)
    _patch_schedule(story, template={"storageLocation": PREFIX})
    story.site.remove("backupstoragelocations", VELERO, story.namespace)


STORIES: tuple[StoryScript, ...] = (
    *(opt_in, changes, opt_out, policy, two_runs, namespace_added, paused_after, paused, expired),
    *(failing_hook, only_pods, no_volumes, location_gone),
)
