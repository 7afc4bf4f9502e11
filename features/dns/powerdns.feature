@conformance
@needs:vips.dns
Feature: PowerDNS is the domain's primary name server
  PowerDNS runs in the cluster, behind the DNS VIP. The VPS is a public server that runs the secondary name server.

  When this fails, new DNS records are not published and no certificates are issued.
  Not covered: DNSSEC, IPv6, its database.

  @id:powerdns-answers-at-vip
  @needs:cluster.domain @needs:probe @needs:vantages.vps.address
  Scenario Outline: PowerDNS answers <client> over <protocol>
    Then the DNS VIP returns an authoritative SOA to <client> over <protocol>

    Examples:
      | client                     | protocol |
      | the operator's workstation | UDP      |
      | the operator's workstation | TCP      |
      | the VPS                    | TCP      |

    @needs:udp=vps
    Examples:
      | client                     | protocol |
      | the VPS                    | UDP      |

    @each:worker
    @needs:workers=1
    Examples:
      | client                    | protocol |
      | a pod on the <nth> worker | TCP      |

  @id:unknown-name-nxdomain @readonly
  @needs:dns @needs:vantages.vps.address
  Scenario: Unknown names are NXDOMAIN, other zones REFUSED
    Given no wildcard answers for unknown names of the domain
    Then the DNS VIP answers an unknown name with an authoritative NXDOMAIN and the SOA
    And it answers REFUSED for the parent zone

  @id:pods-resolve-owner-names
  @needs:cluster.domain @needs:probe @needs:services.coredns @needs:services.test-app.host @needs:vantages.vps.address
  @needs:workers=2
  Scenario: A pod resolves a hostname in the cluster's domain
    Then a pod on the second worker resolves the test website as the primary does

  @id:pods-resolve-by-primary
  @needs:cluster.domain @needs:conventions @needs:probe @needs:services.coredns @needs:services.test-app.host @needs:vantages.vps.address
  @needs:workers=1
  Scenario: A copy of the cluster DNS resolves the domain without a public resolver
    CoreDNS must forward queries for the cluster's domain directly to PowerDNS. A temporary CoreDNS pod with the same configuration
    shows this without disturbing the real one.

    Given a copy of the cluster DNS that reaches no public resolver
    Then the copy resolves the test website, and only the DNS VIP has answered its queries

  @id:dns-vip-on-every-node @readonly
  @needs:cluster.domain @needs:conventions @needs:services.powerdns @needs:vantages.vps.address
  Scenario: The DNS VIP's Services use externalTrafficPolicy Cluster and expose port 53
    Then the LoadBalancer Services of PowerDNS have externalTrafficPolicy "Cluster" and port 53 over UDP and TCP

  @id:powerdns-mtu-probing
  @needs:conventions @needs:services.powerdns
  Scenario: TCP MTU probing is enabled in the PowerDNS pod
    Without MTU probing, large zone transfers to the VPS can stall. The sysctl is unsafe, so it needs the Pod Security level
    privileged.

    Then PowerDNS' pod has the sysctl "net.ipv4.tcp_mtu_probing=1"
    And its namespace admits privileged pods

  @id:powerdns-not-intercepted @readonly
  @needs:conventions @needs:services.powerdns
  Scenario: The PowerDNS pod is annotated to bypass Cilium's DNS proxy
    Then PowerDNS' pod excludes "53/TCP,53/UDP" from Cilium's proxy

  @id:axfr-allowed-networks
  @needs:conventions @needs:dns @needs:services.powerdns
  Scenario: The AXFR allowlist of PowerDNS matches the inventory
    Then PowerDNS allows an AXFR to exactly the networks in the inventory

  @id:unsigned-update-refused @readonly
  @needs:cluster.domain @needs:probe @needs:vantages.vps.address
  Scenario Outline: PowerDNS refuses unsigned updates
    Then PowerDNS refuses <client> an update without a TSIG key

    Examples:
      | client                     |
      | the operator's workstation |
      | the VPS                    |

  @id:powerdns-api-cluster-only @readonly
  @needs:cluster.domain @needs:services.powerdns @needs:vantages.vps.address
  Scenario: The PowerDNS API has only a ClusterIP Service and is closed at the DNS VIP
    The PowerDNS HTTP API listens on port 8081. Port 53 is the control: it shows that the VPS can reach the DNS VIP.

    Then the API's only Service has type ClusterIP
    And port 8081 of "{vips.dns}" is blocked from the VPS but port 53 is open
