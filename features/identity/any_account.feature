@conformance @browser
@needs:test-account
Feature: A test account can sign in with any identity provider
  A real browser fills in the provider's own form. The password is typed only there, and is not retried after a rejection.

  When this fails, a user with the correct password cannot access a website.
  Not covered: passkeys and second factors, which make the result unknown; permissions within a website; signing out.

  @id:test-account-arrives
  Scenario: The test account signs in to the websites that use its identity provider
    Given the test account
    When it signs in to every website of its provider, each in a new browser window
    Then it arrives at each of them
    And the cookies of its sessions open nothing once they are altered
    And its provider redirects to no foreign address now that it is signed in
