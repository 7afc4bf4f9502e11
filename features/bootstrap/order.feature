@bootstrap @requires:rebuild
Feature: The bootstrap starts everything after its dependencies
  A unit is one step of the bootstrap, such as the installation of Vault.

  When this fails, containers crash until their Secrets exist, or units wait for each other.
  Not covered: the order after a node's restart.

  Background:
    Given the platform was bootstrapped from scratch

  @id:units-start-after-their-needs @requires:units
  Scenario: Every bootstrap unit starts after its dependencies
    Then no unit started before the units that it needs were ready

  @id:secrets-before-identity-before-applications @requires:units
  Scenario: Secrets come first, then the identity provider, then its applications
    Each unit must be ready before the next one starts. `external_secrets_config` connects External Secrets to Vault,
    `authentik_admin` creates the admin password of the identity provider (`authentik`), `realm` configures its login flow and
    groups, and `relying_parties` registers an OIDC client for each application.

    Then these units started in order: vault, vault_configuration, external_secrets_config, relying_parties
    And these units started in order: authentik_admin, authentik, realm, relying_parties
    And the unit of every application with single sign-on started after relying_parties

  @id:nothing-starts-before-its-secrets @needs:services
  Scenario: No pod starts before its Secrets exist
    Then no pod of Vault, the identity provider or an application lacked a Secret or ConfigMap
    And no container has restarted, init containers included
    And no pod has failed or had a BackOff event
