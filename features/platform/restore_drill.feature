@disruptive
@needs:backups @needs:nodes
Feature: Snapshots of etcd and Vault can be restored
  When this fails, the backups are useless.
  Not covered: recovery of the platform itself.

  Background:
    Given every node of the inventory is Ready
    And every workload of the platform has all its pods

  @id:etcd-restore @touches:etcd
  Scenario: A new etcd restores a ConfigMap from a snapshot
    Given a ConfigMap in the cluster
    When a snapshot of etcd is taken
    And the ConfigMap is changed
    And a new etcd restores the newest snapshot
    Then the new etcd is at the snapshot's revision
    And the new etcd has the ConfigMap as it was before the change

  @id:vault-restore @touches:vault
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: A new Vault server restores a secret from a snapshot
    Given an original secret in Vault
    When a snapshot of Vault is taken
    And the secret in Vault is changed
    And a new Vault server restores the newest snapshot
    Then the new Vault server is unsealed
    And the new Vault server has the secret as it was before the change
