"""Every request to Harbor."""

from unittest import mock

from clusterspec.probes.products import harbor
from clusterspec.probes.products.harbor import api, audit, pages
from clusterspec.probes.workloads import registry
from clusterspec.target.resources import images
from clusterspec.target.resources.run import RunIdentity
from clusterspec.verify.regressions import apis
from tests.described.applications import sign_in_and_remove, visit
from tests.described.traffic import ACCESS, ADMINISTRATION, HERE, ORIGIN
from tests.recorded import Answer, answers

MARK = r"/api/v2\.0|/c/oidc/"
MODULES = {
    api: ("def is_onboarding_url",),  # It only recognizes the target of a redirect.
    # These have the paths of many products; `talk` requests those of Harbor.
    apis: ("_OIDC", "_MATRIX_", "_PATHS_BY_IMAGES", "_PROTOCOL_", "_OPTIONAL_", "def _list_paths"),
    audit: (),
    harbor: (),
    pages: (),
    # These are for the lab's kind of registry, but for the reference that `make` returns.
    images: ("tags =", "manifests =", "manifest = self.", "if manifest.status", 'return f"{self._host}/'),
    registry: ('return _parse_repositories(get(f"{endpoint',),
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
        if asked.path in {"/", "/v2/", "/api/v2.0/ping"}
        else RECORDED.get(asked.path) or RECORDED[f"administrator: {asked.path}"]
    )


def talk(wire):
    wire.answer = _answer
    sign_in_and_remove(wire, harbor.APPLICATION)
    assert [each.query for each in wire.requests[-2:]] == [{"q": "username=anna"}, {}]
    assert "Harbor project library" in audit.settings(ADMINISTRATION)
    assert len(list(audit.list_robot_expiries(ADMINISTRATION))) == 2

    assert registry.list_repositories(HERE, f"{ORIGIN}/v2/quay-proxy") == {"prometheus/busybox"}
    pushed = images.Images(
        RunIdentity("1-ours", is_over=lambda _nonce: True), HERE, ORIGIN, None, lambda: ACCESS
    )
    # A recorded response is text, so the layer is not compressed.
    with mock.patch.object(images.gzip, "compress", return_value=b"layer"):
        reference = pushed.make(0, "amd64")
    uploads = {
        images.digest(request.body): Answer(request.body.decode())
        for request in wire.requests
        if request.method == "PUT" and request.path.startswith("/v2/")
    }
    wire.answer = lambda request: uploads.get(request.path.rpartition("/")[2]) or _answer(request)
    assert pushed.has_image(reference)
    pushed.remove()
    assert list(pushed.sweep()) == []

    for path in apis._PATHS_BY_IMAGES["harbor-core", "nginx-photon"]:
        assert wire.request(HERE, "GET", f"{ORIGIN}{path}").status == 200

    visit(wire, harbor.APPLICATION, RECORDED, "/api/v2.0/users/current, without a session")
