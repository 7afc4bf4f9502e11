"""Stand-ins for a website behind a login proxy, and for a provider, with the ways in which real ones differ."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from urllib.parse import parse_qsl, urlencode, urlsplit

from joserfc.jwk import ECKey

from tests.unit.probes.sites import Asked, Said

APP, PROVIDER, PORTAL, OTHER = "app.example.org", "id.example.org", "auth.example.org", "other.example.net"
HOSTS = (APP, PROVIDER, PORTAL, OTHER)
FRONT, CALLBACK, ISSUER = f"https://{APP}/", f"https://{APP}/oauth2/callback", f"https://{PROVIDER}/realm"
SESSION = "gate=0a1b2c3d4e5f6a7b8c9d0e1f2a3b4c5d"
KEY = ECKey.generate_key("P-256")
Handler = Callable[[Asked], Said | None]


def page(body: str, status: int = 200) -> Said:
    return Said(f"<!doctype html><title>A page</title><body>{body}</body>", status)


def redirect(location: str, *cookies: str) -> Said:
    return Said(status=302, location=location, cookies=cookies)


def query(asked: Asked) -> dict[str, str]:
    return dict(parse_qsl(urlsplit(asked.url).query))


def request(endpoint: str = f"{ISSUER}/protocol/auth", **changed: str) -> str:
    sent = {
        "client_id": "app",
        "redirect_uri": CALLBACK,
        "response_type": "code",
        "scope": "openid",
        "state": "s3cr3t",
    }
    return f"{endpoint}?{urlencode(sent | changed)}"


def document(issuer: str = ISSUER, /, **changed: object) -> Said:
    described = {
        "issuer": issuer,
        "authorization_endpoint": f"{ISSUER}/protocol/auth",
        "token_endpoint": f"{ISSUER}/token",
        "jwks_uri": f"{ISSUER}/keys",
        "response_types_supported": ["code"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["ES256"],
    }
    return Said(json.dumps(described | changed))


def key_set(*keys: Mapping[str, object]) -> Said:
    return Said(json.dumps({"keys": keys}))


FIELDS = '<input name="user"><input name="pw" type="password">'
FORM = f'<form method="post" action="/check">{FIELDS}<button>Go</button></form>'


def has_session(asked: Asked) -> bool:
    return SESSION in asked.headers.get("Cookie", "")


def guarded(asked: Asked) -> Said:
    return page("<h1>Notes</h1>") if has_session(asked) else redirect(request(), "gate_csrf=1; Path=/")


def authorize(asked: Asked) -> Said:
    sent = query(asked)
    if sent["redirect_uri"] != CALLBACK:
        return page("Unknown redirect URI", 400)
    return redirect(f"{CALLBACK}?error=login_required") if sent.get("prompt") == "none" else page(FORM)


def healthy() -> dict[str, Said | Handler]:
    return {
        FRONT: guarded,
        CALLBACK: redirect("/", f"{SESSION}; Path=/; HttpOnly"),
        f"{ISSUER}/protocol/auth": authorize,
        f"{ISSUER}/.well-known/openid-configuration": document(),
        f"{ISSUER}/keys": key_set(KEY.as_dict(private=False)),
    }


@dataclass
class Web:
    """Answers by URL, without its query."""

    answers: dict[str, Said | Handler] = field(default_factory=healthy)

    def __call__(self, asked: Asked) -> Said | None:
        found = self.answers.get(asked.url.partition("?")[0])
        return found(asked) if callable(found) else found
