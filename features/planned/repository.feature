@planned
Feature: The repository automates what is done by hand today
  When this fails, settings are repeated or made by hand, and every plan creates a key.
  Not covered: running the linters and the hooks.

  @id:planned-gitea-by-terraform
  Scenario: Terraform manages Gitea's repositories
    Given the folders of the repository that declare a gitea_repository
    Then a Terraform object of the cluster applies each of them, and is Ready

  @id:planned-https-transformer
  Scenario: An Ingress gets its TLS settings when it is rendered
    Then the repository has an Ingress that is written without TLS and rendered with it

  @id:planned-ownership-hook
  Scenario: A commit is checked for objects with two owners
    Then a pre-commit hook of the repository checks ownership

  @id:planned-tailnet-keys-on-demand
  Scenario: A plan creates no key for the tailnet
    Given the Terraform blocks of the repository that create a key for the tailnet
    Then each of them is a resource, or has a condition

  @id:planned-tflint-rules
  Scenario: TFLint checks that providers are declared and used
    Then the repository's settings of TFLint do not disable these rules
      | terraform_required_providers        |
      | terraform_unused_required_providers |
