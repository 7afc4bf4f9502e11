@conformance @browser
Feature: Syncthing keeps folders

  @id:syncthing
  Scenario: A user adds a folder
    Given "tester" is signed in to "{extra.syncthing.url}"
    And afterwards, she opens "/"
    And afterwards, she clicks "Test {unique}"
    And afterwards, she clicks "Edit" next to "Test {unique}"
    And afterwards, she clicks "Remove"
    And afterwards, she clicks "Yes"
    When she clicks "Add Folder"
    And she fills in "Folder Label" with "Test {unique}"
    And she fills in "Folder Path" with "~/test-{unique}"
    And she clicks "Save"
    And she opens "/"
    Then she sees "Test {unique}"
