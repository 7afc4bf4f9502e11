@conformance
Feature: Users keep their repositories in Gitea
  When this fails, a user can sign in, but cannot push or clone.
  Not covered: ssh, LFS, pull requests, a push without a Content-Length header.

  @id:git-push-and-clone
  @needs:accounts=gitea @needs:acme @needs:credentials.identity-admin @needs:internet @needs:program=git
  Scenario: A user pushes and clones a 20 MB commit after an SSO login
    Given a new user has signed in to Gitea, and created an access token and a private repository
    When the user pushes a commit of 20 MB from the public internet
    Then a new clone has the same commit
