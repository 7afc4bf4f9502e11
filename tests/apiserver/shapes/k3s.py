"""One node with what k3s brings along: Traefik at the node's address, and local-path. Its websites have no TLS."""

ADDRESS = "192.0.2.10"
"""The workstation reaches the API server there, but neither etcd nor the kubelet."""


def install(cluster, version):
    cluster.node("nuc", ADDRESS, system="Debian GNU/Linux 12", kubelet=f"{version}+k3s1", control_plane=True)
    cluster.workload(
        "kube-system/coredns", "rancher/mirrored-coredns-coredns", port=53, labels={"k8s-app": "kube-dns"}
    )
    cluster.workload("kube-system/local-path-provisioner", "rancher/local-path-provisioner")
    cluster.storage_class("local-path", "rancher.io/local-path")
    cluster.workload("kube-system/traefik", "rancher/mirrored-library-traefik", port=8443, address=ADDRESS)
    cluster.ingress_class("traefik", "traefik.io/ingress-controller")
    for name, port in (("homeassistant", 8123), ("jellyfin", 8096)):
        cluster.claim(f"home/{name}", "local-path")
        cluster.workload(f"home/{name}", f"apps/{name}", port=port, claim=name)
        cluster.ingress(f"home/{name}", "traefik", ADDRESS, port)
    cluster.workload("home/minecraft", "apps/minecraft", replicas=0)
