@conformance @browser
Feature: Users sign in through an identity provider

  @id:wiki-sign-in
  Scenario: A member signs in to a website that redirects to the provider
    Given "alice" is signed in to "https://wiki.example.test"
    Then she sees "Signed in as alice"
    When she opens "/team/"
    Then she sees "Release plan"

  @id:wiki-denial
  Scenario: Another user cannot open the team's page
    Given "bob" is signed in to "https://wiki.example.test"
    Then he sees "Signed in as bob"
    And he is denied access to "/team/" within 15 seconds

  @id:wiki-logout
  Scenario: Signing out ends the sessions of the website and the provider
    Given "alice" is signed in to "https://wiki.example.test" in a fresh session
    When she signs out
    Then she is signed out within 15 seconds

  @id:wiki-totp
  Scenario: A user signs in with a second factor
    Given "carol" is signed in to "https://wiki.example.test"
    Then she sees "Signed in as carol"

  @id:git-sign-in
  Scenario: A member signs in to Gitea, which also has a local login form
    Given "alice" is signed in to "https://git.example.test"
    When she opens "/user/settings/account"
    Then she sees "alice@example.test"

  @id:git-denial
  Scenario: Gitea rejects a user outside the group
    Then "bob" cannot sign in to "https://git.example.test"

  @id:git-logout
  Scenario: Signing out ends Gitea's session
    Given "alice" is signed in to "https://git.example.test" in a fresh session
    When she signs out
    Then she is signed out
