"""An hvac client for users' own steps, whose KV version 2 values are redacted from reports."""

import hvac
import requests

from clusterspec.core.jsonobjects import mapping_or_empty, parse_json_object
from clusterspec.probes import sent
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.web import http

_MIN_SECRET_LENGTH = 8
"""Redacting shorter values, such as "admin" or "5432", would make a report unreadable."""


class VaultSession:
    """A context manager that provides the client, and closes its connections."""

    def __init__(self, settings: VaultClient) -> None:
        self._settings = settings
        self._session = http.session(settings.vantage, verify=settings.roots)
        self._session.hooks["response"].append(_announce_values)

    def __enter__(self) -> hvac.Client:
        token = self._settings.token.read_text(encoding="utf-8").strip() if self._settings.token else ""
        return hvac.Client(url=self._settings.url, token=token, session=self._session, allow_redirects=False)

    def __exit__(self, *_error: object) -> None:
        self._session.close()


def _announce_values(response: requests.Response, **_options: object) -> None:
    if "json" in response.headers.get("Content-Type", ""):
        for key, value in mapping_or_empty(parse_json_object(response.content) or {}, "data", "data").items():
            if isinstance(value, str) and len(value) >= _MIN_SECRET_LENGTH:
                sent.announce_secret(f"{key} from Vault", value)
