"""Probe the applications that the specification plans for the platform but that are not deployed yet.

Most probes request a page that needs no login and look for a marker text that identifies the product.
"""

import json
import secrets
import time
from dataclasses import dataclass
lazy from collections.abc import Sequence
lazy from pathlib import Path

from clusterspec.core.text import take_start
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import http
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.probes.workloads.products import Running

_OK = 200
OTLP_PORT = 4318
"""The port of OpenTelemetry collectors for OTLP over HTTP."""


@dataclass(frozen=True, slots=True)
class Answered:
    """An HTTP response, classified by whether it came from the expected product.

    `itself` is true if the status is 200 and the body has the product's text from `PRODUCT_MARKERS`. `start` is the
    first 120 bytes of the body, for messages.
    """

    status: int
    itself: bool
    start: str

    def __str__(self) -> str:
        return (
            f"HTTP {self.status}, "
            f"{'from the expected product' if self.itself else 'not recognized as the expected product'}: "
            f"{self.start}"
        )


_PING = b'"status":"OK"'
PRODUCT_MARKERS = {
    "ActivityWatch": ("/", b"<title>ActivityWatch"),
    "Bazarr": ("/api/system/ping", _PING),  # bazarr/api/system/ping.py
    "Bazel Remote Cache": ("/status", b'"NumFiles"'),
    "Guacamole": ("/guacamole/api/languages", b'"en":"English"'),  # LanguageRESTService.java
    "InvenTree": ("/api/", b'"server":"InvenTree"'),  # InfoView in InvenTree/api.py
    "Jellyfin": ("/System/Info/Public", b'"Jellyfin Server"'),  # SystemController.cs
    "Overseerr": ("/api/v1/status", b'"commitTag"'),  # server/routes/index.ts
    "Paperless-ngx": ("/accounts/login/", b"Paperless-ngx"),  # templates/account/login.html
    "Prowlarr": ("/ping", _PING),  # PingController.cs, which reads the database
    "Radarr": ("/ping", _PING),
    "Sonarr": ("/ping", _PING),
    "Syncthing": ("/", b'ng-app="syncthing"'),
    "qBittorrent": ("/", b"qBittorrent"),
}
"""For each product, a path that needs no login and a marker text in its response. Whitespace is ignored."""
PORTS = {
    "ActivityWatch": 5600,
    "Bazarr": 6767,
    "Guacamole": 8080,
    "InvenTree": 8000,
    "Jellyfin": 8096,
    "Overseerr": 5055,
    "Paperless-ngx": 8000,
    "Prowlarr": 9696,
    "Radarr": 7878,
    "Sonarr": 8989,
    "Syncthing": 8384,
    "qBittorrent": 8080,
}
"""The default port of each product's pages."""
SSO_LOGIN_PATHS = {
    "Jellyfin": "/sso/OID/start/{provider}",
    "Paperless-ngx": "/accounts/oidc/{provider}/login/",
}
"""The path that starts an SSO login, for products that implement OIDC themselves.

Jellyfin uses its SSO plugin, and Paperless-ngx uses django-allauth with login on GET. The other products rely on
forward authentication, so their login starts at "/".
"""


def forward_to_product(api: Api, pod: Running, name: str) -> tuple[Vantage, int]:
    """Return a port-forward to a product's pod, which bypasses the login proxy, and the port of its web UI."""
    return Forwarded(api, pod.namespace, pod.name), pod.container(name).port or PORTS[name]


def probe_product(
    vantage: Vantage,
    host: str,
    name: str,
    roots: Path | None,
    *,
    timeout: float = 10.0,
    port: int | None = None,
) -> Answered | NetworkFailure:
    """Request a product's path from `PRODUCT_MARKERS` and check that the response comes from that product.

    `roots` is a file of trusted CAs, or None for the default CAs. With `port`, the request goes by plain HTTP to that
    localhost port of the vantage point, as the ingress controller would send it, instead of by HTTPS to `host`.
    """
    origin = f"https://{host}" if port is None else f"http://localhost:{port}"
    reply = http.get(
        vantage, origin + PRODUCT_MARKERS[name][0], verify=roots, headers={"Host": host}, timeout=timeout
    )
    return reply if isinstance(reply, NetworkFailure) else identify_response(reply.status, reply.body, name)


def identify_response(status: int, body: bytes, name: str) -> Answered:
    """Check whether a response comes from the named product."""
    start = " ".join(take_start(body[:5000].decode(errors="replace"), 120).split())
    marked = b"".join(PRODUCT_MARKERS[name][1].split()) in b"".join(body.split())
    return Answered(status, status == _OK and marked, start)


def send_span(
    vantage: Vantage, host: str, *, port: int = OTLP_PORT, timeout: float = 10.0
) -> http.Response | NetworkFailure:
    """Send one span with a new trace ID to a collector (OTLP over HTTP, JSON)."""
    now = time.time_ns()
    span = {
        "traceId": secrets.token_hex(16),
        "spanId": secrets.token_hex(8),
        "name": "clusterspec",
        "kind": 1,
        "startTimeUnixNano": str(now),
        "endTimeUnixNano": str(now + 1_000_000),
    }
    service = {"key": "service.name", "value": {"stringValue": "clusterspec"}}
    batch = {"resource": {"attributes": [service]}, "scopeSpans": [{"spans": [span]}]}
    return http.request(
        vantage,
        "POST",
        f"http://{host}:{port}/v1/traces",
        headers={"Content-Type": "application/json"},
        body=json.dumps({"resourceSpans": [batch]}).encode(),
        timeout=timeout,
    )


def read_command_output(vantage: Vantage, command: Sequence[str], folder: Path) -> tuple[str, ...]:
    """Return the lines that a command prints in a folder, in at most 30 s. Raises CannotObserve if it fails."""
    process = vantage.run(["sh", "-c", 'cd "$0" && exec "$@"', str(folder), *command])
    if process.returncode:
        raise CannotObserve(f"the output of {command[0]}", vantage.name, str(process))
    return tuple(line for line in process.stdout.splitlines() if line.strip())


def volume_names(api: Api) -> tuple[str, ...]:
    """Return the names of the PersistentVolumes. Raises CannotObserve."""
    volumes = api.list("the PersistentVolumes", "/api/v1/persistentvolumes", metadata=True)
    return tuple(volume["metadata"]["name"] for volume in volumes)
