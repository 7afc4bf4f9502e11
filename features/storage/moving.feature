@conformance
Feature: A volume moves with its pod
  When this fails, an application stays down, or starts empty, after its node was drained.
  Not covered: a node that fails while the volume is attached.

  @id:volume-moves
  @needs:pod-nodes=2 @needs:probe @needs:storage
  Scenario: A pod on another worker reads what the previous pod wrote
    Given a pod has written a file to a volume that is not local to its node
    When the pod is replaced by one on another worker
    Then that pod reads the same file
