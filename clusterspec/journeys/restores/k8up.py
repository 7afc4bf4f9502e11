"""Reconstructs the pod in which K8up runs restic, so that a restore test can read K8up backups directly.

The pod configuration (`StorageAccess`) is derived from the Schedule or Backup, its PodConfig, and the operator's
settings. A K8up Restore object is not used, because it would lock the repository and cannot write into another
namespace.

Sources: k8up-io/k8up v2.13.1, api/v1/backend.go, operator/executor/envvarconverter.go, operator/job/job.go,
cmd/operator/main.go and cmd/restic/main.go.
"""

import base64
import itertools
from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.core.findings.ref import Ref
from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_pvc_names
from clusterspec.journeys.restores.access import RESTORE_COMMAND_ADVICE, StorageAccess
from clusterspec.journeys.restores.model import CannotDrill, RestoreSource
from clusterspec.journeys.restores.scripts import ResticCall
from clusterspec.journeys.restores.site import RestoreNamespace

_REPOSITORIES = {
    "azure": "azure:{container}:{path}",
    "b2": "b2:{bucket}:{path}",
    "gcs": "gs:{bucket}:/",
    "local": "{mountPath}",
    "rest": "rest:{scheme}://$(USER):$(PASSWORD)@{address}",
    "s3": "s3:{endpoint}/{bucket}",
    "swift": "swift:{container}:{path}",
}
_CREDENTIALS = {
    "azure": {"accountNameSecretRef": "AZURE_ACCOUNT_NAME", "accountKeySecretRef": "AZURE_ACCOUNT_KEY"},
    "b2": {"accountIDSecretRef": "B2_ACCOUNT_ID", "accountKeySecretRef": "B2_ACCOUNT_KEY"},
    "gcs": {"projectIDSecretRef": "GOOGLE_PROJECT_ID", "accessTokenSecretRef": "GOOGLE_ACCESS_TOKEN"},
    # "passwordSecretReg" is K8up's own spelling.
    "rest": {"userSecretRef": "USER", "passwordSecretReg": "PASSWORD"},
    "s3": {"accessKeyIDSecretRef": "AWS_ACCESS_KEY_ID", "secretAccessKeySecretRef": "AWS_SECRET_ACCESS_KEY"},
}
_GLOBAL_CREDENTIALS = {
    "RESTIC_PASSWORD": "globalrepopassword",
    "AWS_ACCESS_KEY_ID": "globalaccesskeyid",
    "AWS_SECRET_ACCESS_KEY": "globalsecretaccesskey",
}
"""Maps restic environment variables to operator options."""
_RESTIC_ARGS_ANNOTATION = "k8up.io/backup-restic-args"
_EXCLUSIONS = {
    "exclude": ("RESTIC_EXCLUDE", "--exclude"),
    "iExclude": ("RESTIC_IEXCLUDE", "--iexclude"),
    "excludeFile": ("RESTIC_EXCLUDE_FILE", "--exclude-file"),
    "iExcludeFile": ("RESTIC_IEXCLUDE_FILE", "--iexclude-file"),
    "excludeIfPresent": ("RESTIC_EXCLUDE_IF_PRESENT", "--exclude-if-present"),
}
"""Maps each K8up option to its environment variable and the equivalent restic option."""
_ACCESS_KEY_VARIABLE = "AWS_ACCESS_KEY_ID"
_COMMAND_ANNOTATION, _CONTAINER_ANNOTATION, _EXTENSION_ANNOTATION = (
    f"k8up.io/{name}" for name in ("backupcommand", "backupcommand-container", "file-extension")
)


class _Operator:
    """The K8up operator's settings. Secrets are only read on demand."""

    def __init__(self, site: RestoreNamespace, origin: RestoreSource) -> None:
        self._site = site
        self.namespace, self.container = self._find_container(origin)

    def _find_container(self, origin: RestoreSource) -> tuple[str, JsonObject]:
        for ref, item in origin.snapshot.of("Deployment").items():
            images = [str(container.get("image")) for container in get_containers(get_pod_template(item))]
            if not any("k8up" in image or "k8up" in ref.name for image in images):
                continue
            for container in get_containers(get_pod_template(self._site.live(ref, origin.snapshot))):
                names = {env["name"] for env in get_list(container, "env")}
                has_settings = "BACKUP_IMAGE" in names or "operator" in container.get("args", ())
                if "BACKUP_OPERATOR_NAMESPACE" in names or (has_settings and "k8up" in container["image"]):
                    return ref.namespace, container
        raise CannotDrill(f"no K8up Deployment specifies the restic image: {RESTORE_COMMAND_ADVICE}")

    def setting(self, option: str) -> str:
        """Return an operator setting from its flag, or else from its BACKUP_* variable; "" if it is unset."""
        args: list[str] = [*self.container.get("command", ()), *self.container.get("args", ())]
        value = next(_find_option_values(args, option), None)
        if value is None:
            return self._read_variable(f"BACKUP_{option.upper().replace('-', '_')}")
        if value.startswith("$(") and value.endswith(")"):
            return self._read_variable(value[2:-1])
        return value

    def _read_variable(self, name: str) -> str:
        for env in reversed(get_list(self.container, "env")):
            if env["name"] == name:
                source = get_mapping(env, "valueFrom")
                if key := get_mapping(source, "secretKeyRef") or get_mapping(source, "configMapKeyRef"):
                    return self._read_key("secretKeyRef" in source, key["name"], key["key"])
                return env.get("value", "")
        for source in reversed(get_list(self.container, "envFrom")):
            reference = get_mapping(source, "secretRef") or get_mapping(source, "configMapRef")
            prefix = source.get("prefix", "")
            if not name.startswith(prefix):
                continue
            if value := self._read_key("secretRef" in source, reference["name"], name.removeprefix(prefix)):
                return value
        return ""

    def _read_key(self, is_secret: bool, name: str, key: str) -> str:  # noqa: FBT001
        item = self._site.get(Ref("Secret" if is_secret else "ConfigMap", self.namespace, name)) or {}
        value = get_mapping(item, "data").get(key, "")
        return base64.b64decode(value).decode(errors="replace") if is_secret else value


def derive_k8up_access(site: RestoreNamespace, origin: RestoreSource) -> StorageAccess:
    """Return the storage access of a Schedule or Backup. Raises CannotDrill if it cannot be derived."""
    backup_ref, operator = origin.backup.plan, _Operator(site, origin)
    backup_spec = _get_backup_spec(site, origin)
    backend, pod = get_mapping(backup_spec, "backend"), _get_pod_config(site, backup_ref, backup_spec)
    kind = next((kind for kind in _REPOSITORIES if kind in backend), "s3")
    store = get_mapping(backend, kind)

    # A credential comes from the backend's Secret reference, or else the operator's settings, or else the PodConfig.
    secret_refs = {variable: store.get(key) for key, variable in _CREDENTIALS.get(kind, {}).items()}
    secret_refs["RESTIC_PASSWORD"] = backend.get("repoPasswordSecretRef")
    env: list[JsonObject] = [
        {"name": name, "valueFrom": {"secretKeyRef": ref}} for name, ref in secret_refs.items() if ref
    ]
    repository_url = _build_repository_url(backup_ref, kind, store, operator)
    env.append({"name": "RESTIC_REPOSITORY", "value": repository_url})
    global_env = {
        variable: value
        for variable, option in _GLOBAL_CREDENTIALS.items()
        if variable in secret_refs and not secret_refs[variable] and (value := operator.setting(option))
    }
    defined_names = {*global_env, *(variable["name"] for variable in env)}

    template = _get_first_container(pod)
    template_env = [
        variable for variable in get_list(template, "env") if variable["name"] not in defined_names
    ]
    container = {
        **{key: template[key] for key in ("imagePullPolicy", "securityContext") if key in template},
        "image": operator.setting("image") or operator.container["image"],
        "env": template_env + env,
        "envFrom": [*get_list(template, "envFrom"), *get_list(backend, "envFrom")],
        "volumeMounts": get_list(backend, "volumeMounts"),
    }
    may_have_access_key = _ACCESS_KEY_VARIABLE in defined_names or container["envFrom"]
    if kind == "s3" and pod.get("serviceAccountName") and not may_have_access_key:
        raise CannotDrill(
            f"{backup_ref} has no access key, and a restore test cannot use its ServiceAccount: "
            f"{RESTORE_COMMAND_ADVICE}"
        )
    spec = {"securityContext": get_mapping(backup_spec, "podSecurityContext"), **pod}
    spec["volumes"] = [*get_list(pod, "volumes"), *get_list(backup_spec, "volumes")]
    if secret := operator.setting("image-pull-secret"):
        spec["imagePullSecrets"] = [{"name": secret}]
    # Select the snapshots: K8up uses the namespace as the restic host, and mounts each PVC at /data/NAME.
    dump = _find_dump_pattern(site, origin)
    folder = "" if dump else f"/data/{origin.data.ref.name}"
    tags = tuple(tag for tags in backup_spec.get("tags", ()) for tag in tags.split(","))
    connection = _build_connection_args(backup_ref, backend, operator)
    call = ResticCall(connection=connection, host=backup_ref.namespace, tags=tags, paths=(dump or folder,))
    return StorageAccess(backup_ref.namespace, spec, container, call, folder, confidential=global_env)


def _get_first_container(pod: JsonObject) -> JsonObject:
    return next(iter(get_list(pod, "containers")), dict[str, object]())


def _get_backup_spec(site: RestoreNamespace, origin: RestoreSource) -> JsonObject:
    """Return the spec of the next Backup. A Schedule's top-level fields are deep-merged into `backup` as defaults."""

    def deep_merge(defaults: JsonObject, overrides: JsonObject) -> JsonObject:
        merged = defaults | overrides
        for key in overrides:
            if isinstance(overrides[key], dict) and key in defaults:
                merged[key] = deep_merge(get_mapping(defaults, key), overrides[key])
        return merged

    spec = get_mapping(site.live(origin.backup.plan, origin.snapshot), "spec")
    return deep_merge(spec, get_mapping(spec, "backup"))


def _get_pod_config(site: RestoreNamespace, backup_ref: Ref, backup_spec: JsonObject) -> JsonObject:
    name = get_mapping(backup_spec, "podConfigRef").get("name")
    pod_config = site.get(Ref("PodConfig", backup_ref.namespace, name), "k8up.io/v1") if name else None
    return get_mapping(pod_config or {}, "spec", "template", "spec")


def _build_repository_url(backup_ref: Ref, kind: str, store: JsonObject, operator: _Operator) -> str:
    scheme, _, address = store.get("url", "").partition("://")
    fields: JsonObject = {
        "path": "/" if kind == "azure" else "",
        "scheme": scheme,
        "address": address,
        **store,
    }
    if kind == "s3":
        fields["endpoint"] = (store.get("endpoint") or operator.setting("globals3endpoint")).rstrip("/")
        fields["bucket"] = store.get("bucket") or operator.setting("globals3bucket")
        if not (fields["endpoint"] and fields["bucket"]):
            raise CannotDrill(
                f"neither {backup_ref} nor the operator's global settings name its repository: {RESTORE_COMMAND_ADVICE}"
            )
    return _REPOSITORIES[kind].format(**fields)


def _build_connection_args(backup_ref: Ref, backend: JsonObject, operator: _Operator) -> tuple[str, ...]:
    tls = get_mapping(backend, "tlsOptions")
    if tls.get("clientCert") and tls.get("clientKey"):
        raise CannotDrill(
            f"{backup_ref} authenticates to its storage with a client certificate: {RESTORE_COMMAND_ADVICE}"
        )
    args: list[str] = []
    for option in filter(None, operator.setting("restic-options").split(",")):
        args += ["--option", option]
    if tls.get("caCert"):
        args += ["--cacert", tls["caCert"]]
    return tuple(args)


def read_backup_selection(site: RestoreNamespace, origin: RestoreSource) -> tuple[StorageAccess, str]:
    """Return the settings that determine a backup's content: restic's exclusions and the dump command."""
    backup_ref, pvc = origin.backup.plan, origin.data.ref
    backup_spec = _get_backup_spec(site, origin)
    pod = _get_pod_config(site, backup_ref, backup_spec)
    exclusions = tuple(_list_exclusions(site, pvc, _get_first_container(pod)))
    spec = {"volumes": [*get_list(pod, "volumes"), *get_list(backup_spec, "volumes")]}
    container = {"volumeMounts": get_list(backup_spec, "backend", "volumeMounts")}
    access = StorageAccess(
        backup_ref.namespace, spec, container, ResticCall(exclusions=exclusions), f"/data/{pvc.name}"
    )
    if not _is_dumped(origin):
        return access, ""
    dump_pods = [pod for _, pod in _list_dump_pods(site, pvc) if _mounts_pvc(pod, pvc)]
    return access, " ".join(pod["metadata"]["annotations"][_COMMAND_ANNOTATION] for pod in dump_pods)


def _list_exclusions(site: RestoreNamespace, pvc: Ref, container: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield restic options with their values. The PVC's annotation overrides the container's variables."""
    variables = {env["name"]: env.get("value", "") for env in get_list(container, "env")}
    try:
        annotations = get_mapping(site.get(pvc) or {}, "metadata", "annotations")
        args = [str(arg) for arg in load_json(annotations[_RESTIC_ARGS_ANNOTATION])]
    except KeyError, TypeError, ValueError:
        args = []
    for option, (variable, restic_option) in _EXCLUSIONS.items():
        for values in [*_find_option_values(args, option)] or [variables.get(variable, "")]:
            yield from ((restic_option, value) for value in values.split(",") if value)


def _find_option_values(args: Sequence[str], option: str) -> Iterator[str]:
    for word, following in itertools.pairwise([*args, ""]):
        name, equals, value = word.partition("=")
        if name in {f"--{option}", f"-{option}"}:
            yield value if equals else following


def _is_dumped(origin: RestoreSource) -> bool:
    """Whether the data is backed up as the output of a pod's backup command, rather than as the PVC's files."""
    return bool(origin.path) or origin.data.ref not in origin.backup.data


def _list_dump_pods(site: RestoreNamespace, pvc: Ref) -> list[tuple[str, JsonObject]]:
    """Return the dump path and the pod for each pod with a backup command in the PVC's namespace."""
    pods = site.api.list("the pods that K8up dumps", f"/api/v1/namespaces/{pvc.namespace}/pods")
    return [(path, pod) for pod in pods if (path := _get_dump_path(pod))]


def _find_dump_pattern(site: RestoreNamespace, origin: RestoreSource) -> str:
    """Return the path pattern of the PVC's dump; "" if the PVC is backed up as files."""
    pvc = origin.data.ref
    if origin.path:
        return f"/{pvc.namespace}-*"
    paths = _list_dump_pods(site, pvc) if _is_dumped(origin) else []
    dump_path = next((path for path, pod in paths if _mounts_pvc(pod, pvc)), "")
    if len({_get_first_owner_name(pod) for path, pod in paths if path == dump_path}) > 1:
        raise CannotDrill(
            f"{origin.backup.plan} stores the dumps of several pods as {dump_path}: give each its own "
            f"{_EXTENSION_ANNOTATION}"
        )
    return dump_path


def _get_dump_path(pod: JsonObject) -> str:
    annotations = get_mapping(pod, "metadata", "annotations")
    if _COMMAND_ANNOTATION not in annotations or get_mapping(pod, "status").get("phase") != "Running":
        return ""
    container = annotations.get(_CONTAINER_ANNOTATION) or pod["spec"]["containers"][0]["name"]
    return f"/{pod['metadata']['namespace']}-{container}{annotations.get(_EXTENSION_ANNOTATION, '')}"


def _mounts_pvc(pod: JsonObject, pvc: Ref) -> bool:
    return pvc.name in list_pvc_names(get_mapping(pod, "spec"))


def _get_first_owner_name(pod: JsonObject) -> str:
    """Return the name of a pod's first owner. K8up runs the backup command in only one pod per owner."""
    return next(iter(get_list(pod, "metadata", "ownerReferences")), pod["metadata"])["name"]
