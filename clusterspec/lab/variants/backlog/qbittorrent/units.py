"""A WireGuard server as a substitute for a VPN provider, and a BitTorrent tracker and peer."""

import base64

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from clusterspec.lab.units import credentials, outputs
from clusterspec.lab.variants.backlog import launchers
from clusterspec.lab.variants.backlog.programs import artifact_folder, path_on_machine
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_HOST, _PORT, _CLIENT_ADDRESS = "parent", 51820, "172.31.0.2/32"
_KEY_FILE, _SCRIPT = "/etc/wireguard/server.key", "/etc/wireguard/server.sh"


def start(lab: Lab) -> None:
    """Start the WireGuard server, and give the cluster its client key and connection settings."""
    key_file = lab.root(_HOST) / _KEY_FILE.lstrip("/")
    key = key_file.read_text() if key_file.exists() else credentials.generate_symmetric_key()
    client_key = credentials.ensure_secret(
        lab, "wireguard", "private-key", "media", make=credentials.generate_symmetric_key
    )
    script = lab.render(
        "vpn_provider.sh",
        programs=path_on_machine(lab, artifact_folder(lab, "wireguard") / "usr/bin"),
        port=_PORT,
        key=_KEY_FILE,
        customer=_CLIENT_ADDRESS,
        customer_key=_derive_public_key(client_key.reveal()),
    )
    lab.serve(_HOST, "vpn", "/bin/sh", _SCRIPT, files={_KEY_FILE: key, _SCRIPT: script})
    connection_settings = {
        "vpn_address": _CLIENT_ADDRESS,
        "vpn_port": str(_PORT),
        "vpn_public_key": _derive_public_key(key),
        "vpn_resolver": str(lab.inventory.lab.resolver),
        "vpn_server": str(lab.inventory.lab.parent),
    }
    outputs.publish(lab, "vpn_provider", connection_settings)


def _derive_public_key(private: str) -> str:
    key = X25519PrivateKey.from_private_bytes(base64.b64decode(private))
    return base64.b64encode(key.public_key().public_bytes_raw()).decode()


def install(lab: Lab) -> None:
    """Give the VPS a tracker and a second qBittorrent."""
    launchers.install(lab, "opentracker", "opentracker")
    launchers.install(lab, "qbittorrent", "qbittorrent-nox")


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="vpn_provider",
        layer=Layer.CONFIGURATION,
        needs=("flux",),
        start=start,
        gate=Gate(
            observe=lambda lab: lab.vantage(_HOST).run(["ip", "route", "show", _CLIENT_ADDRESS]).stdout,
            until=bool,
            expected="the VPN server has a route to its client",
            timeouts="registry",
        ),
    ),
    Unit(name="torrent_programs", layer=Layer.CONFIGURATION, needs=("flux",), start=install),
)
