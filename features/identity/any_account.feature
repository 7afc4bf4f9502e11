@conformance @browser
@needs:test-account
Feature: A person signs in, with any provider
  A real browser fills in the provider's own form. The password is typed only there, and not again once it is refused.

  When this fails, a person with the right password does not get to a website.
  Not covered: passkeys and second factors, which make it unknown; the rights within a website; signing out.

  @id:test-account-arrives
  Scenario: The test account signs in to the websites that use its identity provider
    Given the test account
    When it signs in to every website of its provider, each in a new browser window
    Then it arrives at each of them
    And the cookies of its sessions open nothing once they are altered
    And its provider redirects to no foreign address now that it is signed in
