@conformance
Feature: The cluster decrypts SealedSecrets with the layer 00 key pair and no other
  Layer 00-persistent-auth holds what survives a rebuild, such as this key pair.

  When this fails, the SealedSecrets in Git stay encrypted after the next rebuild.
  Not covered: which secrets may be sealed; the strength of the key pair.

  @id:controller-has-layer-00-key
  @needs:credentials.sealing_certificate @needs:credentials.sealing_key @needs:services.sealed-secrets
  Scenario: The cluster has the layer 00 key pair
    Then the sealed-secrets controller holds the certificate and private key of layer 00

  @id:libsecret-has-sealing-key
  @needs:credentials.sealing_certificate @needs:libsecret @needs:services.sealed-secrets
  Scenario: libsecret stores the cluster's sealing key
    Given `secret-tool` reads the private key of layer 00 from the keyring
    Then the sealed-secrets controller holds the certificate and private key of layer 00

  @id:controller-serves-layer-00-certificate
  @needs:credentials.sealing_certificate @needs:credentials.sealing_key @needs:services.sealed-secrets
  Scenario: The sealed-secrets controller serves the layer 00 certificate
    Then the sealed-secrets controller serves the certificate of layer 00

  @id:sealed-secrets-open
  @needs:product=sealed-secrets
  Scenario: SealedSecrets are decrypted
    "Keys" are the names of the entries in `encryptedData`. The last step applies only if `cluster.conventions` is true.

    Then every SealedSecret is Synced
    And each of their Secrets has the sealed keys
    And on the reference platform, none of these Secrets has any other key

  @id:sealed-values-kept
  @needs:credentials.sealing_key
  Scenario: Secrets keep their sealed values
    Then every Secret of a SealedSecret has the values that the layer 00 key decrypts

  @id:sealed-with-layer-00-opens
  @needs:credentials.sealing_certificate
  Scenario: A value sealed with the layer 00 certificate is decrypted
    When a value is sealed with the layer 00 certificate
    Then its Secret contains that value

  @id:sealed-for-other-key-refused
  @needs:conventions @needs:product=sealed-secrets
  Scenario: A SealedSecret for another key is not decrypted
    When a value is sealed with another certificate
    Then the SealedSecret is not Synced, with the message "no key could decrypt secret"
    And its Secret does not exist

  @id:sealed-for-other-name-refused
  @needs:credentials.sealing_certificate
  Scenario: A SealedSecret is not decrypted under another name
    When a value that was sealed for another name is applied
    Then the SealedSecret is not Synced, with the message "no key could decrypt secret"
    And its Secret does not exist
