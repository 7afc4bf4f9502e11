"""The requests by which images reach Harbor and leave it. The lab has the other kind of registry."""

import json

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.probes.oidc.relying_party import Access
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import http
from clusterspec.target.resources.images import Images, digest
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.secret import Secret
from tests.recorded import answers

ORIGIN = "https://registry.example"
LEFT, LIVING = "clusterspec-00000001-dead-gwx1", "clusterspec-00000001-live-gwx1"


class Harbor:
    def __init__(self):
        self.asked, self.largest = [], 10**9

    def request(self, _vantage, method, url, *, headers, body=None, **_):
        assert url.startswith(f"{ORIGIN}/")
        path = url.removeprefix(ORIGIN)
        if about := answers("harbor").get(path):
            return http.Response(200, body=about.text.encode())
        assert headers["Authorization"].startswith("Basic ")
        self.asked.append((method, path, body))
        if len(body or b"") > self.largest:
            return http.Response(413)
        if path.endswith("/uploads/"):
            return http.Response(202, {"location": f"http://core.internal{path}1?_state=a"})
        if method == "GET":
            projects = [{"name": name} for name in (LEFT, LIVING, "clusterspec-of-the-owner")]
            return http.Response(200, body=json.dumps(projects).encode())
        return http.Response(200 if method == "DELETE" else 201)

    @property
    def deleted(self):
        return [
            path.removeprefix("/api/v2.0/projects/") for method, path, _ in self.asked if method == "DELETE"
        ]


@pytest.fixture
def harbor(monkeypatch):
    made = Harbor()
    monkeypatch.setattr(http, "request", made.request)
    return made


@pytest.fixture
def images():
    run = RunIdentity("1-ours", is_over=lambda nonce: nonce == "dead")
    return Images(
        run, LocalVantage("here"), ORIGIN, None, lambda: Access("admin", Secret("admin", "made up"))
    )


def test_a_test_image_is_pushed_to_a_public_project_that_cleanup_removes(harbor, images):
    reference = images.make(1, "amd64")
    project = json.loads(harbor.asked[0][2])
    name, (*blobs, manifest) = project["project_name"], (one for one in harbor.asked if one[0] == "PUT")
    assert project["metadata"] == {"public": "true"}
    assert reference == f"registry.example/{name}/pushed@{digest(manifest[2])}"
    parts = json.loads(manifest[2])
    for described, (_, path, body) in zip([*parts["layers"], parts["config"]], blobs, strict=True):
        assert (described["digest"], described["size"]) == (digest(body), len(body))
        assert path.endswith(f"?_state=a&digest={digest(body)}")
    images.remove()
    assert harbor.deleted == [f"{name}/repositories/pushed", name]


def test_a_rejected_layer_upload_points_to_the_body_size_limit_and_is_cleaned_up(harbor, images):
    harbor.largest = 1000
    with pytest.raises(Found) as raised:
        images.make(1, "amd64")
    assert "proxy-body-size" in raised.value.findings[0].remediation
    images.remove()
    assert len(harbor.deleted) == 2


def test_only_the_projects_of_ended_runs_are_swept(harbor, images):
    assert list(images.sweep()) == [LEFT]
    assert harbor.deleted == [f"{LEFT}/repositories/pushed", LEFT]


def test_a_lost_upload_points_to_the_replicas_and_not_to_the_size_limit(harbor, images, monkeypatch):
    def request(vantage, method, url, **options):
        if method == "PUT":
            return http.Response(404, body=b'{"errors": [{"code": "BLOB_UPLOAD_INVALID"}]}')
        return harbor.request(vantage, method, url, **options)

    monkeypatch.setattr(http, "request", request)
    with pytest.raises(Found) as raised:
        images.make(1, "amd64")
    assert "replicas, give them the same `http.secret`" in raised.value.findings[0].remediation
