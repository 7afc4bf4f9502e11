@conformance
Feature: No object in the accepted baseline has disappeared
  When this fails, a website, its login, an address, a nightly job or a volume is gone, by hand or by a commit, and all that is left looks healthy.
  Not covered: the files in a volume; custom resources other than routes and the schedules of backups; what was added after the last acceptance.

  @id:nothing-lost @readonly
  Scenario: Every workload, CronJob, Ingress and volume in the accepted baseline still exists
    Then every workload, CronJob, Ingress and volume that `clusterspec drift --accept` has recorded still exists
