"""Starts the pods in which a restore test reads backup storage.

Each pod uses the image and a copy of the credentials of the container that made the backup. The pod stays idle, and the
test executes commands in it. `RestorePods.without_claim` only inspects the storage, `RestorePods.with_claim` also
mounts a new PVC to restore into, and `RestorePods.with_source` mounts the production PVC for an in-place restore.
"""

import contextlib
from collections.abc import Generator
from functools import cached_property

from clusterspec.check.health.fields import get_pod_template
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.journeys.restores import access as accesses
from clusterspec.journeys.restores import claims, pods, rules, watch
from clusterspec.journeys.restores.access import StorageAccess
from clusterspec.journeys.restores.model import (
    CannotDrill,
    ContainerRef,
    DiskWatchdog,
    RestoredFiles,
    RestoreSource,
)
from clusterspec.journeys.restores.site import RestoreNamespace, Shell, is_running
from clusterspec.probes.outcomes import CannotObserve

RESTORE_DIR = "/clusterspec/restored"
_CONTAINER = "restorer"
_PVC_VOLUME_NAME = "clusterspec-claim"
_PVC_ROOT_PATH = f"{watch.WATCHED_VOLUMES_DIR}/{_PVC_VOLUME_NAME}"
_USER_FIELDS = ("runAsUser", "runAsGroup", "runAsNonRoot", "fsGroup", "supplementalGroups")
_FIND_FIRST_FILE_SCRIPT = 'cd "$1" && find . -type f {} ! -path "./lost+found/*" | head -n 1'
"""Prints the first file below $1. "{}" is a `str.format` field for further `find` conditions."""


class RestorePods:
    """Starts the pods in which one backup is read."""

    def __init__(
        self,
        site: RestoreNamespace,
        origin: RestoreSource,
        access: StorageAccess,
        placement: JsonObject | None = None,
    ) -> None:
        """`placement` overrides the scheduling constraints, which default to those of the data's application."""
        self._site, self._origin, self._access, self._placement = site, origin, access, placement
        self._user_of_image: int | None = None

    @cached_property
    def _application_spec(self) -> JsonObject:
        """The pod spec of the application that will use the restored PVC."""
        workloads, snapshot = self._origin.applications, self._origin.snapshot
        if not workloads:
            return {}
        return get_mapping(get_pod_template(self._site.live(workloads[0], snapshot)), "spec")

    @cached_property
    def _base_spec(self) -> JsonObject:
        """The base spec of the restore pods, derived from the backup tool's pod spec."""
        access, site = self._access, self._site
        site.hide_variables(access.call.variables if access.call else {})
        volumes, required_placement = accesses.adapt_volumes(site, self._origin, access)
        original = pods.sanitize_container(access.container)
        empty_dir_names = {volume["name"] for volume in volumes if "emptyDir" in volume}
        mounts = [
            mount | {"readOnly": mount["name"] not in empty_dir_names or mount.get("readOnly", False)}
            for mount in get_list(original, "volumeMounts")
        ]
        if all(mount["mountPath"] != "/tmp" for mount in mounts):  # noqa: S108 - in the pod
            volumes.append({"name": "clusterspec-tmp", "emptyDir": {}})
            mounts.append({"name": "clusterspec-tmp", "mountPath": "/tmp"})  # noqa: S108
        security_settings = pods.get_sandbox_fields(access.spec)
        copied_fields = ("image", "imagePullPolicy", "env", "envFrom", "resources", "securityContext")
        container = {key: original[key] for key in copied_fields if key in original}
        container |= {"name": _CONTAINER, "command": pods.IDLE_COMMAND, "volumeMounts": mounts}
        container["securityContext"]["allowPrivilegeEscalation"] = False
        if self._is_root:
            container["securityContext"] |= pods.ROOT_SECURITY_CONTEXT
            context = security_settings["securityContext"]
            security_settings["securityContext"] = {
                key: context[key] for key in context if key not in _USER_FIELDS
            }
        node = next(
            (site.nodes[workload] for workload in self._origin.applications if workload in site.nodes), ""
        )
        spec = {
            **security_settings,
            **(required_placement or self._placement or pods.pin_to_node(self._application_spec, node)),
            "containers": [container],
            "volumes": volumes,
            "imagePullSecrets": pods.list_pull_secrets(site, access.namespace, access.spec),
            "hostAliases": get_list(access.spec, "hostAliases"),
            # The backup storage may be a Service that the backup tool addresses by its short name.
            "dnsConfig": {"searches": [f"{access.namespace}.svc.cluster.local"]},
        }
        spec = pods.copy_referenced_config(site, access.namespace, spec)
        spec["containers"][0].setdefault("env", []).extend(site.variables(access.confidential))
        return spec

    @property
    def _image(self) -> JsonObject:
        container = self._access.container
        return {key: container[key] for key in ("image", "imagePullPolicy") if key in container}

    @property
    def _security_context(self) -> JsonObject:
        """The effective securityContext of the backup tool's container."""
        access = self._access
        return {
            **get_mapping(access.spec, "securityContext"),
            **get_mapping(access.container, "securityContext"),
        }

    @property
    def _is_root(self) -> bool:
        """Whether to restore as root.

        If the backup runs as a non-root user, so does the restore, because NFS or SSH storage may accept only
        that user.
        """
        return not self._security_context.get("runAsUser", self._security_context.get("runAsNonRoot"))

    def _get_restore_uid(self) -> int:
        """Return the UID for the restore. If the backup only sets `runAsNonRoot`, use the image's user."""
        if self._is_root or "runAsUser" in self._security_context:
            return self._security_context.get("runAsUser", 0)
        if self._user_of_image is None:
            with self.without_claim() as shell:
                process = shell("id -u")
            if not process.stdout.strip().isdigit():
                raise CannotObserve("the user of the backup's image", "the restore test's pod", str(process))
            self._user_of_image = int(process.stdout)
        return self._user_of_image

    def _start_pod(
        self, pvc_name: str = "", folder: str = "", sub_path: str = "", *, watchdog: bool = False
    ) -> ContainerRef:
        """Start a restore pod. If a PVC is given, its `sub_path` is mounted at `folder`.

        Set `watchdog` only for a temporary PVC, because the disk watchdog empties it (see `watch.py`).
        """
        site, spec = self._site, self._base_spec
        container = {**spec["containers"][0]}
        spec = {**spec, "containers": [container], "volumes": [*spec["volumes"]]}
        if pvc_name:
            self._mount_pvc(spec, pvc_name, folder, sub_path)
        if watchdog:
            watch.add_watchdog(spec, container, armed=False)
        if self._access.init_container:
            # The init container runs until the pod is deleted, so the mandatory main container never starts.
            container["name"] = self._access.init_container
            spec["initContainers"] = [*get_list(spec, "initContainers"), container]
            spec["containers"] = [{**self._image, "name": _CONTAINER, "command": ["true"]}]

        name, renamed = site.new_name("restorer"), {self._access.container.get("name", ""): _CONTAINER}
        annotations = pods.get_security_annotations({"metadata": self._access.metadata}, renamed)
        pods.create(site, name, "restorer", spec, annotations)
        self._await_container(name, container, pvc_name)
        return ContainerRef(name, container["name"])

    def _mount_pvc(self, spec: JsonObject, pvc_name: str, folder: str, sub_path: str) -> None:
        mounts = [{"name": _PVC_VOLUME_NAME, "mountPath": folder, "subPath": sub_path}]
        spec["volumes"].append({"name": _PVC_VOLUME_NAME, "persistentVolumeClaim": {"claimName": pvc_name}})
        # restic also writes the directories above the PVC's mount path, so they need a writable volume.
        if folder != RESTORE_DIR:
            mounts.insert(0, {"name": "clusterspec-tree", "mountPath": RESTORE_DIR})
            spec["volumes"].append({"name": "clusterspec-tree", "emptyDir": {}})
        container = spec["containers"][0]
        container["volumeMounts"] = [*container["volumeMounts"], *mounts]
        if uid := self._get_restore_uid():
            # A new volume belongs to root, but restic must be able to set the mode of each parent folder.
            chown_container = {
                "name": "owner",
                "command": ["sh", "-c", f"chown -R {uid} {RESTORE_DIR}; true"],
                "volumeMounts": mounts,
                "securityContext": pods.ROOT_SECURITY_CONTEXT,
            }
            spec["initContainers"] = [{**self._image, **chown_container}]

    def _await_container(self, pod: str, container: JsonObject, pvc_name: str) -> None:
        site, name = self._site, container["name"]
        problem = site.wait_for_pod(pod, is_running(name), "the restore pod is running", "volume_mounted")
        # After this call, deleting the namespace also deletes the volumes, even if another process does it.
        site.scratch.discard_volumes()
        if not problem:
            return
        for status in list_container_statuses(site.pod(pod)):
            if status["name"] == name and get_mapping(status, "state", "terminated"):
                raise CannotDrill(f"cannot start a shell in the image {container['image']}: {problem}")
        reason = f"the pod for the restore does not start: {problem}"
        if pvc_name:
            pvc = site.get(Ref("PersistentVolumeClaim", site.namespace, pvc_name)) or {}
            if get_mapping(pvc, "status").get("phase") != "Bound":
                reason = f"the PVC for the restore is not bound: {problem}"
        raise CannotObserve(
            "the backup", "the restore test's namespace", f"{reason}\n{site.warnings()}".strip()
        )

    @contextlib.contextmanager
    def without_claim(self) -> Generator[Shell]:
        """Provide a shell for inspecting backup storage before any volume is created."""
        place = self._start_pod()
        yield self._site.shell(place)
        self._site.scratch.delete("Pod", place.pod)

    @contextlib.contextmanager
    def with_source(self, folder: str) -> Generator[Shell]:
        """Provide a shell with write access to the source PVC. The `site` must be in the PVC's namespace."""
        place = self._start_pod(self._origin.data.ref.name, folder, self._access.sub_path)
        yield self._site.shell(place)
        self._site.remove_pod(place.pod)

    def with_claim(
        self,
        needed_bytes: int,
        folder: str = RESTORE_DIR,
        sub_path: str = "",
        size_bytes: int = 0,
        *,
        is_assumed: bool = False,
    ) -> tuple[RestoredFiles, Shell]:
        """Create a PVC with enough free space, and return it with a shell in a pod that mounts the PVC.

        The PVC's `sub_path` ("" for the whole PVC) is mounted at `folder`. `size_bytes` is the size to request; 0
        derives it from `needed_bytes`. `is_assumed` means that `needed_bytes` is the source PVC's capacity rather than
        a measured size.

        Raises:
            Found: There is not enough free space, which fails the test.
            CannotDrill: No empty volume is available, so the backup cannot be tested.

        """
        site, origin = self._site, self._origin
        source = get_mapping(origin.snapshot.get(origin.data.claims[0]), "spec")
        class_name = claims.choose_storage_class(site, source.get("storageClassName", ""))
        size_bytes = size_bytes or claims.compute_pvc_size(needed_bytes)
        pvc_name = claims.create_pvc(site, class_name, size_bytes, self._access.claim_annotations)
        place = self._start_pod(pvc_name, folder, sub_path, watchdog=True)
        shell = site.shell(place)
        if (files := shell(_FIND_FIRST_FILE_SCRIPT.format(""), _PVC_ROOT_PATH)).stdout:
            raise CannotDrill(
                f"a new volume of the StorageClass {class_name} has files already, so restoring into it is unsafe"
            )
        if files.returncode or "not found" in files.stderr:
            raise CannotDrill(
                f"the image {self._image['image']} cannot list a volume: {files.stderr.strip()}"
            )
        has_own_file_system = claims.is_dedicated(shell, _PVC_ROOT_PATH, size_bytes)
        note = "; that is the size of the source PVC, whose files were not measured" if is_assumed else ""
        if not (has_own_file_system and is_assumed):
            claims.require_free_space(
                shell, folder, class_name, needed_bytes, dedicated=has_own_file_system, note=note
            )
        # The watchdog deletes files, so it is armed only now that the volume is known to be empty.
        watchdog = DiskWatchdog(place, Ref("StorageClass", "", class_name))
        watch.arm_watchdog(site, watchdog, dedicated=[_PVC_ROOT_PATH] if has_own_file_system else [])
        helper_pod_spec = {
            "containers": [self._image],
            "imagePullSecrets": self._base_spec["imagePullSecrets"],
        }
        node = str(get_mapping(site.pod(place.pod), "spec").get("nodeName", ""))
        site.nodes |= dict.fromkeys(origin.applications, node)
        return RestoredFiles(
            claim=pvc_name,
            reader=place,
            folder=folder,
            tools=helper_pod_spec,
            placement=pods.pin_to_node(self._base_spec, node),
            sub_path=sub_path,
            owner=self._get_restore_uid(),
            class_name=class_name,
            is_dedicated=has_own_file_system,
        ), shell

    def require_data(self, files: RestoredFiles, what: str) -> None:
        """Fail the test (raise `Found`) unless at least one restored file is not empty.

        A backup tool may report success although it restored nothing. `what` names the backup in the error
        message.
        """
        shell = self._site.shell(files.reader)
        if not shell(_FIND_FIRST_FILE_SCRIPT.format("-size +0"), files.folder).stdout:
            message = f"{what} contains no files, or only empty files"
            raise rules.build_failure(self._origin.backup.plan, rules.BACKUP_EMPTY, message)
