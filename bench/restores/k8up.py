"""K8up backup test cases. Each backup has one Job, because two would race to create the repository."""

from uuid import uuid4

from bench.restores.kubectl import Object, is_true, name_of, wait
from bench.restores.site import HOST_PATH, KEYS
from bench.restores.story import Story, StoryScript, daily_schedule

PASSWORD = "repository"  # noqa: S105
"""The name of the Secret with the key `password`."""
_BACKUP_ANNOTATION, _ARGUMENTS = "k8up.io/backup", "k8up.io/backup-restic-args"
_SCHEDULE = "nightly"
_IMAGE_UID = 65532


def backend(url: str, bucket: str) -> Object:
    """Return the K8up backend spec for a repository in the object store."""
    keys = {
        "accessKeyIDSecretRef": {"name": KEYS, "key": "id"},
        "secretAccessKeySecretRef": {"name": KEYS, "key": "key"},
    }
    return {
        "repoPasswordSecretRef": {"name": PASSWORD, "key": "password"},
        "s3": {"endpoint": url, "bucket": bucket, **keys},
    }


def _list_backups(story: Story) -> list[Object]:
    return story.kubectl.list("backups.k8up", story.namespace)


def _patch_schedule(story: Story, **spec: object) -> None:
    story.kubectl.patch("schedules.k8up", story.namespace, _SCHEDULE, {"spec": spec})


def _back_up(story: Story, store: Object | None = None, **backup: object) -> None:
    """Let a Schedule start one run."""
    story.start()
    story.site.secret(story.namespace, KEYS, story.site.keys)
    story.site.secret(story.namespace, PASSWORD, {"password": uuid4().hex})
    spec = {
        "backend": store or backend(story.site.url, story.site.path(story.name)),
        "podSecurityContext": {"runAsUser": _IMAGE_UID},
        "backup": {"schedule": "@every 30s", **backup},
    }
    schedule = {"kind": "Schedule", "metadata": {"name": _SCHEDULE}, "spec": spec}
    story.kubectl.create("schedules.k8up", story.namespace, schedule)
    wait(f"{story.namespace} has started a run", lambda: _list_backups(story), every=1)
    _patch_schedule(story, backup={"schedule": daily_schedule()})
    wait(
        f"the run of {story.namespace} has ended",
        lambda: all(is_true(run, "Completed") for run in _list_backups(story)),
    )


def _annotate(story: Story, pvc: str, value: str) -> None:
    change = {"metadata": {"annotations": {_BACKUP_ANNOTATION: value}}}
    story.kubectl.patch("persistentvolumeclaims", story.namespace, pvc, change)


def plain(story: Story) -> None:
    """Back up all PVCs of a namespace."""
    for pvcs in story.declare_ordinary_pvcs(8):
        story.declare_deployment(pvcs)
    story.declare_pvc("excluded by its annotation", annotations={_BACKUP_ANNOTATION: "false"})
    story.declare_pvc(
        "annotated with a word that Go does not take for true", annotations={_BACKUP_ANNOTATION: "yes"}
    )
    story.declare_pvc("with arguments that are no JSON", annotations={_ARGUMENTS: "--exclude cache"})
    story.declare_pvc("with files that only root can read", then="chmod -R go= documents")
    _back_up(story)


def workloads(story: Story) -> None:
    """Back up PVCs of workloads in various states; K8up mounts each PVC itself."""
    story.declare_stateful_set()
    story.declare_pvc("that no pod has")
    story.declare_deployment([story.declare_pvc("on a hostPath volume", storage_class=HOST_PATH)])
    stopped = story.declare_deployment([story.declare_pvc("stopped before the run")])
    pod = story.site.pod([story.declare_pvc("of a Pending pod")]) | {"nodeSelector": {"gpu": "yes"}}
    pending = story.declare_deployment([], pod=pod)
    story.start(stopped=[stopped], pending=[pending])
    _back_up(story)


def changes(story: Story) -> None:
    """Change PVCs after the backup."""
    story.declare_pvc("annotated before the run", annotations={_BACKUP_ANNOTATION: "true"})
    late = story.declare_pvc("annotated after the run", annotations={_BACKUP_ANNOTATION: "false"})
    dropped = story.declare_pvc("excluded after the run")
    recreated = story.declare_pvc("made anew after the run")
    application = story.declare_deployment([recreated])
    _back_up(story)
    _annotate(story, late, "true")
    _annotate(story, dropped, "false")
    story.recreate_pvc(recreated, application, with_new_data=True)
    story.declare_pvc("added after the run")
    story.start()


def selector(story: Story) -> None:
    """Back up only labelled PVCs, then delete the Jobs."""
    labels = {"backup": "yes"}
    story.declare_pvc("selected, and its Job deleted", labels=labels)
    story.declare_pvc("not selected")
    late = story.declare_pvc("labelled after the run, whose Job was deleted")
    _back_up(story, labelSelectors=[{"matchLabels": labels}])
    story.kubectl.patch("persistentvolumeclaims", story.namespace, late, {"metadata": {"labels": labels}})
    for job in story.kubectl.list("jobs", story.namespace):
        story.site.remove("jobs", story.namespace, name_of(job))


def no_history(story: Story) -> None:
    """Back up with a Schedule that keeps no successful Backup objects."""
    story.declare_pvc("of a schedule that keeps no history")
    _back_up(story, successfulJobsHistoryLimit=0)
    # K8up cleans up only once, and misses the Backup if its cache does not show it as completed yet.
    for run in _list_backups(story):
        story.site.remove("backups.k8up", story.namespace, name_of(run))


def subfolder(story: Story) -> None:
    """Exclude one of the two marker folders."""
    story.declare_pvc(
        "of which only a subfolder is copied", annotations={_ARGUMENTS: '["--exclude", "documents"]'}
    )
    _back_up(story)


def no_temporary(story: Story) -> None:
    """Exclude only temporary files."""
    story.declare_pvc("without its temporary files", annotations={_ARGUMENTS: '["--exclude", "*.tmp"]'})
    _back_up(story)


def in_its_pod(story: Story) -> None:
    """Back up to a folder in the backup pod's own file system."""
    story.declare_pvc("copied to a folder of the backup's own pod")
    password = {"name": PASSWORD, "key": "password"}
    _back_up(story, {"repoPasswordSecretRef": password, "local": {"mountPath": "/tmp/repository"}})  # noqa: S108


def no_store(story: Story) -> None:
    """Back up to an unreachable store."""
    story.declare_pvc("whose store does not answer")
    closed_port = f"{story.site.url.rpartition(':')[0]}:9"
    _back_up(story, backend(closed_port, story.site.path(story.name)), activeDeadlineSeconds=20)


def new_password(story: Story) -> None:
    """Replace the repository password after the backup, as a chart upgrade might."""
    story.declare_pvc("whose repository's password was replaced after the run")
    _back_up(story)
    story.kubectl.patch("secrets", story.namespace, PASSWORD, {"stringData": {"password": uuid4().hex}})


def new_store(story: Story) -> None:
    """Switch to a new repository after the backup, keeping the old one."""
    story.declare_pvc("of a schedule that got another store after the run")
    _back_up(story)
    _patch_schedule(story, backend={"s3": {"bucket": story.site.path(f"{story.name}-2")}})


STORIES: tuple[StoryScript, ...] = (
    *(plain, workloads, changes, selector, no_history, subfolder, no_temporary, in_its_pod, no_store),
    *(new_password, new_store),
)
