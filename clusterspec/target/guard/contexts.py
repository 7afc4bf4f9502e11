"""Finds the kubeconfig contexts that a user-supplied command would use, and the clusters behind them."""

import contextlib
import os
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeconfig import Kubeconfig, MergedKubeconfigs
from clusterspec.probes.cluster.kubefiles import Unusable
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target import kubeconfig
from clusterspec.target.inventory.problem import UserError

# With these, kubectl, flux, Helm, helmfile, Terraform and Ansible override the current context of $KUBECONFIG.
_CONTEXT_OPTIONS = ("--context", "--kube-context", "--kubecontext", "--kubeconfig-context")
_CONTEXT_VARIABLES = ("HELM_KUBECONTEXT", "HELMFILE_KUBE_CONTEXT", "KUBE_CTX", "K8S_AUTH_CONTEXT")
FILE_VARIABLES = ("KUBE_CONFIG_PATH", "KUBE_CONFIG_PATHS", "K8S_AUTH_KUBECONFIG")
_FILE_SETTINGS = ("--kubeconfig", kubeconfig.VARIABLE, *FILE_VARIABLES)
_CONTEXT_SETTINGS = (*_CONTEXT_OPTIONS, *_CONTEXT_VARIABLES)


@dataclass(frozen=True, slots=True)
class Command:
    """A user-supplied command: its argument list (`words`), environment and working directory."""

    words: Sequence[str]
    environment: Mapping[str, str]
    directory: Path

    def resolve_paths(self, value: str | None = None) -> tuple[Path, ...]:
        """Return the paths in a kubeconfig list, by default the list that kubectl would read. Some may not exist."""
        home = self.environment.get("HOME") or str(Path.home())
        names = (value or self.environment.get(kubeconfig.VARIABLE) or "~/.kube/config").split(os.pathsep)
        return tuple(
            Path(home, name[2:]) if name.startswith("~/") else self.directory / name for name in names if name
        )

    def find_overrides(self, default_files: Sequence[Path]) -> Iterator[tuple[str, Kubeconfig]]:
        """Yield each option or variable that selects a context, with that context.

        Values that name no kubeconfig or context are ignored, since talosctl has an unrelated `--context`.
        """
        variables = ((name, self.environment.get(name)) for name in (*_CONTEXT_VARIABLES, *FILE_VARIABLES))
        settings = [(name, value) for name, value in (*variables, *_parse_settings(self.words)) if value]
        files = [(name, self.resolve_paths(value)) for name, value in settings if name in _FILE_SETTINGS]
        names = [(name, value) for name, value in settings if name in _CONTEXT_SETTINGS]
        for file_setting, paths in files or [("", default_files)]:
            for context_setting, name in names or [("", None)]:
                if (setting := context_setting or file_setting) and (context := read_context(paths, name)):
                    yield setting, context


@dataclass(frozen=True, slots=True)
class Identities:
    """Queries and caches cluster identities. Create a new instance for each command."""

    vantage: Vantage
    _responses: dict[str, str | CannotObserve] = field(
        default_factory=dict[str, str | CannotObserve], repr=False
    )

    def query(self, context: Kubeconfig) -> str | CannotObserve:
        """Return the identity of the cluster behind a context, or the reason why it is unknown."""
        key = repr((get_endpoint(context), context.user))
        if key not in self._responses:
            try:
                api = kubernetes.Api(context.path, self.vantage, recorded=False)
                self._responses[key] = kubernetes.identity(api)
            except CannotObserve as error:
                self._responses[key] = error
        return self._responses[key]

    def is_same_cluster(self, context: Kubeconfig, confirmed: Kubeconfig) -> bool:
        """Whether both provably reach one cluster. Equal URLs prove nothing: Teleport routes by credential."""
        if is_same_connection(context, confirmed):
            return True
        identity = self.query(confirmed)
        return isinstance(identity, str) and identity == self.query(context)

    def find_aliases(self, confirmed: Kubeconfig) -> list[Kubeconfig]:
        """Return the contexts of the same files and server that reach the confirmed cluster."""
        return [
            context
            for context in read_contexts(confirmed.files)
            if get_endpoint(context) == get_endpoint(confirmed)
            # The credential plugin of an unrelated context might open a login prompt.
            and (context.user == confirmed.user or not context.user.get("exec"))
            and self.is_same_cluster(context, confirmed)
        ]


def get_endpoint(context: Kubeconfig) -> JsonObject:
    """Return the server, CA and proxy settings of a context."""
    return {key: value for key, value in sorted(context.cluster.items()) if key != "extensions"}


def is_same_connection(first: Kubeconfig, second: Kubeconfig) -> bool:
    """Whether two contexts send the same credential to the same endpoint."""
    # A credential plugin can read the cluster's extensions.
    return (first.cluster, first.user) == (second.cluster, second.user)


def read_context(files: Sequence[Path], name: str | None = None) -> Kubeconfig | None:
    """Return the named context, by default the current one; None if the files do not contain it.

    Pipes are skipped, because reading one would consume the input that is meant for the command.
    """
    try:
        return kubeconfig.find([file for file in files if file.is_file()], name)
    except UserError, OSError:
        return None


def read_contexts(files: Sequence[Path]) -> list[Kubeconfig]:
    """Return all usable contexts of the files."""
    contexts: list[Kubeconfig] = []
    with contextlib.suppress(Unusable, OSError):
        merged = MergedKubeconfigs([file for file in files if file.is_file()])
        for name in merged.contexts:
            with contextlib.suppress(Unusable):
                contexts.append(merged.select_context(name))
    return contexts


def _parse_settings(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield a pair for each possible `name=value` or `name value` in the arguments, also inside `sh -c …`."""
    tokens = [token for word in words for token in _split_word(word)]
    for token, following in zip(tokens, [*tokens[1:], ""], strict=False):
        name, equals, value = token.partition("=")
        yield name, value if equals else following


def _split_word(word: str) -> list[str]:
    if word.startswith("-") or os.path.lexists(word):
        return [word]
    try:
        return [token.rstrip(";") for token in shlex.split(word)]
    except ValueError:
        return [word]
