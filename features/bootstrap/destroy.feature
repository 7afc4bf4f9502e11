@bootstrap @destroys @requires:rebuild
Feature: Destroying the platform removes everything except layer 00
  The ConfigMap is a marker that is not in Git, so it must not come back. A cluster's ID is the UID of its kube-system namespace.
  Layer 00-persistent-auth holds what survives a rebuild, such as the sealing key pair.

  When this fails, leftovers from old clusters fill the machine, or the new cluster depends on them.
  Not covered: data outside the platform, such as the secondary zone.

  @id:destroy-leaves-no-trace
  Scenario: A rebuild creates a new cluster
    Given a ConfigMap that the operator created
    When the platform is destroyed
    Then nothing of the platform is left on this machine, except layer 00
    When the platform is bootstrapped from scratch
    Then the cluster has a new ID, and does not have the ConfigMap
    And every SealedSecret of the old cluster is decrypted to the same values
    And layer 00 is unchanged
