"""cert-manager's issuers and the references to them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import Object, Place, walk

GROUP = "cert-manager.io"
ANNOTATIONS = {"cert-manager.io/cluster-issuer": "ClusterIssuer", "cert-manager.io/issuer": "Issuer"}


@dataclass(frozen=True, slots=True)
class Request:
    """A reference to an issuer. by: the object that has it; kind, namespace, name: of the issuer."""

    by: str
    kind: str
    namespace: str
    name: str
    place: Place

    @property
    def key(self) -> tuple[str, str, str]:
        """Kind, namespace ("" for a ClusterIssuer) and name of the issuer."""
        return self.kind, self.namespace if self.kind == "Issuer" else "", self.name


def issuers(cluster: Cluster) -> dict[tuple[str, str, str], Object]:
    """The issuers of a cluster, by the ``key`` of requests for them."""
    return {
        (each.kind, each.namespace if each.kind == "Issuer" else "", each.name): each
        for each in cluster.kinds("ClusterIssuer", "Issuer")
        if each.group == GROUP
    }


def requests(repo: Repository, cluster: Cluster) -> Iterator[Request]:
    """Every certificate, annotation and value of a chart that names an issuer."""
    for one in cluster.objects:
        if one.kind == "Certificate" and one.group == GROUP:
            reference = one.get("spec", "issuerRef", default={})
            if (reference.get("group") or GROUP) == GROUP:
                kind, name = str(reference.get("kind") or "Issuer"), str(reference.get("name") or "")
                yield Request(str(one), kind, one.namespace, name, one.at("spec", "issuerRef", "name"))
        elif one.kind != "CustomResourceDefinition":
            yield from _annotated(one, str(one), one.namespace, ("metadata", "annotations"))
    for release in repo.releases_in(cluster):
        yield from _annotated(release.object, str(release), release.namespace, ("spec", "values"))


def _annotated(one: Object, by: str, namespace: str, below: tuple[str, ...]) -> Iterator[Request]:
    for path, value in walk(one.get(*below, default={})):
        if path and (kind := ANNOTATIONS.get(str(path[-1]))) and isinstance(value, str):
            yield Request(by, kind, namespace, value, one.at(*below, *path))


def environment(one: Object) -> str:
    """The environment of an ACME issuer by its server's name: "staging", "production", "" for any other issuer."""
    server = str(one.get("spec", "acme", "server", default=""))
    return "" if not server else "staging" if "staging" in server else "production"


def none(repo: Repository) -> str:
    """Why a rule about issuers does not apply; an empty string when it does."""
    found = any(issuers(each) for each in repo.clusters)
    return "" if found else "no issuer of cert-manager reaches a cluster from here"
