@conformance
Feature: changedetection.io watches pages
  When this fails, the owner is no longer told about changes.

  @id:changedetection-watches-page @browser
  Scenario: The owner watches a page and reads its text
    Given "watcher" is signed in to "{extra.changedetection.url}"
    And the request header "x-api-key" is "{credentials.changedetection-key}"
    And afterwards, she sends DELETE to "/api/v1/watch/{id}"
    When she fills in "url" with "{extra.changedetection.page}?{unique}"
    And she clicks "Watch"
    Then she sees "Watch added"
    When she sends GET to "/api/v1/search?q={unique}&partial=true"
    Then the response field "keys(@) | [0]" is saved as "id"
    When she sends GET to "/api/v1/watch/{id}"
    # The number of saved versions, or else the reason why the page could not be fetched.
    Then the response field "last_error || history_n" is 1 within 30 seconds
    When she sends GET to "/api/v1/watch/{id}/history/latest"
    Then the response body contains "{extra.changedetection.text}"

  @id:changedetection-canary @canary
  Scenario: An old watch still exists
    Given the base URL is "{extra.changedetection.url}/api/v1"
    And the request header "x-api-key" is "{credentials.changedetection-key}"
    Given the canary is created once
    When the client sends POST to "/watch" with the JSON:
      """
      {"url": "{extra.changedetection.page}?canary-{unique}", "paused": true}
      """
    Then the response field "uuid" is saved as "id"
    When the canary is checked in every run
    And the client sends GET to "/watch/{id}"
    Then the response field "url" contains "canary-{unique}"
