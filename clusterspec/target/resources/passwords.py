"""Temporarily changes one of the platform's passwords in Vault.

The old password is stored next to the new one, and the new one embeds the run's name. The next run can therefore
revert a killed run's change without overwriting a password that someone else has set since.
"""

import secrets
from dataclasses import dataclass
from typing import Any

from clusterspec.probes import sent
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.secret_stores import external_secrets, vault
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.patches import send_merge_patch
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.resources.vault import VaultServers
from clusterspec.target.secret import Secret

_OLD_VALUE_PREFIX = "clusterspec_former_"
_REFRESH_ANNOTATION = "clusterspec/refresh"
"""External Secrets refreshes an ExternalSecret whenever one of its annotations changes."""


@dataclass(frozen=True, slots=True)
class PasswordLocation:
    """The location of a password in Vault. `namespace` and `name` identify the ExternalSecret that syncs it."""

    mount: str
    path: str
    property: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.property} of {self.mount}/{self.path}"


def _extract_run_name(password: str) -> str:
    """Return the run name from a generated password, which has the form RANDOM_NAME_RANDOM.

    This also works for the form NAME_RANDOM, which earlier releases generated.
    """
    return password.rpartition("_")[0].rpartition("_")[2]


class PasswordChange(NamedResourceFactory[Secret]):
    """Changes a password and later reverts it, triggering an immediate ExternalSecret refresh each time."""

    gone = "the original password is restored in Vault"

    def __init__(self, servers: VaultServers, stored: PasswordLocation, run: RunIdentity) -> None:
        super().__init__(run)
        self._servers, self.stored, self._old_value_key = servers, stored, _OLD_VALUE_PREFIX + stored.property

    def current(self) -> Secret:
        """Return the password that Vault has. Raises CannotObserve."""
        return Secret(str(self.stored), self._read()[0][self.stored.property])

    def make(self) -> Secret:
        """Write a new password, and return it. Raises CannotObserve."""
        values, version = self._read()
        if self._old_value_key in values:
            reason = (
                f"the secret has the key {self._old_value_key} from another run; remove the key if that run "
                "has finished"
            )
            raise CannotObserve(f"a change of {self.stored}", self._servers.place.name, reason)
        name = self._note(self.run.new_name())
        # Put the name in the middle. The start and end of every secret are redacted in all output, so a name in
        # either position would cause similar object names to be redacted too.
        value = "_".join((secrets.token_hex(12), name, secrets.token_hex(12)))
        new, key = Secret(str(self.stored), value), self.stored.property
        self._write({**values, self._old_value_key: values[key], key: new.reveal()}, version)
        self._refresh(name)
        return new

    def _found(self) -> list[str]:
        """Return the run name in the current password if a change has not been reverted, or else an empty list."""
        values, _ = self._read()
        return [_extract_run_name(values[self.stored.property])] if self._old_value_key in values else []

    def _take_away(self, name: str) -> None:
        """Restore the old password, if the current one is still the password generated under this name."""
        values, version = self._read()
        if self._old_value_key in values and _extract_run_name(values[self.stored.property]) == name:
            values[self.stored.property] = values.pop(self._old_value_key)
            self._write(values, version)
        self._refresh(None)

    def _read(self) -> tuple[dict[str, Any], int]:
        secret = self._call_kv_api("read_secret_version", raise_on_deleted_version=True)["data"]
        if not isinstance(secret["data"].get(self.stored.property), str):
            raise CannotObserve(
                str(self.stored),
                self._servers.place.name,
                "the Vault secret has no string value under this key",
            )
        for key in {self.stored.property, self._old_value_key} & secret["data"].keys():
            sent.announce_secret(str(self.stored), secret["data"][key])
        return secret["data"], int(secret["metadata"]["version"])

    def _write(self, values: dict[str, Any], version: int) -> None:
        self._call_kv_api("create_or_update_secret", secret=values, cas=version)

    def _call_kv_api(self, method: str, **options: object) -> Any:
        location = {"mount_point": self.stored.mount, "path": self.stored.path}
        reply = vault.try_call(
            self._servers.client(),
            lambda client: getattr(client.secrets.kv.v2, method)(**location, **options),
        )
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(f"{self.stored} ({method})", self._servers.place.name, str(reply))
        return reply

    def _refresh(self, annotation_value: str | None) -> None:
        """Trigger an ExternalSecret refresh by setting an annotation. None removes the annotation."""
        api, namespace, name = self._servers.api, self.stored.namespace, self.stored.name
        path = f"/apis/{external_secrets.get_api_version(api)}/namespaces/{namespace}/externalsecrets/{name}"
        subject = f"a refresh of {namespace}/{name}"
        patch = {"metadata": {"annotations": {_REFRESH_ANNOTATION: annotation_value}}}
        send_merge_patch(api, path, subject, patch)
