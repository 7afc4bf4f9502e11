@conformance
Feature: Only its owner can access a private Gitea repository
  When this fails, a push succeeds and the repository looks empty, some files or branches cannot be opened, or private code is public.
  Not covered: ssh, LFS, pull requests, webhooks.

  @id:repository-served
  @needs:accounts=gitea @needs:acme @needs:credentials.identity-admin @needs:internet @needs:program=git
  Scenario: The owner can view, edit and download a private repository, and other users cannot read it
    Given a user has pushed a commit to a new private repository
    Then Gitea shows the commit, and the address to which it was pushed
    And the user commits and reads a file with "#" in its name, on a branch with "/", and downloads an archive
    But neither an anonymous client nor another user can read the repository
