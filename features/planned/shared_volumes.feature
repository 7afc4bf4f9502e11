@planned
@needs:probe @needs:workers=2
Feature: Pods on several nodes share a volume
  When this fails, pods stay in ContainerCreating, or miss each other's files.
  Not covered: speed, snapshots, loss of the file server.

  @id:planned-shared-volume
  Scenario: A worker reads what another one wrote
    Given an NFS StorageClass
    When a pod on every worker mounts one volume of it
    And the pod on the first worker writes a file
    Then the pod on the second worker reads the same content
