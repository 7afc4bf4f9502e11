@decision
Feature: Rendered manifests have no broken references
  When this fails, a pod does not start, a route leads nowhere, or a setting is silently empty.
  Not covered: objects created by external charts, by operators or manually; classes and certificates, if the repository defines none of that kind.

  @id:decision-targets-exist
  Scenario: Every object that a manifest refers to exists
    A missing object, key, port or listener is noticed only when a pod starts or a request arrives.
    Then the repository has no violation of targets-exist

  @id:decision-secrets-decrypted
  Scenario: Decryption is configured for every SOPS-encrypted manifest
    Otherwise the apply fails, or the application gets the ciphertext as its password.
    Then the repository has no violation of secrets-are-decrypted

  @id:decision-variables-defined
  Scenario: Every variable that Flux substitutes is defined
    Flux replaces an undefined variable with an empty string, and reports success.
    Then the repository has no violation of variables-are-defined

  @id:decision-policies-have-rules
  Scenario: Every policy has a rule
    The API server accepts a Cilium or Kyverno policy without a rule, and it enforces nothing.
    Then the repository has no violation of policies-have-rules

  @id:decision-namespaces-first
  Scenario: Namespaces are applied before their objects
    A new cluster never gets a namespace whose Kustomization waits for an object in it.
    Then the repository has no violation of namespaces-come-first

  @id:decision-charts-render
  Scenario: The repository's Helm charts can be rendered
    A chart that Helm refuses is neither installed nor upgraded.
    Then the repository has no violation of charts-render
