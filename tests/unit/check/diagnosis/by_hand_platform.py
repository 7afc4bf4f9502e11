"""Secrets, the platform's services and what needs what: a healthy cluster, and what each fault changes of it."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from clusterspec.check.diagnosis.chapters import bootstrap, platform, secrets
from clusterspec.check.diagnosis.snapshot import Unavailable
from clusterspec.probes.cluster.backups import CronJob, Revision, Snapshot
from clusterspec.probes.cluster.kubeobjects import Pod, Workload
from clusterspec.probes.cluster.storage import Claim
from clusterspec.probes.nodes.mirrors import Mirror
from clusterspec.probes.pki.certificates import Certificate, Pair
from clusterspec.probes.pki.expiry import Validity
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Source, Store
from clusterspec.probes.secret_stores.literals import Literal, Search
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.secret_stores.sealed_secrets import Key, SealedSecret
from clusterspec.probes.secret_stores.secrets import Consumer, SecretDigests
from clusterspec.probes.workloads.dependencies import Needs
from clusterspec.probes.workloads.rollouts import ApiService, Budget, NextPod, Rollout

NOW = datetime(2026, 11, 30, 22, 44, tzinfo=UTC)


def _deployment(namespace: str, name: str, ready: int = 1) -> Workload:
    return Workload("Deployment", namespace, name, ready, ready, ready)


def _certificate(key: str, serial: str, days: int = 3000) -> Certificate:
    begins = NOW - timedelta(days=90)
    return Certificate(
        "CN=sealing", "RSA 4096", f"f{serial}", key, begins, NOW + timedelta(days=days), serial=serial
    )


UNSEALED, SEALED = SealStatus(sealed=False), SealStatus(sealed=True)
STORE = Store("ClusterSecretStore", "", "vault-backend", "vault", ready=True, mount="kv")
REFUSED = replace(STORE, ready=False, reason="InvalidProviderConfig")
ASKED = ExternalSecret(
    "gitea",
    "oauth",
    "oauth",
    ready=True,
    store="ClusterSecretStore/vault-backend",
    refresh=timedelta(hours=1),
)
MISSED = replace(ASKED, ready=False, reason="SecretSyncedError")
DRAWN = ExternalSecret("gitea", "drawn", "drawn", ready=True, generators=("Password/gitea-admin-password",))
KEY = Key("sealed-secrets-key", _certificate("pk-old", "4ac1"), "pk-old")
YOUNGER = Key("sealed-secrets-key-younger", _certificate("pk-new", "77aa"), "pk-new")
PAIR = Pair(KEY.certificate, "pk-old")
OPEN = SealedSecret("kube-system", "csi", frozenset({"token"}), decrypted=True)
CLOSED = replace(OPEN, decrypted=False, reason="no key could decrypt secret (token)", undecryptable=True)
OPERATOR = _deployment("external-secrets-system", "external-secrets")
RELOADER = _deployment("kube-system", "reloader")
CONTROLLER = _deployment("kube-system", "sealed-secrets-controller")
SECRETS = secrets.Observations(
    servers={f"instance-{number}": UNSEALED for number in range(3)},
    stores=(STORE,),
    external_secrets=(ASKED, DRAWN),
    sealed=(OPEN,),
    keys=(KEY,),
    pair=PAIR,
    operators=(OPERATOR, RELOADER, CONTROLLER),
    at=NOW,
)
CACHE, WORLD = "https://registry.example.org/docker-hub-proxy", "https://registry-upstream.example"
UPSTREAM = "registry-upstream.example"
MIRROR = Mirror(UPSTREAM, (CACHE, WORLD))
RUNS = CronJob("1 3 * * *", suspended=False, last=NOW - timedelta(hours=20))
PLATFORM = platform.Observations(
    mirrored=(UPSTREAM,),
    mirrors={
        "worker0": (MIRROR,),
        "worker1": (MIRROR,),
        "worker2": Unavailable("no probe pod is ready on worker2"),
    },
    registry=(_deployment("registry", "registry"),),
    pods=(Pod("registry-1", "registry", "worker0", "Running", ready=True),),
    jobs={"etcd": RUNS, "vault": RUNS},
    at=NOW,
)
NEEDS = {
    "Deployment gitea/gitea": frozenset({"Secret gitea/oauth"}),
    "Secret gitea/oauth": frozenset({"ExternalSecret gitea/oauth"}),
    "ExternalSecret gitea/oauth": frozenset({"Deployment external-secrets-system/external-secrets"}),
}
IN_A_CIRCLE = {
    **NEEDS,
    "Deployment external-secrets-system/external-secrets": frozenset({"Secret external-secrets-system/own"}),
    "Secret external-secrets-system/own": frozenset({"ExternalSecret gitea/oauth"}),
}
BOOTSTRAP = bootstrap.Observations(Needs(NEEDS))
HEARD = Consumer("Deployment", "gitea", "gitea", frozenset({"oauth"}))
SNAPSHOT = Snapshot("/snapshots/etcd-20261124T210000Z.db", 40960, NOW)
ROLLOUT = Rollout("Deployment", "gitea", "gitea", 1)
CLAIM = Claim("gitea", "data", "Bound", ("ReadWriteOnce",))
ACCEPTED = NextPod("Deployment gitea/gitea")
METRICS = ApiService("v1beta1.metrics.k8s.io", "kube-system/metrics-server", available=True)
HEALTHY: Sequence[object] = (SECRETS, PLATFORM, BOOTSTRAP)
HEALTHY_FACTS: Sequence[object] = (
    HEARD,
    Search(44, 900),
    (SNAPSHOT,),
    Revision(6014),
    RUNS,
    Needs(NEEDS),
    (ROLLOUT, CLAIM, ACCEPTED, METRICS, Budget("gitea", "gitea", 2, 1), ASKED),
)


def _without(absent: Workload) -> secrets.Observations:
    running = tuple(each for each in (OPERATOR, RELOADER, CONTROLLER) if each != absent)
    return replace(SECRETS, operators=(*running, replace(absent, ready=0)))


def _at_worker1(*endpoints: str) -> platform.Observations:
    return replace(PLATFORM, mirrors={"worker0": (MIRROR,), "worker1": (Mirror(UPSTREAM, endpoints),)})


def job(**changes: Any) -> platform.Observations:
    """The platform with another CronJob of Vault."""
    return replace(PLATFORM, jobs={"etcd": RUNS, "vault": replace(RUNS, **changes)})


WORKLOADS = (
    "aggregated_api_dead",
    "budget_too_strict",
    "rollout_paused",
    "rollout_stuck",
    "webhook_authority_ending",
    "workload_idle",
)
"""What the scenario itself observed identifies these."""
LOOKS: Mapping[str, Sequence[object]] = {
    **dict.fromkeys(WORKLOADS, HEALTHY),
    "backups_overdue": (job(suspended=True),),
    "backups_rare": (PLATFORM,),
    "claim_deleted_in_use": HEALTHY,
    "cluster_sealing_key_replaced": (replace(SECRETS, keys=(YOUNGER,)),),
    "external_secrets_absent": (_without(OPERATOR),),
    "generator_rotates": (
        replace(SECRETS, external_secrets=(ASKED, replace(DRAWN, refresh=timedelta(seconds=5)))),
    ),
    "mirror_without_upstream": (_at_worker1(CACHE, f"{CACHE}/"),),
    "needs_itself": (bootstrap.Observations(Needs(IN_A_CIRCLE)),),
    "registry_down": (replace(PLATFORM, registry=(_deployment("registry", "registry", 0),)),),
    "registry_mirror_skipped": (_at_worker1(WORLD),),
    "restart_not_asked": HEALTHY,
    "restarter_absent": (_without(RELOADER),),
    "sealed_for_another": (replace(SECRETS, sealed=(OPEN, CLOSED)),),
    "sealed_secrets_absent": (_without(CONTROLLER),),
    "sealing_certificate_ending": (
        # A new certificate for the same key: the cluster has another serial, and opens what is sealed with it.
        replace(SECRETS, pair=Pair(_certificate("pk-old", "9b02", days=10), "pk-old")),
    ),
    "sealing_key_renewed": (replace(SECRETS, keys=(KEY, YOUNGER)),),
    "sealing_key_replaced": (replace(SECRETS, pair=replace(PAIR, private="pk-other")),),
    "sealed_value_changed": HEALTHY,
    "secret_in_the_clear": HEALTHY,
    "secret_never_refreshed": HEALTHY,
    "secret_not_in_vault": (replace(SECRETS, external_secrets=(MISSED, DRAWN)),),
    "snapshots_empty": HEALTHY,
    "store_of_kv_version_1": (
        replace(SECRETS, stores=(replace(STORE, version="v1"),), external_secrets=(MISSED, DRAWN)),
    ),
    "store_unauthenticated": (replace(SECRETS, stores=(REFUSED,), external_secrets=(MISSED, DRAWN)),),
    "vault_server_sealed": (
        replace(SECRETS, servers={"instance-0": UNSEALED, "instance-1": UNSEALED, "instance-2": SEALED}),
    ),
}
"""By fault: the snapshots that the known issues of its chapter match on."""
FACTS: Mapping[str, Sequence[object]] = {
    "aggregated_api_dead": (METRICS, replace(METRICS, available=False)),
    "backups_rare": (replace(RUNS, schedule="0 0 1 1 *"),),
    "budget_too_strict": (Budget("gitea", "gitea", 2, 2),),
    "claim_deleted_in_use": ((CLAIM, replace(CLAIM, deleting=True)),),
    "rollout_paused": (ROLLOUT, replace(ROLLOUT, paused=True)),
    "rollout_stuck": (ROLLOUT, replace(ROLLOUT, old=1)),
    "sealed_value_changed": ({"nix-cache/token": SecretDigests("nix-cache", "token", {"key": "ab"})},),
    "secret_never_refreshed": (
        replace(ASKED, refresh=None, sources=(Source("key", "sso/gitea", "client_id"),)),
    ),
    "webhook_authority_ending": (Validity("a webhook", 2),),
    "workload_idle": (ROLLOUT, replace(ROLLOUT, desired=0)),
    "restart_not_asked": (replace(HEARD, not_reloaded=frozenset({"oauth"})),),
    "secret_in_the_clear": (
        Search(
            44,
            900,
            (Literal("configmaps gitea/plain-text: data.settings", "password of Secret gitea/plain-text"),),
        ),
    ),
    "snapshots_empty": ((SNAPSHOT, replace(SNAPSHOT, size=0)),),
}
"""By fault: what its scenario observed, where that matters."""
OTHER_SIGNS: Mapping[str, Sequence[object]] = {
    "mirror-skipped": (replace(PLATFORM, mirrors={"worker0": ()}),),
    "backup-overdue": (replace(PLATFORM, jobs={"etcd": None}),),
}
"""By cause: looks by which it is recognised as well."""
