@decision
Feature: Layers: Flux manages neither CoreDNS nor the CNI, and no layer depends on a later one
  A layer is a numbered Terraform directory, such as 01-infrastructure; layers are applied in ascending order.
  A bootstrap gate is a command that waits until something is ready, such as `kubectl wait`.

  When this fails, a bootstrap waits for something that only a later layer provides.
  Not covered: whether Terraform installs the CNI and Talos installs CoreDNS; what scripts do besides waiting; remote Terraform modules.

  @id:decision-cni-by-terraform @rule:cni-not-by-flux
  Scenario: Flux does not manage the CNI
    Workers need the CNI before they can pull the images of Flux.
    Then no manifest that Flux applies installs the CNI plugin

  @id:decision-coredns-by-talos @rule:coredns-not-by-flux
  Scenario: Flux does not manage CoreDNS
    Talos installs CoreDNS, so Talos and Flux would overwrite each other's changes.
    Then no manifest that Flux applies installs CoreDNS

  @id:decision-layers-use-below @rule:layers-use-what-is-below
  Scenario: A layer uses only the layers below it
    Terraform cannot configure a provider for a service that does not run yet.
    Then no Terraform layer depends on a later layer

  @id:decision-gates-wait-for-existing @rule:gates-wait-for-what-exists
  Scenario: Bootstrap gates wait for objects that the manifests create
    A script that waits for a missing object, for example with `kubectl wait`, stops a healthy bootstrap.
    Then the bootstrap scripts wait only for objects that the manifests create

  @id:decision-gates-count-nodes @rule:gates-count-the-nodes
  Scenario: Bootstrap gates expect the configured number of nodes
    A script that waits for a different number of nodes than the configured one never finishes.
    Then the bootstrap scripts wait for as many nodes as Terraform creates

  @id:decision-gates-before-cni @rule:cni-after-first-controller
  Scenario: Gates before the CNI use the first control-plane node, not the VIP
    Terraform must wait for the API at that node's own address before it installs the CNI, because the API VIP may need the CNI.
    Then until the CNI is installed, Terraform waits for the API at the first control-plane node
