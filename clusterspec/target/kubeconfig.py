"""Find and load kubeconfig files as kubectl does, and register their secrets for redaction before any request."""

import contextlib
import os
import re
from base64 import b64decode
from collections.abc import Generator, Iterable, Iterator, Sequence
from pathlib import Path
from urllib.parse import unquote, urlsplit

from clusterspec.core.errors import UserError
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.redaction.names import is_secret
from clusterspec.probes import sent
from clusterspec.probes.cluster import kubeconfig
from clusterspec.probes.cluster.kubeconfig import Kubeconfig, MergedKubeconfigs
from clusterspec.probes.cluster.kubefiles import Unusable

VARIABLE = "KUBECONFIG"
_DEFAULT_PATH = "~/.kube/config"
_SECRET_FILE_KEYS = frozenset({"client-key", "tokenFile"})
_OPTION = re.compile(r"(--[\w-]+)[= ]([^\s-]\S+)")


def find(
    file: Path | str | Sequence[Path] | None = None, context: str | None = None, *, server: str = ""
) -> Kubeconfig:
    """Return a kubeconfig context. Its `path` keeps pointing to that cluster even if the files change.

    Args:
        file: The kubeconfig file or files; None for kubectl's default. See `find_files`.
        context: The name of the context; None for the current context.
        server: An API server URL, used only without `context`. If the current context points to a different
            server, the last context with this URL is chosen, if there is one.

    Raises:
        UserError: there is no such file or context, or the file is not a kubeconfig.

    """
    with _convert_to_user_error():
        contexts = MergedKubeconfigs(find_files(file) if isinstance(file, Path | str | None) else file)
        _register_secrets(contexts.users.values(), contexts.clusters.values())
        matching_names = contexts.find_by_server(server) if server and not context else []
        return contexts.select_context(
            matching_names[-1] if matching_names and contexts.current not in matching_names else context
        )


def find_files(given: Path | str | None = None, source: str = "--kubeconfig") -> tuple[Path, ...]:
    """Return the kubeconfig files that exist. As in kubectl, missing files in a list are ignored.

    Args:
        given: A path, or a list of paths in the format of $KUBECONFIG. None means $KUBECONFIG, or
            ~/.kube/config if that variable is not set.
        source: The option or setting that supplied the paths, for error messages.

    Raises:
        UserError: None of the files exists.

    """
    if not given and os.environ.get(VARIABLE):
        given, source = os.environ[VARIABLE], f"${VARIABLE}"
    path_list = str(given or _DEFAULT_PATH)
    paths = [path_list] if os.path.lexists(_expand_path(path_list)) else path_list.split(os.pathsep)
    candidates = [_expand_path(path) for path in paths if path]
    if existing_files := tuple(dict.fromkeys(filter(_is_file_or_pipe, candidates))):
        return existing_files
    if not given:
        raise UserError(
            f"there is no kubeconfig: ${VARIABLE} is not set, and {candidates[0]} does not exist",
            f"set ${VARIABLE} to the path of your kubeconfig",
        )
    raise UserError(
        f"{source} names the kubeconfig {os.pathsep.join(map(str, candidates))}, which is not a file",
        "specify the path of an existing kubeconfig file",
    )


def _is_file_or_pipe(path: Path) -> bool:
    """Whether the path is a file or a pipe, as with `--kubeconfig <(…)`."""
    return os.access(path, os.F_OK) and not path.is_dir()


def _expand_path(path: str) -> Path:
    return Path(os.path.expanduser(path)).absolute()  # noqa: PTH111 - it leaves the ~ of an unknown user


def load_context(path: Path) -> Kubeconfig:
    """Return the context stored at a `Kubeconfig.path`, or an ordinary file's current context. Raises UserError."""
    with _convert_to_user_error():
        return kubeconfig.load_context(path)


def adopt_context(path: Path) -> Kubeconfig:
    """Load the context at another process's `Kubeconfig.path`. Raises UserError if that process has exited."""
    with _convert_to_user_error():
        context = kubeconfig.load_from_process(path)
    _register_secrets([context.user], [context.cluster])
    return context


def register_secrets(path: Path) -> None:
    """Register a kubeconfig's secrets for redaction. Raises UserError if the file is not a kubeconfig."""
    with _convert_to_user_error():
        if kubeconfig.is_copy(path):
            context = kubeconfig.load_context(path)
            _register_secrets([context.user], [context.cluster])
        else:
            contexts = MergedKubeconfigs((path,))
            _register_secrets(contexts.users.values(), contexts.clusters.values())


def cluster_name(path: Path) -> str:
    """Return the name of the cluster in a kubeconfig, as a lower-case name of letters, digits and hyphens."""
    return load_context(path).cluster_name


@contextlib.contextmanager
def _convert_to_user_error() -> Generator[None]:
    try:
        yield
    except Unusable as error:
        raise UserError(error.says, error.change) from None


def _register_secrets(users: Iterable[JsonObject], clusters: Iterable[JsonObject]) -> None:
    # Ignore malformed entries here. They are reported on use, and an unused one must not stop the run.
    for user in users:
        with contextlib.suppress(AttributeError, KeyError, OSError, TypeError, ValueError):
            for name, value in _find_secrets(user):
                if value.strip():
                    sent.announce_secret(f"the kubeconfig's {name}", value.strip())
    for cluster in clusters:
        with contextlib.suppress(ValueError):
            if password := urlsplit(str(cluster.get("proxy-url"))).password:
                sent.announce_secret("the password of the kubeconfig's proxy", unquote(password))


def _find_secrets(user: JsonObject) -> Iterator[tuple[str, str]]:
    for name, value in (*user.items(), *get_mapping(user, "auth-provider", "config").items()):
        if name in _SECRET_FILE_KEYS and Path(value).is_file():
            yield name, Path(value).read_text(encoding="utf-8", errors="replace")
        elif value and name not in _SECRET_FILE_KEYS and is_secret(name):
            yield name, str(value)
            if name.endswith("-data"):
                yield name, b64decode(value).decode(errors="replace")
    for variable in get_list(user, "exec", "env"):
        if is_secret(variable["name"]):
            yield variable["name"], str(variable["value"])
    for option, value in _OPTION.findall(" ".join(map(str, get_list(user, "exec", "args")))):
        if is_secret(option):
            yield "option", value
