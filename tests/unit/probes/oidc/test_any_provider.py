"""Logins, providers and forgeries of which nothing is known, on stand-ins that answer over TLS."""

from base64 import b64encode
from collections.abc import Callable, Iterator, Mapping
from urllib.parse import quote

import pytest

from clusterspec.probes.oidc import authorization, forgeries, issuers
from clusterspec.probes.oidc.entrances import Stranger
from clusterspec.probes.oidc.forgeries import COOKIE, HEADER, TOKEN
from clusterspec.probes.outcomes import CannotObserve
from tests.unit.probes import logins
from tests.unit.probes.logins import (
    APP,
    CALLBACK,
    FORM,
    FRONT,
    ISSUER,
    KEY,
    OTHER,
    PORTAL,
    PROVIDER,
    Handler,
    Web,
    document,
    key_set,
    page,
    query,
    redirect,
    request,
)
from tests.unit.probes.sites import Asked, Said, Sites, sites

Answers = Mapping[str, Said | Handler]
Visit = Callable[[Answers], Stranger]
ENDPOINT, DOCUMENT = f"{ISSUER}/protocol/auth", f"{ISSUER}/.well-known/openid-configuration"
SHELL = page('<div id="root"></div><script src="/app.js"></script>')
BUTTON = '<form action="/oauth2/start"><input type="hidden" name="rd" value="/"><button>Sign in with X</button></form>'
TO_PROVIDER = redirect(request())


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Sites]:
    with sites(tmp_path_factory.mktemp("sites"), logins.HOSTS, Web()) as found:
        yield found


@pytest.fixture
def visit(served: Sites) -> Visit:
    def changed(answers: Answers) -> Stranger:
        served.answer = Web({**logins.healthy(), **answers})
        served.asked.clear()
        return Stranger(served, served.roots, frozenset({APP, PROVIDER, PORTAL}))

    return changed


LEADING: Mapping[str, Answers] = {
    "a redirect": {},
    "an outpost at the same host": {
        FRONT: redirect("/outpost/start?rd=%2F"),
        f"{FRONT}outpost/start": TO_PROVIDER,
    },
    "the button of a proxy": {FRONT: page(BUTTON, 403), f"{FRONT}oauth2/start": TO_PROVIDER},
    "a proxy at another host, with a button": {
        FRONT: redirect(f"https://{PORTAL}/x?rd={quote(FRONT, safe='')}"),
        f"https://{PORTAL}/x": page(BUTTON),
        f"https://{PORTAL}/oauth2/start": TO_PROVIDER,
    },
    "two links in another language": {
        FRONT: page('<a href="/user/sign_up">Registrieren</a><a href="/user/login">Anmelden</a>'),
        f"{FRONT}user/login": page(f'{FORM}<a href="/user/oauth2/id"><img> Anmelden mit id</a>'),
        f"{FRONT}user/oauth2/id": TO_PROVIDER,
    },
    "a link to the provider itself": {FRONT: page(f'<a href="{request()}">Log in</a>')},
    "a refresh": {FRONT: page(f'<meta http-equiv="refresh" content="0; url={request()}">', 401)},
    "only for a browser": {
        FRONT: lambda asked: TO_PROVIDER if "text/html" in asked.headers["Accept"] else Said(status=401)
    },
}


@pytest.mark.parametrize("answers", LEADING.values(), ids=LEADING)
def test_login_redirects_are_followed_to_the_oidc_provider(
    visit: Visit, served: Sites, answers: Answers
) -> None:
    entrance = visit(answers).entrance(FRONT)
    assert str(entrance) == f"{FRONT} leads to {ENDPOINT} as the client 'app'"
    assert "s3cr3t" not in repr(entrance)
    assert {asked.method for asked in served.asked} == {"GET"}


@pytest.mark.parametrize("back", [f"rd={quote(FRONT, safe='')}", f"url={b64encode(FRONT.encode()).decode()}"])
def test_a_login_portal_is_detected_without_an_authorization_request(visit: Visit, back: str) -> None:
    entrance = visit({FRONT: redirect(f"https://{PORTAL}/?{back}"), f"https://{PORTAL}/": SHELL}).entrance(
        FRONT
    )
    assert (entrance.provider, entrance.request) == (PORTAL, None)


WITHOUT: Mapping[str, tuple[Answers, bool]] = {
    "a public page": ({FRONT: page('<a href="/about">About</a><script></script>')}, False),
    "a former name": ({FRONT: redirect(f"https://{PORTAL}/"), f"https://{PORTAL}/": TO_PROVIDER}, False),
    "a link to the login of another website": (
        {
            FRONT: page(f'<a href="https://{PORTAL}/login">Sign in</a>'),
            f"https://{PORTAL}/login": TO_PROVIDER,
        },
        False,
    ),
    "a login of its own": ({FRONT: page(FORM.replace("Go", "Sign in"))}, False),
    "a link that is no URL": ({FRONT: page('<a href="https://[/login">Sign in</a>')}, True),
    "a redirect that is no URL": ({FRONT: redirect("https://[/login")}, False),
    "a page that a script draws": ({FRONT: SHELL}, True),
    "a button that posts": ({FRONT: page(BUTTON.replace("<form", '<form method="post"'))}, True),
}


@pytest.mark.parametrize(("answers", "needs_browser"), WITHOUT.values(), ids=WITHOUT)
def test_a_site_without_a_provider_has_no_login_and_no_other_host_is_contacted(
    visit: Visit, served: Sites, answers: Answers, *, needs_browser: bool
) -> None:
    entrance = visit(answers).entrance(FRONT)
    assert (entrance.login, entrance.needs_browser) == ("", needs_browser)
    assert {asked.headers["Host"] for asked in served.asked} == {APP}


def test_a_login_portal_in_a_foreign_domain_is_not_contacted(visit: Visit, served: Sites) -> None:
    stranger = visit({FRONT: redirect(f"https://{OTHER}/access/login/{APP}")})
    assert stranger.entrance(FRONT).provider == OTHER
    assert [asked.url for asked in served.asked] == [FRONT]
    assert [stranger.may_ask(host) for host in ("di.example.org", OTHER, "example.org")] == [
        True,
        False,
        False,
    ]


def test_a_login_link_that_ends_in_a_server_error_is_an_outage(visit: Visit) -> None:
    login = {FRONT: page('<a href="/login">Sign in</a>'), f"{FRONT}login": page(BUTTON)}
    entrance = visit({**login, f"{FRONT}oauth2/start": page("oops", 500)}).entrance(FRONT)
    assert (
        str(entrance)
        == f"the login that {FRONT} offers ends with HTTP 500 from {FRONT}oauth2/start: 'A page'"
    )
    assert entrance.outage is not None


REPLIES: Mapping[str, tuple[Answers, bool, bool]] = {
    "a form": ({}, False, False),
    "a form with a challenge of Kerberos": ({ENDPOINT: page(FORM, 401)}, False, False),
    "on to another provider": ({ENDPOINT: redirect(request(f"https://{OTHER}/authorize"))}, False, False),
    "an error page": ({ENDPOINT: page("Client not found", 400)}, True, False),
    "an error for the client": ({ENDPOINT: redirect(f"{CALLBACK}?error=invalid_scope")}, True, False),
    "an error that its script shows": (
        {ENDPOINT: redirect("/done?error=invalid_client"), f"https://{PROVIDER}/done": SHELL},
        True,
        False,
    ),
    "no pod": ({ENDPOINT: page("", 503)}, False, True),
    "a loop": ({ENDPOINT: TO_PROVIDER}, False, True),
}


@pytest.mark.parametrize(("answers", "refuses", "is_outage"), REPLIES.values(), ids=REPLIES)
def test_an_authorization_response_is_classified_as_refusal_or_outage(
    visit: Visit, answers: Answers, *, refuses: bool, is_outage: bool
) -> None:
    reply = authorization.follow_authorization(visit(answers), request())
    assert (reply.refuses, reply.is_outage) == (refuses, is_outage)


def provider(accepts: Callable[[str], bool], refusal: Said, *, knows_prompt: bool) -> Answers:
    def answer(asked: Asked) -> Said:
        sent = query(asked)
        if not accepts(sent["redirect_uri"]):
            return refusal
        silent = knows_prompt and sent.get("prompt") == "none"
        return redirect(f"{sent['redirect_uri']}?error=login_required") if silent else page(FORM)

    return {ENDPOINT: answer, f"https://{PROVIDER}/done": SHELL}


@pytest.mark.parametrize("knows_prompt", [True, False])
@pytest.mark.parametrize("refusal", [page("no", 400), page("no"), page("no", 500), redirect("/done?error=x")])
def test_a_provider_that_rejects_foreign_redirect_uris_is_recognized(
    visit: Visit, refusal: Said, *, knows_prompt: bool
) -> None:
    stranger = visit(provider(CALLBACK.__eq__, refusal, knows_prompt=knows_prompt))
    found = authorization.try_foreign_redirects(stranger, request())
    assert str(found) == f"for the client 'app', {PROVIDER} refuses all foreign redirect URIs"


@pytest.mark.parametrize(
    ("prefix", "host"),
    [("", "clusterspec-foreign.invalid"), (f"https://{APP}", f"{APP}.clusterspec-foreign.invalid")],
)
def test_a_provider_that_accepts_a_foreign_redirect_uri_is_detected(
    visit: Visit, served: Sites, prefix: str, host: str
) -> None:
    stranger = visit(provider(lambda uri: uri.startswith(prefix), page("no", 400), knows_prompt=True))
    assert (
        authorization.try_foreign_redirects(stranger, request()).accepted == f"https://{host}/oauth2/callback"
    )
    assert query(served.asked[0])["redirect_uri"] == CALLBACK
    assert {asked.headers["Host"] for asked in served.asked} == {PROVIDER}


@pytest.mark.parametrize("always", [SHELL, page(FORM)])
def test_redirect_uri_check_is_undecided_if_the_provider_validates_after_login(
    visit: Visit, always: Said
) -> None:
    found = authorization.try_foreign_redirects(visit({ENDPOINT: always}), request())
    assert (found.accepted, found.undecided) == ("", "checks a redirect URI only after a login, if at all")


@pytest.mark.parametrize(("prefix", "is_open"), [(CALLBACK, False), ("", True)])
def test_redirect_uri_check_uses_a_session_if_the_provider_validates_after_login(
    visit: Visit, prefix: str, *, is_open: bool
) -> None:
    def late(asked: Asked) -> Said:
        uri = query(asked)["redirect_uri"]
        return (
            redirect(f"{uri}?code=c") if logins.has_session(asked) and uri.startswith(prefix) else page(FORM)
        )

    found = authorization.try_foreign_redirects(
        visit({ENDPOINT: late}), request(), {"Cookie": logins.SESSION}
    )
    assert (found.undecided, [finding.reason for finding in found.findings]) == (
        "",
        ["RedirectUriOpen"] * is_open,
    )


@pytest.mark.parametrize("status", [400, 429, 500, 503])
def test_redirect_uri_check_is_unknown_if_the_registered_uri_also_fails(visit: Visit, status: int) -> None:
    with pytest.raises(CannotObserve):
        authorization.try_foreign_redirects(visit({ENDPOINT: page("no", status)}), request())


@pytest.mark.parametrize(
    ("endpoint", "issuer", "client"),
    [
        ("/realms/a/protocol/openid-connect/auth", "/realms/a", "app"),
        ("/api/oidc/authorization", "", "app"),
        ("/dex/auth", "/dex", "app"),
        ("/ui/oauth2", "/oauth2/openid/wiki", "wiki"),
        ("/application/o/authorize/", "/application/o/wiki/", "wiki"),
        ("/application/o/authorize/", "/application/o/app/", "Zu8kQ2"),
    ],
)
def test_discovery_document_is_located_from_the_authorization_request(
    visit: Visit, endpoint: str, issuer: str, client: str
) -> None:
    endpoint, issuer = f"https://{PROVIDER}{endpoint}", f"https://{PROVIDER}{issuer}"
    stranger = visit(
        {
            FRONT: redirect(request(endpoint, client_id=client)),
            f"https://{PROVIDER}/.well-known/openid-configuration": document("https://another.example"),
            f"{issuer.rstrip('/')}/.well-known/openid-configuration": document(
                issuer, authorization_endpoint=endpoint
            ),
        }
    )
    found = issuers.find_provider(stranger, stranger.entrance(FRONT))
    assert found is not None
    assert (found.issuer, [*issuers.document_findings(found), *issuers.key_findings(found)]) == (issuer, [])


def test_provider_search_returns_none_without_a_document_and_reports_an_outage(visit: Visit) -> None:
    stranger = visit({DOCUMENT: SHELL})
    assert issuers.find_provider(stranger, stranger.entrance(FRONT)) is None
    stranger = visit({DOCUMENT: page("", 503)})
    assert issuers.find_provider(stranger, stranger.entrance(FRONT)).outage.startswith(
        f"{DOCUMENT}: HTTP 503"
    )


KEYS = f"{ISSUER}/keys"
PUBLIC = KEY.as_dict(private=False)
DESCRIBED: Mapping[str, tuple[Answers, list[str]]] = {
    "healthy": ({}, []),
    "a key of an unknown type beside it": ({KEYS: key_set({"kty": "AKP"}, PUBLIC)}, []),
    "only HMAC": (
        {DOCUMENT: document(id_token_signing_alg_values_supported=["HS256"]), KEYS: Said("{}")},
        [],
    ),
    "a page": ({DOCUMENT: SHELL}, ["DiscoveryNotServed"]),
    "no address of keys": ({DOCUMENT: document(jwks_uri=None)}, ["DiscoveryIncomplete"]),
    "another issuer": ({DOCUMENT: document(f"https://{OTHER}")}, ["IssuerDiffers"]),
    "HTTP": (
        {DOCUMENT: document(authorization_endpoint=f"http://{PROVIDER}/a")},
        ["ProviderAddressInternal"],
    ),
    "a Service": (
        {DOCUMENT: document(authorization_endpoint="https://id.ns.svc/a")},
        ["ProviderAddressInternal"],
    ),
    "keys behind the login": ({KEYS: TO_PROVIDER}, ["KeysNotServed"]),
    "no key": ({KEYS: key_set()}, ["KeysNotServed"]),
    "a broken key": ({KEYS: key_set({**PUBLIC, "x": "AAAA"})}, ["KeysNotServed"]),
    "only one to encrypt": ({KEYS: key_set({**PUBLIC, "use": "enc"})}, ["KeysNotServed"]),
    "the private key": ({KEYS: key_set(KEY.as_dict(private=True))}, ["SecretKeyPublished"]),
}


@pytest.mark.parametrize(("answers", "reasons"), DESCRIBED.values(), ids=DESCRIBED)
def test_faults_in_the_discovery_document_and_signing_keys_are_reported(
    visit: Visit, answers: Answers, reasons: list[str]
) -> None:
    found = issuers.fetch_configured_provider(visit(answers), ISSUER)
    findings = [*issuers.document_findings(found), *issuers.key_findings(found)]
    assert [finding.reason for finding in findings] == reasons
    assert KEY.as_dict(private=True)["d"] not in f"{found} {found!r} {findings}"


def believing(header: str, text: str, then: Said, otherwise: Handler = logins.guarded) -> Answers:
    return {FRONT: lambda asked: then if text in asked.headers.get(header, "") else otherwise(asked)}


NOTES = page("<h1>Notes</h1>")
PUBLIC_PAGE = page(f'<a href="{request()}">Sign in</a>')
FORGED: Mapping[str, tuple[Answers, list[str]]] = {
    "a proxy that verifies": ({}, []),
    "any cookie of its name": (believing("Cookie", "gate=", NOTES), [COOKIE]),
    "any token": (believing("Authorization", "Bearer ", NOTES), [TOKEN]),
    "a header": (believing("Remote-User", "anna", NOTES), [HEADER]),
    "a header, and then a dashboard": (
        {
            **believing("X-Forwarded-Email", "anna@", redirect("/home")),
            f"{FRONT}home": believing("X-Forwarded-Email", "anna@", NOTES)[FRONT],
        },
        [HEADER],
    ),
    "a header at an application with a login page": (
        {**believing("X-Webauth-User", "anna", SHELL, lambda _: redirect("/login")), f"{FRONT}login": SHELL},
        [HEADER],
    ),
    "a header at a public page": (
        believing("X-Webauth-User", "anna", page('<a href="/user/logout">Anna</a>'), lambda _: PUBLIC_PAGE),
        [HEADER],
    ),
    "a public page": ({FRONT: PUBLIC_PAGE}, []),
    "a public page that hides its link": (believing("Cookie", "=", NOTES, lambda _: PUBLIC_PAGE), []),
    "a public page about the error": (
        {**believing("Cookie", "gate=", redirect("/sorry")), f"{FRONT}sorry": page("Your session is broken")},
        [],
    ),
    "its own form after a bad cookie": (believing("Cookie", "gate=", page(FORM)), []),
    "a crash at a bad cookie": (believing("Cookie", "gate=", page("", 500)), []),
    "a loop at a bad cookie": (believing("Cookie", "gate=", redirect("/")), []),
}


@pytest.mark.parametrize(("answers", "opening"), FORGED.values(), ids=FORGED)
def test_forged_identity_headers_that_bypass_the_login_are_identified(
    visit: Visit, served: Sites, answers: Answers, opening: list[str]
) -> None:
    stranger = visit(answers)
    entrance = stranger.entrance(FRONT)
    tried = [
        forgeries.try_identity(stranger, FRONT, *forgery)
        for forgery in forgeries.build_forged_headers(entrance, "anna").items()
    ]
    assert forgeries.is_closed(entrance)
    assert [answer.identity for answer in tried if answer.opens] == opening
    assert {asked.headers["Host"] for asked in served.asked} == {APP}


@pytest.mark.parametrize("front", [NOTES, page("", 403), page("", 404), page("", 503)])
def test_a_website_without_a_login_prompt_does_not_count_as_protected(visit: Visit, front: Said) -> None:
    assert not forgeries.is_closed(visit({FRONT: front}).entrance(FRONT))


@pytest.mark.parametrize("status", [429, 502, 503])
def test_a_forged_header_check_is_unknown_on_rate_limit_or_outage(visit: Visit, status: int) -> None:
    stranger = visit(believing("Remote-User", "anna", page("", status)))
    with pytest.raises(CannotObserve):
        forgeries.try_identity(stranger, FRONT, HEADER, {"Remote-User": "anna"})


def test_a_valid_session_cookie_grants_access_and_a_corrupted_one_does_not(visit: Visit) -> None:
    stranger, cookies = visit({}), [tuple(logins.SESSION.split("="))]
    opens = [
        forgeries.try_identity(stranger, FRONT, COOKIE, forgeries.cookie_header(sent)).opens
        for sent in (cookies, forgeries.corrupt_cookies(cookies))
    ]
    assert opens == [True, False]
