@conformance
Feature: Workloads are available, and nothing blocks a rollout or an eviction
  When this fails, an application is down, or the next update, drain or lost node takes it down.
  Not covered: the responses of Ready pods; node capacity.

  @id:workloads-available @readonly @health @smoke @acceptance
  Scenario: Every workload is available
    Then every Deployment, StatefulSet and DaemonSet has its ready pods, and no pod is stuck

  @id:rollouts-finished @readonly @acceptance
  Scenario: No rollout is stuck or paused
    Then every pod runs the current revision of its workload
    And no Deployment is paused

  @id:workloads-have-pods @readonly
  Scenario: No workload is scaled to 0
    Then every Deployment and StatefulSet has replicas, except the idle workloads in the inventory

  @id:next-pods-admitted
  Scenario: The API server would admit a new pod for every workload
    A pod from each workload's template is submitted as a server-side dry run, so nothing is created.

    Then no quota and no admission webhook rejects the next pod of a workload

  @id:budgets-allow-eviction @readonly
  Scenario: Every PodDisruptionBudget allows an eviction when its pods are healthy
    Then every PodDisruptionBudget allows an eviction while all its pods are healthy

  @id:aggregated-apis-available @readonly @health @smoke @acceptance
  Scenario: Every aggregated API is Available
    Then every APIService with a Service is Available

  @id:none-out-of-memory @readonly @health @smoke
  Scenario: No container was recently OOMKilled
    Only OOM kills in the last 24 hours count.

    Then no container's last restart had the reason OOMKilled
