"""The inventory's test users, and the hosts that may receive a secret. Field docstrings become the reference."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table
from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.services import Credential
from clusterspec.target.inventory.throwaway import Throwaway

_DEFAULT_PORTS = {"http": 80, "https": 443}
_LOOPBACK = frozenset({"localhost", "127.0.0.1", "::1"})


@dataclass(frozen=True, slots=True)
class User(Table):
    """An existing account that your own scenarios sign in with."""

    password_credential: kinds.Text
    """the name of the password in `[credentials]`"""
    hosts: tuple[kinds.SecretHost, ...]
    """the only hosts that may receive the password and one-time codes: those with the login form"""
    username: kinds.Text | None = None
    """the login name; default: the name of this table"""
    totp_credential: kinds.Text | None = None
    """the name of the Base32 TOTP seed in `[credentials]`"""


def get_origin(url: str) -> str:
    """Return a URL's origin as "SCHEME://HOST:PORT"."""
    parts = urlsplit(url)
    host = parts.hostname or ""
    return f"{parts.scheme}://{f'[{host}]' if ':' in host else host}:{parts.port or _DEFAULT_PORTS.get(parts.scheme)}"


def is_allowed(url: str, hosts: Iterable[str]) -> bool:
    """Return whether a secret that is restricted to `hosts` may be sent to a URL.

    An entry without a port allows every port. Plain HTTP needs an entry with "http://", except on loopback.
    """
    parts = urlsplit(url)
    # URL parsers disagree about the host if the authority contains one of these characters.
    if parts.scheme not in _DEFAULT_PORTS or "\\" in parts.netloc or "@" in parts.netloc:
        return False
    for host in hosts:
        entry = urlsplit(host if "//" in host else f"//{host}")
        if entry.hostname != parts.hostname:
            continue
        is_port_allowed = entry.port in {None, parts.port or _DEFAULT_PORTS[parts.scheme]}
        allows_http = entry.scheme == "http" or (not entry.scheme and parts.hostname in _LOOPBACK)
        if is_port_allowed and (parts.scheme == "https" or allows_http):
            return True
    return False


def _check_users(
    users: Mapping[str, User], credentials: Mapping[str, Credential], throwaway: Throwaway | None
) -> Iterator[Mistake]:
    # A user that exists only on a throwaway cluster has no password in production.
    credentials = {**credentials, **(throwaway.credentials if throwaway else {})}
    allowed = f"a name from [credentials]: {', '.join(credentials) or 'there are none'}"
    for name, user in users.items():
        if not user.hosts:
            yield Mistake(f"users.{name}.hosts", "an empty list", "at least the host of the login form")
        for key in ("password_credential", "totp_credential"):
            if getattr(user, key) not in {None, *credentials}:
                # The value may be the secret itself.
                yield Mistake(f"users.{name}.{key}", "an unknown name (not shown)", allowed)


CHECKS = (Check(_check_users, ("users", "credentials", "throwaway"), whole=("credentials", "throwaway")),)
