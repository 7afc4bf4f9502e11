@decision
Feature: Documents match the configuration
  When this fails, an operator follows a document to a wrong address or a missing file.
  Not covered: prose; archives; examples; other organisations' addresses.

  @id:decision-documents-real-addresses
  Scenario: Documents contain no IP address from before a renumbering
    A private address is outdated if the configuration has it only with another second octet.
    Then the repository has no violation of documents-name-real-addresses

  @id:decision-documents-point-at-files
  Scenario: Links in documents lead to existing files
    Documents were moved, and links to them were not updated.
    Then the repository has no violation of documents-point-at-files
