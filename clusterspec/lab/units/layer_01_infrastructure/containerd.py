"""The container runtime of each node, with the lab's images in its store."""

from clusterspec.lab import images
from clusterspec.lab.artifacts.build import IMAGES
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

PLUGINS = ("bridge", "host-local", "loopback", "portmap")
"""The reference CNI plugins of Debian's package."""


def start(lab: Lab) -> None:
    """Copy the images and start containerd on each node."""
    for host in lab.nodes:
        root = lab.root(host.name)
        store = root / "var/lib/containerd"
        if not store.exists():
            images.preload_images(lab.artifacts.image_seed, store)
        plugins = root / "opt/cni/bin"
        plugins.mkdir(parents=True, exist_ok=True)
        for name in PLUGINS:
            if not (plugins / name).is_symlink():
                (plugins / name).symlink_to(f"/usr/lib/cni/{name}")
        lab.write(host.name, "/etc/containerd/config.toml", lab.render("containerd.toml", host=host))
        lab.declare(host.name, "containerd", "/usr/bin/containerd", "--config=/etc/containerd/config.toml")


UNIT: Unit[Lab] = Unit(
    name="containerd",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines",),
    artifacts=(IMAGES,),
    start=start,
    gate=Gate(
        observe=lambda lab: [
            host.name
            for host in lab.nodes
            if not (lab.root(host.name) / "run/containerd/containerd.sock").exists()
        ],
        expected="the container runtime of every node responds",
        timeouts="containerd",
    ),
)
