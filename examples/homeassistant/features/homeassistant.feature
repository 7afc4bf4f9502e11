@conformance @browser
Feature: The household uses Home Assistant
  When this fails, residents cannot sign in or use the shopping list.

  @id:homeassistant-adds-item
  Scenario: A resident adds an item to the shopping list
    Given "resident" is signed in to "{extra.homeassistant.url}"
    When she opens "/todo?entity_id=todo.shopping_list"
    And she fills in "Add item" with "Milk {unique}" and presses Enter
    # Requests carry the bearer token of the page.
    And afterwards, she sends POST to "/api/services/todo/remove_item" with the JSON:
      """
      {"entity_id": "todo.shopping_list", "item": "Milk {unique}"}
      """
    Then she sees "Milk {unique}"
    When she sends GET to "/api/shopping_list"
    Then the response field "[].name" contains "Milk {unique}"

  @id:homeassistant-canary @canary
  Scenario: An old item is still on the list
    Given "resident" is signed in to "{extra.homeassistant.url}"
    Given the canary is created once
    When she sends POST to "/api/services/todo/add_item" with the JSON:
      """
      {"entity_id": "todo.shopping_list", "item": "canary-{unique}"}
      """
    Then the response status is 200
    When the canary is checked in every run
    And she sends GET to "/api/shopping_list"
    Then the response field "[].name" contains "canary-{unique}"
