@conformance @browser
Feature: MediaWiki keeps pages

  @id:mediawiki
  Scenario: A user writes a page
    Given "tester" is signed in to "{extra.mediawiki.url}"
    When she fills in "Search Wiki" with "Test {unique}" and presses Enter
    And she clicks "Test {unique}"
    And she fills in "Wikitext source editor" with "Hello {unique}"
    And she clicks "Save page"
    And afterwards, she hovers over "More"
    And afterwards, she clicks "Delete"
    And afterwards, she clicks "Delete page"
    Then she sees "Hello {unique}"
