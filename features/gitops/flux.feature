@conformance
@needs:gitops
Feature: Flux applies the platform's Git repository
  When this fails, commits are not applied, or are applied to only a part of the platform.
  Not covered: the manifests themselves (decisions/repository).

  @id:flux-ready @acceptance
  Scenario Outline: Every <kind> is Ready
    Then every <kind> of Flux is Ready and not suspended

    Examples:
      | kind          |
      | source        |
      | Kustomization |

    @needs:gitops.helm
    Examples:
      | kind          |
      | HelmRelease   |

  @id:custom-resources-ready @acceptance
  Scenario: Custom resources that Flux applies are Ready
    Then every custom resource that Flux applies reports in its status conditions that it is ready

  @id:latest-commit-applied
  @needs:git-login
  Scenario: Flux has applied the latest commit
    The platform's source is the GitRepository from which Flux applies the platform.

    Given the latest commit on the Git server
    Then the platform's source has fetched it
    And every Kustomization of this source has applied it

  @id:history-kept
  @needs:git-login
  Scenario: No force push has removed a recently applied commit
    Then every commit that Flux has applied within 2 days is still on its branch

  @id:fetched-manifests-available
  Scenario: Fetched manifests are available
    An artifact is the archive of manifests that source-controller serves to the other Flux controllers.
    If a NetworkPolicy blocks the API server's access to source-controller, the latest downloads by Flux are checked instead.

    Then the artifact of every source can be downloaded

  @id:flux-running @readonly @health @smoke
  Scenario: Flux runs
    Then every Deployment of Flux is ready

  @id:alerts-delivered
  Scenario: No Flux Alert has reported a delivery failure in the last hour
    Then no Alert has failed within the last hour

  @id:upgrades-need-commits
  @needs:conventions @needs:gitops.helm
  Scenario: No HelmRelease was upgraded without a commit in the last 2 days
    A release fails if Helm upgraded it twice since the latest commit, or once with an unchanged chart and unchanged values.

    Then no HelmRelease was upgraded without a commit within 2 days
