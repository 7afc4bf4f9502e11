@conformance @browser
Feature: pgAdmin keeps server groups

  @id:pgadmin
  Scenario: A user creates a server group
    Given "member" is signed in to "{extra.pgadmin.url}"
    And afterwards, she right-clicks "Test {unique}"
    And afterwards, she clicks "Remove Server Group"
    And afterwards, she clicks "Remove"
    When she right-clicks "Servers"
    And she hovers over "Create"
    And she clicks "Server Group..."
    And she fills in "Name" with "Test {unique}"
    And she clicks "Save"
    Then she sees "Test {unique}"
