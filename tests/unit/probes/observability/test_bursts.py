"""Requests to the Kubernetes API that share connections."""

import json
import socket
import time

import pytest

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.network import tls_contexts
from clusterspec.probes.outcomes import TimedOut, Truncated
from tests.unit.probes.servers import Authority

HEAD = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n"


def answers(sock):
    sock.sendall(HEAD % 2 + b"{}")


def hangs_up(sock):
    sock.shutdown(socket.SHUT_RDWR)


def drips(sock):
    sock.sendall(HEAD % 1000)
    for _ in range(1000):
        sock.sendall(b" ")
        time.sleep(0.05)


@pytest.fixture
def server(talking, here, tmp_path):
    """``server(*replies)``: an API that treats its requests so, in turn; and how many each connection has had."""

    def start(*replies, timeout=30.0):
        left, counts = list(replies), []

        def talk(sock):
            own = len(counts)
            counts.append(0)
            try:
                while request := sock.recv(65536):
                    counts[own] += 1
                    left.pop(0)(sock)
                    if b"Connection: close" in request:
                        return
            except OSError:
                return

        config = {
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{talking(talk)}"}}],
            "users": [{"name": "u", "user": {}}],
            "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
            "current-context": "x",
        }
        (tmp_path / "kubeconfig").write_text(json.dumps(config))
        return Api(tmp_path / "kubeconfig", here, timeout=timeout), counts

    return start


def ask(api, method="GET"):
    reply = api.request(method, "/version", what="the version")
    return getattr(reply, "status", reply)


def test_a_connection_is_reused_until_the_outermost_burst_ends(server):
    api, counts = server(*[answers] * 6)
    with api.burst:
        ask(api)
        with api.burst:
            ask(api.unrecorded())
        ask(api)
    ask(api)
    ask(api)
    with api.burst:
        ask(api)
    assert counts == [3, 1, 1, 1]


def test_a_read_is_retried_once_if_the_server_closes_the_connection(server):
    api, counts = server(answers, hangs_up, answers, hangs_up, hangs_up)
    with api.burst:
        assert [ask(api), ask(api)] == [200, 200]
        assert isinstance(ask(api), Truncated)
    assert counts == [2, 2, 1]


def test_a_write_is_never_repeated(server):
    api, counts = server(answers, hangs_up)
    with api.burst:
        ask(api)
        assert isinstance(ask(api, "DELETE"), Truncated)
    assert counts == [2]


def test_an_endless_response_on_a_reused_connection_times_out(server):
    api, counts = server(answers, drips, timeout=1.0)
    with api.burst:
        assert ask(api) == 200
        assert isinstance(ask(api), TimedOut)
    assert counts == [2]


def test_alpn_protocols_of_the_shared_tls_context_cannot_be_changed(talking, tmp_path):
    offering = Authority.made(tmp_path, "alpn").server("127.0.0.1")
    offering.set_alpn_protocols(["h2", "http/1.1"])

    def talk(sock):
        with offering.wrap_socket(sock, server_side=True) as secure:
            secure.sendall(secure.selected_alpn_protocol().encode())

    shared = tls_contexts._load_tls_context(None, None, None, verify=False)
    shared.set_alpn_protocols(["h2"])
    with socket.create_connection(("127.0.0.1", talking(talk))) as plain, shared.wrap_socket(plain) as secure:
        assert secure.recv(100) == b"http/1.1"
