"""Compare clusterspec with plain pytest: one HTTP request with pytest-bdd, and a Gitea journey with pytest-playwright.

By default, the lab's Gitea runs on loopback with a local login, and the suite has no cluster. With `--inventory`, the
journey has an SSO login in a running lab, which both commands reach through the same kind of proxy. Every command
starts a new process and the same Chromium. The commands run alternately, after one warm-up round.
"""

import argparse
import getpass
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

import requests

from clusterspec.core import suites
from clusterspec.probes.browser.session import host_of
from clusterspec.probes.browser.socks import SocksRelay
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from clusterspec.target import credential_files
from clusterspec.target.inventory import load
from clusterspec.target.programs import conda
from clusterspec.target.provider import ProviderOptions, provider_for
from clusterspec.target.resources.people import create_user_factory
from clusterspec.target.resources.run import RunIdentity
from tests.ports import free_port

_JOURNEY_FEATURE = """\
@conformance
Feature: Issues

  @id:member-files-issue
  Scenario: A member files an issue
    Given "alice" is signed in to "{extra.git.url}"
    When she opens "/team/notes/issues/new"
    And she fills in "Title" with "Test {unique}"
    And she clicks "Create Issue"
    Then she sees "Test {unique}"
"""
_REQUEST_FEATURE = """\
@conformance
Feature: Version

  @id:version-is-served
  Scenario: The version is served
    When the client sends GET to "{url}/api/v1/version"
    Then the response status is 200
"""
_NO_CLUSTER = '[cluster]\nname = "bench-journey"\nprovider = "none"\n'
_INVENTORY = """
[extra.git]
url = "{url}"

[users.alice]
username = "{username}"
password_credential = "alice"
hosts = ["{provider}"]

[credentials.alice]
environment = "ALICE_PASSWORD"
"""
_PLAIN_REQUEST = """\
import requests
from pytest_bdd import parsers, scenarios, then, when

scenarios("version.feature")

@when(parsers.parse('the client sends GET to "{url}"'), target_fixture="response")
def send(url):
    return requests.get(url)

@then("the response status is 200")
def check(response):
    assert response.status_code == 200
"""
_PLAIN_JOURNEY = """\
import os, uuid
import pytest
from playwright.sync_api import expect

@pytest.fixture(scope="session")
def browser_type_launch_args():
    return dict(executable_path="{chromium}", args=["--disable-gpu"], proxy={proxy})

@pytest.mark.browser_context_args(ignore_https_errors=True)
def test_member_files_issue(page):
    page.goto("{url}")
    page.get_by_role("link", name="Sign In").click()
    {start_login}
    page.locator("{username_field}").fill("{username}")
    page.locator("#password").fill(os.environ["ALICE_PASSWORD"])
    page.get_by_role("button", name="Sign In", exact=True).click()
    page.wait_for_url("{url}/")
    page.goto("{url}/team/notes/issues/new")
    title = "Test " + uuid.uuid4().hex
    page.get_by_placeholder("Title").fill(title)
    page.get_by_role("button", name="Create Issue").click()
    expect(page.get_by_role("heading", name=title)).to_be_visible(timeout=60_000)
"""
_GITEA_SETTINGS = """\
RUN_USER = {user}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""


class _Gitea(NamedTuple):
    """A Gitea with the repository team/notes. `settings` fills in the templates."""

    cluster_inventory: str
    password: str
    settings: Mapping[str, object]


class _Times(NamedTuple):
    wall_seconds: float
    cpu_seconds: float


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Run both versions of the request and of the journey."""
    if args.baseline_python is None:
        raise OSError(
            "this benchmark needs --baseline-python, with pytest-bdd, pytest-playwright and requests"
        )
    with tempfile.TemporaryDirectory(prefix="clusterspec-bench-") as folder, ExitStack() as cleanup:
        gitea = _use_lab(args.inventory, cleanup) if args.inventory else _start_gitea(Path(folder), cleanup)
        settings = {
            **gitea.settings,
            "chromium": shutil.which("chromium-headless-shell") or shutil.which("chromium"),
        }
        suite, plain = Path(folder, "suite"), Path(folder, "plain")
        for path, text in {
            suite / "conftest.py": f'pytest_plugins = ["{suites.PLUGIN}"]\n',
            suite / suites.INVENTORY: gitea.cluster_inventory + _INVENTORY.format_map(settings),
            suite / "features/issues.feature": _JOURNEY_FEATURE,
            suite / "features/version.feature": _REQUEST_FEATURE.format_map(settings),
            plain / "pytest.ini": "[pytest]\nmarkers = conformance\n",
            plain / "version.feature": _REQUEST_FEATURE.format_map(settings).replace("@id:", "# "),
            plain / "test_version.py": _PLAIN_REQUEST,
            plain / "test_issues.py": _PLAIN_JOURNEY.format_map(settings),
        }.items():
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        environment = {**os.environ, "ALICE_PASSWORD": gitea.password}
        environment.pop("PYTHONDONTWRITEBYTECODE", None)

        def time_suite(feature: str) -> _Times:
            return _time_command(
                [*suites.get_python_command(), "-m", "clusterspec", "run", feature], suite, environment
            )

        def time_plain(module: str, unused_plugin: str) -> _Times:
            python = str(args.baseline_python.absolute())
            return _time_command(
                [python, "-m", "pytest", "--tb=line", "-p", f"no:{unused_plugin}", module], plain, environment
            )

        for round_number in range(1 + args.runs):
            figures: dict[str, float] = {}
            if not args.inventory:
                ours, theirs = time_suite("version"), time_plain("test_version.py", "playwright")
                figures |= _compare("request, CPU", ours.cpu_seconds, "pytest-bdd", theirs.cpu_seconds)
            ours, theirs = time_suite("issues"), time_plain("test_issues.py", "pytest-bdd")
            figures |= _compare("journey, wall", ours.wall_seconds, "pytest-playwright", theirs.wall_seconds)
            if round_number:
                yield figures


def _compare(figure: str, seconds: float, baseline: str, baseline_seconds: float) -> dict[str, float]:
    return {
        f"{figure} time of clusterspec run, s": seconds,
        f"{figure} time of {baseline}, s": baseline_seconds,
        f"{figure} time ratio": seconds / baseline_seconds,
    }


def _start_gitea(folder: Path, cleanup: ExitStack) -> _Gitea:
    """Start the lab's Gitea on loopback. It is downloaded first unless the cache has it."""
    port, settings_file = free_port(), folder / "gitea.ini"
    url, command = (
        f"http://127.0.0.1:{port}",
        [conda.programs("gitea") / "gitea", "--config", settings_file],
    )
    settings_file.write_text(_GITEA_SETTINGS.format(user=getpass.getuser(), port=port))
    environment = {**os.environ, "GITEA_WORK_DIR": str(folder / "gitea"), "HOME": str(folder)}
    subprocess.run([*command, "migrate"], env=environment, check=True, capture_output=True)
    account = ("--username=alice", "--email=alice@example.org", "--admin", "--must-change-password=false")
    created = subprocess.run(
        [*command, "admin", "user", "create", *account, "--random-password"],
        env=environment,
        check=True,
        capture_output=True,
        text=True,
    )
    password = created.stdout.partition("password is '")[2].partition("'\n")[0]
    server = cleanup.enter_context(
        subprocess.Popen(
            [*command, "web"], env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
    )
    cleanup.callback(server.kill)
    vantage = LocalVantage("this machine")
    eventually(
        lambda: http.get(vantage, url),
        lambda response: isinstance(response, http.Response),
        expected="Gitea responds",
        timeouts=Timeouts(within=60.0, every=0.2),
    )
    client = cleanup.enter_context(http.session(vantage, timeout=60))
    cleanup.enter_context(_create_repository(client, url, ("alice", password)))
    login = {"start_login": "", "username_field": "#user_name", "provider": "127.0.0.1"}
    return _Gitea(_NO_CLUSTER, password, {"url": url, "username": "alice", "proxy": None, **login})


def _use_lab(inventory_file: Path, cleanup: ExitStack) -> _Gitea:
    """Create a temporary user and repository in a running lab."""
    target = provider_for(load(inventory_file), ProviderOptions()).attach()
    inventory, workstation = target.inventory, target.vantages["workstation"]
    if inventory.identity is None:
        raise OSError("the inventory has no [identity]")
    url = f"https://{inventory.services['gitea'].host}"

    def get_credential(name: str) -> Path:
        return credential_files.provide_file(inventory, Api(target.kubeconfig, workstation), name, cleanup)

    users = create_user_factory(
        inventory,
        workstation,
        get_credential,
        RunIdentity("bench", "journey"),
        partial(print, file=sys.stderr),
    )
    cleanup.callback(users.remove)
    user = users.make()
    client = cleanup.enter_context(http.session(workstation, verify=inventory.public_roots, timeout=60))
    admin = ("gitea-admin", get_credential("gitea-admin").read_text().strip())
    cleanup.enter_context(_create_repository(client, url, admin))
    settings = {
        "url": url,
        "username": user.username,
        "proxy": {"server": cleanup.enter_context(closing(SocksRelay(workstation))).server},
        "start_login": 'page.get_by_role("link", name="Sign in with identity").click()',
        "username_field": "#username",
        "provider": host_of(inventory.identity.issuer),
    }
    return _Gitea(inventory_file.read_text(), user.password.reveal(), settings)


@contextmanager
def _create_repository(client: requests.Session, url: str, admin: tuple[str, str]) -> Generator[None]:
    """Create the public repository team/notes for the duration of the block. Fails if the organization exists."""
    client.auth = admin
    client.post(f"{url}/api/v1/orgs", json={"username": "team"}).raise_for_status()
    try:
        client.post(f"{url}/api/v1/orgs/team/repos", json={"name": "notes"}).raise_for_status()
        yield
    finally:
        client.delete(f"{url}/api/v1/repos/team/notes")
        client.delete(f"{url}/api/v1/orgs/team")


def _time_command(command: Sequence[str], folder: Path, environment: Mapping[str, str]) -> _Times:
    started_at, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
    process = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, check=False
    )
    if process.returncode:
        raise OSError(f"{' '.join(command)} failed:\n{process.stdout}{process.stderr}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return _Times(
        time.monotonic() - started_at, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    )
