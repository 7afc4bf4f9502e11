"""Faults that do not affect a running platform but prevent it from starting after a power outage."""

from typing import Any

from clusterspec.lab.faults.catalogue.platform import remove_mirror_fallback
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import files, kubernetes, secrets
from clusterspec.lab.faults.kinds.together import Together

_COLD_START_SCENARIO, _COLD_START_WITHOUT_INTERNET_SCENARIO = "cold-start", "cold-start-without-internet"
_RESTART_PATCH = {"spec": {"template": {"metadata": {"annotations": {"clusterspec/resolvers": "before"}}}}}
_ALWAYS_PULL_CONTAINER: dict[str, Any] = {
    "name": "pulls",
    "image": "{unseen image}",
    "imagePullPolicy": "Always",
    "command": ["/bin/busybox", "true"],
}

CACHE_NEEDS_ITSELF = Fault(
    slug="cache_needs_itself",
    kind=Together(
        (
            kubernetes.ObjectChanged(
                kubernetes.workload_path("registry"),
                {"spec": {"template": {"spec": {"initContainers": [_ALWAYS_PULL_CONTAINER]}}}},
                settles=True,
            ),
            remove_mirror_fallback("every node"),
        )
    ),
    says="the registry cache pulls an image at each start, and no node can fall back to the upstream registry",
    cause="mirror-without-fallback",
    object="Node {name of first control-plane node}",
    must_fail=("mirrors-have-fallback", "pulls-without-cache", _COLD_START_SCENARIO),
    may_fail=(_COLD_START_WITHOUT_INTERNET_SCENARIO, "bootstrap/second_run"),
)
RESOLVER_IN_CLUSTER = Fault(
    slug="resolver_in_cluster",
    kind=Together(
        (
            # A pod keeps the resolvers that its node had when the pod started, so the revert must restart CoreDNS.
            kubernetes.ObjectChanged(kubernetes.workload_path("coredns"), _RESTART_PATCH, settles=True),
            files.FileChanged(
                on="every node",
                paths=("/etc/resolv.conf",),
                changes=((r"nameserver \S+", "nameserver {cluster dns}"),),
            ),
        )
    ),
    says="every node uses the cluster DNS as its only resolver",
    cause="resolver-in-cluster",
    object="Resolver {cluster dns}",
    must_fail=("node-resolvers-outside", _COLD_START_SCENARIO),
    may_fail=(
        "nodes-resolve-public-names",
        "pods-resolve-by-primary",
        _COLD_START_WITHOUT_INTERNET_SCENARIO,
        "bootstrap/second_run",
    ),
)
UNSEAL_KEY_ONLY_IN_VAULT = Fault(
    slug="unseal_key_only_in_vault",
    kind=secrets.UnsealKeyOverwritten(
        kubernetes.collection_path("vault", "v1 secrets/{credentials.vault-root.kubernetes_secret.name}"),
        "unseal-key",
        by=None,
    ),
    says="Vault's unseal key is no longer in its Secret: only the running servers have it",
    cause="unseal-key-missing",
    object="Pod {services.vault.namespace}/*",
    must_fail=(_COLD_START_SCENARIO, _COLD_START_WITHOUT_INTERNET_SCENARIO),
    may_fail=("secrets/vault_resilience", "vault-restore", "nodes/high_availability", "bootstrap/*"),
)
