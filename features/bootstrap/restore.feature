@bootstrap @destroys @requires:rebuild @requires:units
@needs:accounts=gitea @needs:acme @needs:credentials.identity-admin @needs:drills.gitea @needs:gitops @needs:internet
@needs:program=git
Feature: A user's work comes back after a rebuild
  The backup is that of `backup.feature`, and the rebuild that of `destroy.feature`. Only the lab has it.
  The identity provider has no backup: its new user has another subject, which the operator enters in Gitea's account.

  When this fails, the cluster comes back from Git, but its users have lost their repositories.
  Not covered: data of other applications.

  @id:commit-survives-rebuild
  Scenario: The same user clones the same commit from the restored Gitea
    Given a user's commit was backed up, and the platform was destroyed and bootstrapped since
    And the new Gitea does not know the user
    When the operator restores the old cluster's newest backup of Gitea
    And the operator creates the user again at the identity provider, and links the account
    Then the user signs in to Gitea
    And the user's clone of the private repository has the same commit
