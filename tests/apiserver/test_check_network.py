"""`clusterspec check --network=websites` on a real API server, with a website on loopback."""

import contextlib
import json
import socket

import pytest

from clusterspec.cli import main
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import routes
from tests.apiserver.objects import READY, Namespace, k3s_node, let_read
from tests.unit.check.websites.routes import gateway, listener, route, rule
from tests.unit.check.websites.world import WIKI, World, always, wiki
from tests.unit.probes.servers import Authority

GROUP = "gateway.networking.k8s.io"


@pytest.fixture(scope="module")
def site(apiserver, tmp_path_factory):
    """The server, the authority, and a list whose only entry answers for the proxy."""
    server, folder = apiserver, tmp_path_factory.mktemp("network")
    with contextlib.ExitStack() as stack:
        world, answers = World(Authority.made(folder, "own"), stack), [wiki]
        world.proxy(lambda request: answers[0](request), "127.0.0.1")  # noqa: PLW0108 - tests replace it
        k3s_node(server)
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        for kind in ("Gateway", "HTTPRoute"):
            plural, versions = (
                f"{kind.lower()}s",
                [{"name": "v1", "served": True, "storage": True, "schema": schema}],
            )
            metadata = {
                "name": f"{plural}.{GROUP}",
                "annotations": {"api-approved.kubernetes.io": "unapproved"},
            }
            spec = {
                "group": GROUP,
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural},
                "versions": versions,
            }
            server.request(
                "POST",
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                {"metadata": metadata, "spec": spec},
            )
        eventually(
            lambda: server.kubectl("api-resources", f"--api-group={GROUP}").count(GROUP),
            lambda count: count == 2,
            expected="the kinds are served",
            timeouts=Timeouts(60),
        )
        shop = Namespace(server, "shop")
        shop.workload("web", READY)
        edge = gateway(
            "edge", listener(port=world.workstation.ports["127.0.0.1", 443]), addresses=["127.0.0.1"]
        )
        Namespace(server, "network").create("gateways", edge, group=f"/apis/{GROUP}/v1")
        shop.create("httproutes", route("wiki", rule(service="")), group=f"/apis/{GROUP}/v1")
        yield server, world.authority, answers


@pytest.fixture
def check(site, tmp_path, monkeypatch, capsys):
    def resolve(name, *_words, **_how):
        assert name in {WIKI, "127.0.0.1"}
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", 0))]

    def run(*options):
        with monkeypatch.context() as patch:
            patch.setattr(socket, "getaddrinfo", resolve)
            patch.chdir(tmp_path)
            status = main(["check", f"--kubeconfig={site[0].kubeconfig}", "--network=websites", *options])
        return status, "".join(capsys.readouterr())

    return run


def test_website_check_fails_on_an_untrusted_certificate_or_an_http_error(site, check):
    _, authority, answers = site
    status, said = check(f"--ca-file={authority.file}")
    assert status == 0, said
    assert "the requests were sent from the operator's workstation" in said
    status, said = check()
    assert status == 1
    assert f"Host {WIKI}  ServedCertificateInvalid" in said
    answers[0] = always(502)
    status, said = check(f"--ca-file={authority.file}", "--output=json")
    scenarios = {scenario["id"]: scenario for scenario in json.JSONDecoder().raw_decode(said)[0]["scenarios"]}
    (cause,) = scenarios["hosts-answer"]["diagnosis"]
    assert (status, cause["object"], cause["affects"]) == (1, "HTTPRoute shop/wiki", [WIKI])
    assert scenarios["no-urgent-alert"]["verdict"] == "unsupported"


@pytest.mark.parametrize(("content", "why"), [(None, "No such file"), ("a key", "no certificate")])
def test_unusable_ca_file_is_refused(check, tmp_path, content, why):
    if content:
        (tmp_path / "ca.pem").write_text(content)
    status, said = check("--ca-file=ca.pem")
    assert status == 4
    assert why in said


def test_only_installed_routing_kinds_are_reported_as_forbidden(site):
    server = site[0]
    assert [
        item["kind"] for item in routes.list_routing_objects(Api(server.kubeconfig, LocalVantage("here")))
    ] == [
        "Gateway",
        "HTTPRoute",
    ]
    let_read(server, "alice", ["ingresses", "ingressclasses"])
    found = routes.read_routing(Api(server.kubeconfig_of("alice"), LocalVantage("here")))
    assert (found.items, sorted(found.forbidden)) == ((), ["Gateway", "HTTPRoute"])
