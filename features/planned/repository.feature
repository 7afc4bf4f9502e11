@planned
Feature: The repository automates ownership checks, tailnet keys and linting
  When this fails, two Kustomizations overwrite each other, every Terraform plan creates a key, or providers are not declared.
  Not covered: an object whose second owner is Terraform or a chart outside the repository; whether a developer has installed the hooks.

  @id:planned-ownership-hook @disruptive @touches:checkout
  @needs:program=git @needs:repository.install_hooks
  Scenario: The hook refuses a commit that gives an object two owners
    The hooks are the repository's Git hooks. An object's owner is the Flux Kustomization that applies it.

    Given a copy of the repository with its hooks
    And the hooks accept a commit of two Kustomizations, each with a ConfigMap of its own
    When a commit gives both ConfigMaps the same name
    Then the hooks refuse it

  @id:planned-helm-ownership-hook @disruptive @touches:checkout
  @needs:program=git @needs:repository.install_hooks
  Scenario: The hook refuses a commit that makes Helm and Flux apply one object
    Given a copy of the repository with its hooks
    And the hooks accept a commit of two Kustomizations, each with a ConfigMap of its own
    And the hooks accept a commit that moves one of the ConfigMaps into a Helm chart
    When a commit gives both ConfigMaps the same name
    Then the hooks refuse it

  @id:planned-tailnet-keys-on-demand @disruptive @touches:checkout
  @needs:repository.list_keys @needs:repository.plan
  Scenario: A second Terraform plan creates no tailnet key
    A tailnet key is an auth key with which a machine joins the Tailscale network.

    Given the Terraform blocks of the repository that create a key for the tailnet
    And the tailnet has keys
    When the operator runs the Terraform plan again
    Then the tailnet has no new key
    And applying the plan would create no key

  @id:planned-tflint-rules
  @needs:repository.tflint
  Scenario: TFLint checks that providers are declared and used
    TFLint must report both rules for a deliberately faulty sample module, which shows that they are enabled.

    Then with the repository's settings, TFLint finds a module's violations of these rules
      | terraform_required_providers        |
      | terraform_unused_required_providers |
    And it finds nothing in the repository
