"""A user's suite from `clusterspec init` on: the manual's example, green and red, and every shared step."""

import json
import os
import re
from dataclasses import dataclass

import pytest

from clusterspec.core import paths
from clusterspec.reports.record import store
from tests import warm
from tests.apiserver.journeys import wiki as application

MANUAL = (paths.ROOT / "docs/journeys/your-scenarios.md").read_text(encoding="utf-8")
FILES = dict(re.findall(r"^`(\S+)`:\n\n```\w+\n(.*?)```", MANUAL, re.DOTALL | re.MULTILINE))
EXTRA, API_INVENTORY = re.findall(r"```toml\n(.*?)```", MANUAL, re.DOTALL)
EXAMPLE = ("wiki-runs", "wiki-answers", "wiki-certificate", "wiki-admin-needs-login", "wiki-search")
OF_THE_PLATFORM = "nodes-without-pressure"
URL, SERVER = "{extra.wiki.url}", 'at the name server "{extra.test.names}"'
SENTENCES = {
    'the Deployment "wiki/wiki" is available with at least 2 pods': "pass",
    'the Deployment "wiki/wiki" is available with at least 3 pods': "fail",
    'the Deployment "wiki/half" is available': "fail: 1 of 2 ready",
    'the Deployment "wiki/idle" is available': "fail: 0 of 0 ready",
    'the StatefulSet "wiki/wiki" is available': "fail: there is no StatefulSet wiki/wiki",
    'the Deployment "wiki" is available': 'unknown: write "NAMESPACE/wiki"',
    'every workload in the namespace "wiki" is available': "fail: wiki/half",
    'every workload in the namespace "empty" is available': "fail",
    'every workload in the namespace "running" is available': "pass",
    'every workload in the namespace "stopped" is available': "fail: stopped/web",
    'the Deployment "wiki/stuck" is available': "fail: 1 not yet replaced",
    'the Certificate.wiki.example.org "wiki/wiki-tls" has the condition "Ready"': "pass",
    'the Certificate "wiki/stale" is Ready': "fail: of an older specification",
    'the Certificate "wiki/failed" is Ready': "fail: Ready=False (Why)",
    'the Certificate "wiki/none" is Ready': "fail: there is no Certificate wiki/none",
    'the Certifcat "wiki/wiki-tls" is Ready': "fail: the cluster has no kind",
    'the Page "wiki/one" is Ready': "unknown: Page.other.example.org",
    'the Secret "wiki/one" is Ready': "unknown: its value is not read",
    f'"{URL}/" answers': "pass",
    f'"{URL}/" answers with "Q&A"': "pass",
    f'"{URL}/latin" answers with "Grüße"': "pass",
    f'"{URL}/" answers with "<script>alert(1)</script>"': "fail: HTTP 200",
    f'"{URL}/missing" answers with "Welcome"': "fail: HTTP 404",
    f'"{URL}/away" answers with "Welcome"': "fail: HTTP 302",
    f'"{URL}/loop" answers': "fail: redirects",
    '"https://127.0.0.1:{extra.test.port}/" answers': "fail: 127.0.0.1",
    f'"{URL}/" answers from the VPS': "not-run: [vantages.vps]",
    '"{extra.shop.url}/" answers': "not-run: [extra.shop]",
    '"https://wiki.{cluster.domain}/" answers': "not-run: cluster.domain",
    '"localhost" answers': "unknown: is not a URL",
    f'"{URL}/missing" answers with the status 404': "pass",
    f'"{URL}/" answers with the status 200': "fail: HTTP 302",
    f'"{URL}/" redirects to "{URL}/home"': "pass",
    f'"{URL}/" redirects to "{URL}/ho"': "fail",
    f'"{URL}/basic" requires a login': "pass",
    f'"{URL}/form" requires a login at "127.0.0.1"': "pass",
    f'"{URL}/admin" requires a login at "localhost"': "fail: a sign-in at 127.0.0.1",
    f'"{URL}/away" requires a login': "fail: HTTP 200",
    f'"{URL}/broken" requires a login': "fail: HTTP 503",
    f'"{URL}/open-admin" requires a login': "fail: Administration",
    f'"{URL}/open-admin" answers': "pass",
    f'"{URL}/healthz" requires a login': "pass",
    f'"{URL}/healthz" answers': "fail: (a login page)",
    f'"{URL}/recipes/" answers with "Welcome"': "fail: a sign-in at localhost",
    f'"{URL}/in-place" answers with the status 200': "fail: (a login page)",
    f'"{URL}/login" answers with "Sign in"': "pass",
    f'"{URL}/enter" answers': "unknown: a password form",
    f'"{URL}/enter" requires a login': "unknown: a password form",
    f'"{URL}/forbidden" requires a login': "unknown: it offers no login",
    f'"{URL}/status" answers with "healthy"': "fail: unhealthy",
    f'"{URL}/status" answers with " "': "unknown: is empty",
    f'the name "blocked.test" resolves {SERVER}': "fail: ::",
    'the host "wiki.example.org" works for a visitor': "fail: no Ingress and no route publishes",
    'the name "localhost" resolves to "127.0.0.1"': "pass",
    f'the name "wiki.test" resolves to "127.0.0.8, 127.0.0.7" {SERVER}': "pass",
    f'the name "wiki.test" resolves to "127.0.0.7" {SERVER}': "fail: 127.0.0.8",
    f'the name "none.test" resolves {SERVER}': "fail",
    'the certificate of "localhost:{extra.test.port}" is valid': "pass",
    'the certificate of "127.0.0.1:{extra.test.port}" is valid': "fail: NOT trusted",
    f'the certificate of "{URL}" is valid for 90 more days': "fail",
}
"""A sentence, its verdict, and what the reason or the observation must say."""
CA_STEPS = {
    'the certificate authority in "namesake.pem"': "fail: certificate",
    'the certificate authority in "inventory.toml"': "unknown: contains no PEM certificate",
}
"""Likewise, for a step that precedes a request."""


@dataclass
class User:
    """Someone in a folder of their own, whose kubeconfig is where kubectl has it."""

    home: object
    server: object
    wiki: object

    @property
    def folder(self):
        return self.home / "my suite"

    def start(self, *command, folder=None):
        environment = {name: value for name, value in os.environ.items() if name != "KUBECONFIG"}
        environment |= {"HOME": str(self.home), "CLUSTERSPEC_CACHE": str(self.home / "cache")}
        return warm.run(command, cwd=folder or self.folder, env=environment)

    def asks(self, *words, folder=None):
        done = self.start("clusterspec", "--output=json", *words, folder=folder)
        answer = json.loads(done.stdout)
        assert answer["exit_status"] == done.returncode
        return answer | {"said": done.stderr}

    def write(self, name, text):
        (self.folder / name).write_text(text, encoding="utf-8")


def verdicts(answer):
    return {each["id"]: each["verdict"] for each in answer["scenarios"]}


@pytest.fixture(scope="module")
def user(apiserver, tmp_path_factory):
    server, home = apiserver, tmp_path_factory.mktemp("home")
    with application.served(home) as wiki:
        (home / ".kube").mkdir()
        (home / ".kube/config").write_bytes(server.kubeconfig.read_bytes())
        # Of another project, which no command may load.
        (home / "conftest.py").write_text("raise SystemExit('the conftest of another project')")
        (home / "pytest.ini").write_text("[pytest]\naddopts = --of-another-project")
        made = User(home, server, wiki)
        assert made.asks("init", "~/my suite", folder=home)["exit_status"] == 0
        application.install(server)
        for name, text in FILES.items():
            made.write(name, text)
        made.write("ca.pem", wiki.authority.decode())
        extra = EXTRA.replace("https://wiki.example.org", f"https://localhost:{wiki.port}")
        with (made.folder / "inventory.toml").open("a") as inventory:
            inventory.write(
                f"\n{extra.replace('wiki.example.org', 'localhost')}\n"
                f'[extra.test]\nport = {wiki.port}\nnames = "127.0.0.1:{wiki.names}"\n'
                '[timeouts]\nworkload = "1s"\nwebsite_answers = "1s"\n'
            )
        yield made


def test_documented_example_passes_then_fails_and_shares_history_with_built_in_scenarios(user):
    assert set(FILES) == {"features/wiki.feature", "features/search.feature", "steps/search.py"}
    selection = ("run", "wiki", "search", "example", OF_THE_PLATFORM)
    green = user.asks(*selection)
    ids = (*EXAMPLE, "example-api-is-served", "example-namespace-is-active", OF_THE_PLATFORM)
    assert (verdicts(green), green["exit_status"]) == (dict.fromkeys(ids, "pass"), 0), green["said"]

    well = dict(user.wiki.pages)
    try:
        application.set_ready(user.server, "wiki", 2, 1)
        user.wiki.renew(3)
        user.wiki.pages |= {
            "/home": (502, {}, ""),
            "/admin": well["/home"],
            "/search?q=restore": (200, {}, "[]"),
        }
        # From elsewhere, with workers: the suite is that beside the inventory.
        elsewhere = (
            "--inventory=~/my suite/inventory.toml",
            "--run-dir",
            "~/my suite/reports/out",
            "-n",
            "1",
        )
        red = user.asks(*selection, *elsewhere, folder=user.home)
    finally:
        application.set_ready(user.server, "wiki", 2, 2)
        user.wiki.renew(60)
        user.wiki.pages |= well
    assert (verdicts(red), red["exit_status"]) == (verdicts(green) | dict.fromkeys(EXAMPLE, "fail"), 1), red[
        "said"
    ]
    compared = user.asks("report", "compare", green["run_id"])
    assert {each["id"] for each in compared["broke"]} == set(EXAMPLE)
    assert any(each["reproduce"].endswith("inventory.toml' wiki-certificate") for each in red["roots"])


def test_every_shared_step_passes_and_fails_as_expected(user, tmp_path):
    user.write("namesake.pem", application.Wiki(tmp_path, {}).authority.decode())
    cases = {f"Then {text}": verdict for text, verdict in SENTENCES.items()}
    cases |= {f'Given {text}\n    Then "{URL}/" answers': verdict for text, verdict in CA_STEPS.items()}
    scenarios = "".join(
        f"  @id:case-{number}\n  Scenario: Case {number}\n    {steps} within 0 seconds\n"
        for number, steps in enumerate(cases)
    )
    background = '  Background:\n    Given the certificate authority in "ca.pem"\n'
    user.write("features/cases.feature", f"@conformance\nFeature: Cases\n{background}{scenarios}")
    try:
        answer = user.asks("run", "features/cases.feature", "--no-report")
    finally:
        (user.folder / "features/cases.feature").unlink()
    found = {each["id"]: each for each in answer.get("scenarios", ())}
    assert len(found) == len(cases), answer["said"]
    wrong = {}
    for number, (sentence, expected) in enumerate(cases.items()):
        one, (verdict, _, said) = found[f"case-{number}"], expected.partition(": ")
        if one["verdict"] != verdict or said not in f"{one['reason']} {one['observed']}":
            wrong[sentence] = (one["verdict"], one["reason"], one["observed"])
    assert not wrong, "\n".join(map(str, wrong.items()))


def test_tracing_trusts_the_ca_of_the_scenario(user):
    scenarios = "".join(
        f'  @id:{page}\n  Scenario: {page}\n    Given the certificate authority in "ca.pem"\n'
        f'    Then "{URL}/{page}" answers with "Photos" within 0 seconds\n'
        for page in ("home", "broken")
    )
    user.write("features/traced.feature", f"@conformance\nFeature: Traced\n{scenarios}")
    try:
        answer = user.asks("run", "features/traced.feature")
    finally:
        (user.folder / "features/traced.feature").unlink()
    assert verdicts(answer) == {"home": "fail", "broken": "fail"}
    causes = json.dumps(answer["roots"])
    assert "trusted" not in causes
    assert "HTTP 200" in causes
    # Only a repeated request that completes the TLS handshake yields this finding.
    assert "no object behind it shows why" in json.dumps(answer)


def test_a_named_scenario_fingerprints_the_cluster_only_on_failure_or_with_a_profile(user):
    def has_fingerprint(*words):
        answer = user.asks("run", *words)
        return (user.folder / "reports/out/runs" / answer["run_id"] / store.FINGERPRINT_FILE).exists()

    step = 'Then the Deployment "wiki/absent" is available within 0 seconds'
    user.write(
        "features/absent.feature", f"@conformance\nFeature: A\n  @id:absent\n  Scenario: A\n    {step}\n"
    )
    try:
        assert has_fingerprint("absent")
    finally:
        (user.folder / "features/absent.feature").unlink()
    assert not has_fingerprint("example")
    assert has_fingerprint("example", "--profile=readonly")


def test_pins_cover_both_suites_and_plain_pytest_reports_a_missing_pinned_scenario(user):
    user.asks("run", "wiki-runs", OF_THE_PLATFORM)
    pinned = user.asks("report", "pin")
    baseline, feature = user.folder / "inventory.pins", user.folder / "features/wiki.feature"
    try:
        assert (pinned["exit_status"], "Exit" in pinned["said"]) == (0, False), pinned["said"]
        assert {"wiki-runs: run", f"{OF_THE_PLATFORM}: run"} <= set(baseline.read_text().splitlines())
        feature.write_text(FILES["features/wiki.feature"].replace("@id:wiki-runs", "@id:wiki-walks"))
        user.write("pytest.ini", "")  # or pytest would take that of the other project
        done = user.start("pytest", "-m", "smoke", "--no-report")
    finally:
        baseline.unlink(missing_ok=True)
        feature.write_text(FILES["features/wiki.feature"])
    assert "Pinned, but there is no such scenario: wiki-runs." in done.stdout, done.stdout + done.stderr
    assert "Not pinned, and not run: wiki-walks." in done.stdout


def test_init_overwrites_nothing(user):
    user.write("conftest.py", f"{(user.folder / 'conftest.py').read_text()}# mine\n")
    before = {file: file.read_bytes() for file in user.folder.rglob("*") if file.is_file()}
    assert user.asks("init")["written"] == []
    assert {file: file.read_bytes() for file in user.folder.rglob("*") if file.is_file()} == before
