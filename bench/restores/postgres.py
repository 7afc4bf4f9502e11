"""CloudNativePG backup test cases with the barman-cloud plugin. Each has one single-instance database."""

from bench.restores.kubectl import Kubectl, Object, at, is_true, wait
from bench.restores.site import KEYS, LOCAL, Site
from bench.restores.story import Story, StoryScript, daily_schedule

PLUGIN = "barman-cloud.cloudnative-pg.io"
STORE = "store"


def cluster(site: Site, name: str, **spec: object) -> Object:
    """Return a small Cluster."""
    small = {
        "instances": 1,
        "imageName": site.postgres,
        "imagePullPolicy": "IfNotPresent",
        "storage": {"size": "256Mi", "storageClass": LOCAL},
        "postgresql": {"parameters": {"shared_buffers": "16MB"}},
        "smartShutdownTimeout": 1,
        "stopDelay": 20,
    }
    return {"kind": "Cluster", "metadata": {"name": name}, "spec": small | spec}


def sql(kubectl: Kubectl, namespace: str, database: str, statement: str) -> str:
    """Return what psql prints."""
    return kubectl.execute(namespace, f"{database}-1", "postgres", "psql", "-qAt", "app", "-c", statement)


def _create_database(story: Story, state: str, *, archives: bool = True, **metadata: Object) -> str:
    case, namespace = story.case(state), story.namespace
    story.site.secret(namespace, KEYS, story.site.keys)
    configuration = {
        "destinationPath": f"s3://{story.site.path(story.name)}",
        "endpointURL": story.site.url,
        "data": {"immediateCheckpoint": True},
        "s3Credentials": {
            "accessKeyId": {"name": KEYS, "key": "id"},
            "secretAccessKey": {"name": KEYS, "key": "key"},
        },
    }
    store = {"kind": "ObjectStore", "metadata": {"name": STORE}, "spec": {"configuration": configuration}}
    story.kubectl.create("objectstores", namespace, store)
    plugin = {"name": PLUGIN, "isWALArchiver": archives, "parameters": {"barmanObjectName": STORE}}
    manifest = cluster(story.site, case.name, plugins=[plugin], bootstrap={"initdb": {"walSegmentSize": 1}})
    manifest["metadata"] |= metadata
    story.kubectl.create("clusters", namespace, manifest)
    wait(
        f"{namespace} is ready", lambda: is_true(story.kubectl.get("clusters", namespace, case.name), "Ready")
    )
    sql(story.kubectl, namespace, case.name, f"create table marker as select '{case.marker}' as marker")
    return case.name


def _back_up(story: Story, database: str, *, by_plugin: bool = True) -> None:
    spec: Object = {"schedule": f"0 {daily_schedule()}", "immediate": True, "cluster": {"name": database}}
    if by_plugin:
        spec |= {"method": "plugin", "pluginConfiguration": {"name": PLUGIN}}
    manifest = {"kind": "ScheduledBackup", "metadata": {"name": "nightly"}, "spec": spec}
    story.kubectl.create("scheduledbackups", story.namespace, manifest)

    def has_ended() -> bool:
        runs = story.kubectl.list("backups.cnpg", story.namespace)
        return any(
            at(run, "status.phase") in {"completed", "failed", "invalid backup definition"} for run in runs
        )

    wait(f"the run of {story.namespace} has ended", has_ended)
    archived = "select count(*) from pg_ls_archive_statusdir() where name like '%.ready'"
    wait(
        f"{story.namespace} has no WAL left to archive",
        lambda: sql(story.kubectl, story.namespace, database, archived).strip() == "0",
        every=10,
    )


def plain(story: Story) -> None:
    """Back up as the plugin's documentation describes."""
    _back_up(story, _create_database(story, "ordinary"))


def no_archiver(story: Story) -> None:
    """Back up without enabling `isWALArchiver`."""
    _back_up(story, _create_database(story, "whose plugin is not named as the archiver", archives=False))


def no_wal(story: Story) -> None:
    """Back up with WAL archiving disabled."""
    skipping = {"cnpg.io/skipWalArchiving": "enabled"}
    _back_up(story, _create_database(story, "that skips the archiving of its WAL", annotations=skipping))


def former_method(story: Story) -> None:
    """Back up with a ScheduledBackup that still uses the built-in method, although the database uses the plugin."""
    _back_up(story, _create_database(story, "whose schedule has the built-in method"), by_plugin=False)


STORIES: tuple[StoryScript, ...] = (plain, no_archiver, no_wal, former_method)
