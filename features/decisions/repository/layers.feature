@decision
Feature: Layers: Flux manages neither CoreDNS nor the CNI, and no layer depends on a later one
  A layer is a numbered Terraform directory, such as 01-infrastructure; layers are applied in ascending order.
  A bootstrap gate is a command that waits until something is ready, such as `kubectl wait`.

  When this fails, a bootstrap waits for something that only a later layer provides.
  Not covered: whether Terraform installs the CNI and Talos installs CoreDNS; what scripts do besides waiting; remote Terraform modules.

  @id:decision-cni-by-terraform
  Scenario: Flux does not manage the CNI
    Workers need the CNI before they can pull the images of Flux.
    Then the repository has no violation of cni-not-by-flux

  @id:decision-coredns-by-talos
  Scenario: Flux does not manage CoreDNS
    Talos installs CoreDNS, so Talos and Flux would overwrite each other's changes.
    Then the repository has no violation of coredns-not-by-flux

  @id:decision-layers-use-below
  Scenario: A layer uses only the layers below it
    Terraform cannot configure a provider for a service that does not run yet.
    Then the repository has no violation of layers-use-what-is-below

  @id:decision-gates-wait-for-existing
  Scenario: Bootstrap gates wait for objects that the manifests create
    A script that waits for a missing object, for example with `kubectl wait`, stops a healthy bootstrap.
    Then the repository has no violation of gates-wait-for-what-exists

  @id:decision-gates-count-nodes
  Scenario: Bootstrap gates expect the configured number of nodes
    A script that waits for a different number of nodes than the configured one never finishes.
    Then the repository has no violation of gates-count-the-nodes

  @id:decision-gates-before-cni
  Scenario: Gates before the CNI use the first control-plane node, not the VIP
    Terraform must wait for the API at that node's own address before it installs the CNI, because the API VIP may need the CNI.
    Then the repository has no violation of cni-after-first-controller
