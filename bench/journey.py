"""Time one Gitea journey with an SSO login, as a Gherkin scenario and as a plain pytest-playwright test.

Both commands start a new process and the same Chromium, and reach the lab through the same kind of proxy. They run
alternately, after one warm-up round.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path

from clusterspec import suites
from clusterspec.inventory import load
from clusterspec.probes.browser.session import host_of
from clusterspec.probes.browser.socks import SocksRelay
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.web import http
from clusterspec.provisioning import credential_files
from clusterspec.provisioning.provider import ProviderOptions, provider_for
from clusterspec.provisioning.target import Target
from clusterspec.resources.people import create_user_factory
from clusterspec.resources.run import RunIdentity

_FEATURE = """\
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
_PLAIN_TEST = """\
import os, uuid
import pytest
from playwright.sync_api import expect

@pytest.fixture(scope="session")
def browser_type_launch_args():
    return dict(executable_path="{chromium}", args=["--disable-gpu"], proxy=dict(server="{proxy}"))

@pytest.mark.browser_context_args(ignore_https_errors=True)
def test_member_files_issue(page):
    page.goto("{url}")
    page.get_by_role("link", name="Sign In").click()
    page.get_by_role("link", name="Sign in with identity").click()
    page.locator("#username").fill("{username}")
    page.locator("#password").fill(os.environ["ALICE_PASSWORD"])
    page.get_by_role("button", name="Sign In").click()
    page.wait_for_url("{url}/")
    page.goto("{url}/team/notes/issues/new")
    title = "Test " + uuid.uuid4().hex
    page.get_by_placeholder("Title").fill(title)
    page.get_by_role("button", name="Create Issue").click()
    expect(page.get_by_role("heading", name=title)).to_be_visible(timeout=60_000)
"""


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Run both versions of the journey against a running lab, with a temporary user and repository."""
    if args.inventory is None or args.baseline_python is None:
        raise OSError("this benchmark needs --inventory and --baseline-python")
    target = provider_for(load(args.inventory), ProviderOptions()).attach()
    inventory, workstation = target.inventory, target.vantages["workstation"]
    if inventory.identity is None:
        raise OSError("the inventory has no [identity]")
    url = f"https://{inventory.services['gitea'].host}"
    with tempfile.TemporaryDirectory(prefix="clusterspec-bench-") as folder, ExitStack() as cleanup:

        def get_credential(name: str) -> Path:
            return credential_files.provide_file(
                inventory, Api(target.kubeconfig, workstation), name, cleanup
            )

        users = create_user_factory(
            inventory,
            workstation,
            get_credential,
            RunIdentity("bench", "journey"),
            partial(print, file=sys.stderr),
        )
        cleanup.callback(users.remove)
        user = users.make()
        cleanup.enter_context(
            _create_repository(target, url, get_credential("gitea-admin").read_text().strip())
        )
        settings = {
            "url": url,
            "username": user.username,
            "provider": host_of(inventory.identity.issuer),
            "chromium": shutil.which("chromium-headless-shell") or shutil.which("chromium"),
            "proxy": cleanup.enter_context(closing(SocksRelay(workstation))).server,
        }
        suite, plain = Path(folder, "suite"), Path(folder, "plain")
        for path, text in {
            suite / "conftest.py": f'pytest_plugins = ["{suites.PLUGIN}"]\n',
            suite / suites.INVENTORY: args.inventory.read_text() + _INVENTORY.format_map(settings),
            suite / "features/issues.feature": _FEATURE,
            plain / "test_issues.py": _PLAIN_TEST.format_map(settings),
        }.items():
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        environment = {**os.environ, "ALICE_PASSWORD": user.password.reveal()}
        for round_number in range(1 + args.runs):
            gherkin = _time_command(
                [*suites.get_python_command(), "-m", "clusterspec", "run", "issues"], suite, environment
            )
            baseline = _time_command(
                [str(args.baseline_python.absolute()), "-m", "pytest", "--tb=line"], plain, environment
            )
            if round_number:
                yield {
                    "clusterspec run, s": gherkin,
                    "pytest-playwright, s": baseline,
                    "ratio": gherkin / baseline,
                }


@contextmanager
def _create_repository(target: Target, url: str, admin_password: str) -> Generator[None]:
    """Create the public repository team/notes for the duration of the block. Fails if the organization exists."""
    with http.session(
        target.vantages["workstation"], verify=target.inventory.public_roots, timeout=60
    ) as client:
        client.auth = ("gitea-admin", admin_password)
        client.post(f"{url}/api/v1/orgs", json={"username": "team"}).raise_for_status()
        try:
            client.post(f"{url}/api/v1/orgs/team/repos", json={"name": "notes"}).raise_for_status()
            yield
        finally:
            client.delete(f"{url}/api/v1/repos/team/notes")
            client.delete(f"{url}/api/v1/orgs/team")


def _time_command(command: Sequence[str], folder: Path, environment: Mapping[str, str]) -> float:
    started_at = time.monotonic()
    process = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, check=False
    )
    if process.returncode:
        raise OSError(f"{' '.join(command)} failed:\n{process.stdout}{process.stderr}")
    return time.monotonic() - started_at
