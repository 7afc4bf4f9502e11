@conformance
@needs:logs
Feature: Loki collects and retains pod logs
  The scenarios also work with VictoriaLogs (`logs.kind`). "In time" means within 60 seconds, unless the inventory says otherwise.

  When this fails, crash logs are lost with their pod.
  Not covered: logs of the nodes' own services; whether lines are deleted after their retention; the full retention period
  on a store that is younger than that period.

  @id:lines-found
  @needs:nodes @needs:probe
  Scenario: Loki collects log lines from every node
    When a pod on every node prints 100 numbered lines
    Then each of the 100 lines reaches Loki in time and exactly once, with its namespace, pod and node

  @id:long-lines-found
  @needs:nodes @needs:probe
  Scenario: Loki collects a stack trace and a very long line without truncation
    When a pod prints a stack trace and a line of 100 KB
    Then both reach Loki in time and are not truncated

  @id:burst-found
  @needs:nodes @needs:probe
  Scenario: Loki loses no log line in a burst
    When one pod prints 10000 numbered lines at once
    Then each of the 10000 lines reaches Loki in time and exactly once, with its namespace, pod and node

  @id:namespaces-logged
  Scenario: Loki has logs from every namespace that logged in the last hour
    Then Loki has lines from every namespace in which a pod has logged in the last hour

  @id:pods-logged
  Scenario: Loki has recent logs from every workload on every node
    Then Loki has the latest lines that the kubelets return for the running pods

  @id:lines-steady
  Scenario: Loki's available history shows no namespace whose logs have stopped or surged
    Then no namespace that logged all week has stopped, and none logs at ten times its earlier peak rate

  @id:logs-kept
  Scenario: Loki's retention setting is sufficient, and no loss of history is evident so far
    The retention must be at least `logs.retention` (default: 7 days). Lines of that age must exist, or, in a younger store, lines
    from its first hour.

    Then Loki has the required retention setting, and lines as far back as its age and that retention allow

  @id:logs-have-room
  Scenario: The projected log volume for the retention period fits Loki
    Then the projected logs for the retention period fit Loki's size limit and its volume
