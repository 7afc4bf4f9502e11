@conformance @readonly
@needs:nodes
Feature: The cluster's own certificates do not expire soon
  Each certificate must stay valid for `cluster.days_left` days (default: 21). "Authorities" are CA certificates.

  When this fails, the API rejects its clients, or every object whose webhook has an expired CA certificate.
  Not covered: node client certificates, the ServiceAccount signing key.

  @id:cluster-certificates-valid
  Scenario Outline: The certificates of <owner> do not expire soon
    Then the certificates of <owner> are valid for the number of days in the inventory

    @needs:control-planes=1 @needs:reach=api-servers
    Examples:
      | owner                              |
      | the API servers                    |

    @needs:reach=kubelets
    Examples:
      | owner                              |
      | the kubelets                       |

    Examples:
      | owner                              |
      | the operator's kubeconfig          |
      | the client and front-proxy authorities |
      | the webhooks' authorities          |

    @needs:control-planes=1 @needs:node.services @needs:reach=etcd
    Examples:
      | owner                              |
      | etcd                               |
