"""The pods in which VolSync and K8up run restic. They exist only during a run, so they are rebuilt from the objects.

Sources: backube/volsync, internal/controller/mover/restic/mover.go and mover-restic/entry.sh; k8up-io/k8up,
api/v1/backend.go, operator/executor/envvarconverter.go and restic/cli/backup.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.drills.access import GIVE_THE_COMMAND, Access
from clusterspec.drills.model import CannotDrill, Origin
from clusterspec.drills.scripts import Call
from clusterspec.drills.site import Site
from clusterspec.findings.ref import Ref
from clusterspec.health.fields import containers, template
from clusterspec.jsonobjects import JsonObject, part, parts

_GOOGLE = "GOOGLE_APPLICATION_CREDENTIALS"
_K8UP_REPOSITORIES = {
    "azure": "azure:{container}:{path}",
    "b2": "b2:{bucket}:{path}",
    "gcs": "gs:{bucket}:/",
    "local": "{mountPath}",
    "rest": "rest:{scheme}://$(USER):$(PASSWORD)@{address}",
    "s3": "s3:{endpoint}/{bucket}",
    "swift": "swift:{container}:{path}",
}
_K8UP_CREDENTIALS = {
    "azure": {"accountNameSecretRef": "AZURE_ACCOUNT_NAME", "accountKeySecretRef": "AZURE_ACCOUNT_KEY"},
    "b2": {"accountIDSecretRef": "B2_ACCOUNT_ID", "accountKeySecretRef": "B2_ACCOUNT_KEY"},
    "gcs": {"projectIDSecretRef": "GOOGLE_PROJECT_ID", "accessTokenSecretRef": "GOOGLE_ACCESS_TOKEN"},
    "rest": {"userSecretRef": "USER", "passwordSecretReg": "PASSWORD"},
    "s3": {"accessKeyIDSecretRef": "AWS_ACCESS_KEY_ID", "secretAccessKeySecretRef": "AWS_SECRET_ACCESS_KEY"},
}


def of_volsync(site: Site, origin: Origin) -> Access:
    """Return the access of a ReplicationSource. Raises CannotDrill for another mover than restic."""
    plan = origin.backup.plan
    mover = part(site.live(plan, origin.snapshot), "spec", "restic")
    if not mover:
        raise CannotDrill(f"{plan} does not use the mover restic: {GIVE_THE_COMMAND}")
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
        "image": _image(
            site, origin, "volsync", "--restic-container-image", "RELATED_IMAGE_RESTIC_CONTAINER"
        ),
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


def of_k8up(site: Site, origin: Origin) -> Access:
    """Return the access of a Schedule or a Backup. Raises CannotDrill if only the operator knows its repository."""
    plan = origin.backup.plan
    whole = part(site.live(plan, origin.snapshot), "spec")
    own = {**whole, **part(whole, "backup")}
    backend = part(own, "backend")
    kind = next((kind for kind in _K8UP_REPOSITORIES if kind in backend), "")
    store = part(backend, kind)
    has_password = "repoPasswordSecretRef" in backend or "envFrom" in backend
    if not (kind and has_password) or (kind == "s3" and not (store.get("endpoint") and store.get("bucket"))):
        raise CannotDrill(
            f"{plan} leaves its repository to the operator's global settings: {GIVE_THE_COMMAND}"
        )
    scheme, _, address = store.get("url", "").partition("://")
    fields: JsonObject = {
        "path": "/" if kind == "azure" else "",
        "scheme": scheme,
        "address": address,
        **store,
    }
    fields["endpoint"] = store.get("endpoint", "").rstrip("/")
    secrets = {variable: store.get(key) for key, variable in _K8UP_CREDENTIALS.get(kind, {}).items()}
    secrets["RESTIC_PASSWORD"] = backend.get("repoPasswordSecretRef")
    env: list[JsonObject] = [
        {"name": name, "valueFrom": {"secretKeyRef": key}} for name, key in secrets.items() if key
    ]
    container = {
        "image": _image(site, origin, "k8up", "--image", "BACKUP_IMAGE"),
        "env": [*env, {"name": "RESTIC_REPOSITORY", "value": _K8UP_REPOSITORIES[kind].format(**fields)}],
        "envFrom": parts(backend, "envFrom"),
        "volumeMounts": parts(backend, "volumeMounts"),
    }
    spec = {"securityContext": part(own, "podSecurityContext"), "volumes": parts(own, "volumes")}
    authority = part(backend, "tlsOptions").get("caCert")
    folder = f"/data/{origin.data.ref.name}"
    call = Call({}, ("--cacert", authority) if authority else (), plan.namespace, (), (folder,))
    return Access(plan.namespace, spec, container, call, folder)


def _image(site: Site, origin: Origin, tool: str, option: str, variable: str) -> str:
    """Return the image that the tool's operator gives its pods."""
    for ref, item in origin.snapshot.of("Deployment").items():
        if any(tool in str(member.get("image")) for member in containers(template(item))):
            members = containers(template(site.live(ref, origin.snapshot)))
            if image := next(
                (image for member in members for image in _stated(member, option, variable)), ""
            ):
                return image
    raise CannotDrill(
        f"no Deployment of {origin.backup.tool} says which image runs restic: {GIVE_THE_COMMAND}"
    )


def _stated(member: JsonObject, option: str, variable: str) -> Iterator[str]:
    words: list[str] = member.get("args", [])
    yield from (word.partition("=")[2] for word in words if word.startswith(f"{option}="))
    yield from (env["value"] for env in parts(member, "env") if env["name"] == variable and env.get("value"))
