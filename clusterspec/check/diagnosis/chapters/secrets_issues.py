"""Known causes of missing, outdated or undecryptable secrets."""

from datetime import timedelta

from clusterspec.check.diagnosis.chapters.secrets import Observations
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_facts,
    find_in_snapshot,
    has_violation,
    match_snapshot,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Store
from clusterspec.probes.secret_stores.literals import Literal
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.secret_stores.secrets import Consumer, SecretDigests

_YEAR = timedelta(hours=8760)
_EXPIRY_WARNING_PERIOD = timedelta(days=30)


def _find_sealed_servers(snapshot: Observations) -> list[str]:
    return [
        name for name, status in value_or(snapshot.servers, {}).items() if status == SealStatus(sealed=True)
    ]


def _find_pods_without_unseal_key(snapshot: Observations) -> list[str]:
    """Return the Vault pods that wait for a missing Secret or key, provided that no server is unsealed."""
    waiting_pods = [wait.pod for wait in value_or(snapshot.lacked, ()) if wait.missing.of == "Secret"]
    servers = value_or(snapshot.servers, {}).values()
    return waiting_pods if servers and SealStatus(sealed=False) not in servers else []


def _find_failing_kv1_stores(snapshot: Observations) -> list[Store]:
    """Return the stores that are configured for KV version 1 and have no Ready ExternalSecret."""
    stores, external_secrets = value_or(snapshot.stores, ()), value_or(snapshot.external_secrets, ())
    failing = {secret.store for secret in external_secrets} - {
        secret.store for secret in external_secrets if secret.ready
    }
    return [store for store in stores if store.version == "v1" and f"{store.kind}/{store.name}" in failing]


def _find_regenerated_secrets(snapshot: Observations) -> list[ExternalSecret]:
    """Return the ExternalSecrets that use a generator and refresh more often than once a year."""
    external_secrets = value_or(snapshot.external_secrets, ())
    return [
        secret
        for secret in external_secrets
        if secret.generators and secret.refresh is not None and secret.refresh < _YEAR
    ]


def _is_sealing_pair_mismatched(snapshot: Observations) -> bool:
    """Return whether the sealing key from layer 00 does not match its certificate or the cluster's keys."""
    pair = value_or(snapshot.pair, None)
    keys = {key.certificate.public_key for key in value_or(snapshot.keys, ())}
    return pair is not None and (not pair.whole or (bool(keys) and pair.certificate.public_key not in keys))


def _may_have_wrong_key_pair(snapshot: Observations) -> bool:
    """Return whether the key pair differs or a SealedSecret cannot be decrypted.

    Decryption also fails for a SealedSecret that was sealed for a different name or namespace.
    """
    return _is_sealing_pair_mismatched(snapshot) or any(
        secret.undecryptable for secret in value_or(snapshot.sealed, ())
    )


def _has_extra_key_pair(snapshot: Observations) -> bool:
    """Return whether the cluster has further sealing key pairs besides the pair from layer 00."""
    pair = value_or(snapshot.pair, None)
    keys = {key.certificate.public_key for key in value_or(snapshot.keys, ())}
    return pair is not None and len(keys) > 1 and pair.certificate.public_key in keys


def _is_certificate_expiring(snapshot: Observations) -> bool:
    """Return whether the sealing certificate from layer 00 expires within 30 days."""
    pair, now = value_or(snapshot.pair, None), value_or(snapshot.at, None)
    return pair is not None and now is not None and pair.certificate.not_after - now < _EXPIRY_WARNING_PERIOD


def _find_edited_secrets(evidence: Evidence) -> tuple[SecretDigests, ...]:
    """Return the Secrets that the scenario observed, provided that all SealedSecrets are decrypted."""
    snapshot = evidence.snapshot(Observations)
    sealed = value_or(snapshot.sealed, ()) if snapshot else ()
    return evidence.facts(SecretDigests) if sealed and all(secret.decrypted for secret in sealed) else ()


KNOWN_ISSUES = define_issues(
    "*",
    KnownIssue(
        slug="vault-sealed",
        symptom="A secret store is not Ready; new pods wait for their Secrets.",
        observation="The Vault server reports that it is sealed.",
        cause="Auto-unseal failed after a restart, or an administrator sealed the server.",
        remediation="Unseal the server, and check its log for why it did not unseal automatically.",
        inspection="Run `vault status` in the pod {name}, and read its log.",
        finds=find_in_snapshot(Observations, _find_sealed_servers),
        object="Pod {services.vault.namespace}/*",
        hides=("*SecretStore *", "ExternalSecret *", "StatefulSet {services.vault.namespace}/*"),
        reproduce="clusterspec lab run --profile conformance --fault vault_server_sealed",
    ),
    KnownIssue(
        slug="unseal-key-missing",
        symptom="After a power cut no Vault server starts; their pods have the event FailedMount.",
        observation="No Vault server is unsealed, and this pod needs a Secret or key that does not exist.",
        cause="The unseal key was removed from its Secret.",
        remediation="Restore the Secret from a backup outside the cluster. Never sync this Secret from Vault.",
        finds=find_in_snapshot(Observations, _find_pods_without_unseal_key),
        object="Pod {services.vault.namespace}/*",
        reproduce="clusterspec lab run --profile disruptive --fault unseal_key_only_in_vault",
    ),
    KnownIssue(
        slug="store-kv-version",
        symptom="A secret store is Ready, but none of its ExternalSecrets is.",
        observation="The store is configured for KV version 1, and none of its ExternalSecrets is Ready.",
        cause="The Vault secrets engine uses KV version 2.",
        finds=find_in_snapshot(Observations, _find_failing_kv1_stores),
        about=("secrets/external_secrets",),
        hides=("ExternalSecret *",),
        reproduce="clusterspec lab run --profile conformance --fault store_of_kv_version_1",
    ),
    KnownIssue(
        slug="eso-generator-rotates",
        symptom="A service's password stops working hours after installation.",
        cause=(
            "The ExternalSecret uses a generator and has a refreshInterval below 8760h, so its value is "
            "regenerated."
        ),
        remediation="Set refreshInterval to at least 8760h, or keep the password in Vault.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_regenerated_secrets),
        object="ExternalSecret *",
        about=("pods-replaced-on-secret-change", "decision-generators-do-not-rotate"),
        reproduce="clusterspec lab run --profile conformance --fault generator_rotates",
    ),
    KnownIssue(
        slug="secret-change-unheard",
        symptom="An application fails to authenticate hours after its secret was changed in Vault.",
        finds=find_in_facts(Consumer, lambda consumer: consumer.not_reloaded),
        about=("secrets/rotation",),
        reproduce="clusterspec lab run --profile conformance --fault restart_not_asked",
    ),
    KnownIssue(
        slug="secret-in-git",
        symptom="A password is readable in a manifest or in the Git history.",
        observation="The object contains a value that looks like a plaintext credential.",
        cause="The credential was written into a manifest or into chart values.",
        inspection="Find the value in the manifests, and check whether it is a real credential.",
        matches=has_violation,
        finds=lambda evidence: [literal.where for literal in evidence.facts(Literal)],
        about=("decision-no-literal-secrets",),
        reproduce="clusterspec lab run --profile conformance --fault secret_in_the_clear",
    ),
    KnownIssue(
        slug="sealedsecret-wrong-keypair",
        symptom="SealedSecrets are not decrypted after a rebuild; pods wait for their Secrets.",
        observation="The sealing key pair differs from the persistent key pair (layer 00), or a SealedSecret "
        "cannot be decrypted.",
        cause="The cluster lacks the key pair that the SealedSecrets were sealed with.",
        remediation=(
            "If only some SealedSecrets fail, seal them again. If all fail, restore the layer 00 key pair, and never "
            "replace it while Git has secrets sealed with it."
        ),
        inspection=(
            "Run `kubectl get sealedsecrets -A`; if only one fails, it may be sealed for another name or "
            "namespace."
        ),
        matches=match_snapshot(Observations, _may_have_wrong_key_pair),
        object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
        about=("bootstrap/destroy", "destroy-leaves-no-trace", "sealed-for-other-key-refused"),
        reproduce="clusterspec lab run --profile conformance --fault sealing_key_replaced",
    ),
    KnownIssue(
        slug="sealing-key-renewed",
        symptom=(
            "kubeseal uses a key that exists only in this cluster; the next rebuild cannot decrypt new "
            "SealedSecrets."
        ),
        observation="The cluster has sealing key pairs in addition to the persistent key pair (layer 00).",
        cause="Key renewal is enabled, so the controller creates a new key pair every 30 days.",
        remediation=(
            "Turn renewal off, and seal the affected secrets again with the key of layer 00. Only then delete the "
            "new key pair."
        ),
        matches=match_snapshot(Observations, _has_extra_key_pair),
        object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
        about=("secrets/sealed_secrets", "bootstrap/destroy"),
        reproduce="clusterspec lab run --profile conformance --fault sealing_key_renewed",
    ),
    KnownIssue(
        slug="sealing-certificate-ending",
        symptom="kubeseal will soon refuse the sealing certificate.",
        cause="The persistent sealing certificate (layer 00) has expired or expires within 30 days.",
        remediation="Renew the certificate with the same key.",
        matches=match_snapshot(Observations, _is_certificate_expiring),
        object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
        reproduce="clusterspec lab run --profile conformance --fault sealing_certificate_ending",
    ),
    KnownIssue(
        slug="secret-never-refreshed",
        symptom="A value changes in Vault, but the Secret in the cluster keeps the old value.",
        cause="The ExternalSecret has refreshInterval 0, or a refresh policy that never refreshes it.",
        remediation="Set a refreshInterval.",
        finds=find_in_facts(ExternalSecret, lambda secret: secret.sources and secret.refresh is None),
        object="ExternalSecret *",
        reproduce="clusterspec lab run --profile conformance --fault secret_never_refreshed",
    ),
    KnownIssue(
        slug="sealed-value-changed",
        symptom="A Secret works until the next rebuild, which restores an older value.",
        observation="This Secret failed its check, although the controller decrypted all SealedSecrets.",
        cause="The Secret was edited in the cluster, and its SealedSecret was not updated.",
        remediation="Seal the new value, and commit it.",
        finds=_find_edited_secrets,
        object="Secret *",
        reproduce="clusterspec lab run --profile conformance --fault sealed_value_changed",
    ),
    inspection="Run `{describe}`.",
)
