"""The cluster's certificate authorities, certificates and kubeconfigs, created by kubeadm.

Each build creates new ones; certificates of an earlier cluster are not valid.
"""

import shutil
lazy from pathlib import Path

from clusterspec.target import certificates
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.lab.topology import Host

_SHARED_KEY_PAIRS = ("ca", "front-proxy-ca", "etcd/ca", "sa")
VIP_CHECK = "api-vip-check"
"""The user that checks an API server before its node may hold the VIP."""


def start(lab: Lab) -> None:
    """Create the missing files; a running cluster's certificates are never replaced."""
    if (lab.pki / "complete").exists():
        return
    shutil.rmtree(lab.pki, ignore_errors=True)
    lab.pki.mkdir(parents=True, mode=0o700)
    first, *others = lab.controlplanes
    _run_kubeadm_phase(lab, first, lab.pki / "shared", "certs", "ca")
    certificates.add_lab_to_subject(lab.pki / "shared/ca", lab.name)
    # Only the shared key pairs are used from this run. In kubeadm 1.30, the `sa` phase alone ignores --config and
    # goes online.
    _run_kubeadm_phase(lab, first, lab.pki / "shared", "certs", "all")
    for host in (first, *others):
        folder = _etc_kubernetes(lab, host) / "pki"
        for name in _SHARED_KEY_PAIRS:
            _copy_pair(lab.pki / "shared" / name, folder / name)
        _run_kubeadm_phase(lab, host, folder, "certs", "all")
        for name in ("controller-manager", "scheduler"):
            _run_kubeadm_phase(lab, host, folder, "kubeconfig", name, "--kubeconfig-dir", folder.parent)
        issue_client_certificate(lab, folder / "vip-check", VIP_CHECK)
    for host in lab.nodes:
        folder = _etc_kubernetes(lab, host)
        shared = lab.pki / "shared"
        _copy(shared / "ca.crt", folder / "pki/ca.crt")
        _run_kubeadm_phase(lab, host, shared, "kubeconfig", "kubelet", "--kubeconfig-dir", folder)
        # kubeadm sets the host's own API server, which a worker does not have, and which may be down on a control-plane
        # node. The kubelet must use the API VIP.
        kubelet = folder / "kubelet.conf"
        kubelet.write_text(
            kubelet.read_text().replace(
                f"https://{host.address}:6443", f"https://{lab.inventory.vips.api}:6443"
            )
        )
        # The cluster's CA signs the kubelet's serving certificate, so that clients can verify it.
        issue_client_certificate(
            lab,
            folder / "pki/kubelet",
            f"system:node:{host.name}",
            "system:nodes",
            serves=(host.name, host.address),
        )
    _run_kubeadm_phase(lab, first, lab.pki / "shared", "kubeconfig", "admin", "--kubeconfig-dir", lab.pki)
    _run_kubeadm_phase(
        lab, first, lab.pki / "shared", "kubeconfig", "super-admin", "--kubeconfig-dir", lab.pki
    )
    shutil.copy(lab.pki / "admin.conf", lab.kubeconfig)
    lab.kubeconfig.chmod(0o600)
    (lab.pki / "complete").touch()


def _etc_kubernetes(lab: Lab, host: Host) -> Path:
    folder = lab.root(host.name) / "etc/kubernetes"
    (folder / "pki/etcd").mkdir(parents=True, exist_ok=True)
    return folder


def _run_kubeadm_phase(
    lab: Lab, host: Host, folder: Path, phase: str, name: str, *extra_args: object
) -> None:
    config = lab.pki / f"kubeadm-{host.name}.yaml"
    config.write_text(lab.render("kubeadm.yaml", host=host, certificates=folder))
    lab.run(["kubeadm", "init", "phase", phase, name, "--config", config, *extra_args])


def _copy_pair(source: Path, target: Path) -> None:
    for suffix in (".crt", ".key", ".pub"):
        if source.with_name(source.name + suffix).exists():
            _copy(source.with_name(source.name + suffix), target.with_name(target.name + suffix))


def _copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy2(source, target)


def issue_client_certificate(
    lab: Lab, target: Path, user: str, group: str = "", *, serves: tuple[str, ...] = ()
) -> None:
    """Write `target`.crt and .key for `user` in `group`, signed by the cluster's CA.

    With `serves` it is a serving certificate for these names and IPv4 addresses, otherwise a client certificate.
    """
    certificates.issue_certificate(lab.pki / "shared/ca", target, user, group, serves=serves)


UNIT: Unit[Lab] = Unit(
    name="pki",
    layer=Layer.INFRASTRUCTURE,
    needs=("sealing_key_pair", "operator_identity"),
    start=start,
    gate=Gate(
        observe=lambda lab: (lab.pki / "complete").exists() and lab.kubeconfig.exists(),
        until=bool,
        expected="the cluster's certificates and kubeconfigs exist",
        timeouts="file",
    ),
)
