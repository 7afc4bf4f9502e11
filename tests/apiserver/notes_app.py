"""A small application with a local login form and SSO, and its identity provider, on loopback."""

import html
import secrets
import ssl
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import pyotp

from tests.unit.probes.servers import serving

PASSWORD, SEED = "correct horse&battery", "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP"
PAGE_TOKEN = "token-of-the-page-4711"
APP_HOST, PROVIDER_HOST = "notes.example.org", "id.example.org"
Reply = tuple[int, str, dict[str, str]]
LOGIN_FORM = """<form method=post action=/session><label>Username <input name=user></label>
<label>Password <input name=password type=password></label><button>Sign in</button></form>"""
CODE_FORM = """<form method=post action=/code><input type=hidden name=user value={user}>
<label>One-time code <input name=otp></label><button>Verify</button></form>"""
MENU = "<h1>Notes of {user}</h1><div hidden><a href=/logout>Sign out</a></div>"
PAGES = {
    "/new": """<form method=post action=/notes><label>Title * <input name=title></label>
        <textarea name=body>Draft</textarea>
        <button>Create note and close</button><button>Create note</button></form>""",
    "/controls": """<p id=out></p><script>const show = text => out.innerText = text</script>
        <label>Priority <select onchange="show('Priority is ' + value)"><option>Low<option>High</select></label>
        <div role=combobox aria-label=Colour onclick="red.hidden = false">None</div>
        <div role=option id=red hidden onclick="show('Colour is red')">Red</div>
        <label><input type=checkbox onchange="show('Private is ' + checked)"> Private</label>
        <input type=file id=file name=attachment hidden onchange="files[0].text().then(show)">
        <button onclick="file.click()">Browse</button>
        <button onclick="show('Quoted')">a/b "c" >> (d)</button>
        <table><tr><td>Row 1<td><button onclick="confirm('Sure?') && show('Deleted one')">Delete</button>
        <tr><td>Row 11<td><button onclick="show('Deleted eleven')">Delete</button></table>
        <p>unhealthy</p><p hidden>Concealed</p><iframe srcdoc="<p>Framed</p>"></iframe>""",
    "/late": "<p id=out></p><script>fetch('/').then(() => out.innerText = 'Salary')</script>",
    "/spa": f"""<p id=out></p><script>fetch('/api', {{headers: {{Authorization: 'Bearer {PAGE_TOKEN}'}}}})
        .then(() => out.innerText = 'Loaded')</script>""",
    "/incomplete": "<script>fetch('/broken')</script>",
    "/token": "<form method=post action=/forward><input aria-label=Key name=key></form>",
    "/logout": "<p>Do you want to sign out?</p><form method=post action=/end><button>Yes</button></form>",
}


def reply(body: str, status: int = 200) -> Reply:
    return status, body, {}


def redirect(location: str, status: int = 303) -> Reply:
    return status, "", {"Location": location}


@dataclass
class NotesApp:
    """The user "totp" has a second factor, "outsider" is denied, and "forwarded" is redirected with the password.

    "barred" gets "Access denied" in response to the form, which a wrong password could cause too.
    `logins` has one "SERVER USER" entry per submitted password.
    """

    urls: dict[str, str] = field(default_factory=dict)
    logins: list[str] = field(default_factory=list)
    sessions: dict[str, str] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    third_party_requests: list[str] = field(default_factory=list)

    def respond(self, server: str, path: str, form: dict[str, str], cookie: str) -> Reply:
        if server == "third_party":
            self.third_party_requests.append(path)
            return reply("Thanks")
        if path == "/forward" or form.get("user") == "forwarded":
            return redirect(self.urls["third_party"], 307)
        if path in {"/session", "/code"}:
            return self._authenticate(server, form)
        if server == "provider":
            return reply(LOGIN_FORM)
        if path == "/callback":
            return self._start_session(form["code"])
        user = self.sessions.get(cookie)
        return self._serve_user(user, path, form, cookie) if user else self._serve_visitor(path)

    def _authenticate(self, server: str, form: dict[str, str]) -> Reply:
        user = form["user"]
        if "password" in form:
            self.logins.append(f"{server} {user}")
            if form["password"] != PASSWORD:
                return reply(f"<p>Wrong password</p>{'' if user == 'terse' else LOGIN_FORM}")
        if user.startswith("totp") and not pyotp.TOTP(SEED).verify(form.get("otp", ""), valid_window=2):
            return reply(CODE_FORM.format(user=user))
        if user == "barred":
            return reply("Access denied", 403)
        return (
            self._start_session(user)
            if server == "app"
            else redirect(f"{self.urls['app']}/callback?code={user}")
        )

    def _start_session(self, user: str) -> Reply:
        if user == "outsider":
            return reply("Access denied", 403)
        cookie = f"1{secrets.token_hex(8)}"
        self.sessions[cookie] = user
        return 303, "", {"Location": "/", "Set-Cookie": f"notes={cookie}; HttpOnly; Path=/"}

    def _serve_visitor(self, path: str) -> Reply:
        query = f"client_id=notes&response_type=code&redirect_uri={self.urls['app']}/callback"
        return {
            "/": reply("<h1>Welcome</h1><a href=/login>Sign in</a>"),
            "/login": reply(f"{LOGIN_FORM}<a href=/sso>Sign in with Family</a>"),
            "/sso": redirect(f"{self.urls['provider']}/authorize?{query}"),
            "/proxied": redirect(f"{self.urls['provider']}/?rd=/proxied"),
        }.get(path, redirect("/login"))

    def _serve_user(self, user: str, path: str, form: dict[str, str], cookie: str) -> Reply:
        if path == "/end":
            self.sessions[cookie] = ""
            return redirect("/")
        if path == "/staff":
            return reply("Staff") if user == "alice" else redirect("/")
        if path == "/notes":
            self.notes.append(form["title"])
            return redirect("/")
        pages = {
            **PAGES,
            "/": "".join(f"<p>{html.escape(note)}</p>" for note in self.notes),
            "/cookie": cookie,
            f"/private/{user}": "Diary",
        }
        if path in pages:
            return reply(MENU.format(user=user) + pages[path])
        errors = {"/admin": reply("No", 403), "/bare": reply("", 403), "/broken": reply("Oops", 500)}
        return errors.get(path, reply("Not found", 404))


def _create_server(app: NotesApp, name: str) -> ThreadingHTTPServer:
    class Handler(BaseHTTPRequestHandler):
        def respond(self) -> None:
            url, cookie = urlsplit(self.path), SimpleCookie(self.headers.get("Cookie", "")).get("notes")
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0)).decode()
            form = dict(parse_qsl(body or url.query))
            server = "provider" if self.headers["Host"] == PROVIDER_HOST else name
            status, page, headers = app.respond(server, url.path, form, cookie.value if cookie else "")
            if url.path == "/api":
                page = self.headers.get("Authorization", "")
                status = 200 if page == f"Bearer {PAGE_TOKEN}" else 401
            self.send_response(status)
            for header in {
                "Content-Type": "text/html",
                "Content-Length": str(len(page.encode())),
                **headers,
            }.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(page.encode())

        do_GET = do_POST = respond  # noqa: N815 - http.server's names

        def log_message(self, *_args: object) -> None:
            pass

    return ThreadingHTTPServer(("127.0.0.1", 0), Handler)


@contextmanager
def serve_notes_with_tls(context: ssl.SSLContext) -> Iterator[tuple[NotesApp, int]]:
    """Serve the application and its provider under their hostnames on one port, as an ingress controller does."""
    app = NotesApp({"app": f"https://{APP_HOST}", "provider": f"https://{PROVIDER_HOST}"})
    server = _create_server(app, "app")
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    with serving(server) as port:
        yield app, port


@contextmanager
def serve_notes() -> Iterator[NotesApp]:
    app = NotesApp()
    with ExitStack() as servers:
        for name in ("app", "provider", "third_party"):
            app.urls[name] = f"http://127.0.0.1:{servers.enter_context(serving(_create_server(app, name)))}"
        yield app
