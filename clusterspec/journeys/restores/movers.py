"""Reconstructs the pod in which VolSync runs restic (its "mover"), so that a restore test can read backups.

Mover pods exist only while a backup runs, so their configuration (`StorageAccess`) is derived from the
ReplicationSource and the operator's Deployment.

Source: backube/volsync, internal/controller/mover/restic/mover.go and mover-restic/entry.sh.
"""

from collections.abc import Iterator

from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.journeys.restores.access import RESTORE_COMMAND_ADVICE, StorageAccess
from clusterspec.journeys.restores.k8up import derive_k8up_access
from clusterspec.journeys.restores.model import CannotDrill, RestoreSource
from clusterspec.journeys.restores.scripts import ResticCall
from clusterspec.journeys.restores.site import RestoreNamespace

_GOOGLE_CREDENTIALS_VARIABLE = "GOOGLE_APPLICATION_CREDENTIALS"


def derive_volsync_access(site: RestoreNamespace, origin: RestoreSource) -> StorageAccess:
    """Return the storage access of a ReplicationSource. Raises CannotDrill unless it uses the restic mover."""
    replication_source = origin.backup.plan
    mover = get_mapping(site.live(replication_source, origin.snapshot), "spec", "restic")
    if not mover:
        raise CannotDrill(f"{replication_source} does not use the restic mover: {RESTORE_COMMAND_ADVICE}")
    secret, custom_ca = mover.get("repository", ""), get_mapping(mover, "customCA")
    volumes_by_path = {
        f"/mnt/{volume['mountPath']}": get_mapping(volume, "volumeSource")
        for volume in get_list(mover, "moverVolumes")
    }
    env: list[JsonObject] = []
    repository_secret = site.get(Ref("Secret", replication_source.namespace, secret)) or {}
    if _GOOGLE_CREDENTIALS_VARIABLE in get_mapping(repository_secret, "data"):
        items = [{"key": _GOOGLE_CREDENTIALS_VARIABLE, "path": "gcs.json"}]
        volumes_by_path["/credentials"] = {"secret": {"secretName": secret, "items": items}}
        env.append({"name": _GOOGLE_CREDENTIALS_VARIABLE, "value": "/credentials/gcs.json"})
    if custom_ca.get("key"):
        items = [{"key": custom_ca["key"], "path": "ca.crt"}]
        volumes_by_path["/customCA"] = (
            {"secret": {"secretName": custom_ca["secretName"], "items": items}}
            if custom_ca.get("secretName")
            else {"configMap": {"name": custom_ca.get("configMapName"), "items": items}}
        )
    container = {
        "image": _find_mover_image(site, origin),
        "env": env,
        "envFrom": [{"secretRef": {"name": secret}}],
        "volumeMounts": [
            {"name": f"mover-{number}", "mountPath": path} for number, path in enumerate(volumes_by_path)
        ],
    }
    spec = {
        "securityContext": get_mapping(mover, "moverSecurityContext"),
        "volumes": [
            {"name": f"mover-{number}", **source} for number, source in enumerate(volumes_by_path.values())
        ],
    }
    connection = ("--cacert", "/customCA/ca.crt") if "/customCA" in volumes_by_path else ()
    call = ResticCall(connection=connection, host="volsync", paths=(".",))
    return StorageAccess(replication_source.namespace, spec, container, call, folder="/data")


ACCESS_BUILDERS = {"VolSync": derive_volsync_access, "K8up": derive_k8up_access}


def _find_mover_image(site: RestoreNamespace, origin: RestoreSource) -> str:
    """Return the restic image that the VolSync operator is configured to use for mover pods."""
    for ref, item in origin.snapshot.of("Deployment").items():
        images = [str(container.get("image")) for container in get_containers(get_pod_template(item))]
        if not any("volsync" in image for image in images):
            continue
        containers = get_containers(get_pod_template(site.live(ref, origin.snapshot)))
        mover_images = (image for container in containers for image in _list_configured_images(container))
        if image := next(mover_images, ""):
            return image
    raise CannotDrill(f"no VolSync Deployment specifies the restic image: {RESTORE_COMMAND_ADVICE}")


def _list_configured_images(container: JsonObject) -> Iterator[str]:
    args: list[str] = container.get("args", [])
    yield from (arg.partition("=")[2] for arg in args if arg.startswith("--restic-container-image="))
    variables = (env for env in get_list(container, "env") if env["name"] == "RELATED_IMAGE_RESTIC_CONTAINER")
    yield from (env["value"] for env in variables if env.get("value"))
