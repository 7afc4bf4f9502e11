"""Every request to Grafana."""

from types import SimpleNamespace

from clusterspec.applications import grafana
from clusterspec.applications.grafana import api, audit, pages
from clusterspec.probes.browser.outcomes import Greeted
from clusterspec.probes.browser.site import Held, Site
from clusterspec.probes.observability import grafana as dashboards
from clusterspec.probes.observability import strangers
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import Walker
from clusterspec.probes.strangers.visitor import Visitor
from tests.described.traffic import ACCESS, ADMINISTRATION, HERE, HOST, ORIGIN
from tests.recorded import Answer, answers
from tests.unit.probes.monitors import a_grafana

MARK = (
    r"/api/(admin|dashboards|datasources|ds|folders|orgs?|search\?|serviceaccounts|users?)\b|dashboards\(\)\."
)
MODULES = {
    api: (),
    audit: ("yield visitor.may(",),
    dashboards: (),
    grafana: (),
    pages: (),
    strangers: ("QUESTIONS:", "def entrances"),
}
RECORDED = answers("grafana")
_SAME = {"/api/user": "/api/users/7", "/api/user/orgs": "/api/users/7/orgs"}


def _answer(asked):
    if asked.path in {"/login/generic_oauth", "/logout"}:
        away = "/" if asked.query else "https://auth.example/?client_id=grafana"
        return Answer(status=302, headers={"Location": away})
    if asked.method == "DELETE":
        return {"message": "User deleted"}
    path = _SAME.get(asked.path, asked.path)
    return Answer() if path == "/" else RECORDED.get(f"administrator: {path}") or RECORDED[path]


def _to_a_visitor(asked):
    key = f"open: {asked.url.removeprefix(ORIGIN)} {asked.headers.get('Authorization', '')}".strip()
    return RECORDED.get(key, RECORDED["/api/admin/stats, without a login"])


def talk(wire):
    wire.answer, walker, sign_in = _answer, Walker(HERE, None), grafana.APPLICATION.sign_in
    assert api.begin(walker, SimpleNamespace(login_start=ORIGIN + sign_in.start)).client_id == "grafana"
    assert api.finish(walker, f"{ORIGIN}{sign_in.back}?code=a&state=b") == SignedIn("anna")
    assert api.account(HERE, HOST, "anna", ACCESS, None).administrator
    api.remove(ADMINISTRATION, "anna")
    assert "Grafana account ci" in audit.settings(ADMINISTRATION)
    assert list(audit.ends(ADMINISTRATION))

    page, site = wire.page(), Site(ORIGIN + sign_in.start)
    assert pages.begin(page, site) is page
    assert pages.landed(page, site) == Greeted("anna", "a@example.org")
    assert (pages.is_administrator(page, site), pages.accepts(page, site, Held())) == (True, True)
    pages.sign_out(page, site)

    server, monitor = Server("it", HERE, ORIGIN), a_grafana(loki_answers=False)
    wire.answer = lambda asked: monitor(asked.path, asked.query, asked.headers, asked.body)
    assert [each.object for each in dashboards.unhealthy(server)] == ["DataSource Loki"]
    assert not list(
        dashboards.without_data(server, ["Node Exporter / Nodes"], {"worker0": "10.0.2.1"}, 1.8e9)
    )
    entrance = strangers.Entrance("it", ORIGIN, public=True)
    assert list(strangers.open_to_all("grafana", server, [entrance], internet=HERE, lan=HERE))

    wire.answer = _to_a_visitor
    assert len(list(audit.open_to(Visitor("it", HOST, HERE)))) == 3
