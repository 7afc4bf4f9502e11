@decision
Feature: Documents match the configuration
  When this fails, an operator follows a document to a wrong address or a missing file.
  Not covered: prose; archives; examples; other organisations' addresses.

  @id:decision-documents-real-addresses @rule:documents-name-real-addresses
  Scenario: Documents contain no IP address from before a renumbering
    A private address is outdated if the configuration has it only with another second octet.
    Then no document mentions a private IP address that the configuration has renumbered

  @id:decision-documents-point-at-files @rule:documents-point-at-files
  Scenario: Links in documents lead to existing files
    Documents were moved, and links to them were not updated.
    Then every file that a document links to or names exists in the repository

  @id:decision-documents-lowercase-names @rule:documents-have-lowercase-names
  Scenario: Documents have lowercase names
    A link with the wrong case works on macOS, but not on a Git forge. README.md and other names that tools look for are exempt.
    Then the file name of every document in the repository is lowercase
