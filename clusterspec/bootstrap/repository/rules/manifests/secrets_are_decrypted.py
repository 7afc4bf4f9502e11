"""Repository rule: decryption is configured for every SOPS-encrypted manifest."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading import clusters
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.paths import folder_of
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.core.jsonobjects import walk_values

_CIPHERTEXT = "ENC[AES256_GCM,"
_DECRYPTED_IN_THE_CLUSTER = "SopsSecret"
_PLUGIN = re.compile(r"ConfigManagementPlugin|configManagementPlugins|argocd-cmp-server|helm-secrets|\bcmp\b")


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report encrypted objects in a Kustomization without decryption, or in an Application without a plugin."""
    for cluster in repo.clusters:
        yield from _check_flux(repo, cluster)
    yield from _check_argo_cd(repo)


def _check_flux(repo: Repository, cluster: Cluster) -> Iterator[Violation | Undetermined]:
    for obj in filter(_is_encrypted, cluster.objects):
        owner = cluster.by_key.get(apply_order.parse_renderer_key(obj.renderer))
        if owner is None or apply_order.get_applied_manifest(cluster, owner).get(
            "spec", "decryption", "provider"
        ):
            continue
        if owner is cluster.root and _bootstrap_decrypts(repo, cluster):
            continue
        if owner is cluster.root and owner.source is None:
            reason = f"cannot determine whether the root {owner} decrypts it"
            yield Undetermined(obj.at(), str(obj), reason, str(owner))
            continue
        message = f"it applies the SOPS-encrypted {obj}, but has no spec.decryption"
        expected = "spec.decryption with the provider sops; it is not inherited from a parent Kustomization"
        yield Violation(owner.object.at("spec"), str(owner), message, expected, cause=str(owner))


def _check_argo_cd(repo: Repository) -> Iterator[Violation | Undetermined]:
    for synced in repo.synced:
        source = synced.source
        if "plugin" in source.body:
            continue
        for obj in filter(_is_encrypted, synced.objects):
            name = f"Application {source.name}"
            if any(_PLUGIN.search(str(document.body)) for document in repo.documents):
                reason = f"cannot determine whether an Argo CD plugin decrypts {obj}"
                yield Undetermined(source.at(), name, reason, "plugin")
            else:
                message = f"it applies the SOPS-encrypted {obj} without decrypting it"
                yield Violation(
                    source.at(), name, message, "a generator or plugin that decrypts it", cause="Argo CD"
                )


def _bootstrap_decrypts(repo: Repository, cluster: Cluster) -> bool:
    """Whether the bootstrap enables decryption for the root Flux Kustomization through a patch in the same folder.

    This applies only to a root that does not manage its own manifest.
    """
    root = cluster.root.object
    if any(obj.key == root.key for obj in cluster.objects):
        return False
    siblings = (document for document in repo.documents if folder_of(document.file) == folder_of(root.file))
    patches = (
        value for document in siblings for path, value in walk_values(document.body) if "patches" in path[-1:]
    )
    return any("decryption" in str(value) for value in patches)


def _is_encrypted(obj: RenderedObject) -> bool:
    if obj.kind == _DECRYPTED_IN_THE_CLUSTER:
        return False
    if obj.get("sops", "mac"):
        return True
    # A secretGenerator may have embedded encrypted data. An application may decrypt a mounted file itself, so only
    # encrypted variables and Helm values count.
    values = clusters.decode_data(obj).items() if obj.kind == "Secret" else ()
    return any(
        key == "sops_mac"
        or (value is None and str(obj.get("stringData", key)).startswith(_CIPHERTEXT))
        or (value is not None and value.startswith(_CIPHERTEXT))
        or (value is not None and key.startswith("values") and _CIPHERTEXT in value)
        for key, value in values
    )


DECISION = Decision(
    slug="secrets-are-decrypted",
    signs=r"ENC\[AES",
    incident="sops-not-decrypted",
    applies=lambda repo: "" if repo.clusters or repo.synced else "neither Flux nor Argo CD applies anything",
    only_where_read=True,
    check=check,
)
