@conformance
Feature: Users can read only the secrets that their group permits
  When this fails, an administrator can sign in but cannot read a password, or every user can read all of them.
  Not covered: groups other than the admin group; writes.

  @id:secret-read-after-login
  @needs:acme @needs:admin-group=vault @needs:conventions @needs:credentials.identity-admin @needs:credentials.vault-root @needs:internet
  @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: An administrator can read a secret at Vault's public hostname, and another user cannot
    The store is Vault, and the admin group is the identity provider's group for Vault administrators.

    Given a new secret in the store
    Then a user of the admin group signs in, and reads its value
    But a user outside that group signs in, and is denied access to it
