@conformance @readonly @health @smoke
Feature: Objects of every kind are healthy
  When this fails, something is down, or will be at its next start or renewal.
  Objects that are still starting or rolling out are ignored, as are objects created by running scenarios.
  Not covered: the responses of Ready pods; best practices, such as missing limits and unused objects.

  @id:services-have-endpoints @acceptance
  Scenario: Every Service leads to a ready pod
    Then every Service has ready endpoints, on a port that exists

  @id:references-resolve @acceptance
  Scenario: Every reference resolves
    For example, the ConfigMap key that a pod reads, or the Service port to which an Ingress points.

    Then every object, key and port that another object needs exists

  @id:jobs-succeeded
  Scenario: The last Job of every CronJob succeeded
    Then no CronJob's latest Job has failed, and every CronJob starts its Jobs

  @id:nothing-terminating
  Scenario: Nothing is stuck Terminating
    Too long is more than a minute past its deletionTimestamp.

    Then no object has been Terminating for too long

  @id:objects-ready @acceptance
  Scenario: Every object with conditions is Ready
    Then no object of any kind reports a failure
