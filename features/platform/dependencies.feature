@conformance @readonly
@needs:product=vault
Feature: Workloads have no circular startup dependencies
  When this fails, workloads wait for each other's Secrets after a rebuild.
  Not covered: dependencies at run time, Secrets created by hand.

  @id:dependencies-acyclic
  @needs:conventions
  Scenario: Dependencies through Secrets have no cycle
    A workload depends on whatever provides its Secrets. An application with SSO must get its OIDC client secret from Vault.

    Given the Secrets that each workload needs to start, and their sources
    Then every application with single sign-on depends on Vault
    And the dependencies form no cycle
