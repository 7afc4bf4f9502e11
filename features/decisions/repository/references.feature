@decision
Feature: Rendered manifests have no broken references
  When this fails, a pod does not start, a route leads nowhere, or a setting is silently empty.
  Not covered: objects created by external charts, by operators or manually; classes and certificates, if the repository defines none of that kind.

  @id:decision-targets-exist @rule:targets-exist
  Scenario: Every object that a manifest refers to exists
    A missing object, key, port or listener is noticed only when a pod starts or a request arrives.
    Then every object, key, port and listener that a manifest refers to exists

  @id:decision-secrets-decrypted @rule:secrets-are-decrypted
  Scenario: Decryption is configured for every SOPS-encrypted manifest
    Otherwise the apply fails, or the application gets the ciphertext as its password.
    Then every SOPS-encrypted manifest is decrypted by whatever applies it

  @id:decision-variables-defined @rule:variables-are-defined
  Scenario: Every variable that Flux substitutes is defined
    Flux replaces an undefined variable with an empty string, and reports success.
    Then the repository defines every variable that Flux substitutes in its manifests

  @id:decision-policies-have-rules @rule:policies-have-rules
  Scenario: Every policy has a rule
    The API server accepts a Cilium or Kyverno policy without a rule, and it enforces nothing.
    Then every Cilium and Kyverno policy in the repository has at least one rule

  @id:decision-namespaces-first @rule:namespaces-come-first
  Scenario: Namespaces are applied before their objects
    A new cluster never gets a namespace whose Kustomization waits for an object in it.
    Then every object in the repository is applied after its Namespace

  @id:decision-charts-render @rule:charts-render
  Scenario: The repository's Helm charts can be rendered
    A chart that Helm refuses is neither installed nor upgraded.
    Then Helm renders every chart in the repository without an error
