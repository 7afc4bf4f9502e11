"""Repository rule: only bootstrap secrets are SealedSecrets.

A secret that is needed before Vault's secret store is ready must be a SealedSecret. A secret that is applied later
must be an ExternalSecret.

SealedSecrets that layer 00 writes are exempt, because that layer holds the secrets that must outlive the cluster.
"""

from collections.abc import Iterator, Mapping

from clusterspec.bootstrap.repository.analysis import apply_order, layers, secrets
from clusterspec.bootstrap.repository.decision import Decision, Violation, build_kind_pattern
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation.flux import compute_prerequisites
from clusterspec.bootstrap.repository.values import RenderedObject


def check(repo: Repository) -> Iterator[Violation]:
    """Report SealedSecrets that are applied after Vault, and ExternalSecrets that are applied before it."""
    layer_00_text = _read_layer_00(repo)
    for cluster in repo.clusters:
        prerequisites = compute_prerequisites(cluster)
        stores = {
            (obj.kind, obj.name): apply_order.parse_renderer_key(obj.renderer)
            for obj in cluster.kinds("ClusterSecretStore", "SecretStore")
        }
        for secret in cluster.kinds("SealedSecret"):
            yield from _check_sealed_secret(secret, prerequisites, stores, layer_00_text)
        yield from _check_external_secrets(repo, cluster, prerequisites, stores)


def _read_layer_00(repo: Repository) -> str:
    """Return all text in Terraform layer 00, which names the files that the layer seals."""
    texts = [
        layers.join_block_strings(block)
        for layer in layers.list_layers(repo)
        if layer.number == 0
        for block in layer.blocks
    ]
    texts += [script.text for script in repo.scripts if "/00-" in f"/{script.place.file}"]
    return "\n".join(texts)


def _check_sealed_secret(
    secret: RenderedObject,
    prerequisites: Mapping[apply_order.Key, frozenset[apply_order.Key]],
    stores: Mapping[tuple[str, str], apply_order.Key],
    layer_00_text: str,
) -> Iterator[Violation]:
    earlier_stores = sorted(
        {
            "/".join(key)
            for key in stores.values()
            if key in prerequisites.get(apply_order.parse_renderer_key(secret.renderer), ())
        }
    )
    if earlier_stores and secret.file not in layer_00_text:
        yield Violation(
            secret.at("kind"),
            str(secret),
            f"it is sealed, although the secret store of Kustomization {earlier_stores[0]} is ready "
            "earlier and could provide it",
            "an ExternalSecret; or a sealed secret that layer 00 writes, if it must survive the cluster",
        )


def _check_external_secrets(
    repo: Repository,
    cluster: Cluster,
    prerequisites: Mapping[apply_order.Key, frozenset[apply_order.Key]],
    stores: Mapping[tuple[str, str], apply_order.Key],
) -> Iterator[Violation]:
    cluster_objects = set(map(id, cluster.objects))
    for secret in (obj for obj in secrets.list_external_secrets(repo) if id(obj) in cluster_objects):
        secret_owner = apply_order.parse_renderer_key(secret.renderer)
        for store_reference in secrets.list_store_refs(secret):
            store_owner = stores.get((store_reference.kind, store_reference.name))
            if store_owner is not None and secret_owner in prerequisites.get(store_owner, ()):
                yield Violation(
                    store_reference.place,
                    str(secret),
                    (
                        f"{store_reference.kind} {store_reference.name} of Kustomization "
                        f"{'/'.join(store_owner)} waits for this Kustomization"
                    ),
                    "a SealedSecret, because Vault is not yet available at this point",
                )


def _skip_reason(repo: Repository) -> str:
    if any(cluster.kinds("SealedSecret", "ExternalSecret") for cluster in repo.clusters):
        return ""
    return apply_order.why_not_applicable(repo) or "neither SealedSecrets nor ExternalSecrets are used here"


DECISION = Decision(
    slug="sealed-are-for-bootstrap",
    optional=True,
    signs=build_kind_pattern("SealedSecret"),
    incident="sealed-at-runtime",
    reads=("yaml", "rendered", "hcl"),
    applies=_skip_reason,
    check=check,
)
