"""``clusterspec init URL``: draft the inventory and the first feature of one application, without a cluster."""

import json
import os
import re
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from urllib.parse import quote, urlsplit

from clusterspec.cli.output import Failure, Status
from clusterspec.core import suites
from clusterspec.probes.outcomes import NetworkFailure, Untrusted
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import pages, titles
from clusterspec.target.inventory.users import is_allowed
from clusterspec.target.private_ca import trust_ca
from clusterspec.target.vantages import DISPLAY_NAMES

PASSWORD_VARIABLE = "TESTER_PASSWORD"  # noqa: S105 - the name of a variable
FEATURE = Path(suites.FEATURES, "app.feature")
_MAX_NAME_LENGTH = 63
_HOSTNAME = re.compile(r"[a-z0-9_.-]+|[0-9a-f:]+")
_INVENTORY = """\
# Written by `clusterspec init URL`, which never changes this file again.

[cluster]
name = "{name}"
provider = "none"  # Only the application is tested.
{ca_file}
[extra.app]
url = "{url}"

# An existing account of the application.
[users.tester]
username = {username}
password_credential = "tester"
hosts = {hosts}  # Only these hosts may receive the password; add the host of your SSO login form.

[credentials.tester]
environment = "{variable}"
"""
_FEATURE = """\
# `clusterspec explain --steps` lists the steps that you can add.
@conformance
Feature: {name} serves its users

  @id:app-responds @readonly @smoke
  Scenario: A visitor gets a response
{first_step}

  # To test as a signed-in user, check [users.tester] in the inventory, and set ${variable}.
  # Then uncomment this scenario, and choose a text that only a signed-in user sees.
  #
  # @id:app-journey @browser
  # Scenario: A user signs in
  #   Given "tester" is signed in to "{{extra.app.url}}"
  #   Then she sees "{{users.tester.username}}"
"""


@dataclass(frozen=True, slots=True)
class ApplicationDraft:
    """The texts of the inventory and the feature, and notes for the user."""

    inventory: str
    feature: str
    notes: list[str]


def draft_application(
    url: str, inventory_file: Path, username: str | None, ca_file: Path | None
) -> ApplicationDraft:
    """Request the URL anonymously, and draft a suite that requires what was observed. Raises ``Failure``."""
    url = _normalize_url(url)
    with trust_ca(ca_file, "--ca-file"):
        page = pages.visit(LocalVantage(DISPLAY_NAMES["workstation"]), url)
    if isinstance(page, NetworkFailure):
        advice = (
            "for a private CA, pass its certificate with --ca-file; the URL must have a hostname of the certificate"
            if isinstance(page, Untrusted)
            else "start the application, or correct the URL"
        )
        raise Failure(f"the request to {url} failed: {page}\n  to do: {advice}", Status.UNKNOWN)
    first_step, notes = _draft_first_step(page)
    hosts = [_format_secret_host(url)]
    login_url = (url, *page.redirects)[-1]
    if not is_allowed(login_url, hosts) and _HOSTNAME.fullmatch(urlsplit(login_url).hostname or ""):
        # The server chose this host, so only the user may allow it to receive the password.
        notes.append(
            f'{url} redirects to another host; if that is your login form, add "{_format_secret_host(login_url)}" '
            f"to users.tester.hosts"
        )
    host = urlsplit(url).netloc
    ca_path = os.path.relpath(ca_file.resolve(), inventory_file.resolve().parent) if ca_file else ""
    inventory = _INVENTORY.format(
        name=re.sub(r"[^a-z0-9]+", "-", host)[:_MAX_NAME_LENGTH].strip("-") or "app",
        ca_file=f"ca_file = {_quote_toml(ca_path)}\n" if ca_file else "",
        url=url,
        username=_quote_toml(username) if username else '"tester"  # Fill this in.',
        hosts=json.dumps(hosts),
        variable=PASSWORD_VARIABLE,
    )
    feature = _FEATURE.format(
        name=_read_name(page, host) or host, first_step=first_step, variable=PASSWORD_VARIABLE
    )
    return ApplicationDraft(inventory, feature, notes)


def _read_name(page: pages.Page, host: str) -> str:
    """Return the application's name, or "" if the title may be that of an error, a login form or another host."""
    title = titles.find_title(page.response.body.decode(errors="replace"))
    name = titles.extract_application_name(title)
    is_own_page = page.served and urlsplit(page.url).netloc == host
    return name if is_own_page and (page.barrier.kind == "none" or name != title) else ""


def _normalize_url(url: str) -> str:
    """Return the URL in a form that is safe in TOML, and to which a path can be appended."""
    try:
        parts = urlsplit(url)
        host, port = (parts.hostname or "").encode("idna").decode(), parts.port
    except ValueError:
        raise Failure("the URL has an invalid host or port") from None
    if "@" in parts.netloc or parts.query:  # Either may hold a secret, so the URL is not repeated.
        raise Failure(
            "the URL must have no user name, password or query\n  to do: pass the application's front page"
        )
    if parts.scheme not in {"http", "https"} or not _HOSTNAME.fullmatch(host):
        raise Failure("the URL must begin with http:// or https:// and a host")
    netloc = (f"[{host}]" if ":" in host else host) + (f":{port}" if port is not None else "")
    path = quote(parts.path, safe="/%~:@+,=", errors="surrogateescape")
    return f"{parts.scheme}://{netloc}{'' if path == '/' else path}"


def _format_secret_host(url: str) -> str:
    parts = urlsplit(url)
    netloc = parts.netloc.rpartition("@")[2].lower()
    return netloc if is_allowed(url, [netloc]) else f"{parts.scheme}://{netloc}"


def _quote_toml(text: str) -> str:
    if not text.isprintable():
        raise Failure(f"{text!r} contains a character that cannot be printed")
    return json.dumps(text, ensure_ascii=False)


def _draft_first_step(page: pages.Page) -> tuple[str, list[str]]:
    """Return the lines of the first scenario, and a note if the user must edit them."""
    subject, status = '    Then "{extra.app.url}"', page.response.status
    if page.barrier.kind == "login":
        return f"{subject} requires a login", []
    if page.served and page.barrier.kind == "none":
        return f"{subject} answers", []
    if page.served or HTTPStatus.MULTIPLE_CHOICES <= status < HTTPStatus.BAD_REQUEST:
        # It is unclear whether this is a login page, so only the status can be required.
        request = '    When an anonymous user sends GET to "{extra.app.url}"'
        return f"{request}\n    Then the response status is {status}", []
    problem = (
        f"the front page returned HTTP {status}; fix the application, or append a path that works to the URL"
    )
    return f"    # Check this: {problem}.\n{subject} answers", [f"check {FEATURE}: {problem}"]
