@bootstrap @destroys @requires:rebuild @requires:units
@needs:accounts=gitea @needs:acme @needs:credentials.identity-admin @needs:drills.gitea @needs:gitops @needs:internet
@needs:program=git
Feature: A user's account and repository are backed up before the platform is destroyed
  This feature runs before the platform is destroyed, and `restore.feature` runs afterwards.
  It runs only in the lab, a small copy of the platform on one machine.

  When this fails, the rebuild has no backup to restore.
  Not covered: data of other applications.

  @id:commit-backed-up
  Scenario: The backups succeed after a user has pushed a commit
    Given a user has signed in to Gitea, and pushed a commit to a private repository
    When Gitea's backup runs
    Then the backup succeeds
    When the identity provider's backup runs
    Then that backup succeeds too
