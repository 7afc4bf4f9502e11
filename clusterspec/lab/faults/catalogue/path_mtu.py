"""Faults in path MTU discovery between PowerDNS and the VPS."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue import names
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.probes.nameservers.powerdns import MTU_PROBING_SYSCTL

MTU_PROBING_DISABLED = Fault(
    slug="mtu_probing_disabled",
    kind=kubernetes.ObjectChanged(
        kubernetes.workload_path("powerdns"),
        {
            "spec": {
                "template": {
                    "spec": {"securityContext": {"sysctls": [{"name": MTU_PROBING_SYSCTL, "value": "0"}]}}
                }
            }
        },
    ),
    says="TCP MTU probing is disabled in the PowerDNS pod",
    cause=names.PACKETS_BLACKHOLED.cause,
    object=names.PACKETS_BLACKHOLED.object,
    must_fail=("powerdns-mtu-probing", "axfr-without-icmp"),
    shows=symptoms.detect_mtu_probing_disabled(),
)
