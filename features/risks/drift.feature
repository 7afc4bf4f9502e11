@conformance
Feature: Settings outside Git match the accepted baseline
  The baseline is a file in which `clusterspec drift --accept` records the current settings. "The zone" is the cluster's DNS zone.

  When this fails, somebody has changed a setting that no commit records, and that a rebuild would lose.
  Not covered: the values of secrets; other objects of the cluster (gitops/ownership.feature); Gitea's login sources.

  @id:settings-as-accepted
  Scenario Outline: The settings of <source> match the accepted baseline
    Then the settings of <source> equal those that `clusterspec drift --accept` has recorded

    @needs:conventions
    @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
    Examples:
      | source |
      | Vault  |

    @needs:credentials.identity-admin @needs:identity
    Examples:
      | source                |
      | the identity provider |

    @needs:relying_parties
    Examples:
      | source           |
      | the applications |

    @needs:cluster.domain @needs:services.powerdns @needs:vips.dns
    Examples:
      | source   |
      | the zone |

  @id:rbac-as-accepted @readonly
  Scenario: Roles and bindings outside Git match the accepted baseline
    Then the settings of RBAC equal those that `clusterspec drift --accept` has recorded
