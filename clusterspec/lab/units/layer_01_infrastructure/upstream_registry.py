"""A substitute for public registries such as Docker Hub, with images that the cluster has not pulled yet."""

from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.lab.artifacts import system
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.lab.images import published
from clusterspec.lab.lab import Lab, require_section
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target import certificates
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

HOST = "internet"
FOLDER = "/var/lib/registry"
_BUSYBOX = SystemPath("/bin/busybox")


def list_hostnames(lab: Lab) -> tuple[str, ...]:
    """Return the host names of the registry; the lab's nodes have a mirror for each."""
    return require_section(lab.inventory.registry, "registry").mirrored


def docker_hub_hostname(lab: Lab) -> str:
    """Return the hostname that replaces Docker Hub."""
    return list_hostnames(lab)[0]


def ca_file(lab: Lab) -> Path:
    """Return the certificate (PEM) that clients of this registry must trust."""
    return lab.pki / "registry-upstream-ca.crt"


def start(lab: Lab) -> None:
    """Write the images that the inventory lists, and start the registry."""
    busybox = system.file(lab.artifacts.system, _BUSYBOX).read_bytes()
    for reference in require_section(lab.inventory.registry, "registry").unseen:
        path = urlsplit(f"//{reference}").path.lstrip("/")
        image, _, tag = path.rpartition(":")
        published.publish_image(lab.root(HOST) / FOLDER.lstrip("/"), image, tag, busybox)
    certificates.create_ca(ca_file(lab).with_suffix(""), "the lab's authority for public registries")
    server = lab.pki / "registry-upstream"
    if not server.with_suffix(".crt").exists():
        certificates.issue_certificate(
            ca_file(lab).with_suffix(""), server, docker_hub_hostname(lab), serves=list_hostnames(lab)
        )
    files = {
        f"/etc/registry/https.{extension}": server.with_suffix(f".{extension}").read_text()
        for extension in ("crt", "key")
    }
    configuration = "/etc/registry/config.yml"
    files[configuration] = lab.render(
        "public/registry.yml",
        folder=FOLDER,
        certificate="/etc/registry/https.crt",
        key="/etc/registry/https.key",
    )
    lab.serve(HOST, "registry", "docker-registry", "serve", configuration, files=files)


def is_reachable(lab: Lab) -> bool:
    """Return whether the registry answers a node at its public name."""
    node = lab.vantage(lab.nodes[-1].name)
    reply = http.get(node, f"https://{docker_hub_hostname(lab)}/v2/", verify=ca_file(lab), timeout=5.0)
    return isinstance(reply, Response) and reply.status == HTTPStatus.OK


UNIT: Unit[Lab] = Unit(
    name="upstream_registry",
    layer=Layer.INFRASTRUCTURE,
    needs=("pki", "public_resolver"),
    on=HOST,
    start=start,
    gate=Gate(
        observe=is_reachable,
        until=bool,
        expected="the public registry is reachable from a node",
        timeouts="registry",
    ),
)
