@planned
@needs:acme @needs:dns @needs:internet
Feature: A commit publishes a website
  When this fails, the personal website stays on the VPS, or each application repeats the TLS settings.
  Not covered: pages other than the front page; the aliases of the parent domain, such as www; whether a certificate is a wildcard.

  @id:planned-own-website
  @needs:vips.ingress
  Scenario: The cluster serves the website of the parent domain
    The parent domain (`dns.parent`) is the zone that delegates the cluster's domain.

    Then the public internet gets the ingress controller's certificate for the parent domain
    And "https://{dns.parent}/" answers from the public internet

  @id:planned-website-follows-git
  @needs:git-login @needs:gitops.website_branch
  Scenario: A commit changes the website of the parent domain
    When a commit adds an HTML comment to the website's front page
    Then the public internet gets the page with that comment in time

  @id:planned-https-transformer
  @needs:cluster.domain @needs:git-login @needs:gitops.branch @needs:gitops.https_component @needs:gitops.writable
  @needs:probe @needs:workers=1
  Scenario: One line gives an application HTTPS
    The HTTPS component (`gitops.https_component`) is a Kustomize component that publishes a Service with HTTPS.

    Given an application in Git that has a Service and no Ingress
    When a commit adds the platform's HTTPS component to the application's kustomization, in one line
    Then the application answers the public internet with a trusted certificate in time
