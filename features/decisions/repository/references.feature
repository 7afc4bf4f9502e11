@decision
Feature: Rendered manifests have no broken references
  When this fails, a pod does not start, a route leads nowhere, or a setting is silently empty.
  Not covered: what charts outside the repository, operators and people make; kinds of class, and certificates, of which the repository defines none.

  @id:decision-targets-exist
  Scenario: Whatever a manifest names exists
    An object, a key, a port or a listener that is missing shows only when a pod starts or a request arrives.
    Then the repository has no violation of targets-exist

  @id:decision-secrets-decrypted
  Scenario: What SOPS has encrypted is decrypted before it is applied
    Otherwise the apply fails, or the application gets the ciphertext as its password.
    Then the repository has no violation of secrets-are-decrypted

  @id:decision-variables-defined
  Scenario: Every variable that Flux substitutes is defined
    Flux replaces an undefined variable by nothing, and reports success.
    Then the repository has no violation of variables-are-defined

  @id:decision-policies-have-rules
  Scenario: Every policy has a rule
    The API server accepts a policy of Cilium or Kyverno without a rule, and it enforces nothing.
    Then the repository has no violation of policies-have-rules

  @id:decision-namespaces-first
  Scenario: Namespaces are applied before their objects
    A new cluster never gets a namespace whose Kustomization waits for an object in it.
    Then the repository has no violation of namespaces-come-first

  @id:decision-charts-render
  Scenario: The charts of the repository can be rendered
    A chart that Helm refuses is neither installed nor upgraded.
    Then the repository has no violation of charts-render
