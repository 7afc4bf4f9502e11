@conformance
@needs:git-login
Feature: Flux reports mistakes in Git
  When this fails, a broken commit looks as if it had been applied.
  Not covered: HelmReleases.

  @id:mistake-reported
  Scenario Outline: Flux reports <mistake>
    Each row creates a deliberately broken Flux object, whose Ready condition must give the reason. An "endless dependency" is a
    Kustomization that depends on itself.

    Given a <kind> with <mistake>
    Then it is not Ready, because <reason>

    Examples:
      | kind          | mistake               | reason                         |
      | GitRepository | an unknown server     | the server does not answer     |
      | GitRepository | an unknown deploy key | the server refuses the login   |
      | Kustomization | an unknown path       | the path does not exist        |
      | Kustomization | an endless dependency | a dependency is not ready      |

    @needs:gitops.writable
    Examples:
      | kind          | mistake               | reason                         |
      | Kustomization | an invalid manifest   | the manifests cannot be built  |

    @needs:gitops.writable @needs:probe
    Examples:
      | kind          | mistake               | reason                         |
      | Kustomization | a failing pod         | an object is not ready in time |

  @id:mistake-alerts
  @needs:probe
  Scenario: An Alert reaches its provider
    Given a Flux Alert that notifies a test webhook
    When a Kustomization with an unknown path fails
    Then the webhook receives a notification with the reason for the failure
