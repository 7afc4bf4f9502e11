"""Starts a copy of a workload on restored PVCs for a restore test, without access to production data.

Two helper containers are added to the pod. The gate is an init container that delays the application until a
NetworkPolicy has isolated the pod. The reader gives the test a shell on the restored files, and runs the disk watchdog.
`start` creates the pod, deletes the restore pods that still mount its PVCs, isolates the pod while the gate is closed,
opens the gate, and waits until the application is ready.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from clusterspec.check.health.backups.model import PVC_KIND
from clusterspec.check.health.fields import get_pod_template, is_ready
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.journeys.restores import isolation, pods, rules, watch
from clusterspec.journeys.restores.model import ContainerRef, DiskWatchdog, RestoredFiles
from clusterspec.journeys.restores.site import RestoreNamespace, Shell, find_broken_container, is_running
from clusterspec.probes.waiting import Timeouts

READER_CONTAINER, _GATE = "clusterspec-reader", "clusterspec-gate"
_GATE_OPEN_FILE = "/clusterspec/gate/open"
_STAYS_UP_SECONDS = 3.0
"""Minimum uptime of a container without a readiness probe, which is reported ready as soon as it starts."""
_MIN_SIDECAR_MINOR_VERSION = 29


@dataclass(frozen=True, slots=True)
class RestoredApplication:
    """A workload running on restored data.

    Attributes:
        workload: The production workload that was copied.
        pod: The name of the pod in the test namespace.
        container: The first container that mounts a restored PVC.
        port: The first declared container port, or 0 if there is none.
        names: The Service hostnames of the production workload.
        is_isolated: Whether the NetworkPolicy was verified to block the pod's traffic.

    """

    workload: Ref
    pod: str
    container: str
    address: str
    port: int
    names: tuple[str, ...]
    is_isolated: bool

    def __str__(self) -> str:
        isolation_note = (
            "isolated by a NetworkPolicy"
            if self.is_isolated
            else "not isolated, as drills.without_isolation allows"
        )
        return f"a copy of {self.workload} is ready; {isolation_note}"


def get_mount_path(files: RestoredFiles) -> str:
    """Return the additional mount path of a restored PVC in an application's pod."""
    return f"/clusterspec/{files.claim}"


def map_volumes_to_pvcs(workload: Ref, item: JsonObject, known: Sequence[Ref]) -> dict[str, Ref]:
    """Map a workload's volume names to their PVCs, for the PVCs in `known`. `item` is the workload's manifest."""
    pvc_by_volume = {
        volume["name"]: Ref(
            PVC_KIND, workload.namespace, get_mapping(volume, "persistentVolumeClaim").get("claimName", "")
        )
        for volume in get_list(get_pod_template(item), "spec", "volumes")
    }
    for pvc_template in get_list(item, "spec", "volumeClaimTemplates"):
        name = pvc_template["metadata"]["name"]
        for pvc in known:
            stem, _, ordinal = pvc.name.rpartition("-")
            has_generated_name = stem == f"{name}-{workload.name}" and ordinal.isdigit()
            if has_generated_name and pvc.namespace == workload.namespace:
                pvc_by_volume[name] = pvc
    return {name: pvc for name, pvc in pvc_by_volume.items() if pvc in known}


def resolve_path_in_pvc(workload: Ref, item: JsonObject, claim: Ref, path: str) -> PurePosixPath | None:
    """Convert a container path to a path within a PVC; return None if it is outside the PVC."""
    volumes, container_path = map_volumes_to_pvcs(workload, item, [claim]), PurePosixPath(path)
    mounts = [
        mount
        for container in get_list(get_pod_template(item), "spec", "containers")
        for mount in get_list(container, "volumeMounts")
        if mount["name"] in volumes and container_path.is_relative_to(mount["mountPath"])
    ]
    if not mounts:
        return None
    mount = max(mounts, key=lambda mount: len(mount["mountPath"]))
    return PurePosixPath(mount.get("subPath", ""), container_path.relative_to(mount["mountPath"]))


def build_pod_spec(item: JsonObject, claims: Mapping[str, str], *, initialised: bool = True) -> JsonObject:
    """Build the pod spec for a copy of a workload, whose manifest is `item`.

    `claims` maps volume names to restored PVCs; other data volumes become emptyDirs. Containers that mount no restored
    PVC, such as tunnels and exporters, only serve production and are dropped. `initialised` keeps the init containers.
    """
    production_spec = get_pod_template(item)["spec"]

    def has_data(container: JsonObject) -> bool:
        return any(mount["name"] in claims for mount in get_list(container, "volumeMounts"))

    main_containers = list(filter(has_data, production_spec["containers"])) or production_spec["containers"]
    init_containers = [
        container
        for container in get_list(production_spec, "initContainers")
        if initialised and "restartPolicy" not in container
    ]
    config_volumes = {
        volume["name"]: pods.copy_config_volume(volume) for volume in get_list(production_spec, "volumes")
    }
    mounted = {
        mount["name"]
        for container in (*init_containers, *main_containers)
        for mount in get_list(container, "volumeMounts")
    }
    read_only = {
        volume["name"]
        for volume in get_list(production_spec, "volumes")
        if get_mapping(volume, "persistentVolumeClaim").get("readOnly")
    }

    def copy_container(container: JsonObject) -> JsonObject:
        container_copy = pods.sanitize_container(container)
        # The volume stays writable so that the disk watchdog can empty it.
        for mount in get_list(container_copy, "volumeMounts"):
            if mount["name"] in read_only:
                mount["readOnly"] = True
        return container_copy

    def build_volume(name: str) -> JsonObject:
        if name in claims:
            return {"name": name, "persistentVolumeClaim": {"claimName": claims[name]}}
        return config_volumes.get(name) or {"name": name, "emptyDir": {}}

    return {
        **pods.get_sandbox_fields(production_spec),
        "initContainers": [copy_container(container) for container in init_containers],
        "containers": [copy_container(container) for container in main_containers],
        "volumes": [build_volume(name) for name in sorted(mounted)],
        # Without DNS, the copy cannot reach anything by hostname even if the network is open.
        "dnsPolicy": "None",
        "dnsConfig": {"nameservers": ["127.0.0.1"]},
    }


def start(
    site: RestoreNamespace,
    snapshot: Snapshot,
    workload: Ref,
    *,
    claims: Mapping[Ref, str],
    files: Sequence[RestoredFiles],
    tools: RestoredFiles,
    others: Sequence[RestoredApplication],
    initialised: bool = True,
    dedicated: Collection[str] = (),
) -> RestoredApplication:
    """Start a copy of a production workload, and wait until it is ready.

    `claims` maps each production PVC to the name of its replacement, and `dedicated` names the replacements that have
    their own file system. `files` are mounted additionally at `get_mount_path`. The helper containers use the restore
    image of `tools`, which has a shell. The copy may connect to `others`. `initialised` runs the init containers.

    Raises:
        Found: the pod does not become ready.
        CannotDrill: the pod cannot be isolated.

    """
    manifest = site.live(workload, snapshot)
    template = get_pod_template(manifest)
    production_spec = template["spec"]
    pvc_by_volume = {
        name: claims[pvc] for name, pvc in map_volumes_to_pvcs(workload, manifest, [*claims]).items()
    }
    spec = build_pod_spec(manifest, pvc_by_volume, initialised=initialised)
    spec["imagePullSecrets"] = pods.list_pull_secrets(site, workload.namespace, production_spec)
    spec = pods.copy_referenced_config(site, workload.namespace, spec)
    main_container = spec["containers"][0]
    unchanged_names = {
        container["name"]: container["name"] for container in (*spec["initContainers"], *spec["containers"])
    }
    _add_helper_containers(spec, files, tools, dedicated, has_sidecars=_supports_native_sidecars(snapshot))
    spec |= tools.placement if files else pods.get_node_constraints(production_spec)
    spec["hostAliases"] = [{"ip": other.address, "hostnames": other.names} for other in others if other.names]
    name = site.new_name("copy")
    pods.create(site, name, "copy", spec, pods.get_security_annotations(template, unchanged_names))
    site.watches.append(
        DiskWatchdog(ContainerRef(name, READER_CONTAINER), Ref("StorageClass", "", tools.class_name))
    )
    for restored in files:
        # Delete the restore pod, but never an earlier application. Some drivers attach a volume to one pod only.
        if restored.reader.container != READER_CONTAINER:
            watch.disarm_and_delete_pod(site, restored.reader)

    problem = site.wait_for_pod(name, is_running(_GATE), "its pod starts", "volume_mounted")
    _require_started(site, workload, name, problem)
    site.scratch.discard_volumes()

    is_isolated = isolation.isolate(site, ContainerRef(name, _GATE), workload)
    _open_gate(site.shell(ContainerRef(name, _GATE)), files, pods.get_run_as_user(spec, main_container))
    min_ready_seconds = 0.0 if "readinessProbe" in main_container else _STAYS_UP_SECONDS
    timeouts = Timeouts(site.inventory.timeouts["restored"].within, hold=min_ready_seconds)
    problem = site.wait_for_pod(name, is_ready, f"the copy of {workload} is ready", timeouts)
    _require_started(site, workload, name, problem)
    ports = [
        port["containerPort"] for container in spec["containers"] for port in get_list(container, "ports")
    ]
    address = get_mapping(site.pod(name), "status").get("podIP", "")
    names = tuple(list_service_hostnames(snapshot, workload.namespace, labels_of(template)))
    port = ports[0] if ports else 0
    return RestoredApplication(workload, name, main_container["name"], address, port, names, is_isolated)


def _open_gate(gate: Shell, files: Sequence[RestoredFiles], user: int | None) -> None:
    """Give the application's user the files whose ownership the restore lost, then let the application start."""
    for restored in files:
        if restored.owner and user not in {None, restored.owner}:
            gate('chown -R "$1" "$2"', str(user), get_mount_path(restored))
    # Delay opening the gate: the container then exits, which would interrupt this exec call.
    gate('(sleep 0.3; touch "$1") >/dev/null 2>&1 &', _GATE_OPEN_FILE)


def _supports_native_sidecars(snapshot: Snapshot) -> bool:
    for node in snapshot.of("Node").values():
        match = re.match(r"v1\.(\d+)", str(get_mapping(node, "status", "nodeInfo").get("kubeletVersion")))
        if match and int(match[1]) < _MIN_SIDECAR_MINOR_VERSION:
            return False
    return True


def _add_helper_containers(
    spec: JsonObject,
    files: Sequence[RestoredFiles],
    tools: RestoredFiles,
    dedicated: Collection[str],
    *,
    has_sidecars: bool,
) -> None:
    """Add an init container that blocks startup until the pod is isolated, and the watchdog, which also reads files."""
    base_container = tools.tools["containers"][0]  # the restore image, without credentials
    volume_by_pvc = {
        get_mapping(volume, "persistentVolumeClaim").get("claimName"): volume["name"]
        for volume in spec["volumes"]
    }
    mounts: list[JsonObject] = []
    for number, restored in enumerate(files):
        volume = volume_by_pvc.get(restored.claim, f"clusterspec-files-{number}")
        mounts.append({"name": volume, "mountPath": get_mount_path(restored), "subPath": restored.sub_path})
        if restored.claim not in volume_by_pvc:
            # This PVC holds a dump, which the client in the server's container must read.
            spec["volumes"].append({"name": volume, "persistentVolumeClaim": {"claimName": restored.claim}})
            spec["containers"][0].setdefault("volumeMounts", []).append(mounts[-1])
    gate = {
        **base_container,
        "name": _GATE,
        "command": ["sh", "-c", f"trap 'exit 1' TERM; until [ -e {_GATE_OPEN_FILE} ]; do sleep 0.2; done"],
        "volumeMounts": [*mounts, {"name": _GATE, "mountPath": str(PurePosixPath(_GATE_OPEN_FILE).parent)}],
        "securityContext": pods.ROOT_SECURITY_CONTEXT,
    }
    reader: JsonObject = {
        **base_container,
        "name": READER_CONTAINER,
        "volumeMounts": mounts,
        "securityContext": pods.ROOT_SECURITY_CONTEXT,
    }
    watch.add_watchdog(spec, reader, dedicated, armed=True)
    spec["initContainers"].insert(0, gate)
    spec["volumes"].append({"name": _GATE, "emptyDir": {}})
    if has_sidecars:
        # A native sidecar starts before all application containers and stops after them.
        spec["initContainers"].insert(0, {**reader, "restartPolicy": "Always"})
    else:
        spec["containers"].append(reader)
    spec["imagePullSecrets"] += tools.tools["imagePullSecrets"]


def _require_started(site: RestoreNamespace, workload: Ref, name: str, problem: str) -> None:
    if not problem:
        return
    pod = site.pod(name)
    unready = (status for status in list_container_statuses(pod) if not status.get("ready"))
    status = find_broken_container(pod) or next(unready, None)
    log = site.log(ContainerRef(name, status["name"])) if status else ""
    message = f"the application does not start on the restored data: {problem}"
    raise rules.build_failure(workload, rules.NOT_STARTING_ON_COPY, message, log or site.warnings())


def list_service_hostnames(
    snapshot: Snapshot, namespace: str, pod_labels: Mapping[str, str]
) -> Iterator[str]:
    """Yield the host names of the Services that select pods with these labels."""
    for service, item in snapshot.of("Service", namespace).items():
        if (selector := get_mapping(item, "spec", "selector")) and selector.items() <= pod_labels.items():
            suffixes = ("", f".{namespace}", f".{namespace}.svc", f".{namespace}.svc.cluster.local")
            yield from (f"{service.name}{ending}" for ending in suffixes)
