@disruptive @requires:power
@needs:nodes
Feature: The control plane survives the loss of one control-plane node
  Write access to the API is tested by updating a temporary Lease. "In time" means within the limit in the inventory's `[timeouts]`.

  When this fails, one broken machine takes the API down.
  Not covered: slow or partitioned nodes, disk failures.

  Background:
    Given every node of the inventory is Ready
    And a Lease for test writes

  @id:control-plane-node-lost
  @needs:control-planes=3 @needs:etcd @needs:vips.api
  Scenario Outline: Without the <nth> control-plane node the API accepts writes
    When the <nth> control-plane node is powered off
    Then the API VIP answers and accepts writes in time
    When the power returns
    Then all nodes and etcd members are healthy again

    @each:control-plane-node
    Examples:
      | nth   |
      | <nth> |

  @id:quorum-lost
  @needs:control-planes=3 @needs:etcd @needs:etcd-members=3 @needs:vips.api
  Scenario: Writes fail when etcd loses quorum
    When two control-plane nodes are powered off
    Then 1 of 3 etcd members answers, without a leader
    And no API server accepts a write
    When the power returns
    Then the API VIP accepts writes again in time
    And all nodes and etcd members are healthy again

  @id:worker-lost
  @needs:workers=1
  Scenario Outline: The <nth> worker is NotReady while off
    When the <nth> worker is powered off
    Then only that worker becomes NotReady in time
    When the power returns
    Then every node of the inventory is Ready again

    @each:worker
    Examples:
      | nth   |
      | <nth> |
