@bootstrap @requires:rebuild @requires:second-bootstrap
@needs:node.services @needs:nodes @needs:probe
Feature: A second bootstrap changes nothing
  Outside the lab, this feature runs only with `rebuild.repeatable`, since a second apply may harm running nodes.
  A unit is one step of the bootstrap. Layer 00-persistent-auth holds what survives a rebuild, such as the sealing key pair.

  When this fails, the second run has rotated a credential, replaced an object or restarted a service.
  Not covered: in-memory container state, Leases, Events, CronJobs.

  @id:second-bootstrap-changes-nothing
  Scenario: A second bootstrap leaves the platform unchanged
    Given the state of the platform
    When the platform is bootstrapped again
    Then every bootstrap unit is ready
    And no object was created, changed, replaced or deleted
    And no system service on a node was restarted
    And layer 00 is unchanged
