@conformance @readonly @health @smoke
Feature: Every object is healthy, whatever it is
  When this fails, something is down, or will be at its next start or renewal.
  What is still starting or rolling out does not count, nor do the objects of running scenarios.
  Not covered: what a Ready pod answers; matters of taste, such as missing limits and unused objects.

  @id:services-have-endpoints
  Scenario: Every Service leads to a ready pod
    Then every Service has ready endpoints, on a port that exists

  @id:references-resolve
  Scenario: Every reference resolves
    Then every object, key and port that another object needs exists

  @id:jobs-succeeded
  Scenario: The last Job of every CronJob succeeded
    Then no last Job has failed, and every CronJob starts its Jobs

  @id:nothing-terminating
  Scenario: Nothing is stuck Terminating
    Then no object has been Terminating for too long

  @id:objects-ready
  Scenario: Every object with conditions is Ready
    Then no object of any kind reports a failure
