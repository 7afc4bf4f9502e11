"""Secret management: Vault, External Secrets, Sealed Secrets and rotation."""

from clusterspec.core.findings.rule import Rule

EXTERNAL_SECRET_NOT_SYNCED = Rule(
    "ExternalSecretNotSynced",
    summary="An ExternalSecret is not Ready or is overdue for a refresh, or its Secret is missing or differs "
    "from the secret store.",
    remediation="Read the conditions and events of the ExternalSecret and its store, and the log of External Secrets.",
)
SECRET_VALUE_EMPTY = Rule(
    "SecretValueEmpty",
    summary="The Secret of an ExternalSecret has no keys, or an empty value.",
    remediation="Check the value in the secret store, and the property or template that the ExternalSecret refers to.",
)
SECRET_NOT_COMPARED = Rule(
    "SecretNotCompared",
    summary="A Secret differs from Vault, where the value changed after the Secret's last refresh.",
    remediation="Run the scenario again after the next refresh. If the difference persists, find out what keeps "
    "writing the value.",
)
MISSING_PATH_NOT_REPORTED = Rule(
    "MissingPathNotReported",
    summary="An ExternalSecret for a nonexistent Vault path reports no error, or creates a Secret.",
    remediation="Read the log of External Secrets, and check that the store is Ready and may read the path.",
)
REFRESH_INTERVAL_WRONG = Rule(
    "RefreshIntervalWrong",
    summary="An ExternalSecret never refreshes values from its secret store, or regenerates generated values "
    "too often.",
    remediation="Set the ExternalSecret's `refreshInterval` above 0 if it reads from a secret store, or to 0 if it "
    "uses a generator.",
)
POD_OLDER_THAN_SECRET = Rule(
    "PodOlderThanSecret",
    summary="A pod started before its generated Secret was last written.",
    remediation="Before you restart the pod, check whether the Secret's value changed and whether a database or "
    "another service still uses the old value.",
)
SECRET_IN_PLAIN_TEXT = Rule(
    "SecretInPlainText",
    summary="An object that is not a Secret holds a password, a token or a key.",
    remediation="Reference a Secret instead. Then rotate the value, because backups and Git may still contain it.",
)
ADMINISTRATOR_CANNOT_READ = Rule(
    "AdministratorCannotRead",
    summary="A user of the admin group cannot read a secret after signing in to Vault.",
    remediation="Check the group claim of Vault's OIDC role, the alias of the group, and the group's policies.",
)
VAULT_LOGIN_FAILS = Rule(
    "VaultLoginFails",
    summary="A Vault auth method is not enabled, rejects a configured role or user, or accepts an unknown role.",
    remediation="Compare `vault auth list` and the method's roles with the secret stores and the inventory, and "
    "read Vault's log.",
)
POD_NOT_RELOADED = Rule(
    "PodNotReloaded",
    summary="Reloader fails to restart pods whose Secret has changed, or restarts unrelated pods.",
    remediation="Check that Reloader runs and watches every namespace, and read its log.",
)
NOT_ANNOTATED_FOR_RELOADER = Rule(
    "NotAnnotatedForReloader",
    summary="A workload uses a Secret from Vault but has no Reloader annotation, so it is not restarted when "
    "the Secret changes.",
    remediation='Annotate the workload with `reloader.stakater.com/auto: "true"`, and restart it once.',
)
SEALING_KEY_DIFFERS = Rule(
    "SealingKeyDiffers",
    summary="The sealed-secrets controller does not hold or serve the persistent sealing key pair (Terraform "
    "layer 00).",
    remediation="Compare the Secrets labelled `sealedsecrets.bitnami.com/sealed-secrets-key` with the persistent "
    "sealing key pair (Terraform layer 00). Keep each key until no SealedSecret uses it.",
)
SEALING_KEY_UNFIT = Rule(
    "SealingKeyUnfit",
    summary="The sealing certificate has the wrong key size, does not match its private key, or expires soon.",
    remediation="Check that `credentials.sealing_certificate` and `credentials.sealing_key` are one pair. If you "
    "replace it, keep the former key until every SealedSecret is resealed.",
)
SEALED_SECRET_NOT_SYNCED = Rule(
    "SealedSecretNotSynced",
    summary="A SealedSecret is not decrypted, or its Secret does not have exactly the sealed keys and values.",
    remediation="Read the SealedSecret's condition and the sealed-secrets controller's log. If it is Synced, check "
    "the Secret's `managedFields` for another writer.",
)
WRONG_SEAL_NOT_REFUSED = Rule(
    "WrongSealNotRefused",
    summary="A SealedSecret that was sealed with a different key or for a different name reports no decryption error.",
    remediation="Check that the sealed-secrets controller runs and updates the status, and read its log.",
)
RAFT_DEGRADED = Rule(
    "VaultRaftDegraded",
    summary="A Vault server is not a Raft voter, the servers do not agree on a leader, or leader election times out.",
    remediation="Compare `vault operator raft list-peers` with `vault status` of each server, and read their logs.",
)
VAULT_VOLUME_WRONG = Rule(
    "VaultVolumeWrong",
    summary="A Vault server does not have exactly one bound ReadWriteOnce volume of its own.",
    remediation="Compare the PVCs in this namespace with the `volumeClaimTemplates` of Vault's StatefulSet.",
)
VAULT_WRITE_FAILS = Rule(
    "VaultWriteFails",
    summary="Vault fails to store a secret, or fails to return a version that was written successfully.",
    remediation="Check `vault status` of each server and that the engine is KV version 2, and read the leader's log.",
)
VAULT_READ_NOT_REFUSED = Rule(
    "VaultReadNotRefused",
    summary="A Vault server does not return 403 for a read without a token.",
    remediation="If Vault returns the secret, look for a proxy or an agent that adds a token. Otherwise run `vault "
    "status` on the server.",
)
VAULT_SEAL_STATE_WRONG = Rule(
    "VaultSealStateWrong",
    summary="After one Vault server is sealed, that server remains the leader or other servers become sealed too.",
    remediation="Check `vault status` of each server, and read the log of the component that unseals them.",
)
VAULT_UI_NOT_SERVED = Rule(
    "VaultUiNotServed",
    summary="The Vault UI does not load at its public URL.",
    remediation="Request `/ui/` with `curl -v`. Check its certificate and its Ingress, and `ui = true` in Vault's "
    "configuration.",
)
