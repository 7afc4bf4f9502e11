"""Read a node's state and reboot it with talosctl, and test whether the Talos API admits anonymous clients.

The resources follow `pkg/machinery/resources/runtime` in Talos 1.11. Each function takes at most `timeout` seconds,
and raises CannotObserve if talosctl is missing, lacks permission or prints unexpected output.

`vantage` is the machine that runs talosctl or opens the connection, and `node` is the node's address.
"""

import re
import ssl
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
lazy from pathlib import Path

from clusterspec.core.json_limits import load_first_json
from clusterspec.core.jsonobjects import JsonObject, JsonShape, get_list, require_shape
from clusterspec.probes.nodes.talos import API_PORT
from clusterspec.probes.outcomes import CannotObserve, Malformed, NetworkFailure, Truncated, classify
lazy from clusterspec.probes.vantage import Vantage

CLIENT_AUTH_ERROR = re.compile(
    r"code = (?:PermissionDenied|Unauthenticated)|\bx509: |remote error: tls: \w* ?certificate"
)
"""Matches errors caused by the client's talosconfig, which say nothing about the node."""
_NO_ANSWER = re.compile(r"code = (?:Unavailable|DeadlineExceeded) desc = (.+)")
_TAG = re.compile(r"^Server:\n(?:\t.*\n)*?\tTag: +(v\S+)$", re.MULTILINE)
_PSEUDO_EXTENSIONS = frozenset({"schematic", "modules.dep"})
"""Entries that Talos lists as extensions but that are not: the Image Factory schematic and the kernel module index."""
_TIMEOUT_SECONDS = 30.0
"""More than the 20 s after which talosctl gives up a connection."""
_HTTP2_SETTINGS_FRAME = 4
"""The type of the first frame that an HTTP/2 server sends."""


@dataclass(frozen=True, slots=True)
class Unanswered(NetworkFailure):
    """talosctl, or the endpoint that passes its request on, cannot reach the node."""

    reason: str

    def __str__(self) -> str:
        return self.reason


@dataclass(frozen=True, slots=True)
class Machine:
    """A node's boot stage, such as "booting" or "running", and its unmet readiness conditions as (name, reason)."""

    stage: str
    unmet: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True)
class Diagnostic:
    """A problem that Talos detected itself, with an `id` such as "address-overlap" or "kubelet-csr"."""

    id: str
    message: str
    details: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Stranger:
    """The result of an anonymous connection: the Talos API either admitted it or required a client certificate."""

    admitted: bool

    def __str__(self) -> str:
        return "admitted" if self.admitted else "refused: certificate required"


def build_talosctl_command(talosconfig: Path | None, *words: str) -> list[str]:
    """Return a talosctl command line. If `talosconfig` is None, talosctl uses its default configuration."""
    return ["talosctl", *([] if talosconfig is None else ["--talosconfig", str(talosconfig)]), *words]


def version(
    vantage: Vantage,
    node: str,
    talosconfig: Path | None,
    timeout: float = _TIMEOUT_SECONDS,
    *,
    direct: bool = False,
) -> str | Unanswered:
    """Return a node's Talos version, such as "v1.11.5". With `direct`, use the node itself as the API endpoint."""
    endpoint = ("--endpoints", node) if direct else ()
    process = vantage.run(
        build_talosctl_command(talosconfig, "--nodes", node, *endpoint, "version"), timeout=timeout
    )
    if not process.returncode and (tag := _TAG.search(process.stdout)):
        return tag[1]
    if (unavailable := _NO_ANSWER.search(process.stderr)) and not CLIENT_AUTH_ERROR.search(process.stderr):
        return Unanswered(unavailable[1].strip())
    raise CannotObserve(f"the version of {node}", vantage.name, str(process))


def get_machine_status(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = _TIMEOUT_SECONDS
) -> Machine:
    """Return how far a node has booted, and what it waits for."""
    shape: JsonShape = {"spec": {"stage": str, "status": {"ready": bool}}}
    resources = _get_resources(vantage, node, talosconfig, "machinestatus", shape, timeout)
    if len(resources) != 1:
        raise CannotObserve(f"the machinestatus of {node}", vantage.name, f"talosctl lists {len(resources)}")
    spec = resources[0]["spec"]
    unmet = [
        (str(condition.get("name")), str(condition.get("reason")))
        for condition in get_list(spec, "status", "unmetConditions")
    ]
    if not (unmet or spec["status"]["ready"]):
        unmet = [("ready", "Talos gives no reason")]
    return Machine(spec["stage"], tuple(sorted(unmet)))


def diagnostics(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = _TIMEOUT_SECONDS
) -> tuple[Diagnostic, ...]:
    """Return the diagnostics of a node. Talos lists one after it has lasted for 30 s."""
    shape: JsonShape = {"metadata": {"id": str}, "spec": {"message": str}}
    return tuple(
        Diagnostic(
            resource["metadata"]["id"],
            resource["spec"]["message"],
            tuple(resource["spec"].get("details") or ()),
        )
        for resource in _get_resources(vantage, node, talosconfig, "diagnostics", shape, timeout)
    )


def extensions(
    vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = _TIMEOUT_SECONDS
) -> frozenset[str]:
    """Return the names of the extensions that were chosen for a node's image."""
    resources = _get_resources(
        vantage, node, talosconfig, "extensions", {"spec": {"metadata": {"name": str}}}, timeout
    )
    return frozenset(resource["spec"]["metadata"]["name"] for resource in resources) - _PSEUDO_EXTENSIONS


def reboot(vantage: Vantage, node: str, talosconfig: Path | None, timeout: float = _TIMEOUT_SECONDS) -> None:
    """Request a reboot without waiting for it. Success does not prove that the node actually reboots."""
    process = vantage.run(
        build_talosctl_command(talosconfig, "--nodes", node, "reboot", "--wait=false"), timeout=timeout
    )
    if process.returncode or process.stdout.strip():
        raise CannotObserve(f"a reboot of {node}", vantage.name, str(process))


def connect_anonymously(vantage: Vantage, address: str, timeout: float = 10.0) -> Stranger | NetworkFailure:
    """Connect to a node's API without a certificate, and send no request. It takes 3 x `timeout` seconds at most.

    With TLS 1.3 the client's handshake ends before the server has verified it, so the next bytes decide.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # anonymous clients have no CA
    context.set_alpn_protocols(["h2"])
    try:
        with vantage.dial(address, API_PORT, timeout=timeout) as plain, context.wrap_socket(plain) as secure:
            frame_header = secure.recv(9)
    except (OSError, EOFError) as error:
        if "certificate required" in str(error).lower():
            return Stranger(admitted=False)
        if (failure := classify(error, after=timeout)) is None:
            raise
        return failure
    if frame_header[3:4] == bytes([_HTTP2_SETTINGS_FRAME]):
        return Stranger(admitted=True)
    return (
        Malformed("the response does not start with an HTTP/2 SETTINGS frame")
        if frame_header
        else Truncated()
    )


def _get_resources(
    vantage: Vantage, node: str, talosconfig: Path | None, kind: str, shape: JsonShape, timeout: float
) -> Sequence[JsonObject]:
    process = vantage.run(
        build_talosctl_command(talosconfig, "--nodes", node, "get", kind, "--output", "json"), timeout=timeout
    )
    if process.returncode:
        raise CannotObserve(f"the {kind} of {node}", vantage.name, str(process))
    try:
        return require_shape(list(_parse_json_stream(process.stdout)), [shape])
    except ValueError as error:
        raise CannotObserve(f"the {kind} of {node}", vantage.name, f"talosctl's output: {error}") from None


def _parse_json_stream(text: str) -> Iterator[object]:
    """The output has one JSON document after another. Raises ValueError."""
    while text := text.lstrip():
        document, end = load_first_json(text)
        yield document
        text = text[end:]
