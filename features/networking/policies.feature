@conformance
@needs:cni.enforces_policies @needs:pod-nodes=1 @needs:probe
Feature: NetworkPolicies are enforced
  When this fails, every pod reaches what a policy is meant to protect, and nothing reports it.
  Not covered: egress, namespace selectors, IP blocks, connections that are already open.

  @id:policy-denies
  Scenario: A deny-all policy blocks a client that could connect before
    Given a server pod on the last worker answers a client pod and another pod
    When a NetworkPolicy denies all connections to the server
    Then the server answers neither
    When that NetworkPolicy is deleted
    Then the server answers both

  @id:policy-admits-only-its-client
  Scenario: An allow policy admits only the selected client
    Given a server pod on the last worker answers a client pod and another pod
    When a NetworkPolicy allows connections to the server from the client
    Then the server answers only the client
