@planned
@needs:product=external-secrets
Feature: Every secret can be rotated
  When this fails, a password stays for a year, or changes in the Secret and not in its database.
  Not covered: a rotation of each secret.

  @id:planned-secrets-from-vault
  Scenario: Vault is the source of every ExternalSecret
    Given the ExternalSecrets of the platform
    Then none of them has a generator

  @id:planned-secrets-refreshed-daily
  Scenario: Secrets are refreshed daily, also those that are read at a first start
    Given the ExternalSecrets of the platform
    Then each of them is Ready and refreshed at least once a day
