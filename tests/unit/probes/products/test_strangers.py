"""What anybody may do is named; the defaults of Kubernetes and of closed applications are not."""

import json
from base64 import b64encode
from dataclasses import replace

import pytest

from clusterspec.check.health.access import grants
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.strangers import providers, visitor
from clusterspec.probes.web.http import Response
from tests.recorded import answers
from tests.unit.probes.listings import item, named, snapshot_of, workload

ANONYMOUS, EVERY = (
    {"kind": "Group", "name": f"system:{each}"} for each in ("unauthenticated", "authenticated")
)


def rule(verb, resource, **more):
    return {"verbs": [verb], "resources": [resource], "apiGroups": [""], **more}


def bound(subject, *rules):
    binding = item(
        "ClusterRoleBinding", "b", "", subjects=[subject], roleRef={"kind": "ClusterRole", "name": "r"}
    )
    return snapshot_of(
        binding, item("ClusterRole", "r", "", rules=rules), *workload(serviceAccountName="wiki")
    )


@pytest.mark.parametrize(
    ("subject", "granted", "reason"),
    [
        (ANONYMOUS, {"verbs": ["get"], "nonResourceURLs": ["/healthz", "/version/"]}, ""),
        (ANONYMOUS, rule("get", "configmaps", resourceNames=["cluster-info"]), ""),
        (ANONYMOUS, {"verbs": ["get"], "nonResourceURLs": ["/metrics"]}, "AnonymousAccess"),
        (ANONYMOUS, rule("list", "pods"), "AnonymousAccess"),
        (EVERY, rule("list", "pods"), ""),
        (EVERY, rule("create", "selfsubjectaccessreviews"), ""),
        (EVERY, rule("create", "services/proxy", resourceNames=["sealed-secrets"]), ""),
        (EVERY, rule("get", "secrets"), "GrantedToEveryAccount"),
        (
            {"kind": "Group", "name": "system:serviceaccounts:shop"},
            rule("create", "pods"),
            "GrantedToEveryAccount",
        ),
        (
            {"kind": "ServiceAccount", "name": "default", "namespace": "shop"},
            rule("*", "*"),
            "GrantedToEveryAccount",
        ),
        ({"kind": "ServiceAccount", "name": "wiki", "namespace": "shop"}, rule("get", "secrets"), ""),
    ],
)
def test_broad_rbac_grants_are_reported_except_for_kubernetes_defaults(subject, granted, reason):
    assert [each.reason for each in grants.find_broad_grants(bound(subject, granted))] == [reason] * bool(
        reason
    )


def test_a_pod_with_cluster_admin_permissions_is_reported_unless_exempt():
    account = {"kind": "ServiceAccount", "name": "wiki", "namespace": "shop"}
    assert named(grants.find_cluster_admin_pods(bound(account, rule("*", "*")), ())) == [
        "ClusterRoleBinding b: PodAdministersCluster"
    ]
    assert not named(grants.find_cluster_admin_pods(bound(account, rule("*", "*")), {"shop"}))
    assert not named(grants.find_cluster_admin_pods(bound(account, rule("list", "*")), ()))


@pytest.fixture
def site(monkeypatch, here):
    """``site(pages)``: a visitor at a website with these answers, by path and any Basic credential; else 401."""

    def with_pages(pages):
        def request(_vantage, _method, url, headers, **_how):
            asked = f"{url.removeprefix('https://site.example')} {headers.get('Authorization', '')}".strip()
            status, body = pages.get(asked, (401, "{}"))
            return Response(status, {}, (body if isinstance(body, str) else json.dumps(body)).encode())

        monkeypatch.setattr(visitor.http, "request", request)
        return visitor.Visitor("Application a", "site.example", here)

    return with_pages


def recorded(product):
    found = answers(product).items()
    return {
        to.removeprefix("open: "): (each.status, each.text) for to, each in found if to.startswith("open: ")
    }


@pytest.mark.parametrize("name", ["grafana", "harbor"])
def test_open_sign_up_anonymous_read_and_default_password_are_reported(site, name):
    found = APPLICATIONS[name].open_to(site(recorded(name)))
    assert [each.reason for each in found] == ["SignUpOpen", "AnonymousRead", "DefaultPassword"]


@pytest.mark.parametrize("name", APPLICATIONS)
def test_a_locked_down_application_has_no_finding_and_an_unavailable_one_is_unknown(site, name):
    assert list(APPLICATIONS[name].open_to(site({}))) == []

    class Down(dict):
        def get(self, *_):
            return 503, "no server"

    with pytest.raises(CannotObserve):
        list(APPLICATIONS[name].open_to(site(Down())))


@pytest.mark.parametrize("other", ["null", '"text"', "{}"])
@pytest.mark.parametrize(
    ("name", "path"),
    [
        ("gitea", "/api/v1/repos/search?limit=5"),
        ("grafana", "/api/search?limit=1"),
        ("harbor", "/api/v2.0/systeminfo"),
        ("harbor", "/api/v2.0/projects?page_size=100"),
        ("matrix", "/_matrix/client/v3/publicRooms?limit=1"),
    ],
)
def test_a_response_of_the_wrong_shape_is_unknown_and_a_login_page_is_not_a_finding(site, name, path, other):
    with pytest.raises(CannotObserve, match="is expected"):
        list(APPLICATIONS[name].open_to(site({path: (200, other)})))
    assert list(APPLICATIONS[name].open_to(site({path: (200, "<title>Sign in</title>")}))) == []


def test_malformed_matrix_registration_stages_are_unknown(site):
    with pytest.raises(CannotObserve, match="stages"):
        list(APPLICATIONS["matrix"].open_to(site({"/_matrix/client/v3/register": (401, {"flows": [{}]})})))


@pytest.mark.parametrize(("stage", "count"), [("m.login.dummy", 1), ("m.login.registration_token", 0)])
def test_matrix_registration_is_reported_unless_it_requires_a_token(site, stage, count):
    guest = site({"/_matrix/client/v3/register": (401, {"flows": [{"stages": [stage]}]})})
    assert len(list(APPLICATIONS["matrix"].open_to(guest))) == count


def test_open_authentik_enrollment_and_setup_flows_are_reported(site):
    found = list(providers.check_authentik(site(recorded("authentik")), ["default-source-enrollment"]))
    assert [each.reason for each in found] == ["SignUpOpen", "SetupOpen"]
    assert "default-enrollment-flow" in found[0].message


@pytest.mark.parametrize(
    ("pages", "reasons"),
    [
        ({"/setup": (200, "")}, ["SetupOpen"]),
        ({"/setup": (503, "")}, []),
        ({"/setup": (404, "")}, []),
        ({"/setup": (200, ""), "/clusterspec-no-such-page": (200, "")}, []),
    ],
)
def test_open_authentik_setup_is_detected_by_its_page_if_the_flow_denies_access(site, pages, reasons):
    denied = {"/api/v3/flows/executor/initial-setup/?query=": (200, {"component": "ak-stage-access-denied"})}
    assert [finding.reason for finding in providers.check_authentik(site(denied | pages), [])] == reasons


def test_gitea_default_password_is_found_even_if_the_known_credential_is_a_token(site):
    token = "0123456789" * 4
    logins = (b64encode(f"gitea_admin:{secret}".encode()).decode() for secret in (token, "r8sA8CPHD9!bt6d"))
    guest = site({f"/api/v1/user Basic {login}": (200, {}) for login in logins})
    found = APPLICATIONS["gitea"].open_to(replace(guest, password_of=lambda _account: token))
    assert [finding.reason for finding in found] == ["DefaultPassword"]


def test_a_catch_all_html_page_is_not_reported_as_an_exposed_file(site):
    pages = {"/.env": (200, "<html>"), "/.git/HEAD": (200, "<html>"), "/metrics": (200, "# HELP up\n")}
    assert [each.message for each in visitor.find_exposed_internals(site(pages))] == [
        "a visitor without an account may read /metrics"
    ]
