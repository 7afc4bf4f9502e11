@conformance
Feature: A person who signs in reads the secrets that are meant for them
  When this fails, an administrator can sign in but cannot read a password, or every user can read all of them.
  Not covered: other groups than the administrators'; writes.

  @id:secret-read-after-login
  @needs:acme @needs:admin-group=vault @needs:conventions @needs:credentials.identity-admin @needs:credentials.vault-root @needs:internet
  @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: An administrator reads a secret at the public name, and another user does not
    Given a new secret in the store
    Then a user of the admin group signs in, and reads its value
    But a user outside that group signs in, and is denied access to it
