@disruptive @requires:power @requires:blackout
@needs:acme @needs:conventions @needs:credentials.identity-admin @needs:git-login @needs:identity @needs:internet @needs:nodes
@needs:probe
Feature: The platform recovers from a power failure without intervention
  "In time" means within `timeouts.cold_start` after the power returns.
  The allowed group (`identity.allowed_group`) is the group whose members may sign in.

  When this fails, services wait for each other after a power failure, and the platform stays down.
  Not covered: the VPS' power, damaged disks, a registry cache without its upstream.

  Background:
    Given every workload of the platform has all its pods
    And a user in the allowed group

  @id:cold-start
  @needs:application=vault @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: The platform recovers after all nodes lose power
    When all nodes lose power, and it returns
    Then the user signs in to every application in time
    And every workload has new, ready pods in time
    And all Vault servers are running and unsealed
    And Flux fetches the platform's repository

  @id:cold-start-without-internet @requires:processes
  Scenario: The platform recovers when the nodes start before the internet connection
    The router is the cluster's gateway to the internet. The listed services must start without it; `identity` is the identity
    provider.

    When the router is off
    And all nodes lose power, and it returns
    Then these services have new, ready pods in time: coredns, metallb, ingress, powerdns, vault, identity
    When the router is on again
    Then the user signs in to every application in time
    And every workload has new, ready pods in time
    And Flux fetches the platform's repository
