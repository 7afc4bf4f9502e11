"""Read a node's registry mirrors from containerd's `hosts.toml` files, at the paths of Debian and Talos."""

import tomllib
from dataclasses import dataclass
from typing import Any, cast
from urllib.parse import urlsplit

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.nodes import hosts
lazy from clusterspec.probes.vantage import Vantage

_NODE_ETC = "/proc/1/root/etc"
"""The root of PID 1 is the node's file system."""
_FOLDERS = (f"{_NODE_ETC}/containerd/certs.d", f"{_NODE_ETC}/cri/conf.d/hosts")


@dataclass(frozen=True, slots=True)
class Mirror:
    """The endpoints that containerd tries for a registry, in this order."""

    registry: str
    endpoints: tuple[str, ...] = ()

    @property
    def hosts(self) -> tuple[str, ...]:
        """The host names of the endpoints."""
        return tuple(urlsplit(endpoint).hostname or "" for endpoint in self.endpoints)

    def __str__(self) -> str:
        return f"{self.registry} by {', then '.join(self.endpoints) or 'nothing'}"


def read_registry_mirrors(node: Vantage, timeout: float = 30.0) -> tuple[Mirror, ...]:
    """Return the mirrors of a node, sorted by registry. Raises CannotObserve if they cannot be read or parsed.

    `node` must run commands in the node's PID namespace. `timeout` is in seconds.
    """
    with hosts.translate_errors("the mirrors", hosts.shell_host(node, timeout=timeout)) as host:
        folders = [folder for folder in _FOLDERS if host.file(folder).is_directory]
        if not (folders or host.file(_NODE_ETC).is_directory):
            raise CannotObserve("the mirrors", node.name, f"the probe pod cannot read {_NODE_ETC}")
        files = [
            (registry, host.file(f"{folder}/{registry}/hosts.toml"))
            for folder in folders
            # `File.listdir` uses `ls -q`, which BusyBox lacks.
            for registry in host.check_output("ls -1 -- %s", folder).splitlines()
        ]
        contents = [(registry, file.content_string) for registry, file in files if file.is_file]
    try:
        return tuple(parse(registry, content) for registry, content in sorted(contents))
    except ValueError as error:
        raise CannotObserve("the mirrors", node.name, str(error)) from error


def parse(registry: str, hosts_toml: str) -> Mirror:
    """Return the hosts in the file's order, and last the server, which defaults to the registry. Raises ValueError."""
    document = tomllib.loads(hosts_toml)
    mirror_hosts = cast("dict[str, Any]", document.get("host") or {})
    return Mirror(registry, (*mirror_hosts, str(document.get("server") or f"https://{registry}")))
