@conformance @canary
@needs:cluster.canaries
Feature: Applications keep their existing data
  Each scenario stores a small item, the canary, once, and requires that item in every later run.

  When this fails, an application may accept new data, but has lost its old data or cannot find it.
  Not covered: a partial loss that spares the canary; data that is older than the canary.

  @id:gitea-canary
  @needs:accounts=gitea @needs:acme @needs:internet
  Scenario: Gitea still serves an existing repository
    The other stores hold files outside the Git repository, such as attachments and LFS objects.

    Given the canary is created once
    And Gitea stores a private repository, and a file in each of its other stores
    When the canary is checked in every run
    Then Gitea still has the canary

  @id:identity-provider-canary
  @needs:acme @needs:credentials.identity-admin @needs:identity @needs:internet
  Scenario: authentik still has an existing user
    Given the canary is created once
    And authentik stores a disabled user
    When the canary is checked in every run
    Then authentik still has the canary

  @id:matrix-canary
  @needs:acme @needs:application=matrix @needs:credentials.matrix-registration @needs:internet
  Scenario: Matrix still serves an existing upload
    Given the canary is created once
    And Matrix stores an uploaded file
    When the canary is checked in every run
    Then Matrix still has the canary

  @id:vault-canary
  @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: Vault still has an existing secret
    Given the canary is created once
    And Vault stores a secret
    When the canary is checked in every run
    Then Vault still has the canary

  @id:powerdns-canary
  @needs:credentials.powerdns-api @needs:dns @needs:nodes @needs:probe @needs:services.powerdns
  Scenario: PowerDNS still has an existing zone
    Given the canary is created once
    And PowerDNS stores a zone with two records
    When the canary is checked in every run
    Then PowerDNS still has the canary

  @id:registry-canary
  @needs:acme @needs:conventions @needs:services.registry.host
  Scenario: Harbor still serves an existing image
    Given the canary is created once
    And Harbor stores a small image
    When the canary is checked in every run
    Then Harbor still has the canary

  @id:prometheus-canary
  @needs:metrics
  Scenario: Prometheus still has earlier samples
    Given the canary is created once
    And Prometheus stores samples of its targets
    When the canary is checked in every run
    Then Prometheus still has the canary

  @id:alertmanager-canary
  @needs:alerts
  Scenario: Alertmanager still has an existing silence
    Given the canary is created once
    And Alertmanager stores a silence that matches no alert
    When the canary is checked in every run
    Then Alertmanager still has the canary
    When the canary in Alertmanager is renewed, so that it does not expire

  @id:log-store-canary
  @needs:logs
  Scenario: Loki still has an earlier line
    Given the canary is created once
    And Loki receives a line
    When the canary is checked in every run
    Then Loki still has the canary
    When the canary in Loki is renewed, so that it does not expire
