@planned
@needs:acme @needs:credentials.identity-admin @needs:identity @needs:internet
Feature: ActivityWatch stores its user's events
  When this fails, events are lost, or anonymous users can read the owner's activity history.
  Not covered: the watchers, which cannot use a browser login.

  @id:planned-activitywatch
  Scenario: An event is stored and read back, behind a login
    Given the ready pods of ActivityWatch
    And a user on the public internet
    When the user signs in to ActivityWatch
    And the user stores an event
    Then the user reads it back
    And an anonymous client cannot read the event
