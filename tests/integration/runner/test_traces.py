"""A trace of a sign-in holds nothing that one could sign in with."""

import io
import json
import zipfile
from base64 import b64encode

import pytest

from clusterspec.core.redaction import traces
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.browser.session import Browser
from tests.unit.probes.browser.places import World, site

PASSWORD = "correct horse battery staple"
SESSION = "a-session-" + "0123456789" * 3
HIDDEN = "hidden-code-0123456789abcdef"
FORM = f"""<title>Sign in</title><form method=post><input name=u><input name=p type=password>
<input type=hidden name=code value="{HIDDEN}"><button>Go</button></form>"""


@pytest.fixture(scope="module")
def trace(browser: Browser, tmp_path_factory: pytest.TempPathFactory) -> bytes:
    file = tmp_path_factory.mktemp("trace") / "trace.zip"

    def answer(method: str, path: str, body: str) -> tuple[int, dict[str, str], str]:
        cookie = {"Set-Cookie": f"session={SESSION}; HttpOnly"}
        return (200, cookie, FORM) if method == "GET" else (200, {}, f"<p>in, {path} {body[:1]}")

    with site(answer) as port, browser.visitor(World({"auth.example": port})) as visitor:
        visitor.context.tracing.start(snapshots=True)
        visitor.open("http://auth.example/")
        visitor.page.fill("input[name=u]", "ada")
        visitor.page.fill("input[name=p]", PASSWORD)
        visitor.page.click("button")
        visitor.page.wait_for_selector("p")
        visitor.context.tracing.stop(path=file)
    return file.read_bytes()


def everything(archive: bytes) -> bytes:
    with zipfile.ZipFile(io.BytesIO(archive)) as opened:
        return b"\n".join(opened.read(name) for name in opened.namelist())


@pytest.mark.parametrize("known", [True, False])
def test_redacted_trace_contains_no_secret(trace: bytes, *, known: bool) -> None:
    secrets = {"password": PASSWORD, "session": SESSION, "code": HIDDEN}
    assert [name for name, value in secrets.items() if value.encode() in everything(trace)] == list(secrets)
    redactor = Redactor(secrets.items() if known else ())
    kept = traces.redact_trace(trace, redactor)
    forms = set(secrets.values()) | {PASSWORD.replace(" ", "+"), PASSWORD.replace(" ", "%20")}
    forms |= {b64encode(value.encode()).decode().rstrip("=") for value in secrets.values()}
    assert [form for form in forms if form.encode() in everything(kept)] == []
    assert redactor.leaks_packed(kept) == ()


def test_redacted_trace_keeps_its_events(trace: bytes) -> None:
    kept = traces.redact_trace(trace, Redactor())
    with zipfile.ZipFile(io.BytesIO(kept)) as opened:
        lines = opened.read("trace.trace").decode().splitlines()
    recorded = [json.loads(line) for line in lines]
    assert {"context-options", "before", "after", "frame-snapshot"} <= {each["type"] for each in recorded}
    assert any("Sign in" in json.dumps(each) for each in recorded)


def test_trace_that_is_not_a_zip_archive_is_rejected() -> None:
    with pytest.raises(ValueError, match="not a zip"):
        traces.redact_trace(b"no archive", Redactor())
