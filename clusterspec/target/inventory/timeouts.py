"""The default timeouts for the conditions that scenarios wait for. `[timeouts]` overrides them.

All values are seconds.
"""

from collections.abc import Mapping
from functools import cache

from clusterspec.target.inventory.cluster import Waiting
from clusterspec.target.inventory.services import Dns

DEFAULT_TIMEOUTS: Mapping[str, Waiting] = {
    "address_assigned": Waiting(60.0),
    "alert": Waiting(1500.0, every=10.0),
    "announcement_moves": Waiting(60.0, hold=3.0),
    # Exceeding this default is only a warning. If the inventory sets the value, exceeding it is a failure.
    "bootstrap": Waiting(420.0),
    "certificate_issued": Waiting(600.0, every=10.0),
    "etcd": Waiting(60.0),
    "image_pulled": Waiting(300.0),
    "leader": Waiting(30.0),
    "line_found": Waiting(60.0, every=1.0, hold=1.0),
    "metrics": Waiting(90.0),
    "no_writes": Waiting(30.0, every=1.0, hold=5.0),
    "node_ready": Waiting(600.0, every=2.0, hold=5.0),
    "pod_ready": Waiting(120.0),
    # ingress-nginx gives an Ingress its address once a minute, and external-dns polls once a minute by default.
    "record_written": Waiting(150.0),
    "reload": Waiting(180.0),
    "restored": Waiting(600.0),
    "scraped": Waiting(90.0, every=5.0),
    "sealed_secret": Waiting(60.0),
    "secret_synced": Waiting(120.0),
    "service_answers": Waiting(30.0),
    "snapshot_taken": Waiting(600.0),
    "stays_ready": Waiting(30.0, every=2.0, hold=20.0),
    "talos_healthy": Waiting(60.0),
    "vault": Waiting(180.0),
    "volume_mounted": Waiting(300.0),
    "website_answers": Waiting(60.0, every=1.0, hold=2.0),
    "workload": Waiting(600.0, every=2.0, hold=5.0),
    "zone_transfer": Waiting(120.0),
    # Recovery times after a failure. Only `within` is used.
    "balancer_recovers": Waiting(30.0),
    "cold_start": Waiting(600.0),
    "ingress_node_lost": Waiting(90.0),
    "ingress_pod_lost": Waiting(15.0),
    "node_missed": Waiting(90.0),
    "quorum_returns": Waiting(90.0),
    "route_returns": Waiting(10.0),
    "vault_leader_lost": Waiting(30.0),
    # On Talos, another node can take the VIP only after the old owner's etcd session expires, which takes a minute.
    "vip_moves": Waiting(90.0),
}
"""The default timeouts, by the names that steps use."""


def defaults(dns: Dns | None) -> Mapping[str, Waiting]:
    """Return the default timeouts. Every call returns the same objects, so callers can compare identity."""
    return {**DEFAULT_TIMEOUTS, "certificate_issued": _compute_issuance_timeout(dns.refresh if dns else 0.0)}


@cache
def _compute_issuance_timeout(refresh: float) -> Waiting:
    """Return the certificate timeout plus the SOA refresh interval.

    A DNS-01 challenge record can take that long to reach the public secondary DNS server.
    """
    default = DEFAULT_TIMEOUTS["certificate_issued"]
    return Waiting(default.within + refresh, default.every)
