@decision
Feature: Secrets: SealedSecrets for bootstrap, External Secrets for runtime
  Layer 00 is the Terraform directory 00-persistent-auth, which holds the secrets that survive a rebuild.

  When this fails, a credential is readable in Git, changes unexpectedly or is missing.
  Not covered: values entered into Vault by hand; the content of SealedSecrets.

  @id:decision-sealed-for-bootstrap-only @rule:sealed-are-for-bootstrap
  Scenario: Only bootstrap secrets are SealedSecrets
    A secret that is needed before Vault is ready must be a SealedSecret; a later one must be an ExternalSecret or come from layer 00.
    Then the repository uses SealedSecrets for the secrets needed before Vault, and for no others

  @id:decision-no-literal-secrets @rule:secrets-not-literal
  Scenario: Manifests contain no literal secrets
    Git history keeps a secret after its line is deleted.
    Then no manifest contains a password, token or private key in plain text

  @id:decision-stores-resolve @rule:stores-resolve
  Scenario: Every referenced SecretStore exists
    An ExternalSecret without its store never creates a Secret.
    Then the repository defines every SecretStore and ClusterSecretStore that its manifests use

  @id:decision-generators-do-not-rotate @rule:generators-do-not-rotate
  Scenario: Generated credentials are refreshed at most once a year
    An ExternalSecret generator creates a new value at every refresh; the application keeps the first, so its login breaks.
    Then no ExternalSecret regenerates its credential more often than once a year

  @id:decision-sso-one-source @rule:sso-has-one-source
  Scenario: SSO client credentials have one source
    The application and the identity provider must read the client secret from the same Vault path, or logins fail.
    Then each application and the identity provider read the OIDC client secret from the same Vault path

  @id:decision-tls-verified @rule:tls-is-verified
  Scenario: TLS verification is never disabled
    Without verification, a client can send its Vault token to an attacker.
    Then nothing in the repository disables TLS verification
