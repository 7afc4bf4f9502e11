"""Load the program definitions in ``programs/``. The programs of one file share a namespace.

Each program keeps its default logging, and is configured to contact no host outside the cluster.
"""

import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

FOLDER = Path(__file__).with_name("programs")
NAMESPACE_PREFIX = "healthy-"


@dataclass(frozen=True, slots=True)
class Program:
    """A server. It finds its settings in /config and a certificate in /tls, and may write to /data and /tmp."""

    name: str
    namespace: str
    source: Literal["debian", "conda-forge"]
    package: str
    version: str
    """The series that was recorded. Debian replaces the releases within it."""
    port: int
    command: str
    """The command line. It is split with shell rules but runs without a shell."""
    setup: str = ""
    """The script of an init container."""
    files: Mapping[str, str] = field(default_factory=dict[str, str])
    libraries: Sequence[str] = ()
    """Debian packages that it needs, and that its package only recommends."""
    tls: bool = False
    stateful: bool = False
    """Whether the program is a StatefulSet with a PVC for /data, rather than a Deployment."""
    replicas: int = 1
    path: str = ""
    """The URL path that clients request, if the program speaks HTTP."""
    request: str = ""
    """The first client message, for other protocols. Each character is one byte."""

    @property
    def host(self) -> str:
        """The name of its Service in the cluster's DNS."""
        return f"{self.name}.{self.namespace}.svc.cluster.local"

    @property
    def first_message(self) -> str:
        """The message that a client sends after connecting."""
        return self.request or f"GET {self.path} HTTP/1.1\r\nHost: {self.name}\r\n\r\n"


def load() -> list[Program]:
    """Return all programs."""
    return [
        Program(name, NAMESPACE_PREFIX + file.stem, **fields)
        for file in sorted(FOLDER.glob("*.toml"))
        for name, fields in tomllib.loads(file.read_text(encoding="utf-8")).items()
    ]
