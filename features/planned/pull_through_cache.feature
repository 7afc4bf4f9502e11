@planned
@needs:acme @needs:services.harbor.host
Feature: The registry caches images of every public registry
  When this fails, bootstraps are slow, and public registries answer "429 Too Many Requests".
  Not covered: the cache's hit rate.

  @id:planned-proxy-project
  Scenario Outline: The proxy project <project> serves images
    Then from the operator's workstation the registry serves <image> of <project>

    Examples:
      | project               | image                            |
      | ghcr-proxy            | fluxcd/flux-cli                  |
      | quay-proxy            | jetstack/cert-manager-controller |
      | registry-k8s-io-proxy | pause                            |
