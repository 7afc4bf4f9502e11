"""Works out how a restore test can reach backup storage, by reading the backup tool's pod template.

The restore pod reuses the tool's image, credentials and storage volumes, but never mounts the source PVC, which holds
the production data.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import PurePosixPath

from clusterspec.check.health.backups.model import PVC_KIND
from clusterspec.check.health.fields import PodIndex, get_containers, get_creation_time, get_pod_template
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.journeys.restores import pods, scripts
from clusterspec.journeys.restores.model import CannotDrill, RestoreSource
from clusterspec.journeys.restores.scripts import ResticCall
from clusterspec.journeys.restores.site import RestoreNamespace

RESTORE_COMMAND_ADVICE = "specify a restore command in the scenario"


@dataclass(frozen=True, slots=True)
class StorageAccess:
    """The pod configuration that a backup tool uses to reach its storage.

    Attributes:
        namespace: the namespace of the Secrets, ConfigMaps and PVCs that the spec references.
        spec: the pod spec. It includes a data volume if backups are stored in a directory.
        container: the tool's container, without the mount of the source PVC.
        call: the restic invocation; None for other tools.
        folder: the mount path of the source PVC; "" if the tool stores a dump instead of mounting it.
        sub_path: the subPath of that mount, if any.
        usual_host: the hostname prefix of the snapshots if the invocation sets no hostname.
        confidential: additional environment variables whose values come from another namespace.
        init_container: the init container that must be running while another tool restores into the PVC, if any.
        claim_annotations: the annotations that the external tool needs on the target PVC.

    """

    namespace: str
    spec: JsonObject = field(repr=False)
    container: JsonObject = field(repr=False)
    call: ResticCall | None = None
    folder: str = ""
    sub_path: str = ""
    usual_host: str = ""
    metadata: JsonObject = field(default_factory=dict[str, object], repr=False)
    confidential: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    init_container: str = ""
    claim_annotations: Mapping[str, str] = field(default_factory=dict[str, str])

    @property
    def literals(self) -> Mapping[str, str]:
        """The environment variables that have literal values in the spec."""
        return {env["name"]: env["value"] for env in get_list(self.container, "env") if "value" in env}

    @property
    def stores(self) -> list[str]:
        """The mount paths where backups may be stored: PVCs, network shares and hostPath volumes."""
        persistent_volumes = {
            volume["name"] for volume in get_list(self.spec, "volumes") if not pods.copy_config_volume(volume)
        }
        return [
            mount["mountPath"]
            for mount in get_list(self.container, "volumeMounts")
            if mount["name"] in persistent_volumes
        ]


def derive_cron_job_access(site: RestoreNamespace, origin: RestoreSource) -> StorageAccess:
    """Return the storage access of a CronJob, preferring the container that runs ``restic backup`` for the data."""
    plan = origin.backup.plan
    pod = get_pod_template(site.live(plan, origin.snapshot))
    spec, metadata = pod["spec"], get_mapping(pod, "metadata")
    source_volume_names = {
        volume["name"]
        for volume in get_list(spec, "volumes")
        if Ref(PVC_KIND, plan.namespace, get_mapping(volume, "persistentVolumeClaim").get("claimName", ""))
        in origin.data.claims
    }
    candidates: list[StorageAccess] = []
    for container in get_containers({"spec": spec}):
        mounts = get_list(container, "volumeMounts")
        source = next((mount for mount in mounts if mount["name"] in source_volume_names), dict[str, str]())
        folder, sub_path = source.get("mountPath", ""), source.get("subPath", "")
        tool_mounts = [mount for mount in mounts if mount["name"] not in source_volume_names]
        if folder:
            tool_mounts = [mount for mount in tool_mounts if not mount["mountPath"].startswith(f"{folder}/")]
        env = [_with_namespace(variable, plan.namespace) for variable in get_list(container, "env")]
        tool = {**container, "env": env, "volumeMounts": tool_mounts}
        access = StorageAccess(plan.namespace, spec, tool, None, folder, sub_path, f"{plan.name}-", metadata)

        is_restic = "restic" in container["image"] or any(item["name"] == "RESTIC_REPOSITORY" for item in env)
        calls = _find_restic_calls(site, plan.namespace, spec, container)
        if not calls and is_restic:
            calls = [ResticCall()]  # the image's entrypoint may run restic
        candidates += [replace(access, call=call) for call in calls] or [access]
    # A CronJob may back up several PVCs with separate restic invocations.
    return max(candidates, key=lambda access: (bool(access.call), _reads_source(access), bool(access.folder)))


def _with_namespace(env: JsonObject, namespace: str) -> JsonObject:
    is_namespace = get_mapping(env, "valueFrom", "fieldRef").get("fieldPath") == "metadata.namespace"
    return {"name": env["name"], "value": namespace} if is_namespace else env


def _reads_source(access: StorageAccess) -> bool:
    if not access.call:
        return False
    paths = [PurePosixPath(scripts.to_glob(path, access.literals)) for path in access.call.paths]
    if not access.folder:
        return any("sql" in path.name or "dump" in path.name or path.name == "stdin" for path in paths)
    return any(
        path.is_relative_to(access.folder) or PurePosixPath(access.folder).is_relative_to(path)
        for path in paths
    )


def _find_restic_calls(
    site: RestoreNamespace, namespace: str, spec: JsonObject, container: JsonObject
) -> list[ResticCall]:
    command: Sequence[str] = [*container.get("command", ()), *container.get("args", ())]
    mounted = {mount["name"] for mount in get_list(container, "volumeMounts")}
    mounted_scripts: list[str] = []
    for volume in get_list(spec, "volumes"):
        source = get_mapping(volume, "configMap")
        if volume["name"] in mounted and source.get("name"):
            files = get_mapping(site.get(Ref("ConfigMap", namespace, source["name"])) or {}, "data")
            for name, text in files.items():
                if name in " ".join(command) or len(source.get("items", ())) == 1:
                    mounted_scripts.append(text)
    is_restic = "command" not in container and "restic" in container["image"]
    return scripts.find_restic_calls(command, mounted_scripts, is_restic=is_restic)


def adapt_volumes(
    site: RestoreNamespace, origin: RestoreSource, access: StorageAccess
) -> tuple[list[JsonObject], JsonObject]:
    """Return the tool's volumes, adapted to another namespace, and the node placement that they require.

    Raises:
        CannotDrill: a volume can be mounted only in its own namespace.

    """
    mounted = {mount["name"] for mount in get_list(access.container, "volumeMounts")}
    pod_volumes: list[JsonObject] = []
    placement: JsonObject = {}
    for volume in (volume for volume in get_list(access.spec, "volumes") if volume["name"] in mounted):
        if config_volume := pods.copy_config_volume(volume):
            pod_volumes.append(config_volume)
        elif "ephemeral" in volume or "cache" in volume["name"]:
            pod_volumes.append({"name": volume["name"], "emptyDir": {}})
        else:
            source, volume_placement = _resolve_shared_volume(site, origin, access, volume)
            pod_volumes.append({"name": volume["name"], **source})
            placement |= volume_placement
    return pod_volumes, placement


def _resolve_shared_volume(
    site: RestoreNamespace, origin: RestoreSource, access: StorageAccess, volume: JsonObject
) -> tuple[JsonObject, JsonObject]:
    """Return a volume source and node placement that mount an NFS share or host directory without its PVC."""
    spec, description = volume, f"its volume {volume['name']}"
    if name := get_mapping(volume, "persistentVolumeClaim").get("claimName"):
        pvc = Ref(PVC_KIND, access.namespace, name)
        pv_name = get_mapping(site.get(pvc) or {}, "spec").get("volumeName")
        pv = site.get(Ref("PersistentVolume", "", pv_name)) if pv_name else None
        spec, description = get_mapping(pv or {}, "spec"), str(pvc)
    if share := get_mapping(spec, "nfs"):
        return {"nfs": {**share, "readOnly": True}}, {}
    if get_mapping(spec, "csi").get("driver") == "nfs.csi.k8s.io":
        attributes = {
            key.lower(): value for key, value in get_mapping(spec, "csi", "volumeAttributes").items()
        }
        path = PurePosixPath("/", attributes.get("share", ""), attributes.get("subdir", "").lstrip("/"))
        return {"nfs": {"server": attributes.get("server"), "path": str(path), "readOnly": True}}, {}
    if folder := get_mapping(spec, "hostPath") or get_mapping(spec, "local"):
        host_path = {"path": folder["path"], "type": "Directory"}
        return {"hostPath": host_path}, _get_volume_placement(origin, access, spec)
    raise CannotDrill(
        f"{origin.backup.plan} needs {description}, which a pod in another namespace cannot mount"
    )


def _get_volume_placement(origin: RestoreSource, access: StorageAccess, volume: JsonObject) -> JsonObject:
    if terms := get_mapping(volume, "nodeAffinity", "required"):
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
        return {**pods.get_node_constraints(access.spec), "affinity": affinity}
    backup_pods = origin.snapshot.derived(PodIndex).of.get(origin.backup.plan, ())
    newest_pod = max((origin.snapshot.get(pod) for pod in backup_pods), key=get_creation_time, default=None)
    node = get_mapping(newest_pod or {}, "spec").get("nodeName") or access.spec.get("nodeName")
    return pods.pin_to_node(access.spec, node or "")
