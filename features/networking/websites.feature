@conformance
@needs:reach=websites
Feature: Every published host works for a visitor
  A published host is a host name in an Ingress, HTTPRoute, GRPCRoute, TLSRoute or IngressRoute. The requests come from
  the internet, or from the workstation if the inventory has no vantage point there.

  When this fails, a website is down, breaks some requests, or is exposed to the wrong people.
  Not covered: wildcard hosts, pages behind a login, gRPC calls, HTTP/2 and HTTP/3.

  @id:hosts-resolve @readonly @smoke @acceptance
  Scenario: The name of every host resolves
    Then the name of every published host resolves

  @id:hosts-answer @readonly @smoke @acceptance
  Scenario: The application answers at every address of its host
    A proxy's default page, a redirect loop or a server error does not count as an answer.

    Then the application of every published host answers at each of its IP addresses

  @id:hosts-have-certificates @readonly @smoke @acceptance
  Scenario: Every host has a valid certificate that does not expire soon
    Then every published host presents a trusted certificate for its name that does not expire soon

  @id:proxy-passes-encoded-paths @readonly @smoke
  Scenario: An encoded character in a path passes the proxy
    A proxy is the ingress controller or gateway. It must not reject a request that succeeds when it is sent directly to the pod.

    Then every proxy forwards the percent-encoded paths that its application accepts

  @id:proxy-passes-uploads
  Scenario: A large upload passes the proxy
    Then every proxy forwards a 5 MB upload that its application accepts

  @id:proxy-passes-websockets @readonly @smoke
  Scenario: A WebSocket passes the proxy
    Then every proxy forwards a WebSocket that its application accepts

  @id:protected-paths-ask-for-login @readonly @smoke
  Scenario: Protected paths require a login
    Then every path of a route with an authentication policy, middleware or annotation requires a login

  @id:internal-hosts-not-public @readonly @smoke
  Scenario: An internal host is not served at a public address
    A host is internal if the name or annotations of its Gateway, listener or IngressClass say so, or if it allows only private
    client addresses. It is requested at the public addresses of the cluster, regardless of DNS.

    Then no internal host is served at a public address
