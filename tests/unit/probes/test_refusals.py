"""A refused credential is not sent twice, and no number of runs locks an account."""

import json
from base64 import b64decode, b64encode
from dataclasses import dataclass, field, replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import count
from operator import not_

import pytest

from clusterspec.probes import refusals
from clusterspec.probes.gitops import git
from clusterspec.probes.observability import grafana, servers
from clusterspec.probes.oidc import tokens
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.recovery import databases
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.strangers import visitor
from clusterspec.probes.tailnet.headscale import Headscale
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Completed
from clusterspec.probes.waiting import NeverHappened, NeverObserved, Timeouts, eventually
from clusterspec.probes.web import http
from clusterspec.target.identity.keycloak_api import KeycloakApi
from clusterspec.target.secret import Secret
from tests.unit.probes.servers import serving

LONG = Timeouts(within=20.0, every=0.01)
OUTDATED = "an-outdated-secret"


def basic(password, account="admin"):
    return {"Authorization": f"Basic {b64encode(f'{account}:{password}'.encode()).decode()}"}


@dataclass
class Runs:
    """``with runs():`` is a new run on the same cluster, at the time `now`."""

    folder: object
    now: float = 1e9
    numbers: count = field(default_factory=count)

    def __call__(self, **how):
        run = self.folder / f"run-{next(self.numbers)}"
        return refusals.use_ledger(
            refusals.Ledger(run, self.folder / "lasting", b"key", now=lambda: self.now, **how)
        )


@pytest.fixture
def runs(tmp_path):
    return Runs(tmp_path / "ledger")


@dataclass
class Grafana:
    """Counts wrong passwords; after five it refuses the right one too."""

    password: str = "the-real-password"
    wrong: list[str] = field(default_factory=list)
    url: str = ""

    def admits(self, header):
        if not header or len(self.wrong) >= 5:
            return False
        given = b64decode(header.split()[1]).decode().partition(":")[2]
        if given != self.password:
            self.wrong.append(given)
        return given == self.password


@pytest.fixture
def dashboards(monkeypatch):
    """A Grafana on loopback, which also has the name grafana.example."""
    made = Grafana()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if made.admits(self.headers.get("Authorization")) else 401)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"[]")

        def log_message(self, *_):
            pass

    request = http.request

    def by_name(vantage, method, url, **how):
        url = url.replace("https://grafana.example", made.url)
        return request(vantage, method, url, **(how | {"server": "grafana.example"}))

    monkeypatch.setattr(http, "request", by_name)
    with serving(ThreadingHTTPServer(("127.0.0.1", 0), Handler)) as port:
        made.url = f"http://127.0.0.1:{port}"
        yield made


def audit(here, held=""):
    guest = visitor.Visitor("Application grafana", "grafana.example", here, None, lambda _account: held)
    return [finding.reason for finding in APPLICATIONS["grafana"].open_to(guest)]


def test_a_wait_stops_at_a_refused_password_and_later_waits_do_not_resend_it(runs, dashboards, here):
    server = servers.Server("Service monitoring/grafana", here, dashboards.url, basic(OUTDATED))
    with runs():
        for _ in range(3):
            with pytest.raises(NeverHappened, match="refuses the password of admin") as ended:
                eventually(
                    lambda: servers.collect_findings(lambda: grafana.check_data_sources(server)),
                    not_,
                    expected="",
                    timeouts=LONG,
                )
            assert ended.value.story.looks == 1
    assert dashboards.wrong == [OUTDATED]


def test_concurrent_threads_send_a_refused_password_once(runs, dashboards, here):
    with runs():
        answers = map_concurrently(
            lambda _: http.get(here, dashboards.url, headers=basic(OUTDATED)), range(8)
        )
    assert ({answer.status for answer in answers.values()}, dashboards.wrong) == ({401}, [OUTDATED])


def test_repeated_runs_with_an_outdated_password_stop_before_account_lockout(runs, dashboards, here):
    def run():
        with runs():
            return http.get(here, dashboards.url, headers=basic(OUTDATED)).status

    assert [run() for _ in range(3)] == [401] * 3
    with pytest.raises(CannotObserve, match="more could lock the account"):
        run()
    runs.now += 301
    assert (run(), len(dashboards.wrong)) == (401, 4)


def test_ledger_files_do_not_contain_the_refused_password(runs, web, here):
    web.replies["/"] = (401, {"error": f"{OUTDATED} is wrong"})
    with runs():
        http.get(here, f"{web.url}/", headers=basic(OUTDATED))
    written = [file.read_text() for file in runs.folder.rglob("*") if file.is_file()]
    assert (len(written), OUTDATED in "".join(written)) == (2, False)


@pytest.mark.parametrize(
    ("password", "found"), [("the-real-password", []), ("prom-operator", ["DefaultPassword"])]
)
def test_a_known_password_is_compared_with_the_defaults_without_failed_logins(
    runs, dashboards, here, password, found
):
    dashboards.password = password
    with runs():
        assert (audit(here, password), dashboards.wrong) == (found, [])


def test_a_default_password_is_found_although_the_secret_has_another(runs, dashboards, here):
    dashboards.password = "prom-operator"
    with runs():
        assert (audit(here, OUTDATED), dashboards.wrong) == (["DefaultPassword"], [OUTDATED, "admin"])


def test_default_passwords_are_not_retried_until_the_next_day(runs, dashboards, here):
    for _ in range(6):
        with runs():
            assert audit(here) == []
    assert dashboards.wrong == ["admin", "prom-operator"]
    runs.now += 23 * 3600
    dashboards.password = "admin"
    for _ in range(2):
        with runs():
            assert audit(here) == ["DefaultPassword"]


def test_default_passwords_are_not_tried_if_attempts_cannot_be_recorded(runs, dashboards, here):
    runs.folder.mkdir()
    (runs.folder / "lasting").write_text("a file")
    with runs(), pytest.raises(CannotObserve, match="cannot be recorded"):
        audit(here)
    assert dashboards.wrong == []


@pytest.mark.parametrize(
    ("headers", "status", "body", "requests"),
    [
        ({"X-API-Key": OUTDATED}, 401, b"Unauthorized", 1),
        ({"Authorization": f"token {OUTDATED}"}, 401, {"message": "invalid username, password or token"}, 1),
        ({"Authorization": f"Bearer {OUTDATED}"}, 401, {"errcode": "M_UNKNOWN_TOKEN"}, 1),
        ({"Authorization": f"Bearer {OUTDATED}"}, 403, {"detail": "Token invalid/expired"}, 1),
        ({"Authorization": f"Bearer {OUTDATED}"}, 403, {"detail": "You do not have permission"}, 3),
        ({"X-Vault-Token": OUTDATED}, 403, {"errors": ["permission denied"]}, 3),
        (basic(OUTDATED), 503, b"no server", 3),
        ({"X-Csrf-Token": OUTDATED}, 401, b"", 3),
        ({}, 401, b"", 3),
    ],
)
def test_only_an_authentication_failure_stops_a_credential_from_being_resent(
    runs, web, here, headers, status, body, requests
):
    web.replies["/"] = (status, body)
    with runs():
        assert [http.get(here, f"{web.url}/", headers=headers).status for _ in range(3)] == [status] * 3
    assert len(web.asked) == requests


def test_another_server_and_a_rotated_credential_are_tried(runs, web, here):
    web.replies["/"] = (401, b"")
    with runs():
        for password, server in (("old", "a"), ("new", "a"), ("old", "b"), ("old", "a")):
            http.request(here, "GET", f"{web.url}/", headers=basic(password), server=server)
    assert len(web.asked) == 3


def test_a_token_that_vault_refused_is_sent_once(runs, web, here, tmp_path):
    said = "2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n"
    web.replies["/v1/sys/auth"] = (403, {"errors": [said]})
    (tmp_path / "token").write_text(OUTDATED)
    client = vault.VaultClient(here, web.url, token=tmp_path / "token")
    with runs():
        answers = [vault.try_call(client, lambda api: api.sys.list_auth_methods()) for _ in range(2)]
    assert (answers, len(web.asked)) == ([vault.VaultRefused(403)] * 2, 1)


@pytest.mark.parametrize("status", [400, 401])
def test_an_admin_password_that_keycloak_refused_is_sent_once(runs, web, here, status):
    web.replies["/realms/master/protocol/openid-connect/token"] = (status, {"error": "invalid_grant"})
    with runs():
        for _ in range(2):
            with pytest.raises(OSError, match="rejects the login of 'admin'"):
                KeycloakApi(here, web.url, "home", "admin", Secret("a", OUTDATED), None).call("GET", "")
    assert len(web.asked) == 1


def test_a_refused_oauth_client_secret_is_sent_once_per_run_without_a_lockout_limit(runs, web, here):
    web.replies["/token"] = (401, {"error": "unauthorized_client"})
    client = tokens.Client("gitea", Secret("a", OUTDATED), "https://git.example/")
    for _ in range(5):
        with runs():
            answers = [tokens.redeem_code(here, f"{web.url}/token", client, code, None) for code in "ab"]
        assert answers == [tokens.RefusedExchange(401, "unauthorized_client")] * 2
    assert len(web.asked) == 5


@pytest.mark.parametrize(
    ("status", "body"), [(500, b"Unauthorized"), (401, json.dumps({"title": "Unauthorized"}).encode())]
)
def test_an_api_key_that_headscale_refused_is_sent_once(runs, web, here, status, body):
    web.replies["/api/v1/node"] = (status, body)
    with runs():
        for _ in range(2):
            with pytest.raises(NeverObserved, match="has it expired"):
                eventually(
                    Headscale(here, web.url, lambda: OUTDATED).members, bool, expected="", timeouts=LONG
                )
    assert len(web.asked) == 1


@dataclass
class Refusing:
    """A place where every program fails with these words."""

    said: str
    name: str = "a pod"
    started: int = 0

    def run(self, argv, **_how):
        self.started += 1
        return Completed(tuple(argv), 1, "", self.said)


def test_a_password_that_a_database_refused_is_sent_once(runs):
    place = Refusing("ERROR 1045 (28000): Access denied for user 'pdns'")
    login = databases.Login("dns", "mariadb-0", "db", "10.0.0.1", "Secret dns/mariadb", "key", "", b"old")
    with runs():
        found = databases.find_rejected_passwords([login, replace(login, key="copy")], lambda _: place)
    assert ([finding.reason for finding in found], place.started) == (["PasswordRejected"] * 2, 1)


@pytest.mark.parametrize(
    ("said", "started"), [("fatal: Authentication failed for 'https://a/'", 1), ("Connection refused", 2)]
)
def test_a_git_token_is_resent_after_a_connection_error_but_not_after_a_refusal(
    runs, tmp_path, said, started
):
    place = Refusing(said)
    (tmp_path / "token").write_text(OUTDATED)
    with runs():
        for _ in range(2):
            with pytest.raises(CannotObserve):
                git.read_branch_heads(
                    place, git.Remote("https://git.example/a.git", token=tmp_path / "token")
                )
    assert place.started == started


def statuses(web, here, *answers):
    found = []
    for status in answers:
        web.replies["/"] = (status, b"")
        found.append(http.get(here, f"{web.url}/", headers=basic("right")).status)
    return found


@pytest.mark.parametrize(("recovering", "last"), [(True, 200), (False, 401)])
def test_a_previously_accepted_credential_is_retried_only_during_recovery(runs, web, here, recovering, last):
    with runs(recovering=recovering):
        assert statuses(web, here, 200, 401, 200) == [200, 401, last]


def test_a_refused_credential_is_retried_during_and_after_suspension_of_the_ledger(runs, web, here):
    with runs():
        assert statuses(web, here, 401, 200) == [401, 401]
        with refusals.suspend_and_reset():
            assert statuses(web, here, 401, 200) == [401, 200]
        assert statuses(web, here, 200) == [200]
