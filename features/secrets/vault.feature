@conformance
@needs:conventions @needs:services.vault
Feature: Vault stores secrets on three Raft peers
  When this fails, Vault loses its quorum, or new pods wait for their Secrets.
  Not covered: policies; audit devices; storage of the unseal key.

  @id:vault-unsealed
  @needs:probe @needs:services.cert-manager @needs:workers=1
  Scenario: Every Vault server is unsealed
    Then all Vault servers are running and unsealed

  @id:vault-raft-voters
  @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:workers=1
  Scenario: Every Vault server is a Raft voter and follows one leader
    Then each Vault server is a voter with its own address
    And the voters follow the one active server
    And each server has its own volume with access mode RWO

  @id:vault-kv-versions
  @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:workers=1
  Scenario: Vault keeps previous versions
    Given a secret in Vault
    When a new value is written
    Then version 2 has the new value and version 1 the old value

  @id:vault-token-required
  @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:workers=1
  Scenario: Vault rejects reads without a token
    Given a secret in Vault
    Then every server answers a read without a token with 403

  @id:vault-auth-method
  @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:workers=1
  Scenario Outline: Vault's <method> auth method is enabled and has the platform's role
    The platform's role is the one that the secret stores use (kubernetes), or `relying_parties.vault.role` (oidc).
    The check shows that Vault knows the role; it does not complete a login.

    Then the auth method <method> is enabled
    And <method> accepts the platform's role and rejects an unknown role

    Examples:
      | method     |
      | kubernetes |
      | oidc       |

  @id:vault-page-public @readonly
  @needs:acme @needs:internet @needs:services.vault.host
  Scenario: The Vault UI loads at its public hostname
    When a client on the public internet opens the Vault UI
    Then the page loads with a certificate of the chosen ACME environment
