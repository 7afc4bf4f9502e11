"""The inventory table for SSO with any provider. Field docstrings become the reference."""

from dataclasses import dataclass
from urllib.parse import urlsplit

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table
from clusterspec.target.inventory.services import Identity

TEST_ACCOUNT = "test-account"
"""The name of the credential with the password of `SignIn.account`."""


@dataclass(frozen=True, slots=True)
class SignIn(Table):
    """Sign-in at any OpenID Connect provider, or at a proxy's portal."""

    issuer: kinds.Url | None = None
    """the OIDC issuer URL; `{client}` stands for a client ID. Default: `identity.issuer`. Providers that logins
    redirect to are detected even without this key"""
    provider: kinds.Domain | None = None
    """the host of the provider's login form, the only one at which the password is typed; default: the issuer's"""
    websites: tuple[kinds.Url, ...] = ()
    """URLs that must redirect to the provider for login, and that the test account must be able to open. Default: the
    published hosts that redirect to the provider"""
    account: kinds.Text | None = None
    """the test account: a name from `[users]`. If the credential `test-account` exists, it is instead a user name with
    that password"""


def issuer_of(sign_in: SignIn | None, identity: Identity | None) -> str:
    """Return the OIDC issuer URL from `[sign_in]`, or else from `[identity]`; "" if neither sets it."""
    return (sign_in.issuer if sign_in else None) or (identity.issuer if identity else "")


def provider_of(sign_in: SignIn | None, identity: Identity | None) -> str:
    """Return the hostname of the login form: `sign_in.provider`, or else the issuer's host, or else ""."""
    return (sign_in.provider if sign_in else None) or urlsplit(issuer_of(sign_in, identity)).hostname or ""
