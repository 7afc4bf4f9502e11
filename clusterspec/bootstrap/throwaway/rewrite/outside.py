"""Recognize the objects that write to systems outside the cluster, or mount external storage.

`products.toml` lists whole products. Applications that are configured in any other way are not recognized; they
still lack their credentials and, with kind, the route to private networks.
"""

import re
import tomllib
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, Literal

from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.rewrite.yaml_files import iter_nested_mappings
from clusterspec.core.jsonobjects import filter_mappings

Table = Literal["outside", "unavailable"]
"""A table of `products.toml`: the products that a throwaway cluster must not run, or cannot run."""
_INTERNAL_HOST = re.compile(r"[\w-]+|.+\.(svc|cluster\.local|invalid)\.?|127\.0\.0\.1|0\.0\.0\.0")
_WRITING_JOBS = {"CronJob": "backup|snapshot|dump|ddns", "Job": "backup|ddns"}
_OWN_API_SERVER = re.compile(
    r"|in-cluster|(https://)?kubernetes(\.default(\.svc(\.cluster\.local)?)?)?(:443)?/?"
)
REMOTE_DRIVER = re.compile(
    r"nfs|smb|cifs|iscsi|democratic|synology|truenas|freenas|proxmox|hetzner|\.aws\.com|azure|gke\.io|juicefs|s3|rclone"
)


@cache
def _load_products() -> dict[str, list[dict[str, Any]]]:
    return tomllib.loads(Path(__file__).with_name("products.toml").read_text(encoding="utf-8"))


def _find_product(table: Table, field: str, value: str) -> str:
    matches = (
        product["what"]
        for product in _load_products()[table]
        if any(fnmatchcase(value, pattern) for pattern in product.get(field, ()))
    )
    return next(matches, "")


def classify_name(table: Table, name: str) -> str:
    """Return the table's description of a chart's or image's product; "" if the table does not list it."""
    return _find_product(table, "names", re.split("[:@]", name.rstrip("/").rpartition("/")[2])[0].lower())


def classify_kind(table: Table, body: Any) -> str:
    """Like `classify_name`, for the kind of a manifest."""
    group = str(get(body, "apiVersion", default="")).rpartition("/")[0]
    by_kind = _find_product(table, "kinds", f"{get(body, 'kind')}.{group}")
    return by_kind or _find_product(table, "groups", group)


def classify_containers(table: Table, body: Any) -> str:
    """Like `classify_name`, for the first listed image in a manifest or in Helm values."""
    return next(filter(None, (classify_image(table, mapping) for mapping in iter_nested_mappings(body))), "")


def _get_image(mapping: Any) -> str:
    image = get(mapping, "image")
    return str(get(image, "repository", default="") if isinstance(image, dict) else image or "")


def explain_writer(body: Any) -> str:  # noqa: PLR0911 - one return for each sign
    """Return what an object does outside the cluster, if it must be left out as a whole; else ""."""
    kind, name = get(body, "kind"), str(get(body, "metadata", "name", default=""))
    if kind == "CustomResourceDefinition":
        return ""
    if str(kind) in _WRITING_JOBS and re.search(_WRITING_JOBS[str(kind)], name):
        return classify_name("outside", "ddns" if "ddns" in name else "backup")
    if kind == "StorageClass" and REMOTE_DRIVER.search(str(get(body, "provisioner"))):
        return "provisions storage outside the cluster"
    if _deploys_elsewhere(body):
        return "deploys to another cluster"
    if kind == "ApplicationSet" and _has_git_server_generator(body):
        return "deploys what it finds on a Git server"
    if (kind, name) == ("ConfigMap", "coredns"):
        return "would replace the DNS settings that lead pods to the throwaway ingress"
    is_notification_config = (kind, name) == ("ConfigMap", "argocd-notifications-cm")
    if is_notification_config and any(key.startswith("service.") for key in get(body, "data", default={})):
        return "sends notifications"
    if _calls_external_webhook(body):
        return "calls a webhook outside the cluster"
    return classify_kind("outside", body) or _explain_main_containers(body)


def _has_git_server_generator(application_set: Any) -> bool:
    generators = iter_nested_mappings(get(application_set, "spec", "generators"))
    return any({"scmProvider", "pullRequest"} & generator.keys() for generator in generators)


def _deploys_elsewhere(body: Any) -> bool:
    if get(body, "metadata", "labels", "argocd.argoproj.io/secret-type") == "cluster":
        server = get(body, "stringData", "server", default="unknown")
    elif get(body, "kind") == "Application" and "argoproj.io" in str(get(body, "apiVersion")):
        server = get(body, "spec", "destination", "server") or get(body, "spec", "destination", "name")
    else:
        return "fluxcd.io" in str(get(body, "apiVersion")) and bool(get(body, "spec", "kubeConfig"))
    return not is_own_api_server(str(server or ""))


def _explain_main_containers(body: Any) -> str:
    """Describe a pod's outside access, if all its containers have some, or if the pod is named after one that does."""
    by_name = classify_name("outside", str(get(body, "metadata", "name", default="")))
    for mapping in iter_nested_mappings(body):
        reasons = [classify_container(container) for container in list_containers(mapping.get("containers"))]
        if by_name and by_name in reasons:
            return by_name
        if reasons and all(reasons):
            return reasons[0]
    return ""


def list_containers(containers: Any) -> list[Any]:
    """Return the containers of a pod. Helm values often have a mapping of them instead of a list."""
    return filter_mappings(list(containers.values()) if isinstance(containers, dict) else containers)


def classify_image(table: Table, container: Any) -> str:
    """Like `classify_name`, for the `image` of a container or at the top of Helm values."""
    return classify_name(table, _get_image(container)) if _get_image(container) else ""


def classify_container(container: Any) -> str:
    """Return what a container does outside the cluster."""
    return classify_image("outside", container)


def is_internal_host(host: str) -> bool:
    """Return whether a hostname is certain to stay inside the cluster. A variable may stand for any host."""
    return bool(_INTERNAL_HOST.fullmatch(host))


def is_own_api_server(server: str) -> bool:
    """Return whether a URL, or the name of a cluster in Argo CD, means the cluster in which it is used."""
    return bool(_OWN_API_SERVER.fullmatch(server))


def _calls_external_webhook(body: Any) -> bool:
    urls = (get(hook, "clientConfig", "url") for hook in filter_mappings(get(body, "webhooks")))
    return any(not is_internal_host(re.sub(r"^\w+://|(:\d+)?(/.*)?$", "", str(url))) for url in urls if url)
