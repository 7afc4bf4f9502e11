@conformance
@needs:product=external-secrets
Feature: External Secrets copies values from their stores into Secrets
  When this fails, pods wait for missing Secrets, or logins fail after a value changes.
  Not covered: restarts after a change (rotation.feature); values that a template changes; excess permissions of the stores.

  @id:secret-stores-ready @readonly @health @smoke
  Scenario: Secret stores are Ready
    Then every SecretStore and ClusterSecretStore is Ready

  @id:external-secrets-synced
  Scenario: ExternalSecrets are synced
    A refresh may be at most two minutes late. The last step applies only if `cluster.conventions` is true.

    Then every ExternalSecret is Ready and refreshed on schedule
    And each of their Secrets exists
    And on the reference platform, none of these Secrets has an empty value

  @id:external-secrets-refreshed @readonly
  @needs:conventions
  Scenario: Every ExternalSecret that reads from a store has a refresh interval
    Then every ExternalSecret with values from a store has a refresh interval

  @id:cluster-has-vault-value
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: Secrets match their values in Vault
    A Secret may lag behind a change in Vault until its next refresh. The last step is stricter for applications that use SSO
    (relying parties): their Secrets must already have the current values from Vault.

    Then every Secret from Vault has the values that Vault had at its last refresh
    And no Secret of a relying party was skipped because Vault changed after its last refresh

  @id:missing-vault-secret-not-invented
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: An ExternalSecret for a missing Vault path creates no Secret
    Given an ExternalSecret for a path that Vault does not have
    Then it is not Ready, with the reason "secret does not exist"
    And it creates no Secret

  @id:generated-secrets-stable @readonly
  @needs:conventions
  Scenario: ExternalSecrets with a generator are refreshed at most once a year
    A generator creates a new random value at every refresh, which breaks logins with the old value. 8760 hours is one year.

    Then every ExternalSecret with a generator has a refresh interval of at least 8760 hours

  @id:no-outdated-generated-secret @readonly
  @needs:conventions
  Scenario: No pod is older than a generated Secret that it uses
    A pod that started before the value was last generated may still use the previous value.

    Then no pod is older than a generated Secret that it uses
