@conformance @browser
@needs:test-account
Feature: A test account can sign in with any identity provider
  A real browser fills in the provider's own form. The password is typed only there, and is not retried after a rejection.

  When this fails, a user with the correct password cannot access a website.
  Not covered: passkeys and second factors, which make the result unknown; permissions within a website; signing out.

  @id:test-account-arrives @acceptance
  Scenario: The test account signs in to the websites that use its identity provider
    Given the test account
    When the account signs in to every website of its identity provider, each in a new browser window
    Then the login to each of these websites succeeds
    And altered session cookies give access to no website
    And the provider redirects to no unregistered redirect URI, even while the account is signed in
