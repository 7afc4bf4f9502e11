@conformance
@needs:logs
Feature: Pod logs are collected and retained
  The log store is the server that keeps the logs, such as Loki. "In time" means within 60 seconds, unless the inventory says otherwise.

  When this fails, crash logs are lost with their pod.
  Not covered: logs of the nodes' own services; whether lines are deleted after their retention; the full retention period
  on a store that is younger than that period.

  @id:lines-found
  @needs:nodes @needs:probe
  Scenario: Log lines from every node are collected
    When a pod on every node prints 100 numbered lines
    Then each of the 100 lines reaches the log store in time and exactly once, with its namespace, pod and node

  @id:long-lines-found
  @needs:nodes @needs:probe
  Scenario: A stack trace and a very long line are collected without truncation
    When a pod prints a stack trace and a line of 100 KB
    Then both reach the log store in time and are not truncated

  @id:burst-found
  @needs:nodes @needs:probe
  Scenario: No log line is lost in a burst
    When one pod prints 10000 numbered lines at once
    Then each of the 10000 lines reaches the log store in time and exactly once, with its namespace, pod and node

  @id:namespaces-logged
  Scenario: The log store has logs from every namespace that logged in the last hour
    Then the log store has lines from every namespace in which a pod has logged in the last hour

  @id:pods-logged
  Scenario: The log store has recent logs from every workload on every node
    Then the log store has the latest lines that the kubelets return for the running pods

  @id:lines-steady
  Scenario: The available history shows no namespace whose logs have stopped or surged
    Then no namespace that logged all week has stopped, and none logs at ten times its earlier peak rate

  @id:logs-kept
  Scenario: The log retention setting is sufficient, and no loss of history is evident so far
    The retention must be at least `logs.retention` (default: 7 days). Lines of that age must exist, or, in a younger store, lines
    from its first hour.

    Then the log store has the required retention setting, and lines as far back as its age and that retention allow

  @id:logs-have-room
  Scenario: The projected log volume for the retention period fits the log store
    Then the projected logs for the retention period fit the log store's size limit and its volume
