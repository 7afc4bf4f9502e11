@conformance
@needs:cni.enforces_policies @needs:pod-nodes=1 @needs:probe
Feature: NetworkPolicies are enforced
  When this fails, every pod reaches what a policy is meant to protect, and nothing reports it.
  Not covered: egress, selectors of namespaces and addresses, connections that are already open.

  @id:policy-denies
  Scenario: A policy that denies stops a connection that worked
    Given a server on the last worker answers a client and a stranger
    When a NetworkPolicy denies all connections to the server
    Then the server answers neither
    When that NetworkPolicy is deleted
    Then the server answers both

  @id:policy-admits-only-its-client
  Scenario: A policy that allows admits only its client
    Given a server on the last worker answers a client and a stranger
    When a NetworkPolicy allows connections to the server from the client
    Then the server answers only the client
