@planned
@needs:product=external-secrets
Feature: ExternalSecrets come from Vault, and a database password can be rotated
  When this fails, a password stays for a year, or changes in the Secret and not in its database.
  Not covered: a rotation of other secrets; how long the application is interrupted; connections that it keeps open;
  certificates; Secrets that the bootstrap, sealed-secrets or an operator creates.

  @id:planned-secrets-from-vault
  Scenario: Vault is the source of every runtime Secret
    Given the ExternalSecrets of the platform
    Then each of them has all its values from Vault, and none from a generator
    And they provide every Secret, except certificates, SealedSecrets and those from the bootstrap or an operator

  @id:planned-secrets-refreshed-daily
  Scenario: Every ExternalSecret is Ready and has a refresh interval of at most one day
    Given the ExternalSecrets of the platform
    Then each of them is Ready and refreshed at least once a day

  @id:planned-password-rotates @disruptive @touches:vault
  @needs:credentials.vault-root @needs:probe @needs:rotation @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: A database password is rotated through Vault
    Given a database accepts the password that Vault has for it
    And its application answers
    When the password changes in Vault
    Then in time the database accepts the new password, and refuses the old one
    And its application answers
    When the password is changed back
    Then in time the database accepts only the old password again
