@conformance
@needs:alerts
Feature: Alerts are delivered
  When this fails, something breaks and nobody is notified.
  Not covered: whether anyone reads the notifications; alerts that Prometheus does not evaluate.

  @id:alert-arrives
  @needs:alerts.test_receiver @needs:metrics @needs:probe
  Scenario: The receiver is notified when the alert for a failing pod fires and resolves
    The test receiver (`alerts.test_receiver`) is an Alertmanager receiver for this scenario, so that no person is paged.

    Given alerts about the scenario's pods reach the test receiver and nobody else
    When a pod crashes repeatedly
    Then its alert fires
    And the receiver is notified that the alert is firing
    When the pod is deleted
    Then its alert stops firing
    And the receiver is notified that the alert is resolved

  @id:watchdog-fires
  @needs:metrics
  Scenario: The Watchdog fires
    Then the always-firing Watchdog alert is active in Alertmanager

  @id:alerts-routed
  @needs:metrics
  Scenario: Every critical alert is routed to a receiver and is never muted
    Then an alert with the labels of each critical rule would be sent now, and at every hour of the week

  @id:warnings-sent
  @needs:metrics
  Scenario: No warning is muted permanently
    Then every warning alert that is routed to a receiver would be sent at some hour of the week

  @id:notifications-delivered
  @needs:metrics
  Scenario: Alertmanager's counters show no ongoing notification failures
    Then the latest notifications of every Alertmanager integration were delivered

  @id:notifications-steady
  @needs:metrics
  Scenario: The available history shows no stop or surge in notifications
    An integration is a notification channel, such as email or a webhook. Its current rate is compared with earlier readings.

    Then no integration that sent notifications all week has stopped, and none sends at five times its earlier rate

  @id:no-critical-alert
  @needs:metrics
  Scenario: No critical alert fires
    Then there are critical alerting rules, and none of them fires

  @id:silences-narrow
  Scenario: No silence is too broad or too long
    A silence must match a specific alert or object, not just a severity, and last at most `alerts.longest_silence` (default: 7
    days).

    Then every silence names an alert or an object, and ends in time

  @id:alertmanager-reloaded
  Scenario: The last configuration reload of every Alertmanager succeeded
    Then the last reload of every Alertmanager succeeded, and each replica sees all its peers
