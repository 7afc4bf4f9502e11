"""Login page drivers for each kind of identity provider in the inventory's ``[identity]`` section."""

from typing import Protocol
lazy from collections.abc import Mapping

lazy from playwright.sync_api import Page

from clusterspec.probes.browser.providers import authentik, keycloak
lazy from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck


class Provider(Protocol):
    """A driver for one provider's pages. Every call has a timeout, and a broken page raises Playwright's Error."""

    def sign_in(self, page: Page, username: str, password: str) -> SignedIn | Refused | Stuck:
        """Sign in, until the provider redirects back to the application or refuses."""
        ...

    def asks(self, page: Page) -> bool:
        """Whether the page asks the user to sign in."""
        ...

    def sign_out(self, page: Page, issuer: str, client_id: str, back: str) -> None:
        """Sign the browser out of the identity provider.

        The application may already have redirected `page` to the provider's logout page. `back` is the application
        URL to return to, for providers that redirect after the logout.
        """
        ...


PROVIDERS: Mapping[str, Provider] = {"authentik": authentik, "keycloak": keycloak}
