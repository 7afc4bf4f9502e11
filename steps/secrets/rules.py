"""Rules reported by the secret management steps.

Layer 00 is the first provisioning layer. It holds the Sealed Secrets key pair and is kept when the cluster is
destroyed and rebuilt. "Planned" means declared in the inventory, the file that describes the expected cluster.
"""

from clusterspec.findings.rule import Rule

EXTERNAL_SECRET_NOT_SYNCED = Rule(
    "ExternalSecretNotSynced",
    summary="An ExternalSecret is not Ready or is overdue, or its Secret is missing or lacks the store's values.",
    remediation="Read the conditions and events of the ExternalSecret and its store, and the log of External Secrets.",
)
SECRET_VALUE_EMPTY = Rule(
    "SecretValueEmpty",
    summary="The Secret of an ExternalSecret has no keys, or an empty value.",
    remediation="Check the value in the store, and the property or template that the ExternalSecret names.",
)
SECRET_NOT_COMPARED = Rule(
    "SecretNotCompared",
    summary="A Secret differs from a value that was written to Vault after its last refresh.",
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
    summary="An ExternalSecret never refreshes the values of a store, or often replaces generated ones.",
    remediation="Set the ExternalSecret's `refreshInterval`: above 0 for values of a store, and 0 for a generator.",
)
POD_OLDER_THAN_SECRET = Rule(
    "PodOlderThanSecret",
    summary="A pod started before its generated Secret was last written.",
    remediation="Find out whether the value changed, and whether a database or another party still has the former "
    "one, before you restart the pod.",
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
    summary="An auth method of Vault is not enabled, refuses a planned role or user, or accepts an unknown role.",
    remediation="Compare `vault auth list` and the method's roles with the secret stores and the inventory, and "
    "read Vault's log.",
)
POD_NOT_RELOADED = Rule(
    "PodNotReloaded",
    summary="Reloader does not replace exactly the pods whose Secret has changed.",
    remediation="Check that Reloader runs and watches every namespace, and read its log.",
)
NOT_ANNOTATED_FOR_RELOADER = Rule(
    "NotAnnotatedForReloader",
    summary="A workload uses a Secret from Vault but has no Reloader annotation, so it is not restarted when "
    "the Secret changes.",
    remediation='Annotate the workload with `reloader.stakater.com/auto: "true"`.',
)
SEALING_KEY_DIFFERS = Rule(
    "SealingKeyDiffers",
    summary="The sealed-secrets controller does not hold, or does not serve, the key pair of layer 00.",
    remediation="Compare the Secrets with the label `sealedsecrets.bitnami.com/sealed-secrets-key` with the pair "
    "of layer 00. Keep every key until nothing is sealed with it any more.",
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
    summary="Vault's servers are not all voters that follow one leader, or elect no new leader in time.",
    remediation="Compare `vault operator raft list-peers` with `vault status` of each server, and read their logs.",
)
VAULT_VOLUME_WRONG = Rule(
    "VaultVolumeWrong",
    summary="A Vault server does not have exactly one bound ReadWriteOnce volume of its own.",
    remediation="Compare the PVCs in this namespace with the `volumeClaimTemplates` of Vault's StatefulSet.",
)
VAULT_WRITE_FAILS = Rule(
    "VaultWriteFails",
    summary="Vault does not accept a secret, or does not return a version that it has acknowledged.",
    remediation="Check `vault status` of each server and that the engine is KV version 2, and read the leader's log.",
)
VAULT_READ_NOT_REFUSED = Rule(
    "VaultReadNotRefused",
    summary="A Vault server does not return 403 for a read without a token.",
    remediation="If it answers with the secret, look for a proxy or an agent that adds a token. Otherwise check its "
    "`vault status`.",
)
VAULT_SEAL_STATE_WRONG = Rule(
    "VaultSealStateWrong",
    summary="A sealed Vault server remains the leader, or other servers are sealed too.",
    remediation="Check `vault status` of each server, and read the log of the component that unseals them.",
)
VAULT_UI_NOT_SERVED = Rule(
    "VaultUiNotServed",
    summary="Vault's UI does not load at its public name.",
    remediation="Request `/ui/` with `curl -v`. Check its certificate and its Ingress, and `ui = true` in Vault's "
    "configuration.",
)
