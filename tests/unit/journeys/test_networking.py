"""What the sentences about websites, Services and nodes accept, and what they do not."""

import threading
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.journeys.shared.ingress_answers import is_https_redirect, list_covered_hosts
from clusterspec.journeys.shared.load_balancers import Balanced, ServiceCalls, call_from_pod, parse_responses
from clusterspec.journeys.shared.logins import find_unprotected, is_answer, select_paths
from clusterspec.journeys.shared.websites import ResponseClassifier, Websites
from clusterspec.probes import deadlines
from clusterspec.probes.network.greeting import Greeting
from clusterspec.probes.network.metallb import AddressPool
from clusterspec.probes.nodes import talos
from clusterspec.probes.nodes.node import ClockOffset
from clusterspec.probes.nodes.supervised import ServiceState
from clusterspec.probes.outcomes import NetworkFailure, Refused, Reset, TimedOut, TlsFailed, Unreachable
from clusterspec.probes.vantage import Completed
from clusterspec.probes.web.exposure import Visit
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.steps.decisions.cni_is_infrastructure import CNI
from clusterspec.steps.nodes.kernel import _find_stopped_services, is_inconclusive
from clusterspec.target.inventory import load
from clusterspec.target.inventory.errors import LeftOut
from clusterspec.target.inventory.parts import Paths
from clusterspec.target.inventory.services import Service
from clusterspec.target.inventory.views import Inventory
from tests.recorded import answers

LAB = Inventory.of(load(Path(__file__).parents[3] / "inventories/lab.toml"))
HOSTS = {str(each.host) for each in LAB.services.values() if each.host}
DEFAULT = Response(404, {}, b"default backend - 404")


def published(*without: str, tls: bool = True) -> tuple[Ingress, ...]:
    hosts = sorted(HOSTS - {*without})
    return tuple(Ingress("n", host, (host,), tls={host: "s"} if tls else {}) for host in hosts)


def test_website_without_an_ingress_or_tls_is_reported_as_unpublished() -> None:
    git = "git.test-cluster.agentydragon.com"
    assert Websites.of(published(), LAB).find_unpublished() == {}
    lost = Websites.of(published(git), LAB)
    assert git in lost.hosts
    assert lost.find_unpublished() == {git: "no Ingress"}
    bare = Ingress("gitea", "gitea", (git,))
    assert Websites.of((*published(git), bare), LAB).find_unpublished() == {git: f"no TLS in {bare}"}
    wildcard = Ingress("gitea", "gitea", (git,), tls={f"*.{LAB.cluster.domain}": "s"})
    assert Websites.of((*published(git), wildcard), LAB).find_unpublished() == {}


@pytest.mark.parametrize(
    ("answer", "own"),
    [
        (Response(200, {}, b"shop"), True),
        (Response(302, {"location": "/login"}), True),
        (Response(401), True),
        *((Response(status), False) for status in (403, 404, 429, 500, 503)),
        (DEFAULT, False),
        (TimedOut(), False),
        (Refused(), False),
    ],
    ids=str,
)
def test_error_response_does_not_count_as_the_website(answer: Response | NetworkFailure, own: bool) -> None:  # noqa: FBT001
    assert ResponseClassifier({}, DEFAULT).is_own_response("shop.example", answer) is own


def test_default_page_with_status_200_does_not_count_as_the_website() -> None:
    page = Response(200, {}, b"nothing here")
    assert not ResponseClassifier({}, page).is_own_response(
        "shop.example", Response(200, {}, b"nothing here", 1.0, "1.2.3.4:443")
    )


def test_response_is_recognized_by_the_text_configured_in_the_inventory() -> None:
    answers = ResponseClassifier({"loki.example": "loki"}, DEFAULT)
    assert answers.is_own_response("loki.example", Response(404, {}, b"loki: not found"))
    assert answers.is_own_response(
        "loki.example", Response(302, {"location": "https://sso.example/?to=loki"})
    )
    assert not answers.is_own_response("loki.example", Response(200, {}, b"welcome to nginx"))
    assert not answers.is_own_response("loki.example", Response(502, {}, b"loki"))


@pytest.mark.parametrize("failure", [TimedOut(), Refused(), Unreachable("no route")], ids=str)
def test_unreachable_port_is_distinguished_from_a_rejected_hostname(failure: NetworkFailure) -> None:
    assert list_covered_hosts(failure, ("a.example",)) is None
    assert (
        list_covered_hosts(TlsFailed("unrecognized name"), ("a.example",))
        == list_covered_hosts(Reset(), ("a.example",))
        == ()
    )


@pytest.mark.parametrize(
    ("location", "good"),
    [
        ("https://git.example/", True),
        ("https://git.example:443/a", True),
        ("https://git.example.evil.org/", False),
        ("http://git.example/", False),
        ("/", False),
    ],
)
def test_https_redirect_must_lead_to_the_same_host(location: str, good: bool) -> None:  # noqa: FBT001
    assert is_https_redirect("git.example", Response(308, {"location": location})) is good


@pytest.mark.parametrize(
    ("code", "failure"), [(0, None), (143, TimedOut()), (1, Unreachable("wget: can't connect"))]
)
def test_one_failed_call_among_successful_ones_is_reported(code: int, failure: NetworkFailure | None) -> None:
    said = '{"namespace":"n","pod":"p","node":"w"}\n' * 3
    done = Completed((), code, said, "wget: can't connect\n" if code == 1 else "Terminated\n")
    assert parse_responses(done) == Balanced(frozenset({Greeting("n", "p", "w")}), failure)


def test_a_timeout_reports_the_limit_that_applied(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(deadlines, "scale_timeout", lambda seconds: seconds * 3)
    client = SimpleNamespace(run=lambda *_, **__: Completed((), 143, "", "Terminated"))
    assert str(call_from_pod(client, "echo", 1, {}).failure) == "no answer within 9.0 s"


@pytest.mark.parametrize(
    ("code", "failure"), [(143, TimedOut(3)), (0, None)], ids=["filtered", "no endpoint"]
)
def test_a_pod_that_never_answers_through_its_service_is_called_directly(code, failure) -> None:
    asked = []

    def run(argv, **_limits):
        asked.append(argv[-2])
        if argv[-2] == "http://echo/":
            return Completed((), 0, '{"namespace":"n","pod":"a","node":"a"}\n', "")
        return Completed((), code, "" if code else '{"namespace":"n","pod":"b","node":"b"}\n', "")

    pods = {
        name: SimpleNamespace(namespace="n", name=name, ip=f"10.244.{i}.2") for i, name in enumerate("ab")
    }
    found = call_from_pod(SimpleNamespace(run=run), "echo", 16, pods)
    assert found == Balanced(frozenset({Greeting("n", "a", "a")}), failure)
    assert asked == ["http://echo/", "http://10.244.1.2:8080/"]


def test_all_nodes_call_a_service_at_the_same_time() -> None:
    together = threading.Barrier(3, timeout=30)

    def run(_argv, **_limits):
        together.wait()
        return Completed((), 0, '{"namespace":"n","pod":"a","node":"a"}\n', "")

    calls = ServiceCalls(dict.fromkeys("abc", SimpleNamespace(run=run)), "echo")
    assert calls.answers(1) == dict.fromkeys("abc", Balanced(frozenset({Greeting("n", "a", "a")})))


def test_address_ranges_compare_equal_regardless_of_notation() -> None:
    def ranges(*written: str) -> object:
        return AddressPool("p", written).ranges

    assert ranges("10.0.3.2-10.0.3.2") == ranges("10.0.3.2/32")
    assert ranges("10.0.3.4-10.0.3.7", "10.0.3.8/29") == ranges("10.0.3.4-10.0.3.15")
    assert ranges("10.0.3.4-10.0.3.7") != ranges("10.0.3.4-10.0.3.8")
    assert ranges("fd00::/120", "10.0.3.4/32") == ranges("10.0.3.4/32", "fd00::/120")


def test_talos_check_looks_at_the_cri_service_and_not_system_containerd() -> None:
    services = talos.parse(answers("talos")["services"].text, datetime.now(UTC))
    assert {one.name for one in services if one.state is ServiceState.RUNNING} >= {"containerd"}
    # There cri is unhealthy, and the kubelet has failed.
    assert _find_stopped_services(services, "talos") == {"cri", "kubelet"}


@pytest.mark.parametrize(
    ("offset", "uncertainty", "open_"), [(0.1, 0.2, False), (0.5, 0.8, True), (1.5, 0.8, True), (5, 2, False)]
)
def test_uncertain_clock_offset_is_inconclusive(offset: float, uncertainty: float, open_: bool) -> None:  # noqa: FBT001
    assert is_inconclusive(ClockOffset(-offset, uncertainty), 1) is open_


def test_cni_name_pattern_excludes_objects_that_only_mention_a_cni() -> None:
    own = (
        "cilium",
        "cilium-operator",
        "cilium-config",
        "kube-flannel-ds",
        "system:cni:flannel",
        "calico-node",
    )
    others = ("cilium-dashboard", "allow-flannel", "grafana-cilium")
    assert [name for name in (*own, *others) if CNI.fullmatch(name)] == list(own)


SHOP = Paths({"/": False, "/members": True, "/members/hooks/push": False})


@pytest.mark.parametrize(
    ("path", "login"),
    [
        ("/", False),
        ("/membership", False),
        ("/members", True),
        ("/members/", True),
        ("/members/hooks/push/1", False),
    ],
)
def test_longest_configured_path_decides_whether_login_is_required(path: str, login: bool) -> None:  # noqa: FBT001
    assert SHOP.need_login(path) is login


def test_paths_that_only_an_ingress_has_are_requested_too() -> None:
    found = (Ingress("n", "a", ("a.example",), paths=("a.example/members/api(/|$)(.*)", "b.example/b")),)
    assert select_paths("a.example", SHOP, found) == (
        "/",
        "/members",
        "/members/api",
        "/members/hooks/no-such-path",
        "/members/hooks/push",
        "/members/no-such-path",
        "/no-such-path",
    )


def _unprotected(planned: Paths, **served: int) -> list[str]:
    """Return the paths that lack a login, if these are served with a status, and the others ask for a login."""
    statuses = dict.fromkeys(select_paths("a.example", planned, ()), 0) | {
        f"/{path.replace('__', '/').replace('_', '-')}": status for path, status in served.items()
    }
    visits = {
        path: Visit("a.example", path, status or 401, "" if status else "a rejection")
        for path, status in statuses.items()
    }
    return [one.path for one in find_unprotected({"a.example": planned}, {"a.example": visits})]


def test_path_that_lacks_its_required_login_is_detected() -> None:
    assert _unprotected(SHOP, members__hooks__push=200) == []
    assert _unprotected(SHOP, members=200, members__no_such_path=404) == ["/members"]
    assert _unprotected(SHOP, members__hooks__no_such_path=404) == ["/members/hooks/no-such-path"]
    assert _unprotected(SHOP, members__no_such_path=404, members__hooks__no_such_path=404) == []
    assert _unprotected(SHOP, members=502) == []


def test_server_error_or_timeout_does_not_count_as_a_website_response() -> None:
    found = [Visit("a", "/", 401, "a rejection"), Visit("a", "/", 404), Visit("a", "/", 503), TimedOut()]
    assert [*map(is_answer, found)] == [True, True, False, False]


def test_only_websites_that_need_a_login_are_requested() -> None:
    host = f"test.{LAB.cluster.domain}"
    assert LAB.logins == {host: Paths({"/": False, "/members": True})}
    services = {**LAB.services, "test-app": Service("test-app", host)}
    with pytest.raises(LeftOut, match="needs a login"):
        _ = replace(LAB, services=services).logins
    services["shop"] = Service("shop", f"shop.{LAB.cluster.domain}", public_paths=("/about",))
    assert [*replace(LAB, services=services).logins.values()] == [Paths({"/": True, "/about": False})]


MATRIX, GIT = (f"{name}.{LAB.cluster.domain}" for name in ("matrix", "git"))


def at(host, *paths):
    return Ingress("n", host, (host,), rootless=(host,), paths=tuple(host + path for path in paths))


def test_host_without_a_root_route_is_requested_at_a_routed_path() -> None:
    found = (at(MATRIX, "/_matrix", "/_synapse"), at("api.example", "/v1(/|$)(.*)"), at(GIT, "/api"))
    websites = Websites.of(found, LAB)
    assert [websites.path(host) for host in (MATRIX, "api.example", GIT)] == ["/_matrix", "/v1", "/"]
    own, unrecognized = (
        ResponseClassifier.of(websites, DEFAULT).is_own_response,
        Response(404, {}, b"M_UNRECOGNIZED"),
    )
    assert [own(MATRIX, one) for one in (unrecognized, DEFAULT, Response(503))] == [True, False, False]
    assert not own(GIT, unrecognized)
    assert not ResponseClassifier.of(websites, TimedOut()).is_own_response(MATRIX, DEFAULT)
    rooted = Ingress("n", "element", (MATRIX,), paths=(f"{MATRIX}/",))
    assert Websites.of((*found, rooted), LAB).path(MATRIX) == "/"


def test_404_at_the_configured_path_does_not_count_as_the_website() -> None:
    services = {"matrix": Service("matrix", MATRIX, path="/_matrix/client/versions")}
    websites = Websites.of((at(MATRIX, "/_matrix"),), replace(LAB, services=services))
    assert websites.path(MATRIX) == "/_matrix/client/versions"
    assert not ResponseClassifier.of(websites, DEFAULT).is_own_response(
        MATRIX, Response(404, {}, b"M_UNRECOGNIZED")
    )
