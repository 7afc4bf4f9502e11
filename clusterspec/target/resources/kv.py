"""Creates temporary Vault secrets under ``clusterspec/`` in the platform's KV engine."""

from typing import Any

from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import VaultRefused
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.resources.vault import VaultServers

ROOT = "clusterspec"
_NOT_FOUND = 404
_VERSION_CONFLICT = "check-and-set parameter did not match"


class ScratchKv:
    """Writes secrets into one temporary Vault folder. `made` is the shared list of folders to clean up."""

    def __init__(self, servers: VaultServers, folder: str, made: list[str]) -> None:
        self._servers, self._folder, self._cleanup_folders, self.mount = servers, folder, made, servers.engine
        self._versions: dict[str, int] = {}

    def path(self, name: str) -> str:
        """Return the path of a secret in the engine."""
        return f"{ROOT}/{self._folder}/{name}"

    def write(self, name: str, **values: str) -> int | NetworkFailure:
        """Write a new version of a secret; return its number."""
        if is_first_write := self._folder not in self._cleanup_folders:
            self._cleanup_folders.append(self._folder)  # a write may succeed even if its response is lost
        reply = self._write_version(name, values)
        if is_first_write and isinstance(reply, VaultRefused):
            # With a sealed Vault, cleanup would retry until it times out.
            self._cleanup_folders.remove(self._folder)
        if isinstance(reply, TimedOut):
            # A busy machine may respond late. Check-and-set prevents the retry from adding a second version.
            last_version = self._versions.get(name, 0)
            reply = self._write_version(name, values, last_version)
            if isinstance(reply, VaultRefused) and _VERSION_CONFLICT in reply.reason:
                reply = last_version + 1
        if isinstance(reply, int):
            self._versions[name] = reply
        return reply

    def _write_version(
        self, name: str, values: dict[str, str], expected_version: int | None = None
    ) -> int | NetworkFailure:
        """Write a secret. With `expected_version`, Vault writes only if that is the current version."""
        reply = call_kv_api(
            self._servers, "create_or_update_secret", self.path(name), values, expected_version
        )
        return reply if isinstance(reply, NetworkFailure) else int(reply["data"]["version"])


class KvFolders(NamedResourceFactory[ScratchKv]):
    """Creates folders for secrets; removes them with all versions of their secrets."""

    gone = "the scenarios' secrets are removed from Vault"

    def __init__(self, servers: VaultServers, run: RunIdentity) -> None:
        super().__init__(run)
        self._servers = servers

    def make(self) -> ScratchKv:
        """Return a folder; it exists in Vault once it has a secret."""
        return ScratchKv(self._servers, self.run.new_name(), self.made)

    def _found(self) -> list[str]:
        """List the temporary folders of all runs."""
        return [key.strip("/") for key in self._list_keys(ROOT)]

    def _take_away(self, name: str) -> None:
        """Delete a folder with all its secrets."""
        self._remove(f"{ROOT}/{name}")

    def _remove(self, path: str) -> None:
        for name in self._list_keys(path):
            if name.endswith("/"):
                self._remove(f"{path}/{name.strip('/')}")
            else:
                self._call("delete_metadata_and_all_versions", f"{path}/{name}")

    def _list_keys(self, path: str) -> list[str]:
        reply = self._call("list_secrets", path)
        return [] if reply is None else list(reply["data"]["keys"])

    def _call(self, method: str, path: str) -> Any:
        reply = call_kv_api(self._servers, method, path)
        if isinstance(reply, VaultRefused) and reply.status == _NOT_FOUND:
            return None
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(f"the scenarios' secrets ({method})", self._servers.place.name, str(reply))
        return reply


def call_kv_api(servers: VaultServers, method: str, *arguments: object, **options: object) -> Any:
    """Call a method of hvac's KV version 2 client, and return its response or a `NetworkFailure`."""
    return vault.try_call(
        servers.client(),
        lambda client: getattr(client.secrets.kv.v2, method)(
            *arguments, mount_point=servers.engine, **options
        ),
    )
