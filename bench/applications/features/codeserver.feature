@conformance @browser
Feature: code-server keeps files

  @id:codeserver
  Scenario: A user creates a file
    Given "tester" is signed in to "{extra.codeserver.url}"
    When she hovers over "Explorer Section: project"
    And she clicks "New File..."
    And she fills in "Type file name. Press Enter to confirm or Escape to cancel." with "{unique}.txt" and presses Enter
    And afterwards, she right-clicks the element "span.monaco-highlighted-label:has-text('{unique}.txt')"
    And afterwards, she clicks "Delete Permanently Del"
    And afterwards, she clicks "Delete"
    Then she sees "{unique}.txt"
