@conformance
Feature: The control plane is complete and rejects anonymous requests
  When this fails, kubectl hangs, or anonymous clients read Secrets.
  Not covered: encryption at rest, certificate rotation, audit logs.

  @id:etcd-members-healthy @readonly @next-node @acceptance
  @needs:etcd
  Scenario: etcd is healthy
    Then every control-plane node has a healthy voting etcd member, and all members agree on one leader

  @id:api-answers @readonly
  Scenario Outline: The API is ready at <where>
    Then the API is ready at <where>

    @needs:reach=api-vip @needs:vips.api
    Examples:
      | where                    |
      | its VIP                  |

    @needs:control-planes=1 @needs:reach=api-servers
    Examples:
      | where                    |
      | every control-plane node |

  @id:anonymous-request-refused
  @needs:node.services @needs:nodes
  Scenario Outline: An anonymous request to <endpoint> for <resource> is rejected
    Unless `cluster.conventions` is true, "403 Forbidden" also passes: the server allows anonymous authentication but grants no
    permissions. As a control, the same request is sent with the operator's credentials.

    When an anonymous client requests <resource> from <endpoint>
    Then every answer is "401 Unauthorized", but the operator gets "200 OK"

    @needs:reach=api-vip @needs:vips.api
    Examples:
      | endpoint                            | resource              |
      | the API at its VIP                  | the cluster's secrets |

    @needs:control-planes=1 @needs:reach=api-servers
    Examples:
      | endpoint                            | resource              |
      | the API at every control-plane node | the cluster's secrets |

    @needs:conventions @needs:reach=api-servers
    Examples:
      | endpoint                            | resource              |
      | the API at every control-plane node | its own health        |

    @needs:reach=kubelets @needs:reach=node-proxy
    Examples:
      | endpoint                            | resource              |
      | the kubelet of every node           | its pods              |

  @id:component-has-leader @readonly
  @needs:control-planes=1 @needs:node.services
  Scenario Outline: The <component> has a leader
    Then a control-plane node renews the lease of the <component>

    Examples:
      | component               |
      | kube-scheduler          |
      | kube-controller-manager |

  @id:node-may-change-itself-only
  @needs:workers=1
  Scenario: A kubelet can change only its own node
    When a worker's kubelet tries to annotate every node
    Then it may annotate only its own node; the other requests get "403 Forbidden"

  @id:no-rights-no-secrets
  Scenario: A ServiceAccount without permissions cannot read Secrets
    When a ServiceAccount without permissions lists all Secrets
    Then the answer is "403 Forbidden", but the operator may list them

  @id:kubelet-read-only-port
  @needs:nodes @needs:reach=kubelets @needs:reach=node-proxy
  Scenario: The kubelet's read-only port is closed on every node
    Then every kubelet refuses connections on port 10255, but answers the API server

  @id:bootstrap-tokens-expire
  @needs:control-planes=1
  Scenario: Every bootstrap token expires
    The token in the Talos machine configuration cannot expire, so it is ignored.

    Then every bootstrap token has an expiration time
