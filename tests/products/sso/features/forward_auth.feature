@conformance @browser
Feature: The proxy requires a login for a website that has none

  @id:files-sign-in
  Scenario: A member signs in
    Given "alice" is signed in to "https://files.example.test"
    Then she sees "Signed in as alice"
    When she opens "/team/"
    Then she sees "Release plan"

  @id:files-denial
  Scenario: Another user cannot open the team's page
    Given "bob" is signed in to "https://files.example.test"
    Then he sees "Signed in as bob"
    And he is denied access to "/team/"

  @id:files-logout
  Scenario: Signing out ends the session
    Given "alice" is signed in to "https://files.example.test" in a fresh session
    When she signs out
    Then she is signed out
