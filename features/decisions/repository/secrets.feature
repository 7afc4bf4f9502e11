@decision
Feature: Secrets: SealedSecrets for bootstrap, External Secrets for runtime
  When this fails, a credential is readable in Git, changes unexpectedly or is missing.
  Not covered: values entered into Vault by hand; the content of SealedSecrets.

  @id:decision-sealed-for-bootstrap-only
  Scenario: Only bootstrap secrets are SealedSecrets
    A SealedSecret changes only by a commit; Vault is unavailable during bootstrap.
    Then the repository has no violation of sealed-are-for-bootstrap

  @id:decision-no-literal-secrets
  Scenario: Manifests contain no literal secrets
    Git history keeps a secret after its line is deleted.
    Then the repository has no violation of secrets-not-literal

  @id:decision-stores-resolve
  Scenario: Every referenced SecretStore exists
    An ExternalSecret without its store never creates a Secret.
    Then the repository has no violation of stores-resolve

  @id:decision-generators-do-not-rotate
  Scenario: Generated credentials are refreshed at most once a year
    The application keeps the first value, so a new one breaks its login.
    Then the repository has no violation of generators-do-not-rotate

  @id:decision-sso-one-source
  Scenario: SSO client credentials have one source
    Logins fail when both ends have different secrets.
    Then the repository has no violation of sso-has-one-source

  @id:decision-tls-verified
  Scenario: TLS verification is never disabled
    Without verification, a client can send its Vault token to an attacker.
    Then the repository has no violation of tls-is-verified
