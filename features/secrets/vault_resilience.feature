@disruptive @touches:vault
@needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
Feature: Vault survives the loss of one server
  When this fails, restarted servers stay sealed until quorum is lost, or Vault loses acknowledged writes.
  Not covered: the loss of two servers, a volume or the unseal key.

  Background:
    Given every node of the inventory is Ready
    And every workload of the platform has all its pods
    And all Vault servers are running and unsealed
    And the Vault leader accepts writes

  @id:vault-leader-killed
  Scenario: Killing the leader loses no acknowledged write
    Given several secrets are written to Vault
    When the leader's pod is killed between writes
    Then another leader accepts writes in time
    And every acknowledged secret still exists
    And all servers are unsealed voters again

  @id:vault-restart-unseals
  Scenario: A restarted Vault server unseals itself
    When the pod of a standby server is killed
    Then its replacement is Ready and unsealed

  @id:vault-sealed-server-named
  Scenario: Another server takes over when the leader is sealed
    When an administrator seals the leader
    Then that server is sealed or no longer the leader, and no other server is sealed
    And another leader accepts writes in time
    When its pod is killed
    Then its replacement is Ready and unsealed
