@conformance
@needs:metrics
Feature: Metrics are collected and retained
  When this fails, graphs have gaps, and alerts on the missing metrics never fire.
  Not covered: whether the values are right; remote write; all but the first replica of Prometheus, except for its reload.

  @id:nodes-exported
  @needs:nodes
  Scenario: Every node has its exporters up
    `metrics.node_jobs` lists the node-level scrape jobs (default: node-exporter and kubelet).

    Then every node-level scrape job has a target that is up on every node of the inventory

  @id:node-series-stored
  @needs:nodes
  Scenario: The metrics of every node are stored
    Then every node-level scrape job stores samples, and every node has CPU, memory, disk and network metrics

  @id:rules-have-series
  Scenario: No metric that an alert uses is dropped or stored under another job
    An alert can never fire if relabeling drops its metric, or if the metric has a different `job` label than the rule selects.

    Then no metric that an alert reads is dropped after its scrape, or stored under another job

  @id:series-steady
  Scenario: The available history shows no lost series and no surge in cardinality
    The current series are compared with earlier readings. Pods, jobs and the metrics in alerting rules must still have series.

    Then no pod, scrape job or metric used by an alert has lost its series, and no job's series have grown tenfold

  @id:targets-up
  Scenario: No target is down
    Then every target of Prometheus is up

  @id:monitors-select
  Scenario: Every scrape job, ServiceMonitor and PodMonitor has a target
    Then every scrape job, ServiceMonitor and PodMonitor has a target

  @id:samples-fresh
  Scenario: Every scrape job has a recent sample
    Then every scrape job has a sample from its last three scrape intervals

  @id:metrics-kept
  Scenario: The Prometheus retention setting is sufficient, and no loss of history is evident so far
    The retention must be at least `metrics.retention` (default: 7 days). Samples of that age must exist, or, in a younger
    Prometheus, samples from its first hour.

    Then Prometheus has the required retention setting, and samples as far back as its age and that retention allow

  @id:metrics-have-room
  Scenario: The projected samples for the retention period fit Prometheus' storage
    Then the projected samples for the retention period fit Prometheus' size limit and its volume

  @id:rules-evaluate
  Scenario: Rules evaluate without error
    "In time" means that each rule group was evaluated within its last three evaluation intervals.

    Then every PrometheusRule is loaded, and every rule is evaluated in time and without error

  @id:prometheus-reloaded
  Scenario: The last configuration reload of every Prometheus succeeded
    Then the last reload of every Prometheus succeeded
