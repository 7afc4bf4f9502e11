@conformance @browser
Feature: Wagtail publishes pages

  @id:wagtail
  Scenario: An editor publishes a page
    Given "tester" is signed in to "{extra.wagtail.url}"
    And afterwards, she opens "/pages/3/"
    And afterwards, she clicks "More options for 'Test {unique}'"
    And afterwards, she clicks "Delete"
    And afterwards, she clicks "Yes, delete it"
    When she opens "/pages/3/"
    And she clicks "Add child page"
    And she fills in "Title" with "Test {unique}"
    And she clicks "More actions"
    And she clicks "Publish"
    Then she sees "created and published"
    And she sees "Test {unique}"
