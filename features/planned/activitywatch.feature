@planned
@needs:acme @needs:credentials.identity-admin @needs:identity @needs:internet
Feature: ActivityWatch keeps the events of its user
  When this fails, events are lost, or strangers read what the owner does all day.
  Not covered: the watchers, which need another way past the login than a browser's.

  @id:planned-activitywatch
  Scenario: An event is stored and read back, behind a login
    Given the ready pods of ActivityWatch
    And a user on the public internet
    When the user signs in to ActivityWatch
    And the user stores an event
    Then the user reads it back
    And a stranger does not get it
