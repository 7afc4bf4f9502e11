@conformance
Feature: Firecrawl reads websites
  When this fails, Firecrawl's pods may be Ready, but its clients get errors or time out.
  Not covered: crawls, searches, pages that need JavaScript, API keys.

  @id:firecrawl-scrapes
  @needs:acme @needs:services.firecrawl.host @needs:services.test-app.host
  Scenario: Firecrawl scrapes the test website
    Given the heading that the test website shows to a visitor
    Then Firecrawl returns that website as Markdown, with this heading
