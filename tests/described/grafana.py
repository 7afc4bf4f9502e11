"""Every request to Grafana."""

from clusterspec.probes.observability import grafana as dashboards
from clusterspec.probes.observability import strangers
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.products import grafana
from clusterspec.probes.products.grafana import api, audit, pages
from tests.described.applications import sign_in_and_remove, visit
from tests.described.traffic import ADMINISTRATION, HERE, ORIGIN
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
    strangers: ("QUERY_BY_PRODUCT:", "def list_exposed_addresses"),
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


def talk(wire):
    wire.answer = _answer
    sign_in_and_remove(wire, grafana.APPLICATION)
    assert "Grafana account ci" in audit.settings(ADMINISTRATION)
    assert list(audit.list_token_expiries(ADMINISTRATION))

    server, monitor = Server("it", HERE, ORIGIN), a_grafana(loki_answers=False)
    wire.answer = lambda asked: monitor(asked.path, asked.query, asked.headers, asked.body)
    assert [each.object for each in dashboards.check_data_sources(server)] == ["DataSource Loki"]
    assert not list(
        dashboards.check_dashboards(server, ["Node Exporter / Nodes"], {"worker0": "10.0.2.1"}, 1.8e9)
    )
    entrance = strangers.Entrance("it", ORIGIN, public=True)
    assert list(strangers.find_anonymous_access("grafana", server, [entrance], internet=HERE, lan=HERE))

    visit(wire, grafana.APPLICATION, RECORDED, "/api/admin/stats, without a login")
