@conformance
Feature: The prerequisites for restarts and renewals are met
  When this fails, everything still runs, but only until the next restart, renewal or node failure.
  Not covered: whether a program accepts its settings; files on nodes; registry mirrors; ACME rate limits.

  @id:next-pods-have-objects @readonly @health @smoke
  Scenario: The objects that pod templates refer to exist
    These are ConfigMaps and their keys, ServiceAccounts, PVCs, StorageClasses, PriorityClasses, RuntimeClasses and Services.

    Then every object other than a Secret that a pod template refers to exists

  @id:next-pods-have-secrets
  Scenario: The Secrets that pod templates refer to exist
    Then every Secret and Secret key that a pod template refers to exists

  @id:next-pods-schedulable @readonly @health @smoke
  Scenario: The next pod of every workload can be scheduled
    Then the pods of every workload would be scheduled again, also in a rolling update

  @id:webhooks-restartable @readonly @health @smoke
  Scenario: No admission webhook blocks its own pods
    A webhook with `failurePolicy: Fail` that applies to its own pods cannot start again once all of them are gone.

    Then no fail-closed admission webhook intercepts the creation of its own pods

  @id:one-node-dispensable @readonly @needs:pod-nodes=2 @needs:redundancy
  Scenario: Replicas are spread, and the other nodes have capacity if one node fails
    Then no node has all or a majority of a workload's replicas, and the other nodes have room for its pods

  @id:pods-have-controllers @readonly
  Scenario: Every long-running pod has a controller
    Then every pod that is meant to keep running has a controller

  @id:images-pullable
  Scenario: The registries still serve the image of every pod template
    Then every image in a pod template is available from its registry, with the workload's pull secrets

  @id:moved-images-pullable @next-node
  Scenario: The registries still serve the image of every ready pod that a drain would move
    Then every image of a ready pod that a drain would evict is available from its registry

  @id:next-start-reads-same @needs:probe
  Scenario: Every container has the current values of its Secrets and ConfigMaps
    A value that changed after its container started is untested, and may break the next restart.

    Then every container has the current values of its Secrets and ConfigMaps

  @id:database-passwords-valid
  @needs:program=kubectl @needs:reach=pods
  Scenario: Every database still accepts its stored password
    Then every database accepts the password in its Secret

  @id:unseal-keys-valid
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: The stored keys would unseal Vault
    The keys in the Secret that `vault.unseal_keys` names are tested without sealing Vault.

    Then the stored unseal keys decrypt a sample that Vault's seal has encrypted

  @id:renewals-possible @needs:node.resolvers @needs:pod-nodes=1 @needs:probe @needs:services.cert-manager
  Scenario: The prerequisites for renewing every certificate are met
    Then every issuer has its Secrets, a valid ACME account, a solver that may write records, and CAA records that allow it
    And every certificate of cert-manager that is in use belongs to exactly one Certificate resource
