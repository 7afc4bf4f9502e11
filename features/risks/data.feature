@conformance
Feature: The data could be brought back
  When this fails, all still runs, and the next lost disk takes data along that Git does not have.
  Data that never had a backup fails only if the inventory promises one.
  Not covered: whether a copy can be restored; backups that no object of the cluster declares.

  @id:backups-work @readonly @health
  Scenario: Every backup works
    Then every backup is recent, has its source and its destination, and none is gone
