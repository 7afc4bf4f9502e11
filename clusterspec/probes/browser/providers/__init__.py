"""Login page drivers for each kind of identity provider in the inventory's ``[identity]`` section."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

from clusterspec.probes.browser.providers import authentik, keycloak

if TYPE_CHECKING:
    from collections.abc import Mapping

    from playwright.sync_api import Page

    from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck


class Provider(Protocol):
    """A driver for one provider's pages. Every call has a timeout, and a broken page raises Playwright's Error."""

    def sign_in(self, page: Page, username: str, password: str) -> SignedIn | Refused | Stuck:
        """Sign in, until the provider redirects back to the application or refuses."""
        ...

    def asks(self, page: Page) -> bool:
        """Whether the page asks the user to sign in."""
        ...

    def sign_out(self, page: Page, issuer: str, client_id: str, back: str) -> None:
        """End the provider's session of this window; the application may have redirected the window there for it.

        back: the application's URL, for providers that redirect to it.
        """
        ...


PROVIDERS: Mapping[str, Provider] = {"authentik": authentik, "keycloak": keycloak}
