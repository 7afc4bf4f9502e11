@needs:pools
Feature: MetalLB assigns addresses to LoadBalancer Services
  When this fails, a Service has no EXTERNAL-IP, or takes the ingress VIP.
  Not covered: BGP, client source addresses.

  @id:pools-as-planned @conformance @readonly
  Scenario: Address pools match the inventory
    Then MetalLB has exactly the pools and ranges in the inventory

  @id:pool-assignment @conformance @readonly
  Scenario Outline: <pool> is configured to assign addresses <when>
    Each pool's `autoAssign` must match the inventory: the pool assigns addresses either automatically or only on request.

    Then <pool> assigns addresses <when>

    @each:pool
    Examples:
      | pool   | when   |
      | <pool> | <when> |

  @id:services-pool-auto-assigned @conformance
  @needs:nodes @needs:probe @needs:shared-pool @needs:vantages.vps
  Scenario: A LoadBalancer Service gets a reachable address
    When a LoadBalancer Service is created
    Then it has an address of the auto-assigned pool
    And every pod of the Service answers the operator's workstation and the VPS at that address

  @id:reserved-address-on-request @conformance
  @needs:ingress-pool @needs:nodes @needs:probe @needs:shared-pool
  Scenario: Reserved addresses are assigned on request only
    The ingress pool is the pool that is reserved for the ingress VIP. The first Service requests no pool, so it must get its
    address from the auto-assigned pool.

    When a LoadBalancer Service is created
    And a second Service requests the ingress pool
    Then only Services that requested the ingress pool have its addresses

  @id:pool-exhausted @disruptive @touches:services-pool
  @needs:shared-pool
  Scenario: An exhausted pool causes the event AllocationFailed
    When the auto-assigned pool is exhausted
    Then the next Service has no address and an event AllocationFailed
    When another Service is deleted
    Then the next Service gets an address

  @id:address-moves @disruptive @requires:power
  @needs:probe @needs:shared-pool @needs:workers=2
  Scenario: An address moves when its node fails
    The Service must keep its address, and answer within `timeouts.balancer_recovers`.

    Given every node of the inventory is Ready
    And a LoadBalancer Service answers the operator's workstation
    When the node that announces its address is powered off
    Then the Service answers again in time
    And another node announces its address
