@conformance
@needs:logs
Feature: The logs of pods are collected and kept
  When this fails, the log of a crash is gone with its pod. In time is within 60 seconds, unless the inventory says otherwise.
  Not covered: logs of the nodes' own services; whether lines are deleted after their retention; the full retention period
  on a store that is younger than that period.

  @id:lines-found
  @needs:nodes @needs:probe
  Scenario: Lines from every node arrive
    When a pod on every node prints 100 numbered lines
    Then each of the 100 lines is found in time and once, with its namespace, pod and node

  @id:long-lines-found
  @needs:nodes @needs:probe
  Scenario: A stack trace and a very long line arrive whole
    When a pod prints a stack trace and a line of 100 KB
    Then both are found in time and whole

  @id:burst-found
  @needs:nodes @needs:probe
  Scenario: No line of a burst is lost
    When one pod prints 10000 numbered lines at once
    Then each of the 10000 lines is found in time and once, with its namespace, pod and node

  @id:namespaces-logged
  Scenario: Every namespace that logs is in the store
    Then the store has lines of every namespace in which a pod has printed in the last hour

  @id:pods-logged
  Scenario: The last lines of every workload on every node are in the store
    Then the store has the latest lines that the kubelets have of the running pods

  @id:lines-steady
  Scenario: The available history shows no namespace whose logs have stopped or surged
    Then every namespace that never paused for a week still logs, and none logs ten times as much as ever before

  @id:logs-kept
  Scenario: The log retention setting is sufficient, and no loss of history is evident so far
    Then the log store has the required retention setting, and lines as far back as its age and that retention allow

  @id:logs-have-room
  Scenario: The projected log volume for the retention period fits the log store
    Then the lines of its retention fit into the log store's size limit and its volume
