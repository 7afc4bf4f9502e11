@conformance
Feature: Common routes to anonymous or excessive access are closed
  When this fails, anybody on the internet, or any pod, gets an account, data or permissions.
  Not covered: vulnerabilities; passwords other than the published defaults; Matrix guest accounts; applications without an adapter.

  @id:applications-closed @readonly @needs:internet @needs:relying_parties
  Scenario: Applications allow no anonymous sign-up, anonymous read or default password
    Then no application lets a visitor sign up, read its data, or sign in with a default password

  @id:provider-closed @readonly @needs:identity @needs:internet
  Scenario: The identity provider allows no anonymous sign-up or default password
    Then the identity provider lets no visitor sign up, or sign in with a default password

  @id:internals-not-public @readonly @needs:acme @needs:internet
  Scenario: No website in the inventory exposes metrics, profiles, its environment or a Git folder
    The paths are /metrics, /debug/pprof/, /.env, /actuator/env and /.git/HEAD.

    Then no website shows a visitor its metrics, profiles, environment or Git folder

  @id:nothing-granted-to-all @readonly @health @smoke
  Scenario: RBAC grants no sensitive permissions to anonymous users or to all pods
    Then no RBAC binding lets an anonymous client read objects, or any pod change objects or read Secrets

  @id:no-pod-administers @readonly @needs:gitops @needs:conventions
  Scenario: Only Flux and kube-system pods have cluster-admin permissions
    Then only Flux and kube-system pods have cluster-admin permissions

  @id:vault-roles-bound
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: No Vault role admits every account, and the default policy exposes no secret
    A role is too broad if, for example, it admits any ServiceAccount, or gives every SSO user more than the default policy.

    Then no Vault role admits every account, and the default policy grants access to no secret
