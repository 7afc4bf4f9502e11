@conformance
Feature: No object in the accepted baseline has disappeared
  The baseline is a file in which `clusterspec drift --accept` records the objects that exist at that time.

  When this fails, a website, its login, an address, a nightly job or a volume was deleted, manually or by a commit, while everything else looks healthy.
  Not covered: the files in a volume; custom resources other than routes and backup schedules; objects added after the baseline was accepted.

  @id:nothing-lost @readonly
  Scenario: Every workload, CronJob, Ingress and volume in the accepted baseline still exists
    Then every workload, CronJob, Ingress and volume that `clusterspec drift --accept` has recorded still exists
