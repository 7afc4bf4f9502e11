@conformance @readonly
@needs:credentials.sealing_certificate @needs:credentials.sealing_key
Feature: The sealing key pair in layer 00 is strong and valid
  Layer 00-persistent-auth holds what survives a rebuild, such as this key pair.

  When this fails, a rebuilt cluster cannot decrypt the secrets in Git.
  Not covered: the key pair in the cluster (sealed_secrets.feature).

  @id:sealing-key-strong
  Scenario: The sealing key is a 4096-bit RSA key that matches its certificate
    Then the sealing certificate has a 4096-bit RSA key that matches the private key

  @id:sealing-certificate-valid
  Scenario: The sealing certificate does not expire soon
    Then the sealing certificate is valid for the next 30 days
