@conformance
Feature: No resource is nearly exhausted, and no credential expires soon
  Most resources count as nearly full at 90% of their limit. Growth is projected from the measurements of earlier runs.
  The number of days in the inventory is `cluster.days_left` (default: 21).

  When this fails, something is nearly full, or will be full or expire within `cluster.days_left` days. The finding gives the date.
  Not covered: the hypervisor's storage; disks of the VPS; the domain's registration; opaque tokens, whose expiry cannot be read.

  @id:space-left @needs:probe @needs:reach=node-proxy
  Scenario: Nodes, volumes and containers have spare capacity
    Then no node, volume or container is about to run out of space, inodes, processes or memory

  @id:quotas-left @readonly @health @smoke
  Scenario: No ResourceQuota is nearly exhausted
    Then no ResourceQuota is exhausted or about to be

  @id:addresses-left @readonly @health @smoke
  Scenario: Pod capacity and IP addresses are not nearly exhausted
    1 MiB is the maximum size of a ConfigMap.

    Then no node is near its pod limit, no IP range or pool is out of addresses, and no ConfigMap is near 1 MiB

  @id:etcd-space-left @readonly @needs:etcd
  Scenario: etcd is below its quota
    The database counts as nearly full at 80% of the quota.

    Then no etcd member is about to reach its database size quota

  @id:stored-credentials-last
  Scenario: No certificate or token in a Secret expires soon
    Then every certificate, kubeconfig and JWT in a Secret or ConfigMap stays valid for the number of days in the inventory

  @id:vault-tokens-last
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: No Vault token and nothing in Vault expires soon
    Then every Vault token in a Secret is valid, and remains valid for the number of days in the inventory
    And nothing in Vault expires within the number of days in the inventory

  @id:issued-credentials-last @needs:credentials.identity-admin @needs:identity
  Scenario: No key or token of the identity provider or of an application expires soon
    Then nothing in the identity provider expires within the number of days in the inventory
    And nothing in the applications expires within the number of days in the inventory
