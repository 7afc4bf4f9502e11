@planned
@needs:probe @needs:workers=2
Feature: Pods on several nodes share a volume
  When this fails, pods stay in ContainerCreating, or miss each other's files.
  Not covered: speed, locks, snapshots, loss of the file server.

  @id:planned-shared-volume
  Scenario: Pods on two workers see each other's writes
    Given a StorageClass for shared volumes
    When pods on two workers mount the same volume of this StorageClass
    And each of them writes a file
    Then in time each of them reads both files
