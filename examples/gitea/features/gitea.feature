@conformance
Feature: Members track their work in Gitea
  When this fails, members cannot sign in, create a repository or file an issue.

  @id:gitea-member-files-issue
  Scenario: A member signs in with SSO and files an issue in a private repository
    Given "alice" is signed in to "{extra.git.url}"
    When she opens "/repo/create"
    And she fills in "Repository Name" with "test-{unique}"
    And she checks "Make repository private"
    And she clicks "Create Repository"
    And afterwards, she opens "/{users.alice.username}/test-{unique}/settings"
    And afterwards, she clicks "Delete This Repository"
    And afterwards, she fills in "Repository Name" next to "Delete Repository" with "test-{unique}" and presses Enter
    And afterwards, she sees "The repository has been deleted"

    When she opens "/{users.alice.username}/test-{unique}/issues/new"
    And she fills in "Title" with "Test {unique}"
    And she clicks "Create Issue"
    Then she sees "Test {unique}"

    # This JSON endpoint accepts the browser's session, whereas /api/v1 needs a token.
    When she sends GET to "/{users.alice.username}/test-{unique}/issues/search"
    Then the response field "[0].title" is "Test {unique}"
    When an anonymous user sends GET to "/{users.alice.username}/test-{unique}/issues/1"
    Then the response status is 404
