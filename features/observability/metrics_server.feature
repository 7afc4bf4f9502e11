@conformance
@needs:nodes @needs:product=metrics-server
Feature: kubectl top works
  When this fails, "kubectl top" and autoscalers have no metrics.
  Not covered: history, accuracy.

  @id:node-metrics @readonly
  @needs:program=kubectl
  Scenario: Every node has metrics
    Then the Metrics API and "kubectl top nodes" list every node of the inventory

  @id:pod-metrics
  @needs:probe
  Scenario: A new pod has metrics
    An echo pod is a small test pod.

    When an echo pod is started on every node of the inventory
    Then the Metrics API has the memory use of these pods
