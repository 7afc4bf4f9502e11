"""Known causes of missing, outdated or undecryptable secrets."""

from __future__ import annotations

from collections.abc import Callable
from datetime import timedelta

from clusterspec.diagnosis.chapters.secrets import EXTERNAL_SECRETS, RELOADER, SEALED_SECRETS, Snapshot
from clusterspec.diagnosis.known_issue import Evidence, KnownIssue, contradicted, either, on
from clusterspec.diagnosis.snapshot import value_or
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret
from clusterspec.probes.secret_stores.literals import Literal
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.secret_stores.secrets import Consumer, SecretDigests

_YEAR = timedelta(hours=8760)
_EXPIRING = timedelta(days=30)


def _without_pod(operator: str) -> Callable[[Evidence], bool]:
    """The Deployment of this name exists and has no ready pod."""
    return on(
        Snapshot,
        lambda snapshot: any(
            each.name == operator and each.ready == 0 for each in value_or(snapshot.operators, ())
        ),
    )


def _unsealed(snapshot: Snapshot) -> bool:
    """Every server of Vault answered that it is unsealed."""
    return all(each == SealStatus(sealed=False) for each in value_or(snapshot.servers, {}).values())


def _a_server_sealed(snapshot: Snapshot) -> bool:
    return SealStatus(sealed=True) in value_or(snapshot.servers, {}).values()


def _without_key(snapshot: Snapshot) -> bool:
    """No server of Vault is unsealed, and their pods lack a Secret or one of its keys."""
    lacks = any(each.missing.of == "Secret" for each in value_or(snapshot.lacked, ()))
    servers = value_or(snapshot.servers, {}).values()
    return lacks and bool(servers) and SealStatus(sealed=False) not in servers


def _store_refused(snapshot: Snapshot) -> bool:
    """A store is not Ready, although every server of Vault is unsealed."""
    refused = any(not each.ready for each in value_or(snapshot.stores, ()))
    return refused and bool(value_or(snapshot.servers, {})) and _unsealed(snapshot)


def _not_synced(snapshot: Snapshot) -> bool:
    """An ExternalSecret is not Ready, although every store is and every server of Vault is unsealed."""
    missing = any(not each.ready for each in value_or(snapshot.external_secrets, ()))
    sound = all(each.ready for each in value_or(snapshot.stores, ())) and not _as_version_1(snapshot)
    return missing and _unsealed(snapshot) and sound


def _as_version_1(snapshot: Snapshot) -> bool:
    """A store reads Vault's engine as KV version 1, and none of its ExternalSecrets is Ready."""
    first = {f"{each.kind}/{each.name}" for each in value_or(snapshot.stores, ()) if each.version == "v1"}
    synced = {each.store: False for each in value_or(snapshot.external_secrets, ()) if {each.store} <= first}
    synced |= {each.store: True for each in value_or(snapshot.external_secrets, ()) if each.ready}
    return any(not synced.get(each, True) for each in first)


def _regenerated(snapshot: Snapshot) -> bool:
    """An ExternalSecret with a generator is refreshed within a year."""
    generated = (each.refresh for each in value_or(snapshot.external_secrets, ()) if each.generators)
    return any(refresh is not None and refresh < _YEAR for refresh in generated)


def _other_pair(snapshot: Snapshot) -> bool:
    """The key does not match its certificate, the cluster has another pair, or a SealedSecret needs another."""
    pair, keys = (
        value_or(snapshot.pair, None),
        {each.certificate.public_key for each in value_or(snapshot.keys, ())},
    )
    broken = pair is not None and not pair.whole
    elsewhere = pair is not None and bool(keys) and pair.certificate.public_key not in keys
    return broken or elsewhere or any(each.undecryptable for each in value_or(snapshot.sealed, ()))


def _additional_pair(snapshot: Snapshot) -> bool:
    """The cluster has the key pair of layer 00 and others."""
    pair, keys = (
        value_or(snapshot.pair, None),
        {each.certificate.public_key for each in value_or(snapshot.keys, ())},
    )
    return pair is not None and len(keys) > 1 and pair.certificate.public_key in keys


def _expiring(snapshot: Snapshot) -> bool:
    """The certificate of layer 00 expires within 30 days."""
    pair, at = value_or(snapshot.pair, None), value_or(snapshot.at, None)
    return pair is not None and at is not None and pair.certificate.not_after - at < _EXPIRING


def _not_reloaded(evidence: Evidence) -> bool:
    """A workload has a Secret from Vault and is not annotated for Reloader."""
    return any(each.not_reloaded for each in evidence.facts(Consumer))


def _in_plain_text(evidence: Evidence) -> bool:
    """An object contains a secret in plain text."""
    return bool(evidence.facts(Literal))


def _once(evidence: Evidence) -> bool:
    """An ExternalSecret with values from a store is never refreshed."""
    return any(each.sources and each.refresh is None for each in evidence.facts(ExternalSecret))


def _by_hand(evidence: Evidence) -> bool:
    """The scenario observed Secrets, and all SealedSecrets are decrypted."""
    snapshot = evidence.snapshot(Snapshot)
    sealed = value_or(snapshot.sealed, ()) if snapshot else ()
    return bool(evidence.facts(SecretDigests)) and bool(sealed) and all(each.decrypted for each in sealed)


KNOWN_ISSUES = (
    KnownIssue(
        slug="vault-sealed",
        symptom="A secret store is not Ready; new pods wait for their Secrets.",
        cause="A Vault server restarted and did not unseal itself, or an administrator sealed it.",
        remediation="Unseal it, then check in its log why it did not unseal itself.",
        matches=on(Snapshot, _a_server_sealed),
        about=("secrets/*", "platform/*"),
        reproduce="clusterspec lab run --profile conformance --fault vault_server_sealed",
    ),
    KnownIssue(
        slug="unseal-key-missing",
        symptom="After a power cut no Vault server starts; their pods have the event FailedMount.",
        cause="The unseal key is no longer in its Secret. Only the running servers had it, or Vault itself.",
        remediation="Restore the Secret from a copy outside the cluster. Never fill it from Vault.",
        matches=on(Snapshot, _without_key),
        about=("secrets/*",),
        reproduce="clusterspec lab run --profile disruptive --fault unseal_key_only_in_vault",
    ),
    KnownIssue(
        slug="vault-cluster-addr",
        symptom='Raft peers have the same address, or Vault logs "Cluster address must be set".',
        cause="cluster_addr has the same value for every server, or its template is wrong.",
        remediation="Set cluster_addr to each server's own name.",
        about=("secrets/vault", "vault-raft-voters"),
        unproven="No fault changes the configuration of Vault's servers: they would not start again.",
    ),
    KnownIssue(
        slug="vault-leader-lost",
        symptom="Writes keep failing after one server is lost, or acknowledged secrets are missing.",
        cause="The remaining servers cannot reach each other, or have the wrong volumes.",
        remediation="Check the addresses and votes of the Raft peers.",
        about=("secrets/vault_resilience", "vault-leader-killed"),
        unproven="No fault separates Vault's servers or removes a volume.",
    ),
    KnownIssue(
        slug="vault-retry-join-fresh",
        symptom="Only the first server exists, and it crashes with an empty volume.",
        cause="retry_join is set before there is a cluster to join.",
        remediation="Join the other servers through the API once the first one is initialised.",
        about=("secrets/vault", "vault-raft-voters"),
        unproven="It occurs only at the first initialisation, and no fault is injected into a bootstrap.",
    ),
    KnownIssue(
        slug="store-unauthenticated",
        symptom="A secret store is not Ready although Vault is unsealed; Secrets keep their last values.",
        cause=(
            "Vault does not have the store's role, the role is bound to another service account, or Vault "
            "cannot validate tokens."
        ),
        remediation="Correct the role in the store, or its binding in Vault.",
        matches=on(Snapshot, _store_refused),
        about=("secrets/*",),
        reproduce="clusterspec lab run --profile conformance --fault store_unauthenticated",
    ),
    KnownIssue(
        slug="store-kv-version",
        symptom="A secret store is Ready, and every ExternalSecret that refers to it is not.",
        cause="The store reads Vault's secrets engine as KV version 1, and the engine has version 2.",
        remediation="Set spec.provider.vault.version of the store to v2.",
        matches=on(Snapshot, _as_version_1),
        about=("secrets/external_secrets",),
        reproduce="clusterspec lab run --profile conformance --fault store_of_kv_version_1",
    ),
    KnownIssue(
        slug="secret-not-synced",
        symptom="One ExternalSecret is not Ready; its pods do not start.",
        cause="Vault does not have the path or property that it refers to.",
        remediation="Write the secret to Vault, or correct the reference.",
        matches=on(Snapshot, _not_synced),
        about=("secrets/*", "missing-vault-secret-not-invented", "vault-change-reaches-pods"),
        reproduce="clusterspec lab run --profile conformance --fault secret_not_in_vault",
    ),
    KnownIssue(
        slug="external-secrets-down",
        symptom="ExternalSecrets are Ready but outdated; changes in Vault do not reach the cluster.",
        cause="The External Secrets operator has no ready pod.",
        remediation="Scale it up, and check its log.",
        matches=_without_pod(EXTERNAL_SECRETS),
        about=("secrets/*",),
        reproduce="clusterspec lab run --profile conformance --fault external_secrets_absent",
    ),
    KnownIssue(
        slug="eso-generator-rotates",
        symptom="Logins of a service start to fail hours after its installation.",
        cause="A generator creates a new password at every refresh, and the application keeps the first one.",
        remediation="Set refreshInterval to at least 8760h, or keep the password in Vault.",
        matches=either(contradicted, on(Snapshot, _regenerated)),
        about=("secrets/*", "pods-replaced-on-secret-change", "decision-generators-do-not-rotate"),
        reproduce="clusterspec lab run --profile conformance --fault generator_rotates",
    ),
    KnownIssue(
        slug="rotation-restarter-down",
        symptom="Secrets change, but pods keep the old values.",
        cause="Reloader has no ready pod.",
        remediation="Scale it up, and check its log.",
        matches=_without_pod(RELOADER),
        about=("secrets/rotation",),
        reproduce="clusterspec lab run --profile conformance --fault restarter_absent",
    ),
    KnownIssue(
        slug="secret-change-unheard",
        symptom="Logins of an application fail hours after its secret was changed in Vault.",
        cause="The workload is not annotated for Reloader, so its pods have the old value.",
        remediation="Add the annotation `reloader.stakater.com/auto`, and restart the workload once.",
        matches=_not_reloaded,
        about=("secrets/rotation",),
        reproduce="clusterspec lab run --profile conformance --fault restart_not_asked",
    ),
    KnownIssue(
        slug="secret-in-git",
        symptom="A password is readable in a manifest or in the Git history.",
        cause="It was written into a manifest or into the values of a chart.",
        remediation="Replace the password, keep the new one in Vault, and refer to it.",
        matches=either(contradicted, _in_plain_text),
        about=("decision-no-literal-secrets",),
        reproduce="clusterspec lab run --profile conformance --fault secret_in_the_clear",
    ),
    KnownIssue(
        slug="sealed-secrets-down",
        symptom="SealedSecrets have no status, and their Secrets do not exist.",
        cause="The sealed-secrets controller has no ready pod.",
        remediation="Scale it up, and check its log.",
        matches=_without_pod(SEALED_SECRETS),
        about=("secrets/sealed_secrets", "bootstrap/destroy"),
        reproduce="clusterspec lab run --profile conformance --fault sealed_secrets_absent",
    ),
    KnownIssue(
        slug="sealedsecret-wrong-keypair",
        symptom="SealedSecrets are not decrypted after a rebuild; pods wait for their Secrets.",
        cause="The cluster does not have the key pair that they were sealed with.",
        remediation="Restore the key pair in layer 00. Never replace it while Git has secrets sealed with it.",
        matches=on(Snapshot, _other_pair),
        about=("bootstrap/destroy", "destroy-leaves-no-trace", "sealed-for-other-key-refused"),
        reproduce="clusterspec lab run --profile conformance --fault sealing_key_replaced",
    ),
    KnownIssue(
        slug="sealing-key-renewed",
        symptom=(
            "kubeseal uses a key that exists only in this cluster; the next rebuild cannot decrypt new "
            "SealedSecrets."
        ),
        cause="The sealed-secrets controller creates a new key pair every 30 days unless renewal is turned off.",
        remediation="Turn renewal off, delete the new key pair, and seal the affected secrets again.",
        matches=on(Snapshot, _additional_pair),
        about=("secrets/sealed_secrets", "bootstrap/destroy"),
        reproduce="clusterspec lab run --profile conformance --fault sealing_key_renewed",
    ),
    KnownIssue(
        slug="sealing-certificate-ending",
        symptom="kubeseal will soon refuse the sealing certificate.",
        cause="The certificate of layer 00 expires within 30 days.",
        remediation="Renew the certificate with the same key.",
        matches=on(Snapshot, _expiring),
        reproduce="clusterspec lab run --profile conformance --fault sealing_certificate_ending",
    ),
    KnownIssue(
        slug="secret-never-refreshed",
        symptom="A value changes in Vault, and the cluster keeps the first one.",
        cause="The ExternalSecret has refreshInterval 0 or a policy without refreshes.",
        remediation="Set a refreshInterval.",
        matches=_once,
        reproduce="clusterspec lab run --profile conformance --fault secret_never_refreshed",
    ),
    KnownIssue(
        slug="sealed-value-changed",
        symptom="A Secret works until the next rebuild, which restores an older value.",
        cause="It was changed by hand, and the SealedSecret in Git was not.",
        remediation="Seal the new value, and commit it.",
        matches=_by_hand,
        reproduce="clusterspec lab run --profile conformance --fault sealed_value_changed",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
