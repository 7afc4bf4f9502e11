"""The login pages of identity providers, by the kinds of the inventory's ``[identity]``."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

from clusterspec.probes.browser.providers import authentik, keycloak

if TYPE_CHECKING:
    from collections.abc import Mapping

    from playwright.sync_api import Page

    from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck


class Provider(Protocol):
    """The pages of one kind of provider. Each ends in bounded time; a page that breaks raises playwright's Error."""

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
