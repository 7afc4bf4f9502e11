@decision
Feature: The whole repository is readable, and waivers are current
  A waiver is an entry in `clusterspec-waivers.toml` that permits a violation of a repository check until a given date.

  When this fails, the repository checks are incomplete, or a waiver hides a violation.
  Not covered: charts and bases outside the repository.

  @id:repository-readable
  Scenario: Every file can be parsed and rendered
    Then no file of the repository is unreadable

  @id:waivers-needed
  Scenario: Every waiver is needed and has not expired
    Then no waiver is unused or expired
