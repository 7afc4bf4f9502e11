"""The domain's name servers, its delegation, and the records that external-dns writes."""

from clusterspec.core.findings.rule import Rule

DELEGATION_DIFFERS = Rule(
    "DelegationDiffers",
    summary="The NS records or name server addresses at the parent zone, the primary or the secondary differ "
    "from the inventory.",
    remediation="Compare the NS records and their addresses at the registrar and in the zone with "
    "`dns.nameservers` in the inventory, and correct the side that differs. If a server did not "
    "respond, restore that server first.",
)
SOA_DIFFERS = Rule(
    "SoaDiffers",
    summary="The name server, mailbox or timers in the zone's SOA record differ from the inventory.",
    remediation="Compare the SOA record with `[dns]` in the inventory. If the record is wrong, correct it at the "
    "primary and "
    "raise its serial.",
)
ZONEMASTER_DIFFERS = Rule(
    "ZonemasterDiffers",
    summary="Zonemaster's findings for the DNS zone differ from the expected findings listed in the scenario.",
    remediation="Run `zonemaster-cli` for the zone, and look up the finding's tag in Zonemaster's test cases.",
)
PRIVATE_ADDRESS_IN_ZONE = Rule(
    "PrivateAddressInZone",
    summary="A record in the public DNS zone points to a private IP address.",
    remediation="Point the DNS record to a public address, or delete the record. If external-dns manages the "
    "record, change the external-dns target.",
)
TRANSFER_INCOMPLETE = Rule(
    "TransferIncomplete",
    summary="A zone transfer (AXFR) from the primary name server fails, or returns records that differ from the zone.",
    remediation="Repeat the transfer with `dig AXFR` from the same client. If it is refused, see `allow-axfr-ips`; "
    "if it "
    "stalls, check the path MTU; if it is closed after a pause, raise `tcp-idle-timeout`. "
    "Otherwise read the PowerDNS log.",
)
NAME_SERVER_ACCESS_DIFFERS = Rule(
    "NameServerAccessDiffers",
    summary="A name server does not restrict zone transfers, updates, API access or connections to the "
    "permitted clients.",
    remediation="If the server responded, restrict access in its settings, its Service or the firewall. Otherwise "
    "fix the connection first, because the restriction could not be checked.",
)
NOTIFY_NOT_OFF = Rule(
    "NotifyNotOff",
    summary="PowerDNS is configured to send NOTIFY, or the VPS received a NOTIFY, or the VPS received no DNS "
    "traffic at all.",
    remediation="Check that the zone's kind is Native, that `primary` is off and that `also-notify` is empty. "
    "If they are, look for another sender, and check that the VPS answers queries.",
)
POWERDNS_SETTING_DIFFERS = Rule(
    "PowerDnsSettingDiffers",
    summary="The pod, the Services or the namespace of PowerDNS lack a setting that the platform relies on.",
    remediation="Set the expected value in the PowerDNS manifest.",
)
