"""The `clusterspec` command, with an adapter for zot in place of Harbor's. Reports list zot as a substitute.

The adapter is not shipped, because zot has no API that reads or removes accounts. It reads zot's database file instead.
"""

from __future__ import annotations

import sys
from dataclasses import replace
from pathlib import Path

from playwright.sync_api import Page

from clusterspec.cli import main
from clusterspec.probes.browser.outcomes import Greeted, Stuck
from clusterspec.probes.browser.site import (
    FORBIDDEN,
    OK,
    UNAUTHORIZED,
    Held,
    Site,
    cookies_for,
    fetch_json,
    interpret_access_status,
    report_stuck,
    restore_cookies,
)
from clusterspec.probes.oidc.relying_party import Account, build_response_error
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.products.harbor import api as harbor_api
from clusterspec.runner.building import RecordingProvider

# zot accepts a session cookie only together with the header that its web UI sends.
_UI_HEADER = {"X-ZOT-API-CLIENT": "zot-ui"}
_OWN_API_KEYS = "/zot/auth/apikey"
_ACCEPTED = 202


class ZotPages:
    """Implements `Pages` with the requests of zot's web UI, which the minimal build does not include."""

    def begin(self, page: Page, site: Site) -> Page:
        page.goto(site.login_start, wait_until="domcontentloaded")
        return page

    def landed(self, page: Page, site: Site) -> Greeted | Stuck:
        if not site.shows(page) or self.signed_in(page, site) is not True:
            return report_stuck(page, "zot has no session for the user")
        cookies = {cookie["name"]: cookie["value"] for cookie in page.context.cookies(site.url)}
        return Greeted(cookies["user"])

    def is_administrator(self, page: Page, _site: Site) -> bool | Stuck:
        """Only `adminPolicy` allows an upload outside team/."""
        status, _ = fetch_json(page, "/v2/system/base/blobs/uploads/", method="POST", headers=_UI_HEADER)
        return status == _ACCEPTED or interpret_access_status(page, "starting an upload", status, FORBIDDEN)

    def sign_out(self, page: Page, _site: Site) -> None:
        fetch_json(page, "/zot/auth/logout", method="POST", headers=_UI_HEADER)

    def held(self, page: Page, site: Site) -> Held:
        return cookies_for(page, site)

    def signed_in(self, page: Page, site: Site) -> bool | Stuck:
        page.goto(f"{site.url}/livez", wait_until="domcontentloaded")
        status, _ = fetch_json(page, _OWN_API_KEYS, headers=_UI_HEADER)
        return interpret_access_status(page, "the user's API keys", status, UNAUTHORIZED)

    def accepts(self, page: Page, site: Site, held: Held) -> bool | Stuck:
        with restore_cookies(page, held):
            return self.signed_in(page, site)


class ZotApi:
    """Implements the part of `Api` that the roadmap's Harbor scenarios use."""

    begin = staticmethod(harbor_api.begin)

    def session(self, walker: LoginSession, host: str) -> str | NetworkFailure:
        response = walker.get(f"https://{host}{_OWN_API_KEYS}", _UI_HEADER)
        if isinstance(response, NetworkFailure):
            return response
        if response.status == UNAUTHORIZED:
            return ""
        if response.status != OK:
            raise build_response_error("the signed-in user", walker.vantage, response)
        return next(cookie.value for cookie in walker.jar if cookie.name == "user")

    def account(self, _vantage: object, _host: str, username: str, *_: object) -> Account | None:
        """BoltDB stores a profile under the plain username, which is random for a test user."""
        database = (Path.home() / "zot/meta.db").read_bytes()
        return Account(username, "", administrator=False) if username.encode() in database else None

    def remove(self, *_: object) -> None:
        """The database is discarded with the sandbox."""


if __name__ == "__main__":
    APPLICATIONS["harbor"] = replace(
        APPLICATIONS["harbor"],
        api=ZotApi(),
        pages=ZotPages(),
        credential="",
        records=frozenset(),
        cookies=("session",),
    )
    RecordingProvider.stand_ins = lambda _builder: {
        "zot": ("Harbor", "Harbor is not available as a package", "product"),
        "Keycloak": ("authentik", "authentik is not available as a package", "product"),
    }
    sys.exit(main())
