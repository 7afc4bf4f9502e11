@conformance
@needs:backups @needs:probe
Feature: etcd and Vault are backed up every night
  When this fails, the loss of two control-plane nodes loses everything outside Git.
  Not covered: off-site copies. Snapshots on network storage cannot be inspected, so the scenario can then fail but not pass.

  @id:snapshot-age
  Scenario Outline: <store> has a non-empty snapshot from the last 25 hours
    25 hours is one day plus an hour's tolerance. The snapshot files are inspected on the node that holds the CronJob's volume.

    Given the CronJob that takes snapshots of <store>
    Then it last succeeded within 25 hours and is not suspended
    And its next run is within 25 hours
    When its volume is located on a node
    Then that node has a non-empty snapshot from the last 25 hours

    Examples:
      | store |
      | etcd  |

    @needs:product=vault
    Examples:
      | store |
      | Vault |
