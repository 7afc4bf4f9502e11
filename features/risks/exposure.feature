@conformance
Feature: Anonymous users have no access
  When this fails, anybody on the internet, or any pod, gets an account, data or rights.
  Not covered: vulnerabilities; passwords other than the published defaults; guests of Matrix.

  @id:applications-closed @readonly @needs:internet @needs:relying_parties
  Scenario: Applications give an anonymous visitor no access
    Then no application lets a visitor sign up, read its data, or sign in with a default password

  @id:provider-closed @readonly @needs:identity @needs:internet
  Scenario: A visitor gets no account at the identity provider
    Then the identity provider lets no visitor sign up, or sign in with a default password

  @id:internals-not-public @readonly @needs:acme @needs:internet
  Scenario: No website shows its internals
    Then no website shows a visitor its metrics, profiles, environment or Git folder

  @id:nothing-granted-to-all @readonly @health @smoke
  Scenario: RBAC grants no sensitive rights to anonymous users or to all pods
    Then no binding lets an anonymous client see objects, or any pod change objects or read Secrets

  @id:no-pod-administers @readonly @needs:gitops @needs:conventions
  Scenario: No application administers the cluster
    Then only pods of Flux and of kube-system have the rights of cluster-admin

  @id:vault-roles-bound
  @needs:conventions @needs:credentials.vault-root @needs:probe @needs:services.cert-manager @needs:services.vault @needs:workers=1
  Scenario: Vault admits only named accounts
    Then no role of Vault admits every account, and its default policy opens no secret
