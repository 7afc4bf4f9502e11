"""Proxy variables in network namespaces, which no packet can leave."""

import os

import pytest

from clusterspec.probes.network import proxy_variables
from clusterspec.probes.vantage import LocalVantage

PROXY = "http://127.0.0.1:3128"


@pytest.mark.parametrize(
    ("host", "no_proxy", "is_proxied"),
    [
        ("api.home.test", "wiki.test, HOME.test", False),
        ("home.test", "home.test:443", False),
        ("api.home.test", "*.home.test", False),
        ("home.test", ".home.test", True),
        ("myhome.test", "home.test,,bad/entry", True),
        ("home.test:6443", "home.test:443", True),
        ("localhost", "wiki.test", False),
        ("192.0.2.7", "192.0.2.1/24", False),
        ("192.0.2.7", "192.0.2.*,2001:db8::/32", True),
        ("[2001:db8::1]:6443", "[2001:db8:0::1]:6443", False),
        ("[2001:db8::1]", "2001:db8::1", False),
    ],
)
def test_no_proxy_matches_as_in_kubectl(host, no_proxy, is_proxied, monkeypatch, tmp_path):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("HTTPS_PROXY", PROXY)
    monkeypatch.setenv("NO_PROXY", no_proxy)
    kubectl = ("kubectl", f"--kubeconfig={os.devnull}", f"--server=https://{host}", "--token=unused")
    error = LocalVantage("here").run(("unshare", "--net", *kubectl, "get", "--raw", "/")).stderr
    assert "dial tcp" in error
    assert ("proxyconnect" in error) == is_proxied
    assert bool(proxy_variables.select_variable(f"https://{host}")) == is_proxied


def test_programs_in_a_namespace_inherit_no_proxy(network, monkeypatch):
    for name in proxy_variables.NAMES:
        monkeypatch.setenv(name, PROXY)
    command = ("printenv", *proxy_variables.NAMES)
    assert LocalVantage("here").run(command).stdout.split() == [PROXY] * len(proxy_variables.NAMES)
    assert network.client.run((*command, "LC_ALL")).stdout == "C\n"
