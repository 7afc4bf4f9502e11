"""Build Kubernetes with the default lab's units, with volumes on the node's disk and enforced NetworkPolicies."""

from dataclasses import replace
from string import Template

from clusterspec.lab import network, variants
from clusterspec.lab.units import rollout
from clusterspec.lab.units.layer_00_persistent_auth import operator_identity
from clusterspec.lab.units.layer_01_infrastructure import (
    api_vip,
    apiserver,
    cni,
    containerd,
    controller_manager,
    coredns,
    etcd,
    kube_proxy,
    kubelet,
    machines,
    network_segments,
    nodes,
    operator_access,
    pki,
    pod_networks,
    scheduler,
)
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_PROVISIONER = variants.VARIANTS_DIR / "gateway/platform/k8s/volumes/provisioner.yaml"


def provide_volumes(lab: Lab) -> None:
    """Apply local-path-provisioner, using the manifest of the `gateway` variant."""
    images = {f"image_{name.replace('-', '_')}": image for name, image in lab.artifacts.images.items()}
    lab.apply(Template(_PROVISIONER.read_text()).safe_substitute(images))


def enforce_policies(lab: Lab) -> None:
    """Apply kube-network-policies."""
    lab.apply(lab.render("network_policies.yaml"))


def write_workstation(lab: Lab) -> None:
    """Write the `workstation` script, which runs a command in the workstation's network namespace."""
    script = lab.state / "workstation"
    script.write_text(
        lab.render("workstation.sh", namespace=network.NETNS / network.netns_name(lab.name, "workstation"))
    )
    script.chmod(0o755)


_UNCHANGED = (
    *(operator_identity, machines, containerd, etcd, apiserver, api_vip, controller_manager, scheduler),
    *(operator_access, kubelet, kube_proxy, pod_networks, cni, nodes, coredns),
)
UNITS: tuple[Unit[Lab], ...] = (
    *(module.UNIT for module in _UNCHANGED),
    replace(network_segments.UNIT, needs=("operator_identity",)),
    replace(pki.UNIT, needs=("operator_identity",)),
    Unit(name="workstation", layer=Layer.INFRASTRUCTURE, needs=("operator_access",), start=write_workstation),
    Unit(
        name="volumes",
        layer=Layer.INFRASTRUCTURE,
        needs=("nodes", "scheduler"),
        start=provide_volumes,
        gate=rollout.completion_gate("volumes", "deployment/local-path-provisioner"),
    ),
    Unit(
        name="network_policies",
        layer=Layer.INFRASTRUCTURE,
        needs=("nodes", "scheduler"),
        start=enforce_policies,
        gate=rollout.completion_gate("kube-system", "daemonset/kube-network-policies"),
    ),
)
