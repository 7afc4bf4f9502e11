"""The features that `init` drafts for the responses of a server on loopback."""

from contextlib import ExitStack
from dataclasses import replace

import pytest
from gherkin.parser import Parser

from clusterspec.check.health.ingress.hosts import find_hosts_in_objects
from clusterspec.cli.discovery.feature_drafts import draft_features
from clusterspec.cli.discovery.published_apps import AppVisitor, PublishedApp, Visit
from clusterspec.cli.discovery.workloads import Workload
from clusterspec.core import paths, suites
from tests.unit.check.websites.world import WIKI, World, always
from tests.unit.probes.servers import Authority

URL, PROVIDER = f"https://{WIKI}/", "id.example.org"
NGINX = "nginx.ingress.kubernetes.io"
CONTAINER = {"readinessProbe": {"httpGet": {"path": "/ready"}}}
WORKLOAD = Workload(
    "Deployment",
    "shop",
    "wiki",
    images=("nginx",),
    body={"spec": {"template": {"spec": {"containers": [CONTAINER]}}}},
)
RUNS, WORKS = 'the Deployment "shop/wiki" is available', f'the host "{WIKI}" works for a visitor'


def build_app(host=WIKI, path="/", annotations=None, *, tls=True):
    backend = {"service": {"name": "wiki", "port": {"number": 80}}}
    rule = {"host": host, "http": {"paths": [{"path": path, "pathType": "Prefix", "backend": backend}]}}
    ingress = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {"namespace": "shop", "name": "wiki", "annotations": annotations or {}},
        "spec": {"rules": [rule], "tls": [{"hosts": [host]}] if tls else []},
    }
    return PublishedApp(tuple(find_hosts_in_objects([ingress]).values()), (WORKLOAD,))


@pytest.fixture
def draft(tmp_path):
    def draft_with(respond, *apps, port=443):
        with ExitStack() as stack:
            world = World(Authority.made(tmp_path, "own"), stack)
            world.proxy(respond, WIKI, port)
            visitor = AppVisitor(world.workstation, world.authority.file, frozenset({WIKI, PROVIDER}))
            return draft_features(
                apps or [build_app()], visitor, suites.Suite(tmp_path), {"extra.wiki.url": URL}
            )

    (tmp_path / "features/apps").mkdir(parents=True)
    return draft_with


def list_steps(drafts):
    (text,) = drafts.files.values()
    return [
        step["text"]
        for child in Parser().parse(text)["feature"]["children"]
        for step in child["scenario"]["steps"]
    ]


@pytest.mark.parametrize(
    ("respond", "steps", "note"),
    [
        (always(200, b'<title>(3) Wiki: "1.2" {unique}\n@x</title>'), [f'"{URL}" answers with "Wiki"'], ""),
        (always(200, b"<title>Welcome to nginx!</title>"), [f'"{URL}" answers'], ""),
        (always(401), [f'"{URL}" requires a login'], ""),
        (
            always(
                302, Location=f"https://{PROVIDER}/auth?client_id=a&response_type=code&redirect_uri={URL}"
            ),
            [f'"{URL}" requires a login at "{PROVIDER}"'],
            "",
        ),
        (always(502), [WORKS], "HTTP 502"),
        (always(302, Location="/"), [WORKS], "a redirect loop"),
        (always(302, Location="http://localhost:3000/"), [], "HTTP 302"),
        (always(403), [], "HTTP 403"),
        (always(404), [], "HTTP 404"),
        (
            lambda request: (200 if request.path == "/ready" else 404, {}, b""),
            [f'"{URL}ready" answers'],
            "HTTP 404",
        ),
    ],
)
def test_only_a_working_response_is_drafted_as_a_step(draft, respond, steps, note):
    drafts = draft(respond)
    assert list_steps(drafts) == [RUNS, *steps]
    assert [note in line for line in drafts.notes] == [True] * bool(note)


def test_page_that_lacks_its_configured_login_gets_a_note_instead_of_a_step(draft):
    drafts = draft(
        always(200), build_app(annotations={f"{NGINX}/auth-type": "basic", f"{NGINX}/auth-secret": "a"})
    )
    assert list_steps(drafts) == [RUNS]
    assert "without the login" in drafts.notes[0]


def test_a_configured_redirect_is_drafted_as_a_redirect_step(draft):
    target = f"https://{PROVIDER}/"
    drafts = draft(
        always(301, Location=target), build_app(annotations={f"{NGINX}/permanent-redirect": target})
    )
    assert list_steps(drafts) == [RUNS, f'"{URL}" redirects to "{target}"']


def test_plain_http_is_only_expected_of_a_host_without_tls(draft):
    assert list_steps(draft(always(200), port=80)) == [RUNS]
    assert list_steps(draft(always(200), build_app(tls=False), port=80)) == [
        RUNS,
        f'"http://{WIKI}/" answers',
    ]


def test_text_from_the_cluster_cannot_inject_steps_or_placeholders(draft, monkeypatch):
    drafts = draft(always(200), build_app(path='/a"\n{cluster.name}'))
    assert list_steps(drafts) == [RUNS, f'"{URL}a%22%0A%7Bcluster.name%7D" answers']
    monkeypatch.setattr(AppVisitor, "visit_app", lambda *_: [Visit(URL, "unclear", "x\nAnd more")])
    assert list_steps(draft(always(200))) == [RUNS]


def test_drafted_file_names_and_ids_do_not_collide_with_existing_ones(draft, tmp_path):
    (tmp_path / "features/apps/wiki.feature").write_text("Feature: Mine")
    (tmp_path / "features/mine.feature").write_text("@id:app-wiki-2-runs", encoding="utf-16")
    hosts = (WIKI, "a.example.org", "a.example.net", "b-c.example.org", "b_c.example.org")
    files = draft(always(200), *map(build_app, hosts)).files
    assert [file.stem for file in files] == ["wiki-3", "a-example-org", "a-example-net", "b-c", "b-c-2"]
    assert not any(
        "@id:app-" in file.read_text(encoding="utf-8")
        for file in (paths.ROOT / "features").rglob("*.feature")
    )


@pytest.mark.parametrize(
    ("text", "is_drafted"),
    [
        ('Then "{extra.wiki.url}" answers', False),
        (f"Feature: {WIKI} serves its users", False),
        (f'Then "https://old.{WIKI}" requires a login at "{WIKI}"\n# "{WIKI}"', True),
    ],
)
def test_no_draft_is_written_for_a_host_that_has_a_feature_even_a_disabled_one(
    draft, tmp_path, text, is_drafted
):
    (tmp_path / "features/mine.feature.off").write_text(text)
    assert bool(draft(always(200)).files) is is_drafted


def test_application_scaled_to_zero_gets_no_feature(draft):
    drafts = draft(
        always(503), replace(build_app(), workloads=(replace(WORKLOAD, body={"spec": {"replicas": 0}}),))
    )
    assert (drafts.files, drafts.notes) == ({}, [f"no feature for {WIKI}: its workloads are scaled to 0"])
