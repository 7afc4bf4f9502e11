@planned
Feature: New host names resolve at once
  When this fails, a new website is unreachable until the next SOA refresh.
  Not covered: authentication of the updates.

  @id:planned-vps-direct-updates
  @needs:probe @needs:vantages.vps.tailnet_address @needs:workers=1
  Scenario: The VPS accepts updates of the zone
    Then from a pod the API of the VPS' name server is reachable at its tailnet address

  @id:planned-parent-answers
  @needs:dns @needs:services.test-app @needs:vantages.vps.address @needs:vips.dns
  Scenario: The parent zone has the cluster's names
    Then from the public internet the parent zone has the test website's address

  @id:planned-short-refresh
  @needs:cluster.domain @needs:vantages.vps.address @needs:vips.dns
  Scenario: The VPS asks for changes every few minutes
    Then the SOA at the VPS has a refresh of 5 to 10 minutes
