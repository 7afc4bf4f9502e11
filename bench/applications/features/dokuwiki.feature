@conformance @browser
Feature: DokuWiki keeps pages

  @id:dokuwiki
  Scenario: A user writes a page
    Given "tester" is signed in to "{extra.dokuwiki.url}"
    And afterwards, she opens "/doku.php?id=test-{unique}&do=edit"
    And afterwards, she fills in "wikitext" with ""
    And afterwards, she clicks "Save"
    When she opens "/doku.php?id=test-{unique}"
    And she clicks "Create this page"
    And she fills in "wikitext" with "Hello {unique}"
    And she clicks "Save"
    Then she sees "Hello {unique}"
