"""Load a kubeconfig context by kubectl's rules, and keep an in-memory copy of it.

The copy ensures that a run keeps using the same cluster even if the user edits the files or switches context.
Files are merged as in client-go (`tools/clientcmd`): the first file that defines an entry or sets `current-context`
wins, and a relative path is resolved against the file that contains it. The official Python client would use the last
`current-context` instead.
"""

import contextlib
import json
import os
import re
import threading
from base64 import b64encode
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import cast

from clusterspec.core.jsonobjects import JsonObject, get_list, mapping_or_empty
from clusterspec.probes import memory
from clusterspec.probes.cluster import kubefiles
from clusterspec.probes.cluster.kubefiles import Unusable

_IMPERSONATION_KEYS = ("as", "as-uid", "as-groups", "as-user-extra")
_ORIGIN_EXTENSION = "clusterspec"
"""The name of the extension in which a copy lists the files that it was made from."""


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    """A context with its cluster and its user, as in the file but with absolute paths."""

    files: tuple[Path, ...]
    context: str
    names: JsonObject
    """The names of the `cluster`, `user` and `namespace` that the context refers to."""
    cluster: JsonObject = field(repr=False)
    user: JsonObject = field(repr=False)

    @property
    def server(self) -> str:
        """The URL of the API server."""
        url = str(self.cluster["server"]).rstrip("/")
        return url if "://" in url else f"https://{url}"

    @property
    def cluster_name(self) -> str:
        """The name of the cluster, as a lower-case name of letters, digits and hyphens."""
        return re.sub(r"[^a-z0-9]+", "-", str(self.names["cluster"]).lower())[:63].strip("-") or "cluster"

    @property
    def path(self) -> Path:
        """A kubeconfig in memory with only this context; it lasts as long as this process.

        The copy keeps its server and CA even if the original files change. Only credentials are refreshed.
        """
        with _lock:
            if self.destination not in _copies:
                _copies[self.destination] = _Copy(self, memory.File("kubeconfig", self.document()))
            copy = _copies[self.destination]
            copy.update_credentials(self)
            return copy.file.path

    def __str__(self) -> str:
        return os.pathsep.join(map(str, self.files))

    @property
    def destination(self) -> str:
        """A key made of all settings that determine the target server and the acting user."""
        impersonation = [self.user.get(key) for key in _IMPERSONATION_KEYS]
        # Ignore extensions: other programs store changing data there, such as the time of the last start.
        cluster = {key: value for key, value in self.cluster.items() if key != "extensions"}
        return repr(
            (self.files, self.context, self.names.get("user"), impersonation, sorted(cluster.items()))
        )

    def document(self) -> bytes:
        """Return a kubeconfig with only this context. It contains the credentials, except for an OIDC refresh token."""
        user = self.names.get("user")
        document = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": self.context,
            "contexts": [{"name": self.context, "context": self.names}],
            "clusters": [{"name": self.names["cluster"], "cluster": self.cluster}],
            "users": [{"name": user, "user": _drop_refresh_token(self.user)}] if user else [],
            "extensions": [{"name": _ORIGIN_EXTENSION, "extension": {"files": self.files}}],
        }
        return json.dumps(document, default=str, ensure_ascii=False).encode(errors="backslashreplace")


def _drop_refresh_token(user: JsonObject) -> JsonObject:
    """Remove the refresh token. kubectl cannot store its replacement in a copy, which would sign the user out."""
    settings = dict(mapping_or_empty(user, "auth-provider", "config"))
    if settings.pop("refresh-token", None) is None:
        return user
    return {**user, "auth-provider": {**user["auth-provider"], "config": settings}}


@dataclass(slots=True)
class _Copy:
    """The in-memory file behind `Kubeconfig.path`.

    `file_versions` holds the inode, modification time and size of each original file when it was last read.
    """

    config: Kubeconfig
    file: memory.File
    file_versions: object = None

    def update_credentials(self, latest: Kubeconfig) -> None:
        """Take over the credentials of a context that has the same destination."""
        if latest.destination == self.config.destination and latest.user != self.config.user:
            self.config = latest
            self.file.replace(latest.document())

    def renew(self) -> None:
        # Keep the old credentials if a file is missing or half written, or is a pipe, which can be read only once.
        with contextlib.suppress(OSError, Unusable):
            states = [file.stat() for file in self.config.files if file.is_file()]
            file_versions = [(stat.st_ino, stat.st_mtime_ns, stat.st_size) for stat in states]
            if file_versions != self.file_versions and len(file_versions) == len(self.config.files):
                self.file_versions = file_versions
                self.update_credentials(read(self.config.files, self.config.context))


_copies: dict[str, _Copy] = {}
_lock = threading.RLock()
os.register_at_fork(after_in_child=_copies.clear)


def load_context(path: Path) -> Kubeconfig:
    """Return the context behind a `Kubeconfig.path`, or the current context of any other file. Raises Unusable.

    An in-memory copy picks up renewed credentials from the original files, provided that the context in those files
    still has the same server, CA and user.
    """
    with _lock:
        if copy := _find_copy(path):
            copy.renew()
            return copy.config
    return read((path,))


def is_copy(path: Path) -> bool:
    """Return whether a path is a `Kubeconfig.path` of this process."""
    return _find_copy(path) is not None


def describe_kubeconfig_path(path: Path) -> str:
    """Return a kubeconfig's path for messages. For an in-memory copy, return the paths of the original files."""
    copy = _find_copy(path)
    return str(copy.config if copy else path)


def load_from_process(path: Path) -> Kubeconfig:
    """Load the context from another process's `Kubeconfig.path`. Raises Unusable if that process has exited."""
    try:
        document = cast("JsonObject", json.loads(memory.read(path)))
        origin = next(
            extension
            for extension in get_list(document, "extensions")
            if extension["name"] == _ORIGIN_EXTENSION
        )
    except OSError, ValueError, StopIteration:
        raise Unusable(f"{path} is not a copy of a kubeconfig", "start the run again") from None
    config = MergedKubeconfigs((path,), [document]).select_context(None)
    return replace(config, files=tuple(map(Path, origin["extension"]["files"])))


def _find_copy(path: Path) -> _Copy | None:
    return next((copy for copy in tuple(_copies.values()) if copy.file.path == path), None)


def read(files: Sequence[Path], context: str | None = None) -> Kubeconfig:
    """Merge the files and return the named context, by default the current one. Raises Unusable."""
    return MergedKubeconfigs(files).select_context(context)


class MergedKubeconfigs:
    """The merged contents of several kubeconfig files. Raises Unusable.

    `current` is the name of the current context, or "". `clusters`, `contexts` and `users` are keyed by name.
    """

    def __init__(self, files: Sequence[Path], documents: Iterable[JsonObject] | None = None) -> None:
        self._files = tuple(path.absolute() for path in files)
        self._file_list = os.pathsep.join(map(str, self._files))
        self.current = ""
        merged: dict[str, dict[str, JsonObject]] = {section: {} for section in kubefiles.SECTIONS}
        for file, document in zip(
            self._files, documents or map(kubefiles.parse_file, self._files), strict=True
        ):
            self.current = self.current or str(document.get("current-context") or "")
            for section, section_entries in merged.items():
                for name, entry in kubefiles.parse_section(file, document, section).items():
                    section_entries.setdefault(name, entry)
        self.clusters, self.contexts, self.users = merged.values()
        if not (self.contexts or self.current):
            raise kubefiles.build_invalid_file_error(self._file_list)

    def find_by_server(self, server: str) -> list[str]:
        """The names of the contexts with this API server, in the order of the files."""
        clusters = {
            name for name, entry in self.clusters.items() if str(entry.get("server")).rstrip("/") == server
        }
        return [name for name, entry in self.contexts.items() if entry.get("cluster") in clusters]

    def select_context(self, context: str | None) -> Kubeconfig:
        """Return the named context, or the current context if `context` is None."""
        name = context or self.current
        if name not in self.contexts:
            message = f'has no context "{name}"' if name else "has no current context"
            available = ", ".join(self.contexts) or "it has none"
            raise Unusable(
                f"{self._file_list} {message}",
                f"select one with --context or cluster.context: {available}",
            )
        names = {key: str(self.contexts[name].get(key) or "") for key in ("cluster", "user", "namespace")}
        cluster = self.clusters.get(names["cluster"], {})
        if not cluster.get("server"):
            problem = "has no server" if names["cluster"] in self.clusters else "does not exist"
            message = f'the context "{name}" of {self._file_list} has the cluster "{names["cluster"]}", which {problem}'
            raise Unusable(message, "correct the context, or add the file with its cluster to KUBECONFIG")
        if names["user"] and names["user"] not in self.users and self.users:
            message = f'the context "{name}" of {self._file_list} has the user "{names["user"]}", which does not exist'
            raise Unusable(message, "correct the context, or add the file with its user to KUBECONFIG")
        return Kubeconfig(self._files, name, names, _inline_ca(cluster), self.users.get(names["user"], {}))


def _inline_ca(cluster: JsonObject) -> JsonObject:
    """Return the cluster entry with its CA file inlined. The CA distinguishes clusters at the same address."""
    inlined = dict(cluster)
    file = inlined.pop("certificate-authority", None)
    if file and not inlined.get("certificate-authority-data"):
        try:
            inlined["certificate-authority-data"] = b64encode(Path(file).read_bytes()).decode()
        except OSError as error:
            message = f"the certificate authority {file} cannot be read: {error.strerror}"
            raise Unusable(message, "correct certificate-authority in the kubeconfig") from None
    return inlined
