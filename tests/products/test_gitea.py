"""Gitea 1.24, as the chart 12 installs it: the lab has a later one."""

import os
import subprocess
from collections.abc import Iterator

import pytest

from clusterspec.probes.browser.session import Browser, Visitor
from clusterspec.probes.browser.site import Site
from clusterspec.probes.oidc.relying_party import Access, Account
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.secret import Secret
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import certificate, running
from tests.unit.probes.browser.places import World
from tests.unit.probes.servers import Authority

GITEA = APPLICATIONS["gitea"]
HOST = "git.example"
SITE = Site(f"https://{HOST}/user/oauth2/identity")
PASSWORD = "a-long-word"
SETTINGS = """
RUN_USER = {user}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
PROTOCOL = https
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
CERT_FILE = {tls}
KEY_FILE = {tls}
ROOT_URL = https://{host}/
STATIC_ROOT_PATH = {static}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[World]:
    """A Gitea with the administrator ada."""
    folder, port, program = tmp_path_factory.mktemp("gitea"), free_port(), built.programs("gitea") / "gitea"
    settings = folder / "app.ini"
    settings.write_text(
        SETTINGS.format(
            user=os.environ.get("USER", "root"),
            port=port,
            tls=certificate(authority, HOST, "127.0.0.1"),
            host=HOST,
            static=built.source_of("gitea"),
        )
    )
    environment = {**os.environ, "GITEA_WORK_DIR": str(folder), "HOME": str(folder)}
    gitea = (program, "--config", settings)
    subprocess.run([*gitea, "migrate"], env=environment, check=True, capture_output=True)
    ada = ("--username", "ada", "--password", PASSWORD, "--email", "ada@example.org", "--admin")
    create = [*gitea, "admin", "user", "create", *ada, "--must-change-password=false"]
    subprocess.run(create, env=environment, check=True, capture_output=True)
    at = World({HOST: port})
    with running(folder, *gitea, "web", environment=environment):
        eventually(
            lambda: _listens(at), bool, expected="Gitea listens", timeouts=Timeouts(within=60.0, every=0.2)
        )
        yield at


def _listens(at: World) -> bool:
    try:
        at.dial(HOST, 443).close()
    except OSError:
        return False
    return True


@pytest.fixture
def ada(browser: Browser, world: World) -> Iterator[Visitor]:
    """A window of the administrator, signed in by the form."""
    with browser.visitor(world) as visitor:
        visitor.open(f"{SITE.url}/user/login")
        visitor.page.locator("input[name=user_name]").fill("ada")
        visitor.page.locator("input[name=password]").fill(PASSWORD)
        with visitor.page.expect_navigation(wait_until="domcontentloaded"):
            visitor.page.locator("input[name=password]").press("Enter", no_wait_after=True)
        yield visitor


def test_signing_out_invalidates_the_session(ada: Visitor) -> None:
    pages = GITEA.pages
    assert pages.signed_in(ada.page, SITE) is True
    assert pages.is_administrator(ada.page, SITE) is True
    held = pages.held(ada.page, SITE)
    pages.sign_out(ada.page, SITE)
    assert pages.signed_in(ada.page, SITE) is False
    assert pages.accepts(ada.page, SITE, held) is False


def test_accounts_are_read_through_the_api(world: World, authority: Authority) -> None:
    access = Access("ada", Secret("ada", PASSWORD))
    found = GITEA.api.account(world, HOST, "ada", access, authority.file)
    assert found == Account("ada", "ada@example.org", administrator=True, source="")
    assert GITEA.api.account(world, HOST, "unknown", access, authority.file) is None
