"""The pods in which operators run restic. They exist only during a run, so they are rebuilt from the objects.

Source: backube/volsync, internal/controller/mover/restic/mover.go and mover-restic/entry.sh.
"""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.drills.access import GIVE_THE_COMMAND, Access
from clusterspec.drills.k8up import of_k8up
from clusterspec.drills.model import CannotDrill, Origin
from clusterspec.drills.scripts import Call
from clusterspec.drills.site import Site
from clusterspec.findings.ref import Ref
from clusterspec.health.fields import containers, template
from clusterspec.jsonobjects import JsonObject, part, parts

_GOOGLE = "GOOGLE_APPLICATION_CREDENTIALS"


def of_volsync(site: Site, origin: Origin) -> Access:
    """Return the storage access of a ReplicationSource. Raises CannotDrill unless it uses the restic mover."""
    plan = origin.backup.plan
    mover = part(site.live(plan, origin.snapshot), "spec", "restic")
    if not mover:
        raise CannotDrill(f"{plan} does not use the restic mover: {GIVE_THE_COMMAND}")
    secret, authority = mover.get("repository", ""), part(mover, "customCA")
    files = {
        f"/mnt/{volume['mountPath']}": part(volume, "volumeSource") for volume in parts(mover, "moverVolumes")
    }
    env: list[JsonObject] = []
    if _GOOGLE in part(site.get(Ref("Secret", plan.namespace, secret)) or {}, "data"):
        files["/credentials"] = {
            "secret": {"secretName": secret, "items": [{"key": _GOOGLE, "path": "gcs.json"}]}
        }
        env.append({"name": _GOOGLE, "value": "/credentials/gcs.json"})
    if authority.get("key"):
        items = [{"key": authority["key"], "path": "ca.crt"}]
        files["/customCA"] = (
            {"secret": {"secretName": authority["secretName"], "items": items}}
            if authority.get("secretName")
            else {"configMap": {"name": authority.get("configMapName"), "items": items}}
        )
    container = {
        "image": _image(site, origin),
        "env": env,
        "envFrom": [{"secretRef": {"name": secret}}],
        "volumeMounts": [{"name": f"mover-{number}", "mountPath": path} for number, path in enumerate(files)],
    }
    spec = {
        "securityContext": part(mover, "moverSecurityContext"),
        "volumes": [{"name": f"mover-{number}", **source} for number, source in enumerate(files.values())],
    }
    connection = ("--cacert", "/customCA/ca.crt") if "/customCA" in files else ()
    return Access(plan.namespace, spec, container, Call({}, connection, "volsync", (), (".",)), "/data")


BY_TOOL = {"VolSync": of_volsync, "K8up": of_k8up}


def _image(site: Site, origin: Origin) -> str:
    """Return the image that the operator gives its pods."""
    for ref, item in origin.snapshot.of("Deployment").items():
        if any("volsync" in str(member.get("image")) for member in containers(template(item))):
            members = containers(template(site.live(ref, origin.snapshot)))
            if image := next((image for member in members for image in _stated(member)), ""):
                return image
    raise CannotDrill(f"no VolSync Deployment specifies the restic image: {GIVE_THE_COMMAND}")


def _stated(member: JsonObject) -> Iterator[str]:
    words: list[str] = member.get("args", [])
    yield from (word.partition("=")[2] for word in words if word.startswith("--restic-container-image="))
    variables = (env for env in parts(member, "env") if env["name"] == "RELATED_IMAGE_RESTIC_CONTAINER")
    yield from (env["value"] for env in variables if env.get("value"))
