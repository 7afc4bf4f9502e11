"""The pods that read a store: the backup's own container, idle, with copies of its credentials."""

from __future__ import annotations

import contextlib
from collections.abc import Generator
from functools import cached_property

from clusterspec.drills import access as accesses
from clusterspec.drills import claims, findings, pods
from clusterspec.drills.access import Access
from clusterspec.drills.model import CannotDrill, Files, Origin, Place
from clusterspec.drills.site import Shell, Site, is_running
from clusterspec.health.model import Ref
from clusterspec.health.reading import template
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.probes.outcomes import CannotObserve

RESTORED = "/clusterspec/restored"
_CONTAINER = "restorer"
_ANY_FILE = 'cd "$1" && find . -type f {} ! -path "./lost+found/*" | head -n 1'


class Workshop:
    """Starts the pods in which one backup is read."""

    def __init__(self, site: Site, origin: Origin, access: Access) -> None:
        self._site, self._origin, self._access = site, origin, access

    @cached_property
    def _application(self) -> JsonObject:
        """The spec of the pod that will need the claim."""
        users, snapshot = self._origin.applications, self._origin.snapshot
        return part(template(self._site.live(users[0], snapshot)), "spec") if users else {}

    @cached_property
    def _spec(self) -> JsonObject:
        access, site = self._access, self._site
        site.hide_variables(access.call.variables if access.call else {})
        volumes, demanded = accesses.volumes(site, self._origin, access)
        empty = {volume["name"] for volume in volumes if "emptyDir" in volume}
        mounts = [
            mount | {"readOnly": mount["name"] not in empty}
            for mount in parts(pods.container(access.container), "volumeMounts")
        ]
        if all(mount["mountPath"] != "/tmp" for mount in mounts):  # noqa: S108 - in the pod
            volumes.append({"name": "clusterspec-tmp", "emptyDir": {}})
            mounts.append({"name": "clusterspec-tmp", "mountPath": "/tmp"})  # noqa: S108
        kept = ("image", "imagePullPolicy", "env", "envFrom")
        container = {key: access.container[key] for key in kept if key in access.container}
        user = self._user()
        container |= {"name": _CONTAINER, "command": pods.IDLE, "volumeMounts": mounts}
        container["securityContext"] = {"allowPrivilegeEscalation": False} if user else pods.AS_ROOT
        node = next((site.nodes[user] for user in self._origin.applications if user in site.nodes), "")
        spec = {
            **(demanded or pods.on_node(self._application, node)),
            "containers": [container],
            "volumes": volumes,
            "securityContext": user,
            "imagePullSecrets": pods.pull_secrets(site, access.namespace, access.spec),
            "hostAliases": parts(access.spec, "hostAliases"),
            # The store may be a Service that the backup calls by its short name.
            "dnsConfig": {"searches": [f"{access.namespace}.svc.cluster.local"]},
        }
        return pods.with_own_settings(site, access.namespace, spec)

    @property
    def _image(self) -> JsonObject:
        container = self._access.container
        return {key: container[key] for key in ("image", "imagePullPolicy") if key in container}

    def _user(self) -> JsonObject:
        """The store may admit only the backup's own user, as a share or ssh does. Empty for root."""
        access = self._access
        context = {**part(access.spec, "securityContext"), **part(access.container, "securityContext")}
        kept = ("runAsUser", "runAsGroup", "fsGroup", "supplementalGroups")
        return {key: context[key] for key in kept if key in context} if context.get("runAsUser") else {}

    def _start(self, claim: str = "", folder: str = "", sub_path: str = "") -> Place:
        site, spec = self._site, self._spec
        container, volumes = {**spec["containers"][0]}, [*spec["volumes"]]
        if claim:
            mounts = [{"name": "clusterspec-claim", "mountPath": folder, "subPath": sub_path}]
            volumes.append({"name": "clusterspec-claim", "persistentVolumeClaim": {"claimName": claim}})
            if folder != RESTORED:
                mounts.insert(0, {"name": "clusterspec-tree", "mountPath": RESTORED})
                volumes.append({"name": "clusterspec-tree", "emptyDir": {}})
            container["volumeMounts"] = [*container["volumeMounts"], *mounts]
            if user := self._user():
                # A new volume belongs to root, and restic sets the mode of each folder on the way to it.
                command = ["sh", "-c", f"chown -R {user['runAsUser']} {RESTORED}; true"]
                owner = {
                    "name": "owner",
                    "command": command,
                    "volumeMounts": mounts,
                    "securityContext": pods.AS_ROOT,
                }
                spec = {**spec, "initContainers": [{**self._image, **owner}]}
        name = site.new_name("restorer")
        pods.create(site, name, "restorer", {**spec, "containers": [container], "volumes": volumes})
        obstacle = site.wait_for_pod(name, is_running(_CONTAINER), "the restoring pod runs", "volume_mounted")
        # From here on, deleting the namespace is enough, whoever does it.
        site.scratch.discard_volumes()
        if not obstacle:
            return Place(name, _CONTAINER)
        if any(
            part(status, "state", "terminated")
            for status in parts(site.pod(name), "status", "containerStatuses")
        ):
            raise CannotDrill(f"no shell runs in the image {container['image']}: {obstacle}")
        why = f"the pod for the restore does not start: {obstacle}"
        if (
            claim
            and part(site.get(Ref("PersistentVolumeClaim", site.namespace, claim)) or {}, "status").get(
                "phase"
            )
            != "Bound"
        ):
            why = f"the claim for the copy gets no volume: {obstacle}"
        raise CannotObserve("the backup", "the drill's namespace", f"{why}\n{site.warnings()}".strip())

    @contextlib.contextmanager
    def without_claim(self) -> Generator[Shell]:
        """Provide a shell in which the store can be looked at, before any volume is made."""
        place = self._start()
        yield self._site.shell(place)
        self._site.scratch.delete("Pod", place.pod)

    @contextlib.contextmanager
    def with_source(self, folder: str) -> Generator[Shell]:
        """Provide a shell that can write the source itself; the site must be that of its namespace."""
        place = self._start(self._origin.data.ref.name, folder, self._access.sub_path)
        yield self._site.shell(place)
        self._site.remove_pod(place.pod)

    def with_claim(
        self, needed_bytes: int, folder: str = RESTORED, sub_path: str = "", size_bytes: int = 0
    ) -> tuple[Files, Shell]:
        """Return a new claim with room for so many bytes, and a shell that has it in ``folder``.

        Raises:
            Found: there is no room.
            CannotDrill: no empty volume is to be had.

        """
        site, origin = self._site, self._origin
        source = part(origin.snapshot.get(origin.data.claims[0]), "spec")
        class_name = claims.storage_class(site, source.get("storageClassName", ""))
        claim = claims.create(site, class_name, size_bytes or claims.size_for(needed_bytes))
        place = self._start(claim, folder, sub_path)
        shell = site.shell(place)
        if shell(_ANY_FILE.format(""), folder).stdout:
            raise CannotDrill(f"a new volume of the StorageClass {class_name} has files already")
        claims.require_room(shell, folder, class_name, needed_bytes)
        tools = {"containers": [self._image], "imagePullSecrets": self._spec["imagePullSecrets"]}
        owner = self._user().get("runAsUser", 0)
        node = str(part(site.pod(place.pod), "spec").get("nodeName", ""))
        site.nodes |= dict.fromkeys(origin.applications, node)
        return Files(claim, place, folder, tools, pods.on_node(self._spec, node), sub_path, owner), shell

    def require_data(self, files: Files, what: str) -> None:
        """Raise Found unless a restored file has content: a tool may report a restore of nothing as a success."""
        if not self._site.shell(files.reader)(_ANY_FILE.format("-size +0"), files.folder).stdout:
            message = f"{what} has no file with content"
            raise findings.failed(self._origin.backup.plan, findings.BACKUP_EMPTY, message)
