"""The API VIP. Keepalived replaces the Talos virtual IP: one ready control-plane node holds it."""

from clusterspec.lab.units.layer_01_infrastructure.apiserver import check_health
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HIGHEST_VRRP_PRIORITY = 150


def start(lab: Lab, beside: tuple[str, ...] = ()) -> None:
    """Start keepalived on each control-plane node, with a health check of the local API server.

    `beside` lists additional addresses that fail over together with the VIP.
    """
    for rank, host in enumerate(lab.controlplanes):
        lab.write(host.name, "/etc/keepalived/ready", lab.render("api_vip_ready.sh", host=host), mode=0o755)
        lab.write(
            host.name,
            "/etc/keepalived/keepalived.conf",
            lab.render(
                "keepalived.conf", host=host, priority=HIGHEST_VRRP_PRIORITY - 10 * rank, beside=beside
            ),
        )
        lab.declare(
            host.name,
            "keepalived",
            "/usr/sbin/keepalived",
            "--dont-fork",
            "--log-console",
            # Without a syslog daemon on the machine, each line would appear on the console of the host.
            "--no-syslog",
            "--vrrp",
            "--use-file=/etc/keepalived/keepalived.conf",
            "--pid=/run/keepalived.pid",
            "--vrrp_pid=/run/vrrp.pid",
        )


UNIT: Unit[Lab] = Unit(
    name="api_vip",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines", "pki"),
    artifacts=("etcd",),  # its gate waits for an API server
    start=start,
    gate=Gate(
        observe=lambda lab: check_health(lab, str(lab.inventory.vips.api)),
        until=lambda health: health.answering,
        expected="the API is ready behind its VIP",
        timeouts="apiserver",
    ),
)
