@conformance @browser
Feature: Trac keeps tickets

  @id:trac
  Scenario: A user creates a ticket
    Given "member" is signed in to "{extra.trac.url}"
    When she clicks "New Ticket"
    And she fills in "Summary" with "Test {unique}"
    And she clicks "Create ticket"
    And afterwards, she clicks "– Delete"
    And afterwards, she clicks "Delete ticket"
    Then she sees "Test {unique}"
