@conformance
@needs:nodes @needs:probe
Feature: Large responses and egress traffic work on every node
  An echo pod is a test pod that responds to HTTP requests with its own name.

  When this fails, health probes and small requests succeed, but downloads, database copies or calls to the internet hang on some nodes.
  Not covered: throughput, UDP, IPv6.

  @id:large-answers-cross-nodes
  Scenario: A pod on each node downloads a large response from the next node
    Given an echo pod runs on every node of the inventory
    Then each pod downloads 1 MB from the pod on the next node

  @id:pods-reach-outside
  @needs:acme
  Scenario: A pod on every node reaches a server outside the cluster
    Given an echo pod runs on every node of the inventory
    Then each pod connects to the ACME server
