"""The private folder of one throwaway cluster, the commands that run for it, and the clean-up after killed runs."""

import contextlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Generator, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state.formats import Format, Unreadable
from clusterspec.core.state.locks import lock_exclusively
from clusterspec.probes import sent
from clusterspec.target.inventory.problem import Refusal, UserError

FORMAT = Format("journal of a throwaway cluster")
NAME_PREFIX = "clusterspec-"
ENGINE_VARIABLES = (
    *("DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS_VERIFY"),
    "CONTAINER_HOST",
    *("KIND_EXPERIMENTAL_PROVIDER", "XDG_RUNTIME_DIR", "DBUS_SESSION_BUS_ADDRESS"),
)
"""The variables that select the container engine. A password in their URLs is not stored."""
DELETE_TIMEOUT_SECONDS = 600.0
_ERROR_LINES = 8
_URL_PASSWORD = re.compile(r"(://[^/:@]*):([^/]*)@")
_ORDINARY_VALUE = re.compile(r".{0,7}|[a-z-]{1,15}")
"""Values such as "1" or "default", which would hide other text of a report."""
_OWN_VARIABLES = frozenset(
    {"HOME", "KUBECONFIG", "LANG", "PATH", "TMPDIR", "XDG_DATA_HOME", *ENGINE_VARIABLES}
    | {"GIT_CONFIG_NOSYSTEM", "GIT_DIR", "GIT_WORK_TREE"}
)
"""Any other variable of a command is from `throwaway.environment`."""
_GUARD = """exec 3<&0; input=$1; shift; "$@" <"$input" 3<&- & job=$!
(read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & guard=$!
wait "$job"; status=$?; kill "$guard"; exit "$status"
"""
"""Runs a command, and kills it when standard input closes. A killed run must not go on creating its cluster."""


@dataclass(frozen=True, slots=True)
class Journal:
    """How to delete a cluster. It is written before the cluster is created.

    Attributes:
        delete: The command that deletes the cluster.
        variables: The names of the further environment variables that the command gets.
        engine: The values of `ENGINE_VARIABLES`, and the user's HOME if the command is kind.

    """

    delete: Sequence[str]
    variables: Sequence[str] = ()
    engine: Mapping[str, str] = field(default_factory=dict[str, str])

    def announce_secrets(self) -> None:
        """Have the values of the variables removed from all output, and not only from the errors of commands."""
        for name, value in _list_secrets(
            {name: os.environ.get(name, "") for name in (*self.variables, *self.engine)}
        ):
            if not _ORDINARY_VALUE.fullmatch(value):
                sent.announce_secret(name, value)


def remove_password(url: str) -> str:
    """Return a URL without its password."""
    return _URL_PASSWORD.sub(r"\1@", url)


def _list_secrets(environment: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    for name, value in environment.items():
        if name not in _OWN_VARIABLES and value:
            yield name, value
        for _, password in _URL_PASSWORD.findall(value):
            yield name, password


def get_state_folder() -> Path:
    """Return the parent folder of this user's workspaces."""
    return Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state") / "clusterspec/throwaway"


@dataclass(frozen=True, slots=True)
class Workspace:
    """The folder of one cluster, which has the cluster's name."""

    folder: Path

    @property
    def name(self) -> str:
        """The name of the cluster."""
        return self.folder.name

    @property
    def kubeconfig(self) -> Path:
        """The only kubeconfig that commands and scenarios get."""
        return self.folder / "kubeconfig"

    @property
    def kept_marker(self) -> Path:
        """The file that tells the Git server and later runs to leave the cluster alone."""
        return self.folder / "kept"

    @property
    def owners_file(self) -> Path:
        """A JSON object that maps each object of the copy to the Flux Kustomization that applies it."""
        return self.folder / "owners.json"

    @property
    def _journal(self) -> Path:
        return self.folder / "journal.json"

    @contextlib.contextmanager
    def claim(self) -> Generator[None]:
        """Create and lock the folder. It is removed afterwards, unless a cluster is left that needs it."""
        self.folder.parent.mkdir(parents=True, exist_ok=True)
        with contextlib.ExitStack() as stack:
            # Without this lock, another run could take the new folder for a killed run's.
            with lock_exclusively(self.folder.parent / "lock"):
                self.folder.mkdir(mode=0o700)
                stack.enter_context(lock_exclusively(self.folder / "lock"))
            (self.folder / "home").mkdir()
            try:
                yield
            finally:
                if not self._journal.exists():
                    shutil.rmtree(self.folder, ignore_errors=True)

    def write_journal(self, journal: Journal) -> None:
        """Record that the cluster belongs to this workspace."""
        FORMAT.write(self._journal, asdict(journal))

    def disown_cluster(self) -> None:
        """Record that no cluster belongs to this workspace."""
        self._journal.unlink(missing_ok=True)

    def read_journal(self) -> Journal | None:
        """Return the journal, or None if the workspace has no cluster. Raises Unreadable."""
        return (
            FORMAT.read(self._journal, lambda fields: Journal(**fields)) if self._journal.exists() else None
        )

    def delete_cluster(self) -> bool:
        """Delete the cluster. Return False if there is none. Raises UserError."""
        if (journal := self.read_journal()) is None:
            return False
        self.run(journal.delete, self.build_environment(journal), DELETE_TIMEOUT_SECONDS)
        self.disown_cluster()
        return True

    def build_environment(self, journal: Journal | None = None) -> dict[str, str]:
        """Return all environment variables of a command."""
        journal = journal or Journal(())
        # The journal lacks the password in the engine's URL.
        unchanged = {
            name: url for name, url in os.environ.items() if remove_password(url) == journal.engine.get(name)
        }
        inherited = ("PATH", "LANG", "TMPDIR", *journal.variables)
        return {
            "HOME": str(self.folder / "home"),
            **{name: os.environ[name] for name in inherited if name in os.environ},
            **journal.engine,
            **unchanged,
            "KUBECONFIG": str(self.kubeconfig),
        }

    def run(
        self, argv: Sequence[str], environment: Mapping[str, str], timeout: float, stdin: str = ""
    ) -> str:
        """Run a command in the workspace and return its output. Raises UserError if it fails."""
        with (
            tempfile.NamedTemporaryFile("w", dir=self.folder, encoding="utf-8") as input_file,
            tempfile.TemporaryFile("w+", dir=self.folder, encoding="utf-8", errors="replace") as output,
            tempfile.TemporaryFile("w+", dir=self.folder, encoding="utf-8", errors="replace") as errors,
        ):
            input_file.write(stdin)
            input_file.flush()
            with subprocess.Popen(
                ["/bin/sh", "-c", _GUARD, "sh", input_file.name, *argv],
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=errors,
                cwd=self.folder,
                env=environment,
                start_new_session=True,
            ) as process:
                try:
                    outcome = f"exited with status {process.wait(timeout)}"
                except subprocess.TimeoutExpired:
                    outcome = f"did not finish within {timeout:g} s"
                finally:
                    if process.returncode is None:
                        os.killpg(process.pid, signal.SIGKILL)
            output.seek(0)
            errors.seek(0)
            if process.returncode == 0:
                return output.read()
            text = errors.read().strip() or output.read().strip()
        lines = Redactor(_list_secrets(environment)).text(text).splitlines()[-_ERROR_LINES:]
        raise UserError(
            ": ".join(filter(None, (f"`{shlex.join(argv[:3])}` {outcome}", "\n".join(lines)))), ""
        )


def remove_abandoned_clusters() -> Iterator[str]:
    """Delete the clusters and folders of killed runs, and yield a sentence for each cluster."""
    parent, busy = get_state_folder(), Refusal("in use", "")
    for workspace in map(Workspace, sorted(parent.glob(f"{NAME_PREFIX}*"))):
        try:
            with contextlib.ExitStack() as stack:
                with lock_exclusively(parent / "lock"):
                    if not workspace.folder.is_dir() or workspace.kept_marker.exists():
                        continue
                    stack.enter_context(lock_exclusively(workspace.folder / "lock", busy=busy))
                if workspace.delete_cluster():
                    yield f"deleted the throwaway cluster {workspace.name} of a killed run"
                shutil.rmtree(workspace.folder, ignore_errors=True)
        except (UserError, Unreadable) as error:
            if error is not busy:
                yield (
                    f"the throwaway cluster {workspace.name} of an earlier run was not deleted: {error}; "
                    f"delete it yourself, and remove {workspace.folder}"
                )
