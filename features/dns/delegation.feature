@conformance
@needs:cluster.domain @needs:vips.dns
Feature: The parent zone delegates the domain to the VPS
  The primary name server runs in the cluster. The VPS is a public server that runs the secondary.

  When this fails, some resolvers find no website, and DNS-01 challenges fail.
  Not covered: DNSSEC, IPv6, a public name server on a second machine.

  @id:parent-delegates @readonly @acceptance
  @needs:dns.parent_server @needs:services.test-app @needs:vantages.vps.address
  Scenario: The parent zone delegates the domain with glue records
    Then the parent's referral has exactly the name servers in the inventory, with the VPS' address as glue

  @id:ns-records-agree @readonly @acceptance
  @needs:dns.parent_server @needs:vantages.vps.address
  Scenario: All NS records agree
    Then the NS records at the parent, the primary and the VPS list exactly the name servers in the inventory

  @id:name-servers-have-addresses @readonly
  @needs:dns @needs:vantages.vps.address
  Scenario: Every name server has an A record
    Then the primary and the VPS have the VPS' address for every name server in the inventory

  @id:name-servers-authoritative @readonly @smoke @acceptance
  @needs:dns.parent_server @needs:vantages.vps.address
  Scenario Outline: Name servers are authoritative over <protocol>
    Then every name server in the inventory returns an authoritative SOA over <protocol>

    @needs:udp=internet
    Examples:
      | protocol |
      | UDP      |

    Examples:
      | protocol |
      | TCP      |

  @id:soa-mname-exists @readonly
  @needs:dns @needs:vantages.vps.address
  Scenario: The SOA names a name server from the inventory
    The name server is the SOA's MNAME field, and the mailbox is its RNAME field, the zone's contact address.

    Then the SOA has a name server from the inventory, and a mailbox in the parent's domain

  @id:answer-fits-size @readonly
  @needs:dns @needs:udp=internet @needs:vantages.vps.address
  Scenario Outline: The NS response fits in <size> bytes
    The sizes are UDP response limits: 512 bytes for classic DNS, and 1232 and 4096 bytes as common EDNS buffer sizes.

    Then the VPS returns all NS records in at most <size> bytes

    Examples:
      | size |
      | 512  |
      | 1232 |
      | 4096 |

  @id:public-names-reachable
  @needs:conventions @needs:services.powerdns
  Scenario: No DNS record in the zone has a private address
    Then no record of the zone has a private address

  @id:test-website-resolves-from-root @readonly @smoke @acceptance
  @needs:node.resolvers @needs:services.test-app @needs:vantages.vps.address
  Scenario: A public resolver resolves the test website to the VPS
    Then a public resolver returns the VPS' address for the test website

  @id:zonemaster-clean @readonly
  @needs:dns.parent_server @needs:program=zonemaster-cli @needs:vantages.vps.address
  Scenario: Zonemaster reports only known findings
    Zonemaster, a DNS delegation checker, must report every finding that applies, and no other.
    "finding" is its message tag, and "about" is text that the message's arguments must contain, such as the argument name ns_ip.
    "address" says when a row applies: "any" always, "documentation" only if the VPS' address is not globally routable.
    "because" says why the finding is accepted: all name servers share one VPS, reverse DNS is optional, and the lab uses an address
    range that is reserved for documentation.

    Then Zonemaster's findings of level WARNING or above are exactly:
      | finding                       | about         | address       | because  |
      | DEL_NS_SAME_IP                | ns_ip         | any           | one VPS  |
      | CHILD_NS_SAME_IP              | ns_ip         | any           | one VPS  |
      | SAME_IP_ADDRESS               | ns_ip         | any           | one VPS  |
      | NAMESERVER_IP_WITHOUT_REVERSE | ns_ip         | any           | optional |
      | NAMESERVER_IP_PRIVATE_NETWORK | Documentation | documentation | lab      |
