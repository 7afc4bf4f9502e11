"""Collect the objects that Flux, Argo CD and local charts apply to each cluster."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, folder_of
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings


@dataclass(frozen=True, slots=True)
class AppliedObjects:
    """The objects and Helm releases of one cluster.

    ``name`` is the cluster's root folder, or "" if the whole repository is treated as a single cluster.
    """

    name: str
    objects: tuple[RenderedObject, ...]
    releases: tuple[HelmRelease, ...]


def applied_by_cluster(repo: Repository) -> Iterator[AppliedObjects]:
    """Yield the objects and releases of each cluster. Argo CD objects count for every cluster."""
    if len(repo.clusters) <= 1 or any(cluster.guessed for cluster in repo.clusters):
        objects = (obj for obj in (*repo.objects, *repo.charted) if not is_left_out(repo, obj))
        yield AppliedObjects("", tuple(objects), repo.releases)
        return
    for cluster in repo.clusters:
        other_cluster_ids = {
            id(obj) for other in repo.clusters if other is not cluster for obj in other.objects
        }
        releases = tuple(release for release in repo.releases if id(release.object) not in other_cluster_ids)
        chart_objects = (obj for release in releases for obj in release.rendered or ())
        yield AppliedObjects(
            cluster.name,
            (*(obj for obj in repo.objects if id(obj) not in other_cluster_ids), *chart_objects),
            releases,
        )


def list_managed_objects(repo: Repository) -> list[RenderedObject]:
    """Return the objects that Flux or Argo CD is known to apply.

    ``repo.objects`` is not sufficient: in a repository without Flux, it also contains objects that nothing applies.
    """

    def collect_objects() -> list[RenderedObject]:
        if repo.clusters:
            return [*repo.objects, *repo.charted]
        chart_objects = (
            obj for synced in repo.synced if synced.release for obj in synced.release.rendered or ()
        )
        return [*(obj for synced in repo.synced for obj in synced.objects), *chart_objects]

    return repo.once("managed", collect_objects)


def is_left_out(repo: Repository, obj: RenderedObject) -> bool:
    """Whether an object is in an applied folder but is not listed in the kustomization.

    Unencrypted Secrets are exempt: they are templates, or are applied manually.
    """
    files = repo.once("managed files", lambda: {applied.file for applied in list_managed_objects(repo)})
    folders = repo.once("managed folders", lambda: set(map(folder_of, files)))
    is_plain_secret = obj.kind == "Secret" and "sops" not in obj.body
    is_unlisted = obj.file not in files and folder_of(obj.file) in folders and not obj.template
    return is_unlisted and not is_plain_secret and not NOT_APPLIED_PATH.search(obj.file)


def get_created_secret(obj: RenderedObject) -> tuple[str, frozenset[str] | None] | None:
    """Return the name of the Secret that an object is or creates, and its keys if all are known."""
    if (obj.group, obj.kind) == ("", "Secret"):
        # A controller may add keys to a Secret that is empty, holds a ServiceAccount token, or is annotated for
        # replication.
        is_filled_by_controller = "service-account" in str(obj.get("type")) or _has_controller_annotation(obj)
        keys = frozenset({*obj.get("data", default={}), *obj.get("stringData", default={})})
        return obj.name, None if is_filled_by_controller else keys or None
    if obj.kind == "SealedSecret":
        keys = frozenset(
            {*obj.get("spec", "encryptedData", default={}), *obj.get("spec", "template", "data", default={})}
        )
        return obj.name, None if _has_controller_annotation(obj) else keys or None
    if (obj.group, obj.kind) == ("external-secrets.io", "ExternalSecret"):
        return str(obj.get("spec", "target", "name") or obj.name), _get_external_secret_keys(obj)
    if (obj.group, obj.kind) == ("cert-manager.io", "Certificate"):
        return str(obj.get("spec", "secretName")), None
    if obj.kind == "OnePasswordItem":
        return obj.name, None
    return None


def _has_controller_annotation(obj: RenderedObject) -> bool:
    """Whether an annotation may make a controller add keys. Annotations of deployment tools do not."""
    harmless = ("argocd.argoproj.io/", "kustomize.", "reloader.", "sealedsecrets.bitnami.com/cluster-wide")
    return any(not key.startswith(harmless) for key in obj.get("metadata", "annotations", default={}))


def _get_external_secret_keys(obj: RenderedObject) -> frozenset[str] | None:
    """Return the keys of the Secret that an ExternalSecret creates, or None if they cannot all be determined."""
    target = obj.get("spec", "target", default={})
    template = get(target, "template", default={})
    if template.get("templateFrom") or target.get("creationPolicy") in ("Merge", "None"):
        return None
    keys = set(get(template, "data", default={}))
    if not keys or template.get("mergePolicy") == "Merge":
        if obj.get("spec", "dataFrom"):
            return None
        keys |= {str(entry.get("secretKey")) for entry in filter_mappings(obj.get("spec", "data"))}
    return None if any("{{" in key or "${" in key for key in keys) else frozenset(keys) or None
