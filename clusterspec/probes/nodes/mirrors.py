"""Read a node's registry mirrors from containerd's `hosts.toml` files, at the paths of Debian and Talos."""

import tomllib
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any, cast
from urllib.parse import urlsplit

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage

_FOLDERS = ("/etc/containerd/certs.d", "/etc/cri/conf.d/hosts")
_FILE_SEPARATOR = "--hosts-of-a-registry--"
# The root of PID 1 is the node's file system.
_SCRIPT = f"""
for folder in {" ".join(f"/proc/1/root{folder}" for folder in _FOLDERS)}; do
  for file in "$folder"/*/hosts.toml; do
    [ -f "$file" ] || continue
    echo "{_FILE_SEPARATOR} $file"
    cat "$file" || exit 1
    echo
  done
done
"""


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
    process = node.run(["/bin/sh", "-c", _SCRIPT], timeout=timeout)
    if process.returncode:
        raise CannotObserve("the mirrors", node.name, str(process))
    try:
        return parse(process.stdout)
    except ValueError as error:
        raise CannotObserve("the mirrors", node.name, str(error)) from error


def parse(text: str) -> tuple[Mirror, ...]:
    """Parse the output of the script. Raises ValueError for invalid TOML, and for other text."""
    registry_mirrors: list[Mirror] = []
    preamble, *files = text.split(f"{_FILE_SEPARATOR} ")
    if preamble.strip():
        raise ValueError(f"not a registry mirror configuration: {preamble[:100]!r}")
    for section in files:
        file, _, content = section.partition("\n")
        registry = PurePosixPath(file).parent.name
        registry_mirrors.append(Mirror(registry, _list_endpoints(registry, tomllib.loads(content))))
    return tuple(sorted(registry_mirrors, key=lambda mirror: mirror.registry))


def _list_endpoints(registry: str, hosts: dict[str, Any]) -> tuple[str, ...]:
    """Return the hosts in the file's order, and last the server, which defaults to the registry itself."""
    mirror_hosts = list(cast("dict[str, Any]", hosts.get("host") or {}))
    return (*mirror_hosts, str(hosts.get("server") or f"https://{registry}"))
