@conformance
@needs:program=kubectl @needs:reach=pods
Feature: The platform's data can be restored
  The copy is a backup that is restored into a temporary namespace. The original is the live data.
  A name in braces is an inventory key; `[drills]` names the data that each restore test uses.
  "Also those that its backup excludes" means that the backup's own exclusion rules do not excuse missing data.

  When this fails, a backup that reports success would not bring the data back.
  Not covered: older backups, and data that was written after the latest backup started; the identity provider's rows.

  @id:gitea-restore
  @needs:drills.gitea @needs:credentials.gitea-admin
  Scenario: Gitea starts on its latest restored backup and serves every repository
    The restored Gitea must still offer its SSO login (a link to /user/oauth2/). "gitea-admin" is the name of a credential in the
    inventory, not the password itself.

    Given the newest backup of "{drills.gitea}" is restored
    # Gitea recreates these directories.
    Then the copy has the files of the original, also those that its backup excludes, except "/data/log, data/indexers, data/queues, data/repo-archive"
    And the copy has the rows of the original in the SQLite file "/data/gitea.db"
    # The init containers need the identity provider, and would also initialize an empty volume.
    When its application is started on the copy without its init containers
    Then the page "/user/login" of the copy has "/user/oauth2/"
    And the copy serves every repository of the original with its last commit, with the password "gitea-admin"

  @id:powerdns-restore
  @needs:drills.powerdns
  Scenario: The latest PowerDNS dump restores the zone to a new database server
    The query shows that the restored database has the SOA record of the cluster's domain.

    Given the newest backup of "{drills.powerdns}" is restored
    Then the copy has the rows of the original, also those that its backup excludes
    And the query "select name, type from records" of the copy gives "{cluster.domain} | SOA"

  @id:identity-provider-restore
  @needs:drills.identity_provider @needs:relying_parties.gitea
  Scenario: The identity provider's latest backup contains its database
    Keycloak's restored H2 database file must contain Gitea's redirect URI, which shows that it has the registered OIDC clients.

    Given the newest backup of "{drills.identity_provider}" is restored
    Then the copy has the files of the original, also those that its backup excludes
    # Reading H2 rows needs Java, but H2 stores strings as plain text.
    And the file "h2/keycloakdb.mv.db" of the copy has "{relying_parties.gitea.redirect_uri}"
