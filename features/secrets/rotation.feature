@conformance
Feature: Pods restart when their Secret changes
  Reloader is a controller that restarts annotated workloads when a Secret that they use changes.

  When this fails, pods keep an old secret and lose access once it is revoked.
  Not covered: Secrets read only at installation; revocation; logins after a client secret changes.

  @id:pods-replaced-on-secret-change
  @needs:probe @needs:product=reloader
  Scenario: Reloader replaces pods when their Secret changes
    Given a Deployment annotated for Reloader
    When its Secret changes
    Then its pods are replaced and have the new value

  @id:vault-change-reaches-pods
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: A change in Vault reaches the pods
    Given a Deployment annotated for Reloader, with a Secret from Vault
    When the value changes in Vault
    Then the Secret has the new value
    And its pods are replaced and have the new value

  @id:vault-users-ask-for-restart @readonly
  @needs:conventions @needs:product=reloader
  Scenario: Workloads with Secrets from Vault are annotated for Reloader
    Then every workload with a Secret from Vault is annotated for Reloader

  @id:unchanged-pods-left-alone
  @needs:probe @needs:product=reloader
  Scenario: Pods with an unchanged Secret keep running
    Given a Deployment annotated for Reloader
    And another such Deployment with its own Secret
    When the Secret of the first Deployment changes
    Then its pods are replaced and have the new value
    And the other Deployment keeps its pods
