"""etcd: one member on each control-plane node."""

from clusterspec.probes.cluster.etcd import Certificates, etcd_client_url, get_member_status
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

PKI = "/etc/kubernetes/pki/etcd"


def start(lab: Lab, newer_flags: tuple[str, ...] = ("--snapshot-catchup-entries=1000",)) -> None:
    """Start all members as one new cluster. `newer_flags` holds the flags that etcd 3.4 does not support."""
    initial_cluster = ",".join(f"{host.name}=https://{host.address}:2380" for host in lab.controlplanes)
    for host in lab.controlplanes:
        lab.declare(
            host.name,
            "etcd",
            "etcd",
            f"--name={host.name}",
            "--data-dir=/var/lib/etcd",
            f"--initial-cluster={initial_cluster}",
            "--initial-cluster-state=new",
            f"--initial-cluster-token={lab.name}",
            f"--initial-advertise-peer-urls=https://{host.address}:2380",
            f"--listen-peer-urls=https://{host.address}:2380",
            f"--advertise-client-urls={etcd_client_url(host.address)}",
            f"--listen-client-urls={etcd_client_url('127.0.0.1')},{etcd_client_url(host.address)}",
            f"--cert-file={PKI}/server.crt",
            f"--key-file={PKI}/server.key",
            "--client-cert-auth",
            f"--trusted-ca-file={PKI}/ca.crt",
            f"--peer-cert-file={PKI}/peer.crt",
            f"--peer-key-file={PKI}/peer.key",
            "--peer-client-cert-auth",
            f"--peer-trusted-ca-file={PKI}/ca.crt",
            # While the lab starts, all its processes share two cores: the defaults (100 ms and 1 s) would cause an
            # election whenever the machine is busy.
            "--heartbeat-interval=250",
            "--election-timeout=2500",
            # All members share one disk with everything else, and a lab machine's power cut loses no written page.
            "--unsafe-no-fsync",
            # The entries since the last snapshot stay in memory.
            "--snapshot-count=2000",
            *newer_flags,
            "--logger=zap",
            "--log-level=warn",
        )


def members_without_leader(lab: Lab) -> tuple[str, ...]:
    """Return the name and status of each member that is unreachable or has no leader."""
    pki = lab.root(lab.controlplanes[0].name) / PKI.lstrip("/")
    client_certificates = Certificates(
        pki / "ca.crt", pki / "healthcheck-client.crt", pki / "healthcheck-client.key"
    )
    problems: list[str] = []
    for host in lab.controlplanes:
        member_status = get_member_status(
            lab.vantage("workstation"), etcd_client_url(host.address), client_certificates, timeout=2.0
        )
        if isinstance(member_status, NetworkFailure) or not member_status.leader:
            problems.append(f"{host.name}: {member_status}")
    return tuple(problems)


UNIT: Unit[Lab] = Unit(
    name="etcd",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines", "pki"),
    artifacts=("etcd",),
    start=start,
    gate=Gate(
        observe=members_without_leader,
        expected="every etcd member has a leader",
        timeouts="etcd",
    ),
)
