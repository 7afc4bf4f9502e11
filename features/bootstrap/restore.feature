@bootstrap @destroys @requires:rebuild @requires:units
@needs:accounts=gitea @needs:acme @needs:credentials.identity-admin @needs:drills.gitea @needs:gitops @needs:internet
@needs:program=git
Feature: A user's account and repository are restored after a rebuild
  This feature uses the backups from `backup.feature` and the rebuild from `destroy.feature`.
  It runs only in the lab, a small copy of the platform on one machine.

  When this fails, the cluster comes back from Git, but its users have lost their accounts or their repositories.
  Not covered: data of other applications.

  @id:commit-survives-rebuild
  Scenario: After a restore, the user signs in to the same account and clones the same commit
    The rebuild generates new OIDC client secrets, while the restored identity provider has the old ones. A second bootstrap updates
    them.

    Given a user's commit was backed up, and the platform was destroyed and bootstrapped since
    And neither the new identity provider nor the new Gitea knows the user
    When the old cluster's newest backups of the identity provider and of Gitea are restored
    And another bootstrap gives the restored identity provider the new client secrets, and both backups run again
    Then the identity provider has the user with the same OIDC subject, and Gitea has the user's account
    And the user signs in to Gitea with the same password
    And the user's clone of the private repository has the same commit
