"""Every request to Harbor."""

from types import SimpleNamespace

from clusterspec.applications import harbor
from clusterspec.applications.harbor import api, audit, pages
from clusterspec.probes.browser.outcomes import Greeted
from clusterspec.probes.browser.site import Held, Site
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import Walker
from clusterspec.probes.strangers.visitor import Visitor
from clusterspec.probes.workloads import registry
from clusterspec.resources import images
from clusterspec.resources.run import Run
from tests.described.traffic import ACCESS, ADMINISTRATION, HERE, HOST, ORIGIN
from tests.recorded import Answer, answers

MARK = r"/api/v2\.0|/c/oidc/"
MODULES = {
    api: (),
    audit: (),
    harbor: (),
    pages: (),
    # These are for the lab's kind of registry, but for the reference that `make` returns.
    images: ("tags =", "manifests =", "if (found :=", 'return f"{self._host}/'),
    registry: ('return _names(get(f"{endpoint',),
}
RECORDED = answers("harbor")
_DONE = {"POST": 201, "PUT": 201, "DELETE": 200}


def _answer(asked):
    if asked.path.endswith("/uploads/"):
        return Answer(status=202, headers={"Location": f"{asked.path}1?_state=a"})
    if asked.method != "GET":
        return Answer(status=_DONE[asked.method])
    if asked.path.startswith("/c/oidc/"):
        return Answer(status=302, headers={"Location": "https://auth.example/?client_id=harbor"})
    if asked.path.endswith("/repositories"):
        return RECORDED["/api/v2.0/projects/quay-proxy/repositories?page=2&page_size=100"]
    if "ProjectID" in asked.query.get("q", ""):
        return RECORDED[f"administrator: {asked.path}?q={asked.query['q']}"]
    return (
        Answer()
        if asked.path == "/"
        else RECORDED.get(asked.path) or RECORDED[f"administrator: {asked.path}"]
    )


def _to_a_visitor(asked):
    key = f"open: {asked.url.removeprefix(ORIGIN)} {asked.headers.get('Authorization', '')}".strip()
    return RECORDED.get(key, RECORDED["/api/v2.0/users/current, without a session"])


def talk(wire):
    wire.answer, walker, sign_in = _answer, Walker(HERE, None), harbor.APPLICATION.sign_in
    assert api.begin(walker, SimpleNamespace(login_start=ORIGIN + sign_in.start)).client_id == "harbor"
    assert api.finish(walker, f"{ORIGIN}{sign_in.back}?code=a&state=b") == SignedIn("anna")
    assert api.account(HERE, HOST, "anna", ACCESS, None).administrator
    api.remove(ADMINISTRATION, "anna")
    assert [each.query for each in wire.requests[-2:]] == [{"q": "username=anna"}, {}]
    assert "Harbor project library" in audit.settings(ADMINISTRATION)
    assert len(list(audit.ends(ADMINISTRATION))) == 2

    page, site = wire.page(), Site(ORIGIN + sign_in.start)
    assert pages.begin(page, site) is page
    assert pages.landed(page, site) == Greeted("anna", "a@example.org")
    assert (pages.is_administrator(page, site), pages.accepts(page, site, Held())) == (True, True)
    pages.sign_out(page, site)

    assert registry.images(HERE, f"{ORIGIN}/v2/quay-proxy") == {"prometheus/busybox"}
    pushed = images.Images(Run("1-ours", is_over=lambda _nonce: True), HERE, ORIGIN, None, lambda: ACCESS)
    pushed.make(0, "amd64")
    pushed.remove()
    assert list(pushed.sweep()) == []

    wire.answer = _to_a_visitor
    assert len(list(audit.open_to(Visitor("it", HOST, HERE)))) == 3
