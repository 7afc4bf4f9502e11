"""Configure containerd on each node to pull through the platform's registry, and fall back to upstream.

containerd reads this configuration on every pull, and uses the upstream registry until the mirror is running.
"""

from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_01_infrastructure import acme, upstream_registry
from clusterspec.target.graph import Layer, Unit

PREFIX = "/docker-hub-proxy"
"""The path in the platform's registry that serves the Docker Hub pull-through cache."""


def mirror_url(lab: Lab, registry: str = "") -> str:
    """Return the URL of the platform's registry for containerd. For "quay.example" its path is "/quay-proxy"."""
    is_docker_hub = registry in {"", upstream_registry.docker_hub_hostname(lab)}
    prefix = PREFIX if is_docker_hub else f"/{registry.partition('.')[0]}-proxy"
    return f"https://{lab.inventory.services['registry'].host}{prefix}"


def start(lab: Lab) -> None:
    """Write the mirrors of each node."""
    for registry in upstream_registry.list_hostnames(lab):
        _write_mirror_config(lab, registry)


def _write_mirror_config(lab: Lab, registry: str) -> None:
    """Write one mirror, with the root certificates for both registries."""
    folder = f"/etc/containerd/certs.d/{registry}"
    ca_files = {
        f"{folder}/upstream.pem": upstream_registry.ca_file(lab).read_text(),
        f"{folder}/mirror.pem": acme.root_ca_file(lab, lab.acme.environment).read_text(),
    }
    hosts_toml = lab.render(
        "registry_mirror.toml",
        registry=registry,
        mirror=mirror_url(lab, registry),
        upstream_authority=f"{folder}/upstream.pem",
        mirror_authority=f"{folder}/mirror.pem",
    )
    # For the images that are pushed to the platform's registry.
    platform_registry_folder = f"/etc/containerd/certs.d/{lab.inventory.services['registry'].host}"
    ca_files[f"{platform_registry_folder}/ca.crt"] = ca_files[f"{folder}/mirror.pem"]
    for host in lab.nodes:
        for path, text in {**ca_files, f"{folder}/hosts.toml": hosts_toml}.items():
            lab.write(host.name, path, text)


UNIT: Unit[Lab] = Unit(
    name="registry_mirrors",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines", "acme", "upstream_registry"),
    on="nodes",
    start=start,
)
