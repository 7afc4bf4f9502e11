"""Run an API server on each control-plane node.

Each server binds to 0.0.0.0, because binding only to IPv6 has caused an incident on the real platform.
"""

from clusterspec.probes.cluster.etcd import etcd_client_url
from clusterspec.probes.kubernetes import ApiHealth, api_health
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

PKI = "/etc/kubernetes/pki"
AUDIT_POLICY, AUDIT_LOG = "/etc/kubernetes/audit.yaml", "/var/log/kubernetes/audit.log"


def start(lab: Lab) -> None:
    """Start the API servers."""
    etcd_endpoints = ",".join(etcd_client_url(host.address) for host in lab.controlplanes)
    for host in lab.controlplanes:
        lab.serve(
            host.name,
            "kube-apiserver",
            "kube-apiserver",
            f"--advertise-address={host.address}",
            "--bind-address=0.0.0.0",
            "--secure-port=6443",
            f"--etcd-servers={etcd_endpoints}",
            f"--etcd-cafile={PKI}/etcd/ca.crt",
            f"--etcd-certfile={PKI}/apiserver-etcd-client.crt",
            f"--etcd-keyfile={PKI}/apiserver-etcd-client.key",
            f"--client-ca-file={PKI}/ca.crt",
            f"--tls-cert-file={PKI}/apiserver.crt",
            f"--tls-private-key-file={PKI}/apiserver.key",
            f"--kubelet-client-certificate={PKI}/apiserver-kubelet-client.crt",
            f"--kubelet-client-key={PKI}/apiserver-kubelet-client.key",
            f"--kubelet-certificate-authority={PKI}/ca.crt",
            "--kubelet-preferred-address-types=InternalIP",
            f"--proxy-client-cert-file={PKI}/front-proxy-client.crt",
            f"--proxy-client-key-file={PKI}/front-proxy-client.key",
            f"--requestheader-client-ca-file={PKI}/front-proxy-ca.crt",
            "--requestheader-allowed-names=front-proxy-client",
            "--requestheader-extra-headers-prefix=X-Remote-Extra-",
            "--requestheader-group-headers=X-Remote-Group",
            "--requestheader-username-headers=X-Remote-User",
            "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
            f"--service-account-key-file={PKI}/sa.pub",
            f"--service-account-signing-key-file={PKI}/sa.key",
            f"--service-cluster-ip-range={lab.inventory.cluster.service_network}",
            "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction",
            "--enable-bootstrap-token-auth",
            "--anonymous-auth=false",
            "--allow-privileged=true",
            "--profiling=false",
            "--event-ttl=1h",
            # Otherwise each server would count the objects of every kind in etcd once a minute, for a metric.
            "--etcd-count-metric-poll-period=0",
            f"--audit-policy-file={AUDIT_POLICY}",
            f"--audit-log-path={AUDIT_LOG}",
            "--audit-log-maxsize=10",
            "--audit-log-maxbackup=1",
            files={AUDIT_POLICY: lab.render("audit_policy.yaml")},
            # Unlike the machine's other programs, the API server has a large heap and many clients.
            GOGC="100",
            GOMAXPROCS="2",
        )


def unready_servers(lab: Lab) -> tuple[ApiHealth, ...]:
    """Return the health check result of each API server that is not ready."""
    results = (check_health(lab, host.address) for host in lab.controlplanes)
    return tuple(health for health in results if not health.answering)


def check_health(lab: Lab, address: str) -> ApiHealth:
    """Query the readiness of the API server at `address` from the workstation."""
    return api_health(lab.vantage("workstation"), lab.kubeconfig, address, timeout=2.0)


UNIT: Unit[Lab] = Unit(
    name="apiserver",
    layer=Layer.INFRASTRUCTURE,
    # Without the etcd gate: an API server waits for etcd itself, so that both can start at the same time.
    needs=("machines", "pki"),
    artifacts=("etcd",),
    start=start,
    gate=Gate(
        observe=unready_servers,
        expected="every API server is ready",
        timeouts="apiserver",
    ),
)
