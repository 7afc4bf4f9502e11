"""Authentik's pages as its source makes them, reduced to what a person uses: stages with a shadow tree each."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

import pytest

from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck
from clusterspec.probes.browser.providers import authentik
from clusterspec.probes.browser.providers import flow as provider_flow
from clusterspec.probes.browser.session import Browser, BrowserTimedOut, Visitor
from tests.recorded import answers
from tests.unit.probes.browser.places import Reply, World, site

ANSWERS = answers("authentik")
FLOW = """<title>authentik</title><ak-flow-executor></ak-flow-executor><script>
const stages = STAGES, together = TOGETHER, known = {};
let at = 0;
function stage(name, inner) { customElements.define(name, class extends HTMLElement {
    connectedCallback() {
        const root = this.attachShadow({mode: "open"});
        root.innerHTML = `<form>${inner}<button type="submit">Continue</button></form>`;
        root.querySelector("form").onsubmit = event => { event.preventDefault(); next(root); };
    } }); }
const password = '<input name="password" type="password">';
stage("ak-stage-identification", '<input name="uidField">' + (together ? password : ""));
stage("ak-stage-password", '<div><div class="pf-m-error" hidden>Invalid password</div></div>' + password);
stage("ak-stage-consent", "<p>Allow</p>");
customElements.define("ak-stage-captcha", class extends HTMLElement {
    connectedCallback() { this.attachShadow({mode: "open"}).innerHTML = "Are you human?"; } });
customElements.define("ak-stage-access-denied", class extends HTMLElement {
    connectedCallback() { this.attachShadow({mode: "open"}).innerHTML = `DENIED`; } });
customElements.define("ak-flow-executor", class extends HTMLElement {
    connectedCallback() { this.attachShadow({mode: "open"}); show(this.shadowRoot, 0); } });
function show(root, which) { at = which; root.innerHTML = `<${stages[which]}></${stages[which]}>`; }
function next(root) {
    for (const input of root.querySelectorAll("input")) known[input.name] = input.value;
    const wrong = root.querySelector(".pf-m-error");
    if (wrong && known.password !== "right") { setTimeout(() => wrong.hidden = false, 100); return; }
    setTimeout(() => {
        if (at + 1 < stages.length) show(document.querySelector("ak-flow-executor").shadowRoot, at + 1);
        else location.href = "http://git.example/user/oauth2/identity/callback?code=1";
    }, 300);
}
</script>"""
BOTH = '["ak-stage-identification", "ak-stage-password"]'


@contextmanager
def flow(browser: Browser, stages: str, *, together: bool = False) -> Iterator[Visitor]:
    def answer(_method: str, path: str, _body: str) -> tuple[int, Mapping[str, str], str]:
        made = FLOW.replace("STAGES", stages).replace("TOGETHER", str(together).lower())
        made = made.replace("DENIED", ANSWERS["ak-stage-access-denied"].text)
        return 200, {}, made if path.startswith("/if/flow/") else "<title>Gitea</title>"

    with site(answer) as port, browser.visitor(World({"auth.example": port, "git.example": port})) as visitor:
        visitor.open("http://auth.example/if/flow/default-authentication-flow/?next=%2F")
        yield visitor


def test_login_succeeds_with_username_and_password_on_separate_stages(browser: Browser) -> None:
    with flow(browser, BOTH) as visitor:
        assert authentik.asks(visitor.page)
        assert authentik.sign_in(visitor.page, "ada", "right") == SignedIn(asked=True)
        assert visitor.page.url.startswith("http://git.example/")


def test_login_succeeds_with_a_combined_stage_and_a_consent_stage(browser: Browser) -> None:
    with flow(browser, '["ak-stage-identification", "ak-stage-consent"]', together=True) as visitor:
        assert authentik.sign_in(visitor.page, "ada", "right") == SignedIn(asked=True)


@pytest.mark.parametrize(
    ("stages", "password", "message"),
    [
        (BOTH, "wrong", "Invalid password"),
        (
            '["ak-stage-identification", "ak-stage-password", "ak-stage-access-denied"]',
            "right",
            "Request has been denied. Not in the group",
        ),
    ],
)
def test_a_refusal_quotes_the_message_from_authentik(
    browser: Browser, stages: str, password: str, message: str
) -> None:
    with flow(browser, stages) as visitor:
        refused = authentik.sign_in(visitor.page, "ada", password)
    assert isinstance(refused, Refused)
    assert " ".join(refused.message.split()) == message


def test_an_unknown_stage_is_quoted(browser: Browser, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(provider_flow, "BASE_WAIT_SECONDS", 1.0)
    with flow(browser, '["ak-stage-identification", "ak-stage-captcha"]') as visitor:
        outcome = authentik.sign_in(visitor.page, "ada", "right")
    assert isinstance(outcome, Stuck)
    assert "Are you human" in str(outcome)


def test_existing_provider_session_signs_in_without_a_prompt(browser: Browser) -> None:
    with flow(browser, BOTH) as visitor:
        visitor.open("http://git.example/")
        assert authentik.sign_in(visitor.page, "ada", "right") == SignedIn(asked=False)
        assert not authentik.asks(visitor.page)


SHELL = """<title>authentik</title><ak-flow-executor></ak-flow-executor><script>
const executor = location.pathname.replace("/if/flow/", "/api/v3/flows/executor/");
// The page asks for its first stage long after it has loaded.
setTimeout(async () => {
    const challenge = await (await fetch(executor)).json();
    if (challenge.component === "xak-flow-redirect") { location.href = challenge.to; return; }
    const root = document.querySelector("ak-flow-executor").attachShadow({mode: "open"});
    root.innerHTML = `<${challenge.component}><input name="uidField"></${challenge.component}>`;
}, 500);
</script>"""


@pytest.mark.parametrize("first", ["/application/o/gitea/end-session/", "/nowhere/"])
def test_the_session_has_ended_when_the_sign_out_returns(browser: Browser, first: str) -> None:
    sessions = {"ada"}

    def answer(_method: str, path: str, _body: str) -> Reply:
        path = path.partition("?")[0]
        if path == "/api/v3/flows/executor/default-invalidation-flow/":
            sessions.clear()
        if path == "/api/v3/flows/executor/default-authentication-flow/":
            return 200, {}, '{"component": "ak-stage-identification"}'
        said = ANSWERS.get(path)
        return (said.status, said.headers, said.text) if said else (200, {}, SHELL)

    with site(answer) as port, browser.visitor(World({"auth.example": port})) as visitor:
        # The application may have led the window to its own end of the session.
        visitor.open(f"http://auth.example{first}")
        authentik.sign_out(visitor.page, "http://auth.example/application/o/gitea/", "gitea", "")
        assert sessions == set()
        visitor.open("http://auth.example/if/flow/default-authentication-flow/")
        assert authentik.asks(visitor.page)


def test_sign_out_that_never_completes_times_out(browser: Browser) -> None:
    with (
        site(lambda *_: (200, {}, "<title>authentik</title>")) as port,
        browser.visitor(World({"auth.example": port})) as visitor,
    ):
        visitor.page.set_default_timeout(500)
        with pytest.raises(BrowserTimedOut):
            authentik.sign_out(visitor.page, "http://auth.example/application/o/gitea/", "gitea", "")
