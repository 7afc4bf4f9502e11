@conformance
@needs:cni.cilium
Feature: Cilium connects every node, pod and Service
  When this fails, new pods stay in ContainerCreating, or connections time out on some nodes only.
  Not covered: Hubble, Envoy, encryption, BGP, IPv6.

  @id:cilium-agents-healthy
  @needs:program=kubectl @needs:reach=pods
  Scenario: Every node has a healthy agent
    Then a Cilium agent is ready on every node, and reports no failure

  @id:cilium-operator-runs @readonly
  Scenario: The Cilium operator is ready
    Then a pod of Cilium's operator is ready

  @id:pods-have-endpoints @readonly
  Scenario: Every pod in the pod network has a ready CiliumEndpoint
    Then every running pod has a ready CiliumEndpoint with its address

  @id:nodes-reach-each-other
  @needs:nodes @needs:probe
  Scenario: Every node reaches every other
    Then every node reaches the cilium-health endpoints of every other node, on the host and in the pod network

  @id:cilium-replaces-kube-proxy
  @needs:cni.cilium.replaces_kube_proxy @needs:program=kubectl @needs:reach=pods
  Scenario: No kube-proxy runs, and every Cilium agent lists every Service address
    Then no kube-proxy runs, and every agent replaces it
    And every agent lists every cluster IP and load balancer address as a Service frontend
