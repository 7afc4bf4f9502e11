"""Discover Flux: the platform's GitRepository, the root Kustomization and the Git credentials."""

from collections.abc import Iterator

from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.flux import OWNER_NAME_LABEL, get_tracked_branch

_CREDENTIAL_NAMES = {"identity": "git-key", "known_hosts": "git-known-hosts", "password": "git-token"}
"""Maps the keys of Flux's Git Secret to inventory credential names."""


def discover_flux(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the `[gitops]` settings and the credentials for the Git repository."""
    roots = _find_roots(known)
    if not roots:
        return
    root, repository = roots[0]
    namespace, name = namespace_and_name(root)
    source = f"the Kustomization {namespace}/{name}, which no other Kustomization creates"
    tied_roots = [other for other, _ in roots if _applies_itself(other) == _applies_itself(root)]
    alternatives = [namespace_and_name(other)[1] for other in tied_roots]
    yield Fact("gitops.kustomization", name, source).tied_with(alternatives)
    yield from _discover_git_source(known, repository)


def find_repository_url(known: DiscoveredCluster) -> str:
    """Return the address of the platform's repository; "" without Flux."""
    return next(
        (str(get_mapping(repository, "spec").get("url", "")) for _, repository in _find_roots(known)), ""
    )


def _find_roots(known: DiscoveredCluster) -> list[tuple[JsonObject, JsonObject]]:
    """Return each root Kustomization with its GitRepository.

    A root is not managed by another Kustomization. Roots that manage themselves come first, because they are most
    likely the platform's entry point.
    """
    pairs = list[tuple[JsonObject, JsonObject]]()
    repositories = {
        namespace_and_name(repository): repository for repository in known.snapshot.all("GitRepository")
    }
    roots = filter(_is_root, known.snapshot.all("Kustomization"))
    for root in sorted(roots, key=lambda kustomization: not _applies_itself(kustomization)):
        namespace = namespace_and_name(root)[0]
        reference = get_mapping(root, "spec", "sourceRef")
        source = (str(reference.get("namespace") or namespace), str(reference.get("name")))
        if source in repositories and source[0] == namespace:
            pairs.append((root, repositories[source]))
    return pairs


def _applies_itself(root: JsonObject) -> bool:
    """Return whether a root Kustomization manages itself. A manually applied one has no owner label."""
    return OWNER_NAME_LABEL in get_mapping(root, "metadata", "labels")


def _is_root(kustomization: JsonObject) -> bool:
    """Return whether no other Kustomization manages this one."""
    owner = get_mapping(kustomization, "metadata", "labels").get(OWNER_NAME_LABEL)
    return owner in {None, namespace_and_name(kustomization)[1]}


def _discover_git_source(known: DiscoveredCluster, repository: JsonObject) -> Iterator[Fact]:
    (namespace, name), spec = namespace_and_name(repository), get_mapping(repository, "spec")
    source = f"the GitRepository {namespace}/{name}"
    yield Fact("gitops.namespace", namespace, source)
    yield Fact("gitops.source", name, source)
    if branch_name := get_tracked_branch(spec):
        yield Fact("gitops.branch", branch_name, source)
    yield Fact("gitops.helm", bool(known.snapshot.all("HelmRelease")), "the HelmReleases of the cluster")
    yield Fact("gitops.webhook", bool(known.snapshot.all("Receiver")), "the Receivers of the cluster")
    secret = str(get_mapping(spec, "secretRef").get("name", ""))
    for key in sorted(known.cluster.secrets.get((namespace, secret), frozenset()) & _CREDENTIAL_NAMES.keys()):
        reference = {"namespace": namespace, "name": secret, "key": key}
        yield Fact(f"credentials.{_CREDENTIAL_NAMES[key]}.kubernetes_secret", reference, source)
