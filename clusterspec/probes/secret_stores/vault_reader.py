"""Read many Vault paths over one HTTP connection.

Reuse matters because each new connection that is tunnelled through a pod starts a process.
"""

from collections.abc import Generator, Iterator, Mapping
from contextlib import contextmanager
from http import HTTPStatus

import requests

from clusterspec.core.jsonobjects import JsonObject, get_mapping, parse_json_object
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.web import http


class VaultReader:
    """A client for Vault paths below /v1/. Reads raise CannotObserve on a network failure or an unexpected error."""

    def __init__(self, client: VaultClient, web: requests.Session) -> None:
        self._client, self._web = client, web
        self._headers = {"X-Vault-Token": client.token.read_text("utf-8").strip()} if client.token else {}

    def send(self, method: str, path: str, body: object = None, *, stream: bool = False) -> requests.Response:
        """Send a request and return the response, whatever its status."""
        url = f"{self._client.url}/v1/{path}"
        try:
            return self._web.request(
                method, url, headers=self._headers, json=body, stream=stream, allow_redirects=False
            )
        except (requests.RequestException, OSError) as error:
            raise self.unseen(path, f"{type(error).__name__}: {error}") from None

    def unseen(self, path: str, why: str) -> CannotObserve:
        """Build the exception to raise when a path cannot be read, with `why` as its reason."""
        return CannotObserve(f"Vault's {path}", self._client.vantage.name, redact_and_truncate(why, 300))

    def get(self, path: str) -> JsonObject:
        """Return the data at a path, or an empty dict if the path does not exist or does not support GET."""
        reply = self.send("GET", path)
        body = parse_json_object(reply.content)
        if body is not None and reply.status_code in {HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED}:
            return {}
        if body is None or reply.status_code != HTTPStatus.OK:
            raise self.unseen(path, f"HTTP {reply.status_code}: {(body or {}).get('errors', 'no JSON')}")
        return get_mapping(body, "data") if "data" in body else body

    def names(self, path: str) -> list[str]:
        """Return the names below a path; those of folders end with a slash."""
        return self.get(f"{path}?list=true").get("keys") or []

    def each(self, path: str) -> Iterator[tuple[str, JsonObject]]:
        """Yield the path and the data of everything that is listed below a path."""
        for name in self.names(path):
            yield f"{path}/{name}", self.get(f"{path}/{name}")

    def mounts(self, path: str) -> Mapping[str, JsonObject]:
        """Return the mounts listed at "sys/mounts" or "sys/auth", keyed by mount path without the trailing slash."""
        return {name.rstrip("/"): config for name, config in sorted(self.get(path).items())}

    def roles(self) -> Iterator[tuple[str, str, JsonObject]]:
        """Yield the auth method type, path and data of every role, user, group and certificate login."""
        for mount, config in self.mounts("sys/auth").items():
            for folder in _ROLE_FOLDERS_BY_AUTH_TYPE.get(config["type"], ("role",)):
                yield from ((config["type"], *role) for role in self.each(f"auth/{mount}/{folder}"))


_ROLE_FOLDERS_BY_AUTH_TYPE = {
    "cert": ("certs",),
    "ldap": ("groups", "users"),
    "token": ("roles",),
    "userpass": ("users",),
}


@contextmanager
def open_reader(client: VaultClient) -> Generator[VaultReader]:
    """Provide a reader with the client's token."""
    with http.session(client.vantage, verify=client.roots, timeout=3 * client.timeout) as web:
        yield VaultReader(client, web)
