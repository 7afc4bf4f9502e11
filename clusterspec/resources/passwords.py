"""A change of one of the platform's passwords in Vault.

The former password stays beside the new one, which has the name of the run in it. So the next run can change back
what a killed one has left, and leaves a password alone that somebody else has set since.
"""

from __future__ import annotations

import secrets
from dataclasses import dataclass
from typing import Any

from clusterspec.probes import sent
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.secret_stores import external_secrets, vault
from clusterspec.provisioning.secret import Secret
from clusterspec.resources import objects
from clusterspec.resources.base import Named
from clusterspec.resources.run import Run
from clusterspec.resources.vault import VaultServers

_FORMER = "clusterspec_former_"
_REFRESH = "clusterspec/refresh"
"""External Secrets refreshes an ExternalSecret whenever one of its annotations changes."""
_MERGE = "application/merge-patch+json"


@dataclass(frozen=True, slots=True)
class Stored:
    """Where Vault has a password. namespace, name: of the ExternalSecret that copies it."""

    mount: str
    path: str
    property: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.property} of {self.mount}/{self.path}"


def _name_in(password: str) -> str:
    """The last part but one. In what an earlier release has left, that is the first."""
    return password.rpartition("_")[0].rpartition("_")[2]


class PasswordChange(Named[Secret]):
    """Changes a password, and changes it back. Its ExternalSecret does not wait for the next refresh."""

    gone = "Vault has the former password again"

    def __init__(self, servers: VaultServers, stored: Stored, run: Run) -> None:
        super().__init__(run)
        self._servers, self.stored, self._former = servers, stored, _FORMER + stored.property

    def current(self) -> Secret:
        """Return the password that Vault has. Raises CannotObserve."""
        return Secret(str(self.stored), self._read()[0][self.stored.property])

    def make(self) -> Secret:
        """Write a new password, and return it. Raises CannotObserve."""
        values, version = self._read()
        if self._former in values:
            why = f"it has the key {self._former} of another run; if that has ended, remove the key"
            raise CannotObserve(f"a change of {self.stored}", self._servers.place.name, why)
        name = self._note(self.run.new_name())
        # Both ends of a secret are redacted wherever they appear, and the run's objects have names like this one.
        value = "_".join((secrets.token_hex(12), name, secrets.token_hex(12)))
        new, key = Secret(str(self.stored), value), self.stored.property
        self._write({**values, self._former: values[key], key: new.reveal()}, version)
        self._refresh(name)
        return new

    def _found(self) -> list[str]:
        values, _ = self._read()
        return [_name_in(values[self.stored.property])] if self._former in values else []

    def _take_away(self, name: str) -> None:
        values, version = self._read()
        if self._former in values and _name_in(values[self.stored.property]) == name:
            values[self.stored.property] = values.pop(self._former)
            self._write(values, version)
        self._refresh(None)

    def _read(self) -> tuple[dict[str, Any], int]:
        found = self._ask("read_secret_version", raise_on_deleted_version=True)["data"]
        if not isinstance(found["data"].get(self.stored.property), str):
            raise CannotObserve(str(self.stored), self._servers.place.name, "Vault has no such text")
        for key in {self.stored.property, self._former} & found["data"].keys():
            sent.announce(str(self.stored), found["data"][key])
        return found["data"], int(found["metadata"]["version"])

    def _write(self, values: dict[str, Any], version: int) -> None:
        self._ask("create_or_update_secret", secret=values, cas=version)

    def _ask(self, method: str, **options: object) -> Any:
        place = {"mount_point": self.stored.mount, "path": self.stored.path}
        reply = vault.ask(
            self._servers.client(), lambda client: getattr(client.secrets.kv.v2, method)(**place, **options)
        )
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(f"{self.stored} ({method})", self._servers.place.name, str(reply))
        return reply

    def _refresh(self, mark: str | None) -> None:
        api, namespace, name = self._servers.api, self.stored.namespace, self.stored.name
        path = f"/apis/{external_secrets.version(api)}/namespaces/{namespace}/externalsecrets/{name}"
        what, patch = f"a refresh of {namespace}/{name}", {"metadata": {"annotations": {_REFRESH: mark}}}
        objects.must_be_taken(api, objects.answer(api, "PATCH", path, what, patch, _MERGE), what)
