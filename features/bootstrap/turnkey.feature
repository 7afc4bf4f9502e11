@bootstrap @requires:rebuild
Feature: One command bootstraps the platform from scratch
  The bootstrap deploys the workloads and, on a cluster with Flux, every object that Flux applies.
  A unit is one step of the bootstrap, and a layer is a group of units.

  When this fails, the report's timeline ends at the failed unit.
  Not covered: the time for downloads and compilation; Talos service restarts, which Talos does not count.

  Background:
    Given the platform was bootstrapped from scratch

  @id:layers-complete-in-order @requires:units
  Scenario: The layers complete in order
    Then the layers 00-persistent-auth, 01-infrastructure, 02-services, 03-configuration completed in this order

  @id:units-converge-without-help
  Scenario: Bootstrap from scratch succeeds
    Then every bootstrap unit was ready at the first attempt
    And every node is Ready
    And everything that the bootstrap deploys is Ready

  @id:bootstrap-allows-first-login
  @needs:accounts=gitea @needs:acme @needs:credentials.identity-admin @needs:internet
  Scenario: A new user can sign in after the bootstrap
    Then everything that the bootstrap deploys is Ready
    And a new user can sign in to Gitea

  @id:bootstrap-without-crash-loop
  Scenario: Nothing crash-loops during the bootstrap
    Two restarts of one container count as a crash loop. Control-plane containers may restart while the cluster forms.
    A throwaway cluster is instead watched until every container has stayed up, and restarts that end are warnings.

    Then no container has crashed repeatedly

  @id:bootstrap-without-crash
  @needs:node.services @needs:nodes @needs:probe
  Scenario: Nothing crashes during the bootstrap
    Then no system service on a node has restarted or is unhealthy
    And no container has restarted

  @id:bootstrap-within-time @requires:units
  Scenario: The bootstrap does not exceed a configured time limit
    A slow bootstrap is only a warning, unless `timeouts.bootstrap` is set.

    Then the bootstrap ended in time
