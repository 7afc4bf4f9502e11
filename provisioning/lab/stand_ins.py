"""What the lab has in place of the real products."""

from __future__ import annotations

from collections.abc import Sequence

from clusterspec.provisioning.lab import variants

_OF_THE_DEFAULT_LAB = {
    "Debian in namespaces, with s6": ("Talos", "a Talos node is a virtual machine of its own"),
    "a plain link of MTU 1280": ("Tailscale", "it runs only in a variant"),
    "flannel and kube-proxy": ("Cilium", "it is heavier, and runs only in a variant"),
    "keepalived": ("Talos' virtual IP", "it is a part of Talos"),
    "Pebble": ("Let's Encrypt", "a public authority signs no certificate for a lab"),
    "a PowerDNS with the zones above the cluster's": ("the registry and Route 53", "they are public"),
    "PowerDNS' recursor": ("public resolvers", "they do not use the lab's root zone"),
    "PowerDNS of Debian 12": (
        "PowerDNS' own images",
        "the lab pulls no image from a public registry",
    ),
    "Traefik": (
        "ingress-nginx",
        "it is not available as a Go module; Traefik reads the same objects",
    ),
    "folders of the nodes, by local-path-provisioner": (
        "Proxmox CSI",
        "there is no hypervisor with disks",
    ),
    "a folder that all nodes share": ("a disk that moves between nodes", "there is no hypervisor"),
    "a reconciler of HelmReleases over Helm": (
        "Flux' helm-controller",
        "only its API types are available as a Go module",
    ),
    "a Terraform provider that calls the lab's units": (
        "the providers of Proxmox, Talos, Flux and authentik",
        "they are not available as Go modules",
    ),
    "OpenBao": ("Vault", "it is not available as a package; OpenBao has the same API"),
    "Keycloak": (
        "authentik",
        "it is not available as a package; Keycloak supports OpenID Connect too",
    ),
    "VictoriaLogs and vlagent": (
        "Loki and Promtail",
        "they are not available as packages or modules",
    ),
    "Prometheus with its configuration in ConfigMaps": (
        "kube-prometheus-stack",
        "Grafana and kube-state-metrics are not available, and the operator runs only in a variant",
    ),
    "a webhook that keeps its notifications": ("the receiver of alerts", "it pages a person"),
    "an SFTP server on the machine of the Git server": (
        "a NAS or a storage box",
        "it is outside the cluster",
    ),
    "a machine with Git and sshd": ("GitHub", "it is public"),
    "docker-registry": (
        "Harbor's cache and Docker Hub",
        "Harbor is not available as a package, and Docker Hub is public",
    ),
    "a program that restarts workloads after a Secret changes": (
        "Reloader",
        "its module is not available",
    ),
    "DNS updates (RFC 2136)": ("the PowerDNS webhook of cert-manager", "its module is not available"),
}


def of(chosen: Sequence[str]) -> dict[str, tuple[str, str]]:
    """The stand-ins of a lab with these variants: for each the product that it stands for, and the reason."""
    found = {} if variants.standalone(chosen) else dict(_OF_THE_DEFAULT_LAB)
    if subset := variants.find_subset(chosen):
        found = {name: found[name] for name in subset.stand_ins}
    for one in variants.load(chosen):
        found = {name: why for name, why in found.items() if name not in one.without_stand_ins}
        found |= one.stand_ins
    return found
