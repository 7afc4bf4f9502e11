@conformance
@needs:program=kubectl @needs:reach=pods
Feature: The platform's data can be restored
  When this fails, a backup that reports success would not bring the data back.
  Not covered: older backups, and data that was written after the newest.

  @id:gitea-restore
  @needs:drills.gitea
  Scenario: Gitea runs on a copy of its newest backup
    Given the newest backup of "{drills.gitea}" is restored
    Then the file "/data/gitea.db" of the copy has "SQLite format 3"
    # They need the identity provider, and would set up an empty volume too.
    When its application is started on the copy without its init containers
    Then the page "/user/login" of the copy has "/user/oauth2/"

  @id:powerdns-restore
  @needs:drills.powerdns
  Scenario: A new database server has the zone from the newest dump
    Given the newest backup of "{drills.powerdns}" is restored
    Then the query "select name, type from records" of the copy gives "{cluster.domain} | SOA"
