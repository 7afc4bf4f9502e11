"""The way to the store of a backup: the pod in which its tool works, without the source."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from clusterspec.drills import pods, scripts
from clusterspec.drills.model import CannotDrill, Origin
from clusterspec.drills.scripts import Call
from clusterspec.drills.site import Site
from clusterspec.findings.ref import Ref
from clusterspec.health.backups.model import CLAIM
from clusterspec.health.fields import Pods, containers, created, template
from clusterspec.jsonobjects import JsonObject, part, parts

GIVE_THE_COMMAND = "give the command that restores it in the scenario"


@dataclass(frozen=True, slots=True)
class Access:
    """How a tool reaches its store.

    Attributes:
        namespace: of the Secrets, ConfigMaps and claims that the spec names.
        spec: of a pod. Its volumes are not only settings if the store is a folder.
        container: the one in which the tool runs; it does not mount the source.
        call: of restic; None for another tool.
        folder: where the tool sees the source; "" if it does not mount it, and so stores a dump.
        sub_path: the folder of the claim that it has there, if that is not the whole claim.
        usual_host: the beginning of the host name in its snapshots, if the call names none.
        metadata: of the pod.
        confidential: further variables, whose values come from another namespace.
        init_container: its name as one, if a tool outside the pod fills the claim only while that runs.
        claim_annotations: which that tool needs on the claim of the copy.

    """

    namespace: str
    spec: JsonObject = field(repr=False)
    container: JsonObject = field(repr=False)
    call: Call | None = None
    folder: str = ""
    sub_path: str = ""
    usual_host: str = ""
    metadata: JsonObject = field(default_factory=dict[str, object], repr=False)
    confidential: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    init_container: str = ""
    claim_annotations: Mapping[str, str] = field(default_factory=dict[str, str])

    @property
    def literals(self) -> Mapping[str, str]:
        """The variables whose values stand in the spec."""
        return {env["name"]: env["value"] for env in parts(self.container, "env") if "value" in env}

    @property
    def stores(self) -> list[str]:
        """The folders in which it mounts a claim, a share or a folder of the node."""
        lasting = {
            volume["name"] for volume in parts(self.spec, "volumes") if not pods.settings_volume(volume)
        }
        return [
            mount["mountPath"] for mount in parts(self.container, "volumeMounts") if mount["name"] in lasting
        ]


def of_cron_job(site: Site, origin: Origin) -> Access:
    """Return the container that calls ``restic backup`` for this data, or else the last one."""
    plan = origin.backup.plan
    pod = template(site.live(plan, origin.snapshot))
    spec, metadata = pod["spec"], part(pod, "metadata")
    sources = {
        volume["name"]
        for volume in parts(spec, "volumes")
        if Ref(CLAIM, plan.namespace, part(volume, "persistentVolumeClaim").get("claimName", ""))
        in origin.data.claims
    }
    found: list[Access] = []
    for member in containers({"spec": spec}):
        mounts = parts(member, "volumeMounts")
        source = next((mount for mount in mounts if mount["name"] in sources), dict[str, str]())
        folder, part_of_claim = source.get("mountPath", ""), source.get("subPath", "")
        own = {
            **member,
            "env": [_with_namespace(env, plan.namespace) for env in parts(member, "env")],
            "volumeMounts": [
                mount
                for mount in mounts
                if mount["name"] not in sources
                and not (folder and mount["mountPath"].startswith(f"{folder}/"))
            ],
        }
        # An image may have the call in its own entry point.
        is_restic = "restic" in member["image"] or any(
            env["name"] == "RESTIC_REPOSITORY" for env in own["env"]
        )
        calls = _calls(site, plan.namespace, spec, member) or [Call() if is_restic else None]
        found += (
            Access(plan.namespace, spec, own, call, folder, part_of_claim, f"{plan.name}-", metadata)
            for call in calls
        )
    # One CronJob may back up several claims, each by a call of its own.
    return max(found, key=lambda access: (bool(access.call), _reads_source(access), bool(access.folder)))


def _with_namespace(env: JsonObject, namespace: str) -> JsonObject:
    is_namespace = part(env, "valueFrom", "fieldRef").get("fieldPath") == "metadata.namespace"
    return {"name": env["name"], "value": namespace} if is_namespace else env


def _reads_source(access: Access) -> bool:
    paths = (
        [PurePosixPath(scripts.pattern(path, access.literals)) for path in access.call.paths]
        if access.call
        else []
    )
    if not access.folder:
        return any("sql" in path.name or "dump" in path.name or path.name == "stdin" for path in paths)
    return any(
        path.is_relative_to(access.folder) or PurePosixPath(access.folder).is_relative_to(path)
        for path in paths
    )


def _calls(site: Site, namespace: str, spec: JsonObject, member: JsonObject) -> list[Call]:
    command: Sequence[str] = [*member.get("command", ()), *member.get("args", ())]
    mounted = {mount["name"] for mount in parts(member, "volumeMounts")}
    texts = [
        text
        for volume in parts(spec, "volumes")
        if volume["name"] in mounted and (name := part(volume, "configMap").get("name"))
        for key, text in part(site.get(Ref("ConfigMap", namespace, name)) or {}, "data").items()
        if key in " ".join(command) or len(part(volume, "configMap").get("items", ())) == 1
    ]
    return scripts.calls(command, texts, is_restic="command" not in member and "restic" in member["image"])


def volumes(site: Site, origin: Origin, access: Access) -> tuple[list[JsonObject], JsonObject]:
    """Return the volumes of the tool's container for another namespace, and the placement that they demand.

    Raises:
        CannotDrill: one of them can be mounted only in its own namespace.

    """
    mounted = {mount["name"] for mount in parts(access.container, "volumeMounts")}
    found: list[JsonObject] = []
    demanded: JsonObject = {}
    for volume in (volume for volume in parts(access.spec, "volumes") if volume["name"] in mounted):
        if settings := pods.settings_volume(volume):
            found.append(settings)
        elif "ephemeral" in volume or "cache" in volume["name"]:
            found.append({"name": volume["name"], "emptyDir": {}})
        else:
            source, nodes = _shared(site, origin, access, volume)
            found.append({"name": volume["name"], **source})
            demanded |= nodes
    return found, demanded


def _shared(site: Site, origin: Origin, access: Access, volume: JsonObject) -> tuple[JsonObject, JsonObject]:
    """A share or a folder of a node can be mounted without its claim."""
    spec, what = volume, f"its volume {volume['name']}"
    if name := part(volume, "persistentVolumeClaim").get("claimName"):
        claim = Ref(CLAIM, access.namespace, name)
        bound = Ref("PersistentVolume", "", part(site.get(claim) or {}, "spec").get("volumeName", ""))
        spec, what = part(site.get(bound) or {}, "spec") if bound.name else {}, str(claim)
    if share := part(spec, "nfs"):
        return {"nfs": {**share, "readOnly": True}}, {}
    if part(spec, "csi").get("driver") == "nfs.csi.k8s.io":
        attributes = {key.lower(): value for key, value in part(spec, "csi", "volumeAttributes").items()}
        path = PurePosixPath("/", attributes.get("share", ""), attributes.get("subdir", "").lstrip("/"))
        return {"nfs": {"server": attributes.get("server"), "path": str(path), "readOnly": True}}, {}
    if folder := part(spec, "hostPath") or part(spec, "local"):
        return {"hostPath": {"path": folder["path"], "type": "Directory"}}, _node_of(origin, access, spec)
    raise CannotDrill(f"{origin.backup.plan} needs {what}, which a pod in another namespace cannot mount")


def _node_of(origin: Origin, access: Access, volume: JsonObject) -> JsonObject:
    if terms := part(volume, "nodeAffinity", "required"):
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
        return {**pods.placement(access.spec), "affinity": affinity}
    runs = [origin.snapshot.get(pod) for pod in origin.snapshot.derived(Pods).of.get(origin.backup.plan, ())]
    node = part(max(runs, key=created, default={}), "spec").get("nodeName") or access.spec.get("nodeName")
    return pods.on_node(access.spec, node or "")
