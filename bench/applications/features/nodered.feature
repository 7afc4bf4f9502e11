@conformance @browser
Feature: Node-RED keeps flows

  @id:nodered
  Scenario: A user deploys a flow
    Given "tester" is signed in to "{extra.nodered.url}"
    When she clicks the element "#red-ui-workspace > div:nth-of-type(1) > div:nth-of-type(2) > a"
    And she double-clicks "Flow 2"
    And she fills in "Name" with "Test {unique}"
    And she clicks "Done"
    And she clicks "Deploy"
    And afterwards, she double-clicks "Test {unique}"
    And afterwards, she clicks "Delete"
    And afterwards, she clicks "Deploy"
    Then she sees "Successfully deployed"
