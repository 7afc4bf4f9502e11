@decision
Feature: Secrets: SealedSecrets for bootstrap, External Secrets for runtime
  Layer 00 is the Terraform directory 00-persistent-auth, which holds the secrets that survive a rebuild.

  When this fails, a credential is readable in Git, changes unexpectedly or is missing.
  Not covered: values entered into Vault by hand; the content of SealedSecrets.

  @id:decision-sealed-for-bootstrap-only
  Scenario: Only bootstrap secrets are SealedSecrets
    A secret that is needed before Vault is ready must be a SealedSecret; a later one must be an ExternalSecret or come from layer 00.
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
    An ExternalSecret generator creates a new value at every refresh; the application keeps the first, so its login breaks.
    Then the repository has no violation of generators-do-not-rotate

  @id:decision-sso-one-source
  Scenario: SSO client credentials have one source
    The application and the identity provider must read the client secret from the same Vault path, or logins fail.
    Then the repository has no violation of sso-has-one-source

  @id:decision-tls-verified
  Scenario: TLS verification is never disabled
    Without verification, a client can send its Vault token to an attacker.
    Then the repository has no violation of tls-is-verified
