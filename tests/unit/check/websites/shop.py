"""A wiki with a login at a provider, behind a proxy that keeps to the paths of its route. All are stand-ins."""

from dataclasses import dataclass
from urllib.parse import parse_qs, urlencode, urlsplit

from tests.unit.check.websites.world import NO_ROUTE, WIKI

AUTH = "auth.example.org"
_PAGE = '<title>Wiki</title><script src="/assets/{}.js"></script>{}'


@dataclass(frozen=True)
class Shop:
    """paths: prefixes, or with "=" exact ones. callback, registered: the redirect URI, as each side has it."""

    paths: tuple = ("/",)
    callback: str = "https://{wiki}/callback"
    registered: str = "https://{wiki}/callback"
    has_login: bool = True
    protected: tuple = ()
    version: int = 1
    answers: tuple = ()

    def __call__(self, request):
        name, _, port = request.headers["Host"].partition(":")
        hosts = {key: f"{host}:{port}" if port else host for key, host in (("wiki", WIKI), ("auth", AUTH))}
        url = urlsplit(request.path)
        if name == AUTH:
            sent = parse_qs(url.query).get("redirect_uri", [""])[0]
            if sent and sent != self.registered.format(**hosts):
                return 400, {}, b"Invalid parameter: redirect_uri"
            return 200, {}, b"<title>Provider</title><input type=password>"
        if not any(
            url.path == path[1:] if path[0] == "=" else url.path.startswith(path) for path in self.paths
        ):
            return NO_ROUTE(request)
        if url.path in self.protected:
            return 401, {"WWW-Authenticate": "Basic"}, b""
        return dict(self.answers).get(url.path) or self._of_wiki(url.path, hosts)

    def _of_wiki(self, path, hosts):
        if path == "/login" and self.has_login:
            query = {
                "client_id": "wiki",
                "response_type": "code",
                "redirect_uri": self.callback.format(**hosts),
            }
            return 302, {"Location": f"https://{hosts['auth']}/authorize?{urlencode(query)}"}, b""
        link = '<a href="/login">Sign in with SSO</a>' if self.has_login else '<a href="/api">API</a>'
        pages = {
            "/": (200, _PAGE.format(self.version, link)),
            f"/assets/{self.version}.js": (200, "let a"),
            "/api": (200, "{}"),
            "/members": (200, "<title>Members</title>"),
            "/callback": (500, "there is no such session"),
        }
        status, body = pages.get(path, (404, "the wiki has no such page"))
        return status, {}, body.encode()
