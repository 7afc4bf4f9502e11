"""The table [sign_in], from routes and from stand-ins of a provider that is no known product."""

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest

from clusterspec.cli.discovery.signin import discover_sign_in
from tests.unit.cli.discovery.clusters import known_of
from tests.unit.probes import logins
from tests.unit.probes.logins import (
    APP,
    FRONT,
    ISSUER,
    OTHER,
    PORTAL,
    PROVIDER,
    Web,
    document,
    page,
    redirect,
    request,
)
from tests.unit.probes.sites import sites

Draft = Callable[..., Mapping[str, object]]
WELL_KNOWN = "/.well-known/openid-configuration"
SHELL = page('<script src="/app.js"></script>')


def ingress(host: str, path: str = "/") -> dict:
    rule = {"host": host, "http": {"paths": [{"path": path, "backend": {"service": {"name": "web"}}}]}}
    return {"metadata": {"namespace": "apps", "name": host}, "spec": {"rules": [rule]}}


def deployment(variables: Mapping[str, str]) -> dict:
    environment = [{"name": name, "value": value} for name, value in variables.items()]
    pod = {"spec": {"containers": [{"name": "web", "image": "web:1", "env": environment}]}}
    return {"metadata": {"namespace": "apps", "name": "web"}, "spec": {"template": pod}}


@pytest.fixture
def draft(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Draft]:
    with sites(tmp_path, logins.HOSTS, Web()) as served:
        monkeypatch.setenv("SSL_CERT_FILE", str(served.roots))

        def facts(answers: Mapping, **variables: str) -> Mapping[str, object]:
            served.answer = Web({**logins.healthy(), f"https://{PROVIDER}/": SHELL, **answers})
            routes = (ingress(APP), ingress(PROVIDER), ingress(PORTAL))
            known = known_of({"Ingress": routes, "Deployment": (deployment(variables),)})
            found = {fact.key: fact.value for fact in discover_sign_in(known, served)}
            assert OTHER not in {asked.headers["Host"] for asked in served.asked}
            return found

        yield facts


def test_issuer_is_drafted_from_the_login_redirect(draft: Draft) -> None:
    assert draft({}) == {"sign_in.issuer": ISSUER, "sign_in.websites": [FRONT]}


def test_auth_proxy_host_is_not_drafted_as_a_website(draft: Draft) -> None:
    central = redirect(request(redirect_uri=f"https://{PORTAL}/oauth2/callback"))
    assert draft({FRONT: central, f"https://{PORTAL}/": central})["sign_in.websites"] == [FRONT]


def test_login_portal_is_drafted_as_provider_without_an_issuer(draft: Draft) -> None:
    found = draft({FRONT: redirect(f"https://{PORTAL}/?rd={FRONT}"), f"https://{PORTAL}/": SHELL})
    assert found == {"sign_in.provider": PORTAL, "sign_in.websites": [FRONT]}


def test_third_party_provider_is_not_drafted(draft: Draft) -> None:
    assert draft({FRONT: redirect(request(f"https://{OTHER}/authorize"))}, OIDC_URL=f"https://{OTHER}") == {}


def test_issuer_of_a_javascript_login_is_drafted_from_a_workload_setting(draft: Draft) -> None:
    assert draft({FRONT: SHELL}, OAUTH_TOKEN_URL=f"{ISSUER}/token") == {"sign_in.issuer": ISSUER}


def test_only_host_with_an_oidc_discovery_document_is_drafted_as_issuer(draft: Draft) -> None:
    one = {FRONT: SHELL, f"https://{PROVIDER}{WELL_KNOWN}": document(f"https://{PROVIDER}")}
    assert draft(one) == {"sign_in.issuer": f"https://{PROVIDER}"}
    assert draft({**one, f"https://{APP}{WELL_KNOWN}": document(f"https://{APP}")}) == {}
