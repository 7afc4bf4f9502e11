"""A program that runs without a shell has a result only if the runtime's status message arrives."""

import base64
import hashlib
import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest
from websocket import ABNF

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster import direct_exec
from clusterspec.probes.outcomes import CannotObserve

SUCCESS = {"status": "Success"}
EXIT_3 = {
    "status": "Failure",
    "reason": "NonZeroExitCode",
    "details": {"causes": [{"reason": "ExitCode", "message": "3"}]},
}
POD = {"metadata": {}, "spec": {"containers": [{"name": "app"}, {"name": "proxy"}]}}


def encode(channel, data):
    return ABNF(1, opcode=ABNF.OPCODE_BINARY, mask_value=0, data=bytes([channel]) + data).format()


def encode_status(status):
    return encode(3, json.dumps(status).encode())


OUTPUT = encode(1, b"") + encode(1, b"an") + encode(2, b"note") + encode(1, b"swer")


def run(frames, *, http_status=101, pod=POD, hangs=False, timeout=60.0):
    """Return the result, and the request that the server received."""
    client, server = socket.socketpair()

    def serve():
        with server:
            request = server.recv(65536).decode()
            key = re.search(r"Sec-WebSocket-Key: (\S+)", request)[1] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
            accept = base64.b64encode(hashlib.sha1(key.encode(), usedforsecurity=False).digest()).decode()
            head = (
                f"HTTP/1.1 {http_status} -\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                f"Sec-WebSocket-Accept: {accept}\r\nSec-WebSocket-Protocol: v4.channel.k8s.io\r\n\r\n"
            )
            server.sendall(head.encode() + frames)
            while hangs and server.recv(65536):
                pass
            return request

    api = mock.Mock(server="http://localhost", connect=lambda _what: (client, []), get=lambda *_: pod)
    with ThreadPoolExecutor(1) as pool, client:
        request = pool.submit(serve)
        return direct_exec.run(
            api, Ref("Pod", "shop", "web"), None, ("app", "a&b"), timeout
        ), request.result()


@pytest.mark.parametrize(("status", "code"), [(SUCCESS, 0), (EXIT_3, 3)])
def test_exec_returns_the_output_and_the_exit_code_of_the_status_message(status, code):
    process, request = run(OUTPUT + encode_status(status))
    assert (process.returncode, process.stdout, process.stderr) == (code, "answer", "note")
    assert "/pods/web/exec?container=app&command=app&command=a%26b&stdout=true&stderr=true " in request


def test_a_connection_closed_before_the_exit_status_is_unknown():
    frames = OUTPUT + encode_status(SUCCESS)
    for length in range(len(frames)):
        with pytest.raises(CannotObserve, match="closed before the exit status arrived"):
            run(frames[:length])


def test_an_orderly_close_without_a_status_is_unknown():
    with pytest.raises(CannotObserve, match="closed before the exit status arrived"):
        run(OUTPUT + b"\x88\x02\x03\xe8")


def test_a_program_that_cannot_start_is_unknown():
    with pytest.raises(CannotObserve, match="executable file not found"):
        run(encode_status({"status": "Failure", "message": 'exec: "app": executable file not found'}))


def test_a_program_that_does_not_exit_is_unknown():
    with pytest.raises(CannotObserve, match=r"timed out|Timeout"):
        run(OUTPUT, hangs=True, timeout=0.1)


def test_another_attempt_is_allowed_only_if_the_program_cannot_have_started():
    assert run(b"", http_status=403)[0] is None
    with pytest.raises(CannotObserve, match="HTTP 504"):
        run(b"", http_status=504)


@pytest.mark.parametrize(("annotation", "container"), [("proxy", "proxy"), ("absent", "app")])
def test_the_default_container_is_selected_as_by_kubectl(annotation, container):
    pod = POD | {"metadata": {"annotations": {"kubectl.kubernetes.io/default-container": annotation}}}
    assert f"?container={container}&" in run(encode_status(SUCCESS), pod=pod)[1]


def test_output_beyond_the_limit_is_unknown(monkeypatch):
    monkeypatch.setattr(direct_exec.framing, "MAX_OUTPUT_BYTES", len("answernote"))
    assert run(OUTPUT + encode_status(SUCCESS))[0].stdout == "answer"
    with pytest.raises(CannotObserve, match="its output is larger than the limit"):
        run(OUTPUT + encode(1, b"!"), hangs=True)
