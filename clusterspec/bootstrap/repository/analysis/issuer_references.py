"""cert-manager's issuers and the references to them."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.jsonobjects import walk_values

GROUP = "cert-manager.io"
ANNOTATIONS = {"cert-manager.io/cluster-issuer": "ClusterIssuer", "cert-manager.io/issuer": "Issuer"}


@dataclass(frozen=True, slots=True)
class IssuerReference:
    """A reference to an issuer.

    Attributes:
        by: The display name of the object or Helm release that contains the reference.
        namespace: The namespace in which an Issuer is looked up.
    """

    by: str
    kind: str
    namespace: str
    name: str
    place: FileLocation

    @property
    def key(self) -> tuple[str, str, str]:
        """Kind, namespace ("" for a ClusterIssuer) and name of the issuer."""
        return self.kind, self.namespace if self.kind == "Issuer" else "", self.name


def index_cluster_issuers(cluster: Cluster) -> dict[tuple[str, str, str], RenderedObject]:
    """Return the issuers of a cluster, indexed by ``IssuerReference.key``."""
    return index_issuers(cluster.objects)


def index_issuers(objects: Iterable[RenderedObject]) -> dict[tuple[str, str, str], RenderedObject]:
    """Index the issuers among the objects by ``IssuerReference.key``."""
    return {
        (obj.kind, obj.namespace if obj.kind == "Issuer" else "", obj.name): obj
        for obj in objects
        if obj.kind in ("ClusterIssuer", "Issuer") and obj.group == GROUP
    }


def find_references(repo: Repository, cluster: Cluster) -> Iterator[IssuerReference]:
    """Yield the issuer references in a cluster's Certificates, annotations and Helm values."""
    return find_issuer_references(cluster.objects, repo.releases_in(cluster))


def find_issuer_references(
    objects: Iterable[RenderedObject], releases: Iterable[HelmRelease]
) -> Iterator[IssuerReference]:
    """Yield the issuer references in these objects and Helm releases."""
    for obj in objects:
        if obj.kind == "Certificate" and obj.group == GROUP:
            reference = obj.get("spec", "issuerRef", default={})
            if (reference.get("group") or GROUP) == GROUP:
                kind, name = str(reference.get("kind") or "Issuer"), str(reference.get("name") or "")
                yield IssuerReference(
                    str(obj), kind, obj.namespace, name, obj.at("spec", "issuerRef", "name")
                )
        elif obj.kind != "CustomResourceDefinition":
            at = ("metadata", "annotations")
            yield from _find_annotation_references(
                obj.get(*at), partial(obj.at, *at), str(obj), obj.namespace
            )
    for release in releases:
        if release.rendered is None:
            yield from _find_annotation_references(
                release.values, release.at, str(release), release.namespace
            )


def _find_annotation_references(
    values: Any, locate: Callable[..., FileLocation], referrer: str, namespace: str
) -> Iterator[IssuerReference]:
    for path, value in walk_values(values):
        if path and (kind := ANNOTATIONS.get(str(path[-1]))) and isinstance(value, str):
            annotations = get(values, *path[:-1], default={})
            # A different group means an external issuer.
            if annotations.get(f"{GROUP}/issuer-group", GROUP) == GROUP:
                explicit_kind = annotations.get(f"{GROUP}/issuer-kind") if kind == "Issuer" else None
                yield IssuerReference(referrer, str(explicit_kind or kind), namespace, value, locate(*path))


def acme_environment(obj: RenderedObject) -> str:
    """Return "staging" or "production" according to an issuer's ACME server URL, or "" if it does not use ACME."""
    server = str(obj.get("spec", "acme", "server", default=""))
    return "" if not server else "staging" if "staging" in server else "production"


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about issuers does not apply; an empty string when it does."""
    has_issuers = any(index_cluster_issuers(cluster) for cluster in repo.clusters)
    return "" if has_issuers else "this repository deploys no cert-manager issuer"
