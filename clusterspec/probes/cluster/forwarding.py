"""Connect to a pod's port through the API server, like `kubectl port-forward`.

These connections originate on the pod's loopback interface. They need no pod IP and, unlike the API server's Service
proxy, are not subject to NetworkPolicies.
"""

from __future__ import annotations

import contextlib
import select
import socket
import ssl
import threading
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any
lazy from collections.abc import Sequence

import websocket
from urllib3.util.ssltransport import SSLTransport

from clusterspec.core.findings.ref import Ref
from clusterspec.probes import contacts, deadlines
from clusterspec.probes.cluster import rights, websockets
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Completed

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.probes.cluster.kubeapi import Api

_DATA, _ERROR = b"\x00", b"\x01"
"""Each WebSocket message starts with its channel byte. A channel's first message holds only the port number."""
_CHUNK_BYTES = 65536


@dataclass(frozen=True, slots=True)
class Forwarded:
    """A `Vantage` that opens TCP connections to one pod.

    Attributes:
        errors: The connection errors that the container runtime has reported so far.
        recorded: Whether to add port forwarding to the RBAC permissions recorded for the running scenario.

    """

    api: Api
    namespace: str
    pod: str
    errors: list[str] = field(default_factory=list[str], compare=False)
    recorded: bool = True

    @property
    def name(self) -> str:
        """The name of the machine that connects to the API server, for error messages."""
        return self.api.vantage.name

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """Run a command on the machine that connects to the API server, not in the pod."""
        return self.api.vantage.run(argv, timeout=timeout, stdin=stdin)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Connect to a port of the pod, ignoring `host`. If the port is closed, the socket reports EOF at once.

        Raises:
            CannotObserve: the API server does not respond, or rejects the request.

        """
        del host
        contacts.record_object(Ref("Pod", self.namespace, self.pod))
        description = f"port {port} of the pod {self.namespace}/{self.pod}"
        if self.recorded:
            rights.record_permissions(*list_required_permissions(self.namespace))
        path = f"/api/v1/namespaces/{self.namespace}/pods/{self.pod}/portforward?ports={port}"
        try:
            tunnel = websockets.open_websocket(self.api, description, path, timeout)
        except (websocket.WebSocketException, OSError) as error:
            raise CannotObserve(description, self.name, websockets.describe_error(error)) from None
        client_socket, relay_socket = socket.socketpair()
        client_socket.settimeout(deadlines.scale_timeout(timeout))
        threading.Thread(target=self._relay, args=(tunnel, relay_socket), daemon=True).start()
        return client_socket

    def _relay(self, tunnel: Any, local: socket.socket) -> None:
        """Copy data both ways until either side closes. Uses one thread, because a TLS socket is not thread-safe."""
        opened_channels = set[bytes]()
        with (
            local,
            contextlib.closing(tunnel.sock),
            contextlib.suppress(websocket.WebSocketException, OSError),
        ):
            while True:
                buffered = _has_buffered_data(tunnel.sock)
                ready = [tunnel.sock] if buffered else select.select([tunnel.sock, local], [], [])[0]
                if local in ready:
                    if not (data := local.recv(_CHUNK_BYTES)):
                        return
                    tunnel.send_binary(_DATA + data)
                    continue
                opcode, message = tunnel.recv_data(control_frame=True)
                channel, data = bytes(message[:1]), message[1:]
                if opcode == websocket.ABNF.OPCODE_CLOSE:
                    return
                if opcode != websocket.ABNF.OPCODE_BINARY:
                    continue
                if channel not in opened_channels:
                    opened_channels.add(channel)
                elif channel == _ERROR:
                    self.errors.append(data.decode(errors="replace"))
                    return
                else:
                    local.sendall(data)


def list_required_permissions(namespace: str) -> list[rights.Right]:
    """Return the permissions for port forwarding. An API server may check a WebSocket for either verb."""
    return [rights.Right(verb, "pods/portforward", namespace) for verb in ("create", "get")]


def _has_buffered_data(sock: object) -> bool:
    """Return whether a TLS layer holds received data, which `select` cannot see."""
    if isinstance(sock, SSLTransport):  # TLS to the API server inside TLS to a proxy
        return bool(sock.sslobj.pending() or sock.incoming.pending) or _has_buffered_data(sock.socket)
    return isinstance(sock, ssl.SSLSocket) and sock.pending() > 0
