"""Run a program in a pod whose image may have no shell to print the markers of `probes.framing`.

The container runtime sends the exit status as the last message of the connection, even for a success, so the status
proves that all output has arrived. kubectl hides whether that message came, and so does the API server when it
translates version 5 of the protocol. This module therefore uses version 4, which is passed through. Version 4 cannot
close the program's input, so the program gets no input.
"""

import contextlib
import re
import time
from http import HTTPStatus
from typing import Any
from urllib.parse import urlencode
lazy from collections.abc import Sequence

import websocket

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.probes import deadlines, framing
from clusterspec.probes.cluster import websockets
from clusterspec.probes.network import relay
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed
lazy from clusterspec.core.findings.ref import Ref
lazy from clusterspec.probes.cluster.kubeapi import Api

_STDOUT, _STDERR, _STATUS = b"\x01", b"\x02", b"\x03"
"""Each WebSocket message starts with its channel byte."""
_DEFAULT_CONTAINER_ANNOTATION = "kubectl.kubernetes.io/default-container"
_AMBIGUOUS_STATUSES = frozenset({HTTPStatus.BAD_GATEWAY, HTTPStatus.GATEWAY_TIMEOUT})
"""A proxy may have passed the request on, so the program may have started."""
_RUNTIME_PREFIX = re.compile(r'^.*(?:unable to start container process|failed to start exec "\w+"): ')
"""The layers of the container runtime put over 200 characters before the cause."""
_PING_SECONDS = 20.0
"""Seconds of silence before a ping keeps load balancers from closing the connection."""


def run(api: Api, pod: Ref, container: str | None, argv: Sequence[str], timeout: float) -> Completed | None:
    """Run a program once. Return None if it did not start because the WebSocket was refused.

    Raises:
        CannotObserve: the program could not start, timed out, printed too much, or its exit status did not arrive.

    """
    command, location = relay.format_command(argv), f"the pod {pod.namespace}/{pod.name}"
    path, started_at = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}", time.monotonic()
    try:
        container = container or _select_container(api.get(str(pod), path) or {})
        query = {"container": container, "command": list(argv), "stdout": "true", "stderr": "true"}
        tunnel: Any = websockets.open_websocket(
            api, command, f"{path}/exec?{urlencode(query, doseq=True)}", timeout
        )
    except CannotObserve:
        return None
    except (websocket.WebSocketException, OSError) as error:
        if (
            isinstance(error, websocket.WebSocketBadStatusException)
            and error.status_code not in _AMBIGUOUS_STATUSES
        ):
            return None
        raise CannotObserve(command, location, websockets.describe_error(error)) from None
    with contextlib.closing(tunnel.sock):
        try:
            channels = _receive_channels(tunnel, timeout)
        except TimeoutError:
            raise CannotObserve(command, location, f"it timed out after {timeout:g} s") from None
    if _exceeds_limit(channels):
        raise CannotObserve(command, location, framing.describe_output_limit(framing.MAX_OUTPUT_BYTES))
    status = parse_json_object(bytes(channels[_STATUS])) or {}
    if (code := _parse_exit_code(status)) is None:
        reason = status.get("message") or "the connection closed before the exit status arrived"
        raise CannotObserve(command, location, _RUNTIME_PREFIX.sub("", str(reason)))
    stdout, stderr = (channels[channel].decode(errors="replace") for channel in (_STDOUT, _STDERR))
    return Completed(tuple(argv), code, stdout, stderr, time.monotonic() - started_at)


def _select_container(pod: JsonObject) -> str:
    """Return the container that kubectl selects by default."""
    names = [
        container["name"]
        for key in ("containers", "initContainers", "ephemeralContainers")
        for container in get_list(pod, "spec", key)
    ]
    default = get_mapping(pod, "metadata", "annotations").get(_DEFAULT_CONTAINER_ANNOTATION)
    return str(default if default in names else next(iter(names), ""))


def _receive_channels(tunnel: Any, timeout: float) -> dict[bytes, bytearray]:
    """Return the data of each channel once the status arrives or the connection closes. Raises TimeoutError."""
    channels = {channel: bytearray() for channel in (_STDOUT, _STDERR, _STATUS)}
    deadline = deadlines.Deadline(timeout)
    with contextlib.suppress(websocket.WebSocketException, OSError):
        while not (channels[_STATUS] or _exceeds_limit(channels)) and (remaining := deadline.remaining):
            tunnel.settimeout(min(remaining, _PING_SECONDS))
            try:
                opcode, message = tunnel.recv_data(control_frame=True)
            except websocket.WebSocketTimeoutException:
                tunnel.ping()
                continue
            if opcode == websocket.ABNF.OPCODE_CLOSE:
                break
            if opcode == websocket.ABNF.OPCODE_BINARY and (channel := bytes(message[:1])) in channels:
                channels[channel] += message[1:]
    if not channels[_STATUS] and not deadline.remaining:
        deadline.record_expiry()
        raise TimeoutError
    return channels


def _exceeds_limit(channels: dict[bytes, bytearray]) -> bool:
    return len(channels[_STDOUT]) + len(channels[_STDERR]) > framing.MAX_OUTPUT_BYTES


def _parse_exit_code(status: JsonObject) -> int | None:
    if status.get("status") == "Success":
        return 0
    causes = {cause.get("reason"): cause.get("message") for cause in get_list(status, "details", "causes")}
    code = str(causes.get("ExitCode"))
    return int(code) if status.get("reason") == "NonZeroExitCode" and code.isdecimal() else None
