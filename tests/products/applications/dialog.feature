@conformance @browser
Feature: Home Assistant asks the owner to confirm new HTTP settings

  @id:dialog-ignored
  Scenario: The dialog blocks the shopping list
    Given "resident" is signed in to "{extra.homeassistant.url}"
    When she opens "/todo"
    And afterwards, she checks "Milk {unique}"
    And she fills in "Add item" with "Milk {unique}" and presses Enter
    Then she sees "Milk {unique}"

  # The dialog has no way to close it without a decision.
  @id:dialog-confirmed
  Scenario: An optional step confirms the settings
    Given "resident" is signed in to "{extra.homeassistant.url}"
    When she opens "/todo"
    And she clicks "Confirm" if it appears within 60 seconds
    And she fills in "Add item" with "Bread"
    Then she does not see "Confirm new HTTP server configuration"
