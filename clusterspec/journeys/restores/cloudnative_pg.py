"""Restores a CloudNativePG database for a restore test: a new Cluster recovers from the object store.

The new Cluster has neither `backup` nor `plugins`, so it never archives into the production Cluster's path. A Job from
the `keeper` module owns the new Cluster and limits its lifetime. `restore` checks disk space and isolation, creates
the NetworkPolicies, the Job and the Cluster, and revokes access to the object store once the recovery has finished.
"""

import copy
import json
import re
from collections.abc import Iterator

from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.core.kube.status import is_condition_true
from clusterspec.journeys.restores import (
    barman,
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
from clusterspec.journeys.restores.access import StorageAccess
from clusterspec.journeys.restores.barman import find_latest_backup, get_object_store
from clusterspec.journeys.restores.model import (
    ContainerRef,
    RestoredBackup,
    RestoredFiles,
    RestoredServer,
    RestoreSource,
)
from clusterspec.journeys.restores.recovery_network import CLUSTER_LABEL, build_isolation_policy
from clusterspec.journeys.restores.site import RestoreNamespace
from clusterspec.journeys.restores.workshop import RestorePods
from clusterspec.probes.outcomes import CannotObserve

_API_VERSION = "postgresql.cnpg.io/v1"
_CONTAINER = "postgres"
_DEFAULT_POSTGRES_UID = 26
_INHERITED_FIELDS = (
    *("imageName", "imageCatalogRef", "imagePullPolicy", "postgresUID", "postgresGID"),
    *("seccompProfile", "ephemeralVolumesSizeLimit", "env", "envFrom", "imagePullSecrets"),
)
_NO_RESTART_ANNOTATION = {"cnpg.io/reconcilePodSpec": "disabled"}
"""Stops the operator from restarting the recovered server to remove the plugin's container."""
_POD_PATCH = "cnpg.io/podPatch"
_CONFINING_PATCH = re.compile(r"/spec/(?:hostUsers|runtimeClassName)")
_NO_WORKERS = {"max_logical_replication_workers": "0", "cron.launch_active_jobs": "off"}
"""Disables workers: a restored subscription would consume changes that the publisher keeps for the original."""
_NO_JOBS = {"timescaledb": {"timescaledb.max_background_workers": "0", "timescaledb.telemetry_level": "off"}}
"""Settings that disable background jobs, by preloaded library."""
_OUTBOUND_LIBRARIES = frozenset({"pg_net"})
"""Libraries that are only preloaded for a worker, which would send the requests queued in the backup."""
_KNOWN_ERRORS = (
    ("no target backup found", rules.BACKUP_MISSING, "its object store has no backup"),
    (
        "no backup found with ID",
        rules.BACKUP_MISSING,
        "the newest completed backup is missing from the object store",
    ),
    (
        "first needed WAL",
        rules.BACKUP_DAMAGED,
        "its object store lacks the WAL segment at the start of the newest backup",
    ),
    (
        "An error occurred (403)",
        rules.REPOSITORY_UNREADABLE,
        "the backup object store refuses the credential",
    ),
    (
        "Can't connect to cloud provider",
        rules.REPOSITORY_UNREADABLE,
        "the backup object store does not answer",
    ),
    ("barman-cloud-backup-list", rules.REPOSITORY_UNREADABLE, "the backup object store cannot be read"),
)
"""Maps text in operator and barman-cloud errors to a rule and a message."""
_MISSING_WAL_ADVICE = "Find out why the WAL was deleted or not archived. Then take a new backup."
_LOG_LINES = 200
"""A stopping container logs many lines after its last error."""


def restore(site: RestoreNamespace, origin: RestoreSource) -> RestoredBackup:
    """Recover the newest backup with all archived WAL, and return the server of the copy.

    Raises:
        Found: there is not enough disk space, or the recovery fails.
        CannotDrill: the backup is not in an object store that a copy can read, or the copy cannot be isolated.
        CannotObserve: the recovery times out.

    """
    source, plan = (site.live(ref, origin.snapshot) for ref in (origin.data.ref, origin.backup.plan))
    plugin = barman.get_plugin_store(site, source, plan, origin.backup.plan)
    store = get_object_store(source, plan, origin.backup.plan, plugin)
    backup = find_latest_backup(_list_backups(site, origin.data.ref), source, store, by_plugin=bool(plugin))
    class_name = claims.choose_storage_class(
        site, get_mapping(source, "spec", "storage").get("storageClass") or _get_source_storage_class(origin)
    )
    used_bytes = _measure_source_bytes(site, origin, source)
    preflight_pvc = _check_space_and_isolation(site, origin, source, used_bytes)
    name, namespace = site.new_name("copy"), origin.data.ref.namespace
    store = barman.qualify_endpoint(site, namespace, store)
    cluster = build_recovery_cluster(name, source, store, backup, class_name)
    cluster["spec"]["affinity"]["nodeAffinity"] = get_mapping(
        preflight_pvc.placement, "affinity", "nodeAffinity"
    )
    # Create the NetworkPolicies and the owning Job before the Cluster that they constrain.
    site.create(build_isolation_policy(name, recovery_network.list_api_endpoint_slices(site)))
    variables = [*get_list(source, "spec", "env"), *get_list(plugin, "instanceSidecarConfiguration", "env")]
    storage_policy = recovery_network.build_storage_policy(site, name, store, variables)
    site.create(storage_policy)
    postgres_uid = source["spec"].get("postgresUID", _DEFAULT_POSTGRES_UID)
    job = keeper.create_job(site, preflight_pvc, _list_pvc_names(cluster), postgres_uid)
    owned_site = site.owned_by(job)
    barman.copy_access(owned_site, namespace, cluster["spec"]["externalClusters"][0], plugin)
    _copy_references(owned_site, namespace, cluster["spec"])
    owned_site.create(cluster)
    keeper.wait_for_watchdog(site, job, preflight_pvc)
    pod = _wait_for_instance(site, origin, name, "Initialized", "the backup is recovered")
    site.scratch.delete("NetworkPolicy", storage_policy["metadata"]["name"])
    _wait_for_instance(site, origin, name, "Ready", "the restored database server is ready")
    return RestoredBackup(
        origin,
        backup.get("stoppedAt", ""),
        f"the backup {backup['backupId']}" if backup else "",
        server=RestoredServer(
            pod, _CONTAINER, "postgresql", _get_database_and_owner(source).get("database", "")
        ),
        began=backup.get("startedAt", ""),
    )


def _list_backups(site: RestoreNamespace, cluster: Ref) -> list[JsonObject]:
    return site.api.list("the Backups", f"/apis/{_API_VERSION}/namespaces/{cluster.namespace}/backups")


def _get_source_storage_class(origin: RestoreSource) -> str:
    classes = (
        get_mapping(origin.snapshot.get(pvc), "spec").get("storageClassName", "")
        for pvc in origin.data.claims
    )
    return next(classes, "")


def _check_space_and_isolation(
    site: RestoreNamespace, origin: RestoreSource, source: JsonObject, used_bytes: int
) -> RestoredFiles:
    """Check disk space and network isolation with a temporary pod and PVC, and return the PVC's description.

    The operator's own pod cannot be used, because it would start the server before the checks had run. The pod and
    the PVC are deleted again; the description still gives the image and the node for the recovery.
    """
    spec = source["spec"]
    container = {"image": get_mapping(source, "status").get("image") or spec.get("imageName")}
    container |= {key: spec[key] for key in ("imagePullPolicy",) if key in spec}
    access = StorageAccess(
        origin.data.ref.namespace, {"imagePullSecrets": get_list(spec, "imagePullSecrets")}, container
    )
    affinity = get_mapping(spec, "affinity")
    placement = pods.get_node_constraints({**affinity, "affinity": affinity})
    files, _ = RestorePods(site, origin, access, placement).with_claim(used_bytes)
    try:
        isolation.isolate(site, files.reader, origin.data.ref)
    finally:
        site.watches.pop()  # forget the watchdog that `with_claim` registered for this pod
        site.scratch.delete("Pod", files.reader.pod)
        site.scratch.delete("PersistentVolumeClaim", files.claim)
    return files


def _list_pvc_names(cluster: JsonObject) -> list[str]:
    """Return the PVC names that the operator uses for the first instance (pkg/specs/volumes.go)."""
    spec, instance_name = cluster["spec"], f"{cluster['metadata']['name']}-1"
    tablespace_names = (
        re.sub(r"[_$]", "-", re.sub(r"^_", "1", tablespace["name"])).lower()
        for tablespace in spec["tablespaces"]
    )
    names = [instance_name]
    if "walStorage" in spec:
        names.append(f"{instance_name}-wal")
    return names + [f"{instance_name}-tbs-{tablespace}" for tablespace in tablespace_names]


def _measure_source_bytes(site: RestoreNamespace, origin: RestoreSource, source: JsonObject) -> int:
    """Return the primary's disk usage, falling back to its volume sizes. Backup objects record no size."""
    primary = ContainerRef(get_mapping(source, "status").get("currentPrimary", ""), _CONTAINER)
    if used_bytes := sizes.measure_disk_usage(
        site.for_namespace(origin.data.ref.namespace), primary, 'du -skL "$PGDATA"'
    ):
        return used_bytes
    spec = source["spec"]
    volumes = (
        get_mapping(spec, "storage"),
        get_mapping(spec, "walStorage"),
        *(get_mapping(tablespace, "storage") for tablespace in get_list(spec, "tablespaces")),
    )
    return int(sum(parse_quantity(_get_storage_size(volume)) for volume in volumes if volume))


def _get_storage_size(storage: JsonObject) -> str:
    requested = get_mapping(storage, "pvcTemplate", "resources", "requests")
    return storage.get("size") or requested.get("storage", "")


def _get_database_and_owner(source: JsonObject) -> JsonObject:
    """Return the source's database and owner names. Without them, the operator would create new ones."""
    methods = (
        get_mapping(source, "spec", "bootstrap", method) for method in ("initdb", "recovery", "pg_basebackup")
    )
    return {key: method[key] for method in methods for key in ("database", "owner") if method.get(key)}


def build_recovery_cluster(
    name: str, source: JsonObject, store: JsonObject, backup: JsonObject, class_name: str
) -> JsonObject:
    """Build a single-instance recovery Cluster with only the source's settings that the data needs."""
    spec = copy.deepcopy(source["spec"])
    settings, limits = get_mapping(spec, "postgresql"), get_mapping(spec, "resources", "limits")

    def storage(source_storage: JsonObject) -> JsonObject:
        return {"size": _get_storage_size(source_storage), "storageClass": class_name}

    recovery = {"source": "origin", **_get_database_and_owner(source)}
    if backup:
        recovery["recoveryTarget"] = {"backupID": backup["backupId"]}
    inherited = {key: spec[key] for key in _INHERITED_FIELDS if key in spec}
    for key in ("podSecurityContext", "securityContext"):
        if key in spec:
            inherited[key] = pods.sanitize_security_context({"securityContext": spec[key]})
    recovery_spec: JsonObject = {
        **inherited,
        "instances": 1,
        "enablePDB": False,
        # The copy is disposable, so deleting the namespace need not wait for a clean shutdown.
        "smartShutdownTimeout": 0,
        "stopDelay": 15,
        "inheritedMetadata": exclusions.exclude_from_backups(
            {"labels": {pods.ROLE_LABEL: "copy"}}, is_claim=True
        ),
        "affinity": {
            key: value
            for key, value in get_mapping(spec, "affinity").items()
            if key in {"nodeSelector", "nodeAffinity", "tolerations"}
        },
        # The operator rejects a memory request below shared_buffers.
        "resources": {
            "limits": limits,
            "requests": {**get_mapping(spec, "resources", "requests"), "cpu": "10m"},
        },
        "postgresql": _without_workers(settings),
        **{key: storage(spec[key]) for key in ("storage", "walStorage") if key in spec},
        "tablespaces": [
            {**tablespace, "storage": storage(tablespace["storage"])}
            for tablespace in get_list(spec, "tablespaces")
        ],
        "bootstrap": {"recovery": recovery},
        "externalClusters": [{"name": "origin", barman.BUILT_IN_METHOD: copy.deepcopy(store)}],
    }
    metadata = {"name": name, "annotations": _get_confining_annotations(source) | _NO_RESTART_ANNOTATION}
    return {"apiVersion": _API_VERSION, "kind": "Cluster", "metadata": metadata, "spec": recovery_spec}


def _without_workers(settings: JsonObject) -> JsonObject:
    """Disable background workers, because the operator promotes the server while egress is still allowed."""
    library_settings = {
        key: settings[key] for key in ("shared_preload_libraries", "extensions") if key in settings
    }
    parameters = {**get_mapping(settings, "parameters"), **_NO_WORKERS}
    if libraries := library_settings.get("shared_preload_libraries"):
        library_settings["shared_preload_libraries"] = [
            library for library in libraries if library not in _OUTBOUND_LIBRARIES
        ]
        for library in libraries:
            parameters |= _NO_JOBS.get(library, {})
    return {**library_settings, "parameters": parameters}


def _get_confining_annotations(source: JsonObject) -> dict[str, str]:
    """Return the annotations that confine the operator's pods: AppArmor profiles and the pod patch."""
    containers = (_CONTAINER, "bootstrap-controller", "full-recovery")
    security_annotations = pods.get_security_annotations(source, {name: name for name in containers})
    patch = load_json(get_mapping(source, "metadata", "annotations").get(_POD_PATCH) or "[]")
    if confining := [step for step in patch if _CONFINING_PATCH.fullmatch(step["path"]) and "value" in step]:
        security_annotations[_POD_PATCH] = json.dumps(confining)
    return security_annotations


def _copy_references(site: RestoreNamespace, namespace: str, spec: JsonObject) -> None:
    """Copy the objects that a Cluster references into the test namespace and update the references."""
    variables = {key: spec[key] for key in ("env", "envFrom") if key in spec}
    pod = pods.copy_referenced_config(
        site, namespace, {"containers": [variables], "imagePullSecrets": get_list(spec, "imagePullSecrets")}
    )
    spec.update(pod["containers"][0], imagePullSecrets=pod["imagePullSecrets"])
    reference = get_mapping(spec, "imageCatalogRef")
    if reference.get("kind") == "ImageCatalog":
        catalog = Ref("ImageCatalog", namespace, reference["name"])
        if not (manifest := site.get(catalog, _API_VERSION)):
            raise rules.build_failure(
                catalog, NOT_FOUND, "the restore needs this object, but it does not exist"
            )
        reference["name"] = site.new_name("catalog")
        site.create(
            {
                "apiVersion": _API_VERSION,
                "kind": "ImageCatalog",
                "metadata": {"name": reference["name"]},
                "spec": manifest["spec"],
            }
        )


def _wait_for_instance(
    site: RestoreNamespace, origin: RestoreSource, name: str, condition: str, expected: str
) -> str:
    """Wait until the instance's pod has the given condition, and return the pod's name.

    `expected` describes the wait in progress output. Raises the same errors as `restore`.
    """

    def poll_pods() -> tuple[str, ContainerRef | None]:
        cluster_pods = site.api.list(
            "the pods of the restored Cluster",
            f"/api/v1/namespaces/{site.namespace}/pods",
            labelSelector=f"{CLUSTER_LABEL}={name}",
        )
        if watchdog_error := watch.find_stop_error(site):
            raise watchdog_error
        return find_instance_pod(cluster_pods, condition), find_failed_container(cluster_pods)

    pod, failed = site.wait(poll_pods, any, expected)
    site.scratch.discard_volumes()
    if pod:
        return pod
    if failed:
        # With the plugin, barman-cloud's output appears only in the sidecar's log.
        log_containers = dict.fromkeys((ContainerRef(failed.pod, barman.SIDECAR_CONTAINER), failed))
        raise classify_failure(
            origin.backup.plan, "\n".join(site.log(container, _LOG_LINES) for container in log_containers)
        )
    status = get_mapping(site.get(Ref("Cluster", site.namespace, name), _API_VERSION) or {}, "status")
    phase = (
        f"{status.get('phase', 'no status from the operator yet')} {status.get('phaseReason', '')}".strip()
    )
    reason = f'the timeout "restored" expired; the restored Cluster reports: {phase}\n{site.warnings()}'
    raise CannotObserve("the recovery", "the restore test's namespace", reason.strip())


def find_instance_pod(cluster_pods: list[JsonObject], condition: str) -> str:
    """Return the name of the instance pod with this condition, ignoring the recovery Job's pod."""
    for pod in cluster_pods:
        is_instance = any(
            container["name"] == _CONTAINER for container in get_list(pod, "spec", "containers")
        )
        if is_instance and is_condition_true(pod, condition):
            return pod["metadata"]["name"]
    return ""


def find_failed_container(cluster_pods: list[JsonObject]) -> ContainerRef | None:
    """Return the first failed container. Recovery runs in a Job or, from 1.31, in a restarting init container."""
    for pod in cluster_pods:
        for status in list_container_statuses(pod):
            terminated = get_mapping(status, "state", "terminated")
            # The plugin's container is always terminated with its pod, even after a successful recovery.
            if status["name"] == barman.SIDECAR_CONTAINER or not terminated:
                is_restarting = "waiting" in get_mapping(status, "state")
                terminated = get_mapping(status, "lastState", "terminated") if is_restarting else None
            if terminated and terminated.get("exitCode"):
                return ContainerRef(pod["metadata"]["name"], status["name"])
    return None


def classify_failure(plan: Ref, log: str) -> Exception:
    """Return the finding for the log of a recovery that has failed."""
    errors = "\n".join(dict.fromkeys(_extract_errors(log)))
    for error_text, rule, message in _KNOWN_ERRORS:
        if error_text in errors:
            remediation = _MISSING_WAL_ADVICE if rule is rules.BACKUP_DAMAGED else None
            return rules.build_failure(plan, rule, message, errors, remediation=remediation)
    return rules.build_failure(plan, rules.RESTORE_FAILED, "its recovery fails", errors or log)


def _extract_errors(log: str) -> Iterator[str]:
    """Yield the errors in the instance manager's JSON log, which wraps barman-cloud and PostgreSQL output."""
    for line in log.splitlines():
        try:
            entry: JsonObject = dict(load_json(line))
        except ValueError, TypeError:
            continue
        record = get_mapping(entry, "record")
        if record.get("error_severity") in {"FATAL", "PANIC"}:
            yield record.get("message", "")
        elif entry.get("level") == "error" or "ERROR" in entry.get("msg", ""):
            yield ": ".join(
                str(entry[key]).strip() for key in ("command", "msg", "stderr", "error") if entry.get(key)
            )
