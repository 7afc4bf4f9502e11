@conformance @browser
Feature: Members read and write mail in Roundcube
  When this fails, members cannot sign in, send mail or read it.

  @id:roundcube-delivers-mail
  Scenario: A member mails herself and reads the message
    Given "correspondent" is signed in to "{extra.roundcube.url}"
    When she clicks "Compose"
    And she fills in "To" with "{extra.roundcube.address}"
    And she fills in "Subject" with "Test {unique}"
    And she fills in "_message" with "Body {unique}"
    And she clicks "Send"
    Then she sees "Test {unique}"
    When she clicks "Test {unique}"
    And afterwards, she sees "Body {unique}"
    And afterwards, she clicks "Delete"
    Then she sees "Body {unique}"
    When she sends GET to "/?_task=mail&_action=list&_mbox=INBOX&_remote=1"
    Then the response field "env.messagecount" is at least 1

  @id:roundcube-canary @canary
  Scenario: An old contact still exists
    Given "correspondent" is signed in to "{extra.roundcube.url}"
    And she clicks "Contacts"
    Given the canary is created once
    When she clicks "Create"
    And she fills in "First Name" with "canary-{unique}"
    And she clicks "Save"
    Then she sees "Successfully saved"
    When the canary is checked in every run
    Then she sees "canary-{unique}"
