"""Restores a database of CloudNativePG as its manual does: a new Cluster recovers from the object store.

The copy has no section `backup` and no plugin, so it archives nothing into the path of its source.
"""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Iterator
from urllib.parse import urlsplit

from clusterspec.drills import (
    claims,
    exclusions,
    isolation,
    keeper,
    pods,
    recovery_network,
    rules,
    sizes,
    watch,
)
from clusterspec.drills.access import Access
from clusterspec.drills.model import CannotDrill, Copy, Files, Origin, Place, Server
from clusterspec.drills.recovery_network import CLUSTER_LABEL, policy
from clusterspec.drills.site import Site, statuses
from clusterspec.drills.workshop import Workshop
from clusterspec.findings.ref import Ref
from clusterspec.findings.rules import NOT_FOUND
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.kube.quantities import quantity
from clusterspec.probes.outcomes import CannotObserve

_VERSION = "postgresql.cnpg.io/v1"
_METHOD = "barmanObjectStore"
_CONTAINER = "postgres"
_USER = 26
_OF_THE_SOURCE = (
    *("imageName", "imageCatalogRef", "imagePullPolicy", "postgresUID", "postgresGID"),
    *("seccompProfile", "ephemeralVolumesSizeLimit"),
)
_POD_PATCH = "cnpg.io/podPatch"
_CONFINING_PATCH = re.compile(r"/spec/(?:hostUsers|runtimeClassName)")
_IDENTITIES = ("inheritFromIAMRole", "inheritFromAzureAD", "useDefaultAzureCredentials", "gkeEnvironment")
_NO_WORKERS = {"max_logical_replication_workers": "0", "cron.launch_active_jobs": "off"}
"""A subscription of the copy would take the changes that the publisher keeps for the original."""
_NO_JOBS = {"timescaledb": {"timescaledb.max_background_workers": "0", "timescaledb.telemetry_level": "off"}}
"""By the preloaded library."""
_ONLY_SENDS = frozenset({"pg_net"})
"""Preloaded for nothing but a worker that sends what the backup has in its queue."""
_RULES = (
    ("no target backup found", rules.BACKUP_MISSING, "its object store has no backup"),
    (
        "no backup found with ID",
        rules.BACKUP_MISSING,
        "its object store lacks the newest completed backup",
    ),
    ("An error occurred (403)", rules.REPOSITORY_UNREADABLE, "its object store refuses the credential"),
    ("Can't connect to cloud provider", rules.REPOSITORY_UNREADABLE, "its object store does not answer"),
    ("barman-cloud-backup-list", rules.REPOSITORY_UNREADABLE, "its object store cannot be read"),
)
"""By words in the errors of the operator and of barman-cloud."""


def restore(site: Site, origin: Origin) -> Copy:
    """Recover the newest backup with all archived WAL, and return the server of the copy.

    Raises:
        Found: there is no room, or the recovery fails.
        CannotDrill: the backup is not in an object store that a copy can read, or the copy cannot be isolated.
        CannotObserve: the recovery neither ends nor fails in time.

    """
    source = site.live(origin.data.ref, origin.snapshot)
    store = object_store(source, site.live(origin.backup.plan, origin.snapshot), origin.backup.plan)
    backup = newest(_backups(site, origin.data.ref), source, store)
    class_name = claims.storage_class(
        site, part(source, "spec", "storage").get("storageClass") or _class_of(origin)
    )
    used = _used_bytes(site, origin, source)
    trial = _try_room_and_isolation(site, origin, source, used)
    name, store = site.new_name("copy"), _reachable(site, origin.data.ref.namespace, store)
    cluster = recovering(name, source, store, backup, class_name)
    cluster["spec"]["affinity"]["nodeAffinity"] = part(trial.placement, "affinity", "nodeAffinity")
    # All that holds the copy exists before it does.
    site.create(policy(name, recovery_network.api_servers(site)))
    to_the_store = recovery_network.to_the_store(site, name, store, parts(source, "spec", "env"))
    site.create(to_the_store)
    job = keeper.create(site, trial, _claims(cluster), source["spec"].get("postgresUID", _USER))
    _copy_references(site.owned_by(job), origin.data.ref.namespace, cluster["spec"])
    site.owned_by(job).create(cluster)
    keeper.wait_for(site, job, trial)
    pod = _wait_for(site, origin, name, "Initialized", "the backup is recovered")
    site.scratch.delete("NetworkPolicy", to_the_store["metadata"]["name"])
    _wait_for(site, origin, name, "Ready", "the server on the copy is ready")
    return Copy(
        origin,
        backup.get("stoppedAt", ""),
        f"the backup {backup['backupId']}" if backup else "",
        server=Server(pod, _CONTAINER, "postgresql", _application(source).get("database", "")),
    )


def object_store(source: JsonObject, plan: JsonObject, ref: Ref) -> JsonObject:
    """Return where a Backup or ScheduledBackup stores its copies. Raises CannotDrill."""
    method, store = part(plan, "spec").get("method") or _METHOD, part(source, "spec", "backup", _METHOD)
    if method != _METHOD or not store:
        how = f"has the method {method}" if method != _METHOD else "has no destination"
        raise CannotDrill(f"{ref} {how}, and a drill recovers only from spec.backup.{_METHOD} of its Cluster")
    if identity := next((key for table in _credentials(store) for key in _IDENTITIES if table.get(key)), ""):
        raise CannotDrill(f"{ref} reaches its store by {identity}, an identity that a copy does not have")
    return {**copy.deepcopy(store), "serverName": store.get("serverName") or source["metadata"]["name"]}


def _credentials(store: JsonObject) -> list[JsonObject]:
    return [part(store, key) for key in store if key.endswith("Credentials")]


def _backups(site: Site, cluster: Ref) -> list[JsonObject]:
    return site.api.list("the Backups", f"/apis/{_VERSION}/namespaces/{cluster.namespace}/backups")


def newest(backups: list[JsonObject], source: JsonObject, store: JsonObject) -> JsonObject:
    """Return the status of the last completed Backup in this store; empty if no object tells of one."""
    wanted = {
        "phase": "completed",
        **{key: store.get(key) for key in ("destinationPath", "serverName", "endpointURL")},
    }
    own = (
        part(backup, "status")
        for backup in backups
        if part(backup, "spec", "cluster").get("name") == source["metadata"]["name"]
    )
    found = [
        status
        for status in own
        if status.get("backupId") and all(status.get(key) == value for key, value in wanted.items())
    ]
    return max(found, key=lambda status: status.get("stoppedAt", ""), default={})


def _class_of(origin: Origin) -> str:
    classes = (
        part(origin.snapshot.get(claim), "spec").get("storageClassName", "") for claim in origin.data.claims
    )
    return next(classes, "")


def _try_room_and_isolation(site: Site, origin: Origin, source: JsonObject, used_bytes: int) -> Files:
    """In a pod of the same image: in that of the operator, the server would start before either is known."""
    spec = source["spec"]
    container = {"image": part(source, "status").get("image") or spec.get("imageName")}
    container |= {key: spec[key] for key in ("imagePullPolicy",) if key in spec}
    access = Access(
        origin.data.ref.namespace, {"imagePullSecrets": parts(spec, "imagePullSecrets")}, container
    )
    nodes = part(spec, "affinity")
    placement = pods.placement({**nodes, "affinity": nodes})
    files, _ = Workshop(site, origin, access, placement).with_claim(used_bytes)
    try:
        isolation.isolate(site, files.reader, origin.data.ref)
    finally:
        site.watches.pop()
        site.scratch.delete("Pod", files.reader.pod)
        site.scratch.delete("PersistentVolumeClaim", files.claim)
    return files


def _claims(cluster: JsonObject) -> list[str]:
    """Return the names that the operator gives the claims of the first instance (pkg/specs/volumes.go)."""
    spec, first = cluster["spec"], f"{cluster['metadata']['name']}-1"
    spaces = (
        re.sub(r"[_$]", "-", re.sub(r"^_", "1", space["name"])).lower() for space in spec["tablespaces"]
    )
    return [first, *[f"{first}-wal"] * ("walStorage" in spec), *(f"{first}-tbs-{space}" for space in spaces)]


def _used_bytes(site: Site, origin: Origin, source: JsonObject) -> int:
    """Return the size of the primary's files; of its volumes, if it cannot be asked. No Backup tells its size."""
    primary = Place(part(source, "status").get("currentPrimary", ""), _CONTAINER)
    if used := sizes.measured(site.moved_to(origin.data.ref.namespace), primary, 'du -skL "$PGDATA"'):
        return used
    spec = source["spec"]
    volumes = (
        part(spec, "storage"),
        part(spec, "walStorage"),
        *(part(space, "storage") for space in parts(spec, "tablespaces")),
    )
    return int(sum(quantity(_size(volume)) for volume in volumes if volume))


def _size(storage: JsonObject) -> str:
    return storage.get("size") or part(storage, "pvcTemplate", "resources", "requests").get("storage", "")


def _reachable(site: Site, namespace: str, store: JsonObject) -> JsonObject:
    """Return the store as another namespace reaches it: its address may be the short name of a Service."""
    url = urlsplit(store.get("endpointURL", ""))
    if not url.hostname or "." in url.hostname or not site.get(Ref("Service", namespace, url.hostname)):
        return store
    place = f"{url.hostname}.{namespace}.svc" + (f":{url.port}" if url.port else "")
    return {**store, "endpointURL": url._replace(netloc=place).geturl()}


def _application(source: JsonObject) -> JsonObject:
    """Return the application's database and its owner; with other names, the operator would create them."""
    ways = (part(source, "spec", "bootstrap", way) for way in ("initdb", "recovery", "pg_basebackup"))
    return {key: way[key] for way in ways for key in ("database", "owner") if way.get(key)}


def recovering(
    name: str, source: JsonObject, store: JsonObject, backup: JsonObject, class_name: str
) -> JsonObject:
    """Return a Cluster of one instance that recovers from a store. Of its source it has only what the data needs."""
    spec = copy.deepcopy(source["spec"])
    settings, limits = part(spec, "postgresql"), part(spec, "resources", "limits")

    def storage(of_source: JsonObject) -> JsonObject:
        return {"size": _size(of_source), "storageClass": class_name}

    recovery = {"source": "origin", **_application(source)}
    if backup:
        recovery["recoveryTarget"] = {"backupID": backup["backupId"]}
    own: JsonObject = {
        **{key: spec[key] for key in (*_OF_THE_SOURCE, "env", "envFrom", "imagePullSecrets") if key in spec},
        **{
            key: pods.security_context({"securityContext": spec[key]})
            for key in ("podSecurityContext", "securityContext")
            if key in spec
        },
        "instances": 1,
        "enablePDB": False,
        # Nobody misses the copy, so its namespace need not wait for a clean shutdown.
        "smartShutdownTimeout": 0,
        "stopDelay": 15,
        "inheritedMetadata": exclusions.marked({"labels": {pods.ROLE: "copy"}}, is_claim=True),
        "affinity": {
            key: value
            for key, value in part(spec, "affinity").items()
            if key in {"nodeSelector", "nodeAffinity", "tolerations"}
        },
        # The operator refuses a request of memory that is less than shared_buffers.
        "resources": {"limits": limits, "requests": {**part(spec, "resources", "requests"), "cpu": "10m"}},
        "postgresql": _without_workers(settings),
        **{key: storage(spec[key]) for key in ("storage", "walStorage") if key in spec},
        "tablespaces": [
            {**space, "storage": storage(space["storage"])} for space in parts(spec, "tablespaces")
        ],
        "bootstrap": {"recovery": recovery},
        "externalClusters": [{"name": "origin", _METHOD: copy.deepcopy(store)}],
    }
    metadata = {"name": name, "annotations": _restricting_annotations(source)}
    return {"apiVersion": _VERSION, "kind": "Cluster", "metadata": metadata, "spec": own}


def _without_workers(settings: JsonObject) -> JsonObject:
    """The operator promotes the server while that still has the way to the store."""
    kept = {key: settings[key] for key in ("shared_preload_libraries", "extensions") if key in settings}
    parameters = {**part(settings, "parameters"), **_NO_WORKERS}
    if libraries := kept.get("shared_preload_libraries"):
        kept["shared_preload_libraries"] = [library for library in libraries if library not in _ONLY_SENDS]
        for library in libraries:
            parameters |= _NO_JOBS.get(library, {})
    return {**kept, "parameters": parameters}


def _restricting_annotations(source: JsonObject) -> dict[str, str]:
    """By these the operator confines its pods: AppArmor's profiles, and a patch of the instance's spec."""
    containers = (_CONTAINER, "bootstrap-controller", "full-recovery")
    kept = pods.restricting_annotations(source, {name: name for name in containers})
    patch = json.loads(part(source, "metadata", "annotations").get(_POD_PATCH) or "[]")
    if confining := [step for step in patch if _CONFINING_PATCH.fullmatch(step["path"]) and "value" in step]:
        kept[_POD_PATCH] = json.dumps(confining)
    return kept


def _copy_references(site: Site, namespace: str, spec: JsonObject) -> None:
    """Copy what a Cluster names into the drill's namespace, and let it name the copies."""
    store = spec["externalClusters"][0][_METHOD]
    selectors = [
        part(store, "endpointCA"),
        *(part(table, key) for table in _credentials(store) for key in table),
    ]
    for selector in filter(None, selectors):
        selector["name"] = site.copy_of("Secret", namespace, selector["name"], {selector["key"]})
    variables = {key: spec[key] for key in ("env", "envFrom") if key in spec}
    pod = pods.with_own_settings(
        site, namespace, {"containers": [variables], "imagePullSecrets": parts(spec, "imagePullSecrets")}
    )
    spec.update(pod["containers"][0], imagePullSecrets=pod["imagePullSecrets"])
    reference = part(spec, "imageCatalogRef")
    if reference.get("kind") == "ImageCatalog":
        catalog = Ref("ImageCatalog", namespace, reference["name"])
        if not (found := site.get(catalog, _VERSION)):
            raise rules.failed(catalog, NOT_FOUND, "it does not exist, and the restore needs it")
        reference["name"] = site.new_name("catalog")
        site.create(
            {
                "apiVersion": _VERSION,
                "kind": "ImageCatalog",
                "metadata": {"name": reference["name"]},
                "spec": found["spec"],
            }
        )


def _wait_for(site: Site, origin: Origin, name: str, condition: str, expected: str) -> str:
    """Return the name of the instance's pod once it has a condition. Raises as `restore`."""

    def look() -> tuple[str, Place | None]:
        found = site.api.list(
            "the pods of the copy",
            f"/api/v1/namespaces/{site.namespace}/pods",
            labelSelector=f"{CLUSTER_LABEL}={name}",
        )
        if stopped := watch.stopped(site):
            raise stopped
        return instance_with(found, condition), failed_container(found)

    pod, failed = site.wait(look, any, expected)
    site.scratch.discard_volumes()
    if pod:
        return pod
    if failed:
        raise failure(origin.backup.plan, site.log(failed))
    status = part(site.get(Ref("Cluster", site.namespace, name), _VERSION) or {}, "status")
    said = f"{status.get('phase', 'the operator has not begun')} {status.get('phaseReason', '')}".strip()
    why = f'the timeout "restored" has passed, and the copy says: {said}\n{site.warnings()}'
    raise CannotObserve("the recovery", "the drill's namespace", why.strip())


def instance_with(found: list[JsonObject], condition: str) -> str:
    """Return the name of the instance's pod if it has this condition. The pod of a recovering Job is none."""
    for pod in found:
        is_instance = any(container["name"] == _CONTAINER for container in parts(pod, "spec", "containers"))
        if is_instance and any(
            said["type"] == condition and said["status"] == "True"
            for said in parts(pod, "status", "conditions")
        ):
            return pod["metadata"]["name"]
    return ""


def failed_container(found: list[JsonObject]) -> Place | None:
    """Return the first that has failed. A Job recovers, or from release 1.31 an init container, which is restarted."""
    for pod in found:
        for status in statuses(pod):
            ended = part(status, "state", "terminated") or (
                "waiting" in part(status, "state") and part(status, "lastState", "terminated")
            )
            if ended and ended.get("exitCode"):
                return Place(pod["metadata"]["name"], status["name"])
    return None


def failure(plan: Ref, log: str) -> Exception:
    """Return the finding for the log of a recovery that has failed."""
    errors = "\n".join(dict.fromkeys(_errors(log)))
    for words, rule, message in _RULES:
        if words in errors:
            return rules.failed(plan, rule, message, errors)
    return rules.failed(plan, rules.RESTORE_FAILED, "its recovery fails", errors or log)


def _errors(log: str) -> Iterator[str]:
    """The manager logs JSON, in which it wraps the lines of barman-cloud and of PostgreSQL."""
    for line in log.splitlines():
        try:
            entry: JsonObject = dict(json.loads(line))
        except (ValueError, TypeError):
            continue
        record = part(entry, "record")
        if record.get("error_severity") in {"FATAL", "PANIC"}:
            yield record.get("message", "")
        elif entry.get("level") == "error" or "ERROR" in entry.get("msg", ""):
            yield ": ".join(
                str(entry[key]).strip() for key in ("command", "msg", "stderr", "error") if entry.get(key)
            )
