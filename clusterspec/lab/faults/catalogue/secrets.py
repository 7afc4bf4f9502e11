"""Faults in Vault, External Secrets, Reloader and sealed-secrets."""

from typing import Any

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue.names import VAULT_UI_SCENARIO
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, samples, secrets
from clusterspec.lab.faults.kinds.builders import add_to_namespace
from clusterspec.lab.faults.kinds.together import Together

_CONTROLLER = kubernetes.workload_path("sealed-secrets")
_DEPLOYMENTS = kubernetes.collection_path("gitea", "apps/v1 deployments")
_VAULT_CHANGE_REACHES_PODS_SCENARIO = "vault-change-reaches-pods"
_STORES_READY_SCENARIO = "secret-stores-ready"
_EXTERNAL_SECRETS_SYNCED_SCENARIO = "external-secrets-synced"
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"


def _add_external_secret(name: str, **spec: Any) -> kubernetes.ObjectAdded:
    return add_to_namespace(
        "{services.gitea.namespace}",
        "external-secrets.io/v1beta1",
        "ExternalSecret",
        name,
        spec={"target": {"name": name}, **spec},
    )


VAULT_SERVER_SEALED = Fault(
    slug="vault_server_sealed",
    kind=secrets.VaultSealed(1),
    says="one of Vault's servers is sealed",
    cause="vault-sealed",
    object="Pod {services.vault.namespace}/*",
    must_fail=("vault-unsealed", "secrets/vault_resilience"),
    may_fail=(
        "secrets/vault",
        _STORES_READY_SCENARIO,
        _EXTERNAL_SECRETS_SYNCED_SCENARIO,
        _VAULT_CHANGE_REACHES_PODS_SCENARIO,
        "identity/*",
        _BOOTSTRAP_RERUN_FEATURE,
        "vault-canary",
    ),
)
VAULT_SEALED = Fault(
    slug="vault_sealed",
    kind=secrets.VaultSealed(2),
    says="two of Vault's three servers are sealed, and the third has no quorum",
    cause="vault-sealed",
    object="Pod {services.vault.namespace}/*",
    must_fail=(
        "secrets/vault",
        "secrets/vault_resilience",
        _STORES_READY_SCENARIO,
        _EXTERNAL_SECRETS_SYNCED_SCENARIO,
        "cluster-has-vault-value",
        "missing-vault-secret-not-invented",
        _VAULT_CHANGE_REACHES_PODS_SCENARIO,
        "identity/single_sign_on[Vault]",
        "login-leads-to-provider[Vault]",
        "login-requests-unique[Vault]",
        "vault-restore",
    ),
    # The third server stays Ready as a standby, and serves the static pages of the UI.
    may_fail=(
        VAULT_UI_SCENARIO,
        "identity/*",
        "networking/public_path",
        "certificates/*",
        _BOOTSTRAP_RERUN_FEATURE,
        "vault-canary",
    ),
    shows=symptoms.detect_unsynced_secrets("{secret store}", ready=False),
)
STORE_UNAUTHENTICATED = Fault(
    slug="store_unauthenticated",
    kind=kubernetes.ObjectChanged(
        "/apis/external-secrets.io/v1beta1/clustersecretstores/{secret store}",
        {"spec": {"provider": {"vault": {"auth": {"kubernetes": {"role": "unknown-role"}}}}}},
    ),
    says="the secret store uses a role that Vault does not have",
    cause="store-unauthenticated",
    object="ClusterSecretStore *",
    must_fail=(
        _STORES_READY_SCENARIO,
        _EXTERNAL_SECRETS_SYNCED_SCENARIO,
        "missing-vault-secret-not-invented",
        "vault-auth-method[kubernetes]",
        _VAULT_CHANGE_REACHES_PODS_SCENARIO,
    ),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
    shows=symptoms.detect_unsynced_secrets("{secret store}", ready=False),
)
STORE_OF_KV_VERSION_1 = Fault(
    slug="store_of_kv_version_1",
    kind=kubernetes.ObjectChanged(
        "/apis/external-secrets.io/v1beta1/clustersecretstores/{secret store}",
        {"spec": {"provider": {"vault": {"version": "v1"}}}},
    ),
    says="the secret store reads Vault's secrets engine as KV version 1",
    cause="store-kv-version",
    object="ClusterSecretStore *",
    must_fail=(_EXTERNAL_SECRETS_SYNCED_SCENARIO, _VAULT_CHANGE_REACHES_PODS_SCENARIO),
    may_fail=("secrets/external_secrets", _BOOTSTRAP_RERUN_FEATURE),
    shows=symptoms.detect_unsynced_secrets("{secret store}", ready=True, version="v1"),
)
SECRET_NOT_IN_VAULT = Fault(
    slug="secret_not_in_vault",
    kind=_add_external_secret(
        "of-nothing",
        refreshInterval="10s",
        secretStoreRef={"kind": "ClusterSecretStore", "name": "{secret store}"},
        data=[{"secretKey": "key", "remoteRef": {"key": "apps/missing", "property": "key"}}],
    ),
    says="an ExternalSecret refers to a path that Vault does not have",
    cause="secret-not-synced",
    object="ExternalSecret {services.gitea.namespace}/of-nothing",
    must_fail=(_EXTERNAL_SECRETS_SYNCED_SCENARIO,),
    harmless=True,
)
EXTERNAL_SECRETS_ABSENT = Fault(
    slug="external_secrets_absent",
    kind=Together(
        (
            kubernetes.scale_to_zero("external-secrets"),
            secrets.SecretOverwritten(
                kubernetes.collection_path("identity", "v1 secrets/identity-clients"), "gitea"
            ),
        )
    ),
    says="the External Secrets operator is scaled to zero, and a Secret from Vault was changed by hand",
    cause="external-secrets-down",
    object="Deployment {services.external-secrets.namespace}/{services.external-secrets.workload}",
    must_fail=(
        "cluster-has-vault-value",
        "missing-vault-secret-not-invented",
        _VAULT_CHANGE_REACHES_PODS_SCENARIO,
    ),
    # A refresh is overdue after two minutes.
    may_fail=(_EXTERNAL_SECRETS_SYNCED_SCENARIO, _BOOTSTRAP_RERUN_FEATURE, "workloads-have-pods"),
    shows=symptoms.detect_no_pods("external-secrets"),
)
_PASSWORD_USER = {
    **samples.IDLE_CONTAINER,
    "name": "user",
    "env": [{"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "regenerated", "key": "password"}}}],
}

GENERATOR_ROTATES = Fault(
    slug="generator_rotates",
    kind=Together(
        (
            _add_external_secret(
                "regenerated",
                refreshInterval="5s",
                dataFrom=[
                    {
                        "sourceRef": {
                            "generatorRef": {
                                "apiVersion": "generators.external-secrets.io/v1alpha1",
                                "kind": "Password",
                                "name": "{credentials.gitea-admin.kubernetes_secret.name}",
                            }
                        }
                    }
                ],
            ),
            kubernetes.ObjectAdded(
                _DEPLOYMENTS, samples.add_deployment("regenerated", 1, containers=[_PASSWORD_USER]).manifest
            ),
        )
    ),
    says="a generator replaces a password every few seconds, but the pod keeps using the original password",
    cause="eso-generator-rotates",
    object="ExternalSecret {services.gitea.namespace}/regenerated",
    must_fail=(
        "generated-secrets-stable",
        "no-outdated-generated-secret",
    ),
    may_fail=("platform/dependencies", "decisions/*", _BOOTSTRAP_RERUN_FEATURE),
    shows=symptoms.detect_regenerated_secret("{services.gitea.namespace}", "regenerated", seconds=15),
)
RESTARTER_ABSENT = Fault(
    slug="restarter_absent",
    kind=kubernetes.scale_to_zero("reloader"),
    says="Reloader is scaled to zero",
    cause="rotation-restarter-down",
    object="Deployment {services.reloader.namespace}/{services.reloader.workload}",
    must_fail=(
        "pods-replaced-on-secret-change",
        _VAULT_CHANGE_REACHES_PODS_SCENARIO,
        "unchanged-pods-left-alone",
    ),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "workloads-have-pods"),
    shows=symptoms.detect_no_pods("reloader"),
)
RESTART_NOT_ASKED = Fault(
    slug="restart_not_asked",
    kind=kubernetes.ObjectChanged(
        kubernetes.workload_path("gitea"),
        {"metadata": {"annotations": {"reloader.stakater.com/auto": None}}},
    ),
    says="an application with a Secret from Vault is not annotated for Reloader",
    cause="secret-change-unheard",
    object="Deployment {services.gitea.namespace}/{services.gitea.workload}",
    must_fail=("vault-users-ask-for-restart",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
SEALING_KEY_RENEWED = Fault(
    slug="sealing_key_renewed",
    kind=secrets.SealingKeyAdded(instead=False),
    says="the sealed-secrets controller has a newer key pair in addition to the layer 00 key pair",
    cause="sealing-key-renewed",
    object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=("controller-serves-layer-00-certificate",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
CLUSTER_SEALING_KEY_REPLACED = Fault(
    slug="cluster_sealing_key_replaced",
    kind=secrets.SealingKeyAdded(instead=True),
    says="the cluster's sealing key pair differs from the key pair in layer 00",
    cause="sealedsecret-wrong-keypair",
    object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=(
        "controller-has-layer-00-key",
        "controller-serves-layer-00-certificate",
        "sealed-with-layer-00-opens",
    ),
    may_fail=("secrets/sealed_secrets", _BOOTSTRAP_RERUN_FEATURE),
    # The controller reads its key pairs only when it starts.
    shows=symptoms.detect_rollout(_CONTROLLER, secrets.ADDED_KEY_NAME),
)
SEALED_FOR_ANOTHER = Fault(
    slug="sealed_for_another",
    kind=add_to_namespace(
        "{services.sealed-secrets.namespace}",
        "bitnami.com/v1alpha1",
        "SealedSecret",
        "of-another-cluster",
        spec={"encryptedData": {"key": "AgBmb3JhbiBvdGhlciBjbHVzdGVy" * 24}},
    ),
    says="a SealedSecret was sealed for another cluster",
    cause="sealedsecret-wrong-keypair",
    object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=("sealed-secrets-open",),
    may_fail=("sealed-values-kept",),  # reports the same object if the layer 00 key is available
    harmless=True,
)
SEALED_SECRETS_ABSENT = Fault(
    slug="sealed_secrets_absent",
    kind=kubernetes.scale_to_zero("sealed-secrets"),
    says="the sealed-secrets controller is scaled to zero",
    cause="sealed-secrets-down",
    object="Deployment {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=(
        "controller-serves-layer-00-certificate",
        "sealed-with-layer-00-opens",
        "sealed-for-other-key-refused",
        "sealed-for-other-name-refused",
    ),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "workloads-have-pods"),
    shows=symptoms.detect_no_pods("sealed-secrets"),
)
SECRET_IN_THE_CLEAR = Fault(
    slug="secret_in_the_clear",
    kind=Together(
        (
            kubernetes.ObjectAdded(
                kubernetes.collection_path("gitea", "v1 secrets"),
                {
                    "apiVersion": "v1",
                    "kind": "Secret",
                    "metadata": {"name": "plain-text"},
                    # No service accepts this password.
                    "stringData": {"password": "a-password-that-opens-nothing"},
                },
            ),
            add_to_namespace(
                "{services.gitea.namespace}",
                "v1",
                "ConfigMap",
                "plain-text",
                data={"settings": "password = a-password-that-opens-nothing"},
            ),
            kubernetes.ObjectAdded(
                _DEPLOYMENTS,
                kubernetes.build_deployment(
                    "plain-text",
                    {"name": "user", "env": [{"name": "DB_PASSWORD", "value": "opens-nothing-either"}]},
                ),
            ),
        )
    ),
    says="a ConfigMap and an environment variable contain passwords in plain text",
    cause="secret-in-git",
    object="* {services.gitea.namespace}/plain-text*",
    must_fail=("secrets/no_literals",),
    may_fail=("decisions/*", "workloads-have-pods"),
)
SECRET_NEVER_REFRESHED = Fault(
    slug="secret_never_refreshed",
    kind=_add_external_secret(
        "copied-once",
        refreshInterval="0",
        secretStoreRef={"kind": "ClusterSecretStore", "name": "{secret store}"},
        data=[{"secretKey": "key", "remoteRef": {"key": "sso/gitea", "property": "client_id"}}],
    ),
    says="an ExternalSecret has a refresh interval of 0, so it syncs only once",
    cause="secret-never-refreshed",
    object="ExternalSecret {services.gitea.namespace}/copied-once",
    must_fail=("external-secrets-refreshed",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
SEALED_VALUE_CHANGED = Fault(
    slug="sealed_value_changed",
    kind=secrets.SecretOverwritten("{sealed secret}"),
    says="a Secret was changed by hand and differs from its SealedSecret",
    cause="sealed-value-changed",
    object="Secret *",
    must_fail=("sealed-values-kept", "sealed-secrets-open"),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
