"""Private network, mount and PID namespaces, in which nginx serves every test hostname on 127.0.0.1:443."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from string import Template

from clusterspec.lab.artifacts import system
from clusterspec.probes.network import namespaces
from clusterspec.probes.waiting import Timeouts, eventually
from tests.products.conftest import certificate
from tests.products.sso import artifacts
from tests.unit.probes.servers import Authority

HOSTS = tuple(f"{name}.example.test" for name in ("auth", "git", "wiki", "files", "registry", "hub"))
_STARTUP = Timeouts(within=900.0, every=0.5)
# PID 1 exits when its input closes, so the kernel stops every server even if pytest is killed.
_INIT_SCRIPT = 'ip link set lo up; mount --bind "$0" /etc/hosts; echo ready; cat; exit'


class _ConfigTemplate(Template):
    delimiter = "%%"  # nginx and Perl use the dollar sign


class Sandbox:
    """Runs programs in the namespaces. Each server writes its output to NAME.log in `folder`."""

    def __init__(self, folder: Path, unshare_pid: int, executor: ThreadPoolExecutor) -> None:
        self.folder, self._unshare_pid, self._executor = folder, unshare_pid, executor
        self._servers: dict[str, subprocess.Popen[bytes]] = {}
        authority = Authority.made(folder, "ca")
        self.ca_file, self._certificate = authority.file, certificate(authority, *HOSTS)

    def call[T](self, function: Callable[[], T]) -> T:
        """Call a function in a thread that lives in the network namespace."""
        return self._executor.submit(function).result()

    def render_config(self, name: str, **values: object) -> Path:
        """Fill in a template of config/, and return the new file."""
        template = _ConfigTemplate((Path(__file__).with_name("config") / name).read_text())
        file = self.folder / name
        file.write_text(template.substitute(values, folder=self.folder, ca_file=self.ca_file))
        return file

    def build_command(self, argv: Sequence[object], environment: Mapping[str, object]) -> list[str]:
        """Return the command that runs a program in the namespaces, without the host's proxy settings."""
        variables = {"PATH": os.environ["PATH"], "HOME": self.folder, "LANG": "C.UTF-8", **environment}
        return [
            *("nsenter", f"--target={self._unshare_pid}", "--net", "--mount"),
            f"--pid=/proc/{self._unshare_pid}/ns/pid_for_children",
            *("env", "-i", f"--chdir={self.folder}"),
            *(f"{name}={value}" for name, value in variables.items()),
            *map(str, argv),
        ]

    def run(self, argv: Sequence[object], stdin: str = "", **environment: object) -> None:
        """Run a setup command, which must succeed."""
        command = self.build_command(argv, environment)
        process = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
        assert process.returncode == 0, process.stdout + process.stderr

    def start_server(self, name: str, port: int, argv: Sequence[object], **environment: object) -> None:
        """Start or restart a server, and wait until it listens."""
        if name in self._servers:
            self.stop_server(name)
            eventually(
                lambda: not self._is_listening(port), bool, expected=f"{name} exits", timeouts=_STARTUP
            )
        log = self.folder / f"{name}.log"
        with log.open("ab") as output:
            process = self._servers[name] = subprocess.Popen(
                self.build_command(argv, environment), stdout=output, stderr=output, process_group=0
            )

        def has_started() -> bool:
            assert process.poll() is None, log.read_text()[-3000:]
            return self._is_listening(port)

        eventually(has_started, bool, expected=f"{name} listens on port {port}", timeouts=_STARTUP)

    def start_proxy(self, provider_config: str = "provider.nginx.conf", extra_locations: str = "") -> None:
        """Start or restart nginx. `extra_locations` apply to the applications, and inject faults."""
        config = self.render_config(
            "nginx.conf",
            certificate=self._certificate,
            provider_config=self.render_config(provider_config),
            extra_locations=extra_locations,
        )
        argv = ["nginx", "-e", "stderr", "-p", str(self.folder), "-c", str(config)]
        self.start_server("nginx", 443, system.command(artifacts.install_web_system(), argv))

    def stop_servers(self) -> None:
        for name in list(self._servers):
            self.stop_server(name)

    def stop_server(self, name: str) -> None:
        process = self._servers.pop(name)
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def _is_listening(self, port: int) -> bool:
        sockets = Path(f"/proc/{self._unshare_pid}/net/tcp").read_text()
        return f":{port:04X} 00000000:0000 0A" in sockets


@contextmanager
def open_sandbox(folder: Path) -> Iterator[Sandbox]:
    """Create the namespaces, which needs root. They have no route to any other network."""
    (folder / "hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename} {' '.join(HOSTS)}\n")
    unshare = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
    with subprocess.Popen(
        [*unshare, "sh", "-ec", _INIT_SCRIPT, folder / "hosts"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as init:
        assert init.stdout.readline() == b"ready\n", "creating namespaces failed; run the test as root"
        network = Path(f"/proc/{init.pid}/ns/net")
        with ThreadPoolExecutor(1, initializer=namespaces._enter, initargs=(network,)) as executor:
            sandbox = Sandbox(folder, init.pid, executor)
            try:
                yield sandbox
            finally:
                sandbox.stop_servers()
