@conformance
@needs:metrics
Feature: Metrics are collected and retained
  When this fails, graphs have gaps, and alerts on the missing metrics never fire.
  Not covered: whether the values are right; remote write; all but the first replica of Prometheus, except for its reload.

  @id:nodes-exported
  @needs:nodes
  Scenario: Every node has its exporters up
    Then every job for nodes has a target on every node of the inventory, which is up

  @id:node-series-stored
  @needs:nodes
  Scenario: The metrics of every node are stored
    Then every job for nodes stores samples, and every node has its processor, memory, disk and network metrics

  @id:rules-have-series
  Scenario: No metric that an alert uses is dropped or stored under another job
    Then no metric that an alert reads is dropped after its scrape, or stored under another job

  @id:series-steady
  Scenario: The available history shows no lost series and no surge in cardinality
    Then every pod, job and metric of an alert that had series still has them, and no job has ten times as many

  @id:targets-up
  Scenario: No target is down
    Then every target of Prometheus is up

  @id:monitors-select
  Scenario: Every scrape job, ServiceMonitor and PodMonitor has a target
    Then every scrape job, ServiceMonitor and PodMonitor has a target

  @id:samples-fresh
  Scenario: Every scrape job has a recent sample
    Then every job has a sample of its last three scrapes

  @id:metrics-kept
  Scenario: The Prometheus retention setting is sufficient, and no loss of history is evident so far
    Then Prometheus has the promised retention, and a sample as old as its retention or its own age

  @id:metrics-have-room
  Scenario: The projected samples for the retention period fit Prometheus' storage
    Then the samples of its retention fit into Prometheus' size limit and its volume

  @id:rules-evaluate
  Scenario: Rules evaluate without error
    Then every PrometheusRule is loaded, and every rule is evaluated in time and without error

  @id:prometheus-reloaded
  Scenario: The last configuration reload of every Prometheus succeeded
    Then the last reload of every Prometheus succeeded
