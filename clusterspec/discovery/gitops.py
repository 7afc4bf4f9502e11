"""Discover Flux: the platform's GitRepository, the root Kustomization and the Git credentials."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.discovery.fact import Fact
from clusterspec.discovery.known import Known
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.kube.fields import place
from clusterspec.kube.flux import OWNER, branch

_LOGIN = {"identity": "git-key", "known_hosts": "git-known-hosts", "password": "git-token"}
"""Maps the keys of Flux's Git Secret to inventory credential names."""


def of_flux(known: Known) -> Iterator[Fact]:
    """The table [gitops], and the credentials for the repository."""
    roots = _roots(known)
    for root, repository in roots[:1]:
        where = f"the Kustomization {'/'.join(place(root))}, which no other creates"
        equals = (place(other)[1] for other, _ in roots if _applies_itself(other) == _applies_itself(root))
        yield Fact("gitops.kustomization", place(root)[1], where).tied_with(equals)
        yield from _of_source(known, repository)


def url(known: Known) -> str:
    """Return the address of the platform's repository; "" without Flux."""
    return next((str(part(repository, "spec").get("url", "")) for _, repository in _roots(known)), "")


def _roots(known: Known) -> list[tuple[JsonObject, JsonObject]]:
    """Return the Kustomizations that no other creates, each with its GitRepository; the most likely one first."""
    found = list[tuple[JsonObject, JsonObject]]()
    repositories = {place(one): one for one in known.snapshot.all("GitRepository")}
    roots = filter(_is_root, known.snapshot.all("Kustomization"))
    for root in sorted(roots, key=lambda one: not _applies_itself(one)):
        namespace = place(root)[0]
        reference = part(root, "spec", "sourceRef")
        source = (str(reference.get("namespace") or namespace), str(reference.get("name")))
        if source in repositories and source[0] == namespace:
            found.append((root, repositories[source]))
    return found


def _applies_itself(root: JsonObject) -> bool:
    """Return whether a root Kustomization manages itself. A manually applied one has no owner label."""
    return OWNER in part(root, "metadata", "labels")


def _is_root(kustomization: JsonObject) -> bool:
    """Return whether no other Kustomization manages this one."""
    owner = part(kustomization, "metadata", "labels").get(OWNER)
    return owner in {None, place(kustomization)[1]}


def _of_source(known: Known, repository: JsonObject) -> Iterator[Fact]:
    (namespace, name), spec = place(repository), part(repository, "spec")
    where = f"the GitRepository {namespace}/{name}"
    yield Fact("gitops.namespace", namespace, where)
    yield Fact("gitops.source", name, where)
    if followed := branch(spec):
        yield Fact("gitops.branch", followed, where)
    yield Fact("gitops.helm", bool(known.snapshot.all("HelmRelease")), "the HelmReleases of the cluster")
    yield Fact("gitops.webhook", bool(known.snapshot.all("Receiver")), "the Receivers of the cluster")
    secret = str(part(spec, "secretRef").get("name", ""))
    for key in sorted(known.cluster.secrets.get((namespace, secret), frozenset()) & _LOGIN.keys()):
        reference = {"namespace": namespace, "name": secret, "key": key}
        yield Fact(f"credentials.{_LOGIN[key]}.kubernetes_secret", reference, where)
