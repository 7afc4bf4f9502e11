@conformance
@needs:probe
Feature: Pods reach each other on every node
  An echo pod is a test pod that responds to HTTP requests with its own name.

  When this fails, applications time out between some nodes only.
  Not covered: egress, IPv6.

  @id:pod-to-pod
  Scenario Outline: <from> reaches a pod on the <to>
    Given an echo pod runs on the <to>
    When <from> sends a request to its IP
    Then that pod answers

    @needs:control-planes=1 @needs:workers=1
    Examples:
      | from                         | to                       |
      | a pod on the first worker    | first worker             |
      | a pod on the first worker    | first control-plane node |
      | the first control-plane node | first worker             |

    @each:other-worker
    @needs:control-planes=1 @needs:workers=1
    Examples:
      | from                                  | to           |
      | a pod on the first worker             | <nth> worker |
      | a pod on the first control-plane node | <nth> worker |
      | the first worker                      | <nth> worker |
      | the API server                        | <nth> worker |

    @each:another-control-plane-node
    @needs:control-planes=1
    Examples:
      | from                                  | to                       |
      | a pod on the first control-plane node | <nth> control-plane node |

  @id:pod-to-service
  @needs:nodes @needs:pod-nodes=1
  Scenario Outline: Every node reaches a Service by <how>
    Given echo pods run on all workers
    When a pod on every node repeatedly calls their Service by <how>
    Then all echo pods answer, and no call fails

    Examples:
      | how        |
      | cluster IP |
      | DNS name   |

  @id:cluster-dns
  @needs:pod-nodes=1 @needs:services.coredns
  Scenario: Cluster DNS resolves Services
    Given an echo pod runs on the first worker
    When a pod on the last worker queries cluster DNS
    Then the echo Service resolves to its cluster IP
    But an unknown Service is answered NXDOMAIN

  @id:pods-resolve-public-names
  @needs:acme @needs:nodes @needs:services.coredns
  Scenario: Cluster DNS resolves public names
    The ACME server's hostname serves as the public name. A wildcard record in one of a pod's search domains must not capture it.

    Then cluster DNS resolves the ACME directory's host on every node
    When an echo pod is started on every node of the inventory
    Then each pod resolves that host with its own DNS search list, and gets no answer from a wildcard record
