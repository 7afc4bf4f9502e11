"""The `Lab` context that every bootstrap unit receives: paths, and access to the machines and Kubernetes API."""

from __future__ import annotations

import functools
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING
lazy from collections.abc import Iterable, Mapping

import jinja2

from clusterspec.core import paths
from clusterspec.lab import applying, machine, network, supervisor, variants
from clusterspec.lab.artifacts import tools
from clusterspec.lab.variants import composition
from clusterspec.probes.cluster import request_timeout
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import NamespaceVantage
lazy from clusterspec.lab.topology import Host
lazy from clusterspec.probes.vantage import Completed
lazy from clusterspec.target.inventory import Acme, Dns, Ingress, Storage, Vps

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.lab.artifacts.build import Artifacts
    from clusterspec.lab.topology import Topology
    from clusterspec.target.inventory import StrictInventory

LABS_DIR = Path("/var/lib/clusterspec")
WORKSPACE = "workspace"
MANIFESTS = Path(__file__).parent / "manifests"
REPOSITORY = paths.PLATFORM
"""The platform's GitOps repository, which Flux applies to the cluster."""
_CONNECTION_ERRORS = re.compile(
    "connection refused|connection reset|connection lost|i/o timeout|TLS handshake timeout|EOF|etcdserver:"
)
"""Errors of kubectl that mean that the API did not answer."""
_DEFAULT_NODE_COUNT = 5
MEMORY_LIMIT = 6000 * 2**20
"""The default lab's memory limit. Its processes need about 4.2 GiB; the limit keeps the page cache from growing."""
CRASH_LOOP_THRESHOLD = 3
"""A readiness gate fails early once a program has crashed this many times since boot."""


@dataclass(frozen=True, slots=True)
class Lab:
    """One lab on this machine. Everything that it owns is below `state`, or has `name` in its own name."""

    name: str
    inventory: StrictInventory
    topology: Topology
    artifacts: Artifacts
    forgiven: Mapping[tuple[str, str], int] = field(default_factory=dict[tuple[str, str], int])
    """The number of crashes per (host, program) before this build. They do not count towards `CRASH_LOOP_THRESHOLD`."""

    @property
    def state(self) -> Path:
        """The folder with the lab's runtime state, which is removed when the lab is destroyed."""
        return LABS_DIR / self.name

    @property
    def persistent(self) -> Path:
        """The folder of layer 00, which is preserved when the lab is destroyed."""
        return LABS_DIR / "persistent" / self.name

    @property
    def workspace(self) -> Path:
        """The folder with the Git repository, its checkout and the Terraform states.

        A rebuild keeps this folder; `clusterspec lab down` removes it.
        """
        return self.persistent / WORKSPACE

    @property
    def variants(self) -> tuple[str, ...]:
        """The names of the lab's variants."""
        return self.inventory.cluster.variants

    @property
    def is_subset(self) -> bool:
        """Whether this is a smaller lab, which has no Flux, cert-manager or other controller of the platform."""
        return variants.find_subset(self.variants) is not None

    @property
    def repository(self) -> Path:
        """The platform's repository, with the changes of the lab's variants applied."""
        return composition.compose_repository(self.variants)

    @property
    def _manifests(self) -> list[Path]:
        """The template folders, in order of precedence."""
        return [*reversed(variants.find_paths(self.variants, MANIFESTS.name)), MANIFESTS]

    @property
    def git_storage(self) -> Path:
        """The folder that is /srv/git on the Git server. Like GitHub, it survives the machines."""
        return self.workspace / "git"

    @property
    def backup_storage(self) -> Path:
        """The disk of the backup store. Like layer 00, it survives a destroy."""
        return self.persistent / "backups"

    @property
    def pki(self) -> Path:
        """The folder of the cluster's certificate authorities and their certificates."""
        return self.state / "pki"

    @property
    def kubeconfig(self) -> Path:
        """The administrator's kubeconfig, as on the workstation; the server is the API VIP."""
        return self.state / "admin.kubeconfig"

    @property
    def dns(self) -> Dns:
        """The section `[dns]`. A lab's inventory always has this section and the four below."""
        return require_section(self.inventory.dns, "dns")

    @property
    def ingress(self) -> Ingress:
        """The section `[ingress]`."""
        return require_section(self.inventory.ingress, "ingress")

    @property
    def storage(self) -> Storage:
        """The section `[storage]`."""
        return require_section(self.inventory.storage, "storage")

    @property
    def acme(self) -> Acme:
        """The section `[acme]`."""
        return require_section(self.inventory.acme, "acme")

    @property
    def front(self) -> Vps:
        """The section `[vps]`, which describes the public server in front of the cluster."""
        return require_section(self.inventory.vps, "vps")

    @property
    def controlplanes(self) -> tuple[Host, ...]:
        """The control-plane nodes."""
        return self.topology.with_role("controlplane")

    @property
    def nodes(self) -> tuple[Host, ...]:
        """All nodes of the cluster."""
        return self.topology.with_role("controlplane", "worker")

    @property
    def machines(self) -> tuple[Host, ...]:
        """Hosts with processes of their own; the others are only network namespaces."""
        return self.topology.with_role("controlplane", "worker", "router", "vps", "internet", "parent")

    @property
    def cluster_dns(self) -> str:
        """The address of the cluster DNS Service: the tenth of the Service network, as with kubeadm."""
        return str(self.inventory.cluster.service_network[10])

    def root(self, host: str) -> Path:
        """The path of a machine's root file system on this machine."""
        return self.state / "hosts" / host / "root"

    def vantage(self, host: str) -> NamespaceVantage:
        """Return an object that runs commands and opens connections in a host's network, with its DNS resolvers."""
        nameservers = (str(self.inventory.lab.resolver),)
        uses_cilium = self.inventory.cni.cilium is not None and any(node.name == host for node in self.nodes)
        cgroup = machine.socket_cgroup(self.name, host) if uses_cilium else None
        return NamespaceVantage(host, network.netns_name(self.name, host), nameservers, cgroup=cgroup)

    def api(self) -> Api:
        """Return a cluster-admin API client that connects from the workstation through the API VIP."""
        modified_ns = self.kubeconfig.stat().st_mtime_ns if self.kubeconfig.exists() else 0
        return _cached_api(self.kubeconfig, self.vantage("workstation"), modified_ns)

    def power_on(self, host: Host) -> None:
        """Connect a host to its networks and boot it."""
        network.connect_host(self.name, self.topology, host)
        git = self.git_storage if host.role == "parent" and not self.is_subset else None
        # One folder on all nodes simulates disks that the hypervisor can attach to any of them.
        disks = self.workspace / "disks" if host in self.nodes else None
        if host.role == "parent":
            disks = self.backup_storage
        machine.power_on(
            self.name,
            host.name,
            self.root(host.name),
            self.artifacts.bin,
            git,
            disks,
            system=self.artifacts.system,
        )
        if not self.inventory.cluster.variants and len(self.nodes) <= _DEFAULT_NODE_COUNT:
            machine.limit_memory(self.name, MEMORY_LIMIT)

    def declare(self, host: str, name: str, *argv: object, **environment: str) -> bool:
        """Declare a supervised program on a machine; return False if it was declared already."""
        program = supervisor.Program(name, tuple(map(str, argv)), environment)
        return supervisor.declare_program(self.root(host), program)

    def serve(
        self, host: str, name: str, *argv: object, files: Mapping[str, str], **environment: str
    ) -> None:
        """Declare a supervised program with these files (path on the machine: text); restart it after a change."""
        changed = [path for path, text in files.items() if not self._has_content(host, path, text)]
        for path, text in files.items():
            self.write(host, path, text, mode=0o600 if path.endswith(".key") else 0o644)
        if not self.declare(host, name, *argv, **environment) and changed:
            supervisor.send_command(self.root(host), name, "-r")

    def _has_content(self, host: str, path: str, text: str) -> bool:
        file = self.root(host) / path.lstrip("/")
        return file.exists() and file.read_text() == text

    def write(self, host: str, path: str, text: str, mode: int = 0o644) -> Path:
        """Write a file of a machine's root file system (`path` is absolute there)."""
        file = self.root(host) / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        if not self._has_content(host, path, text):
            file.write_text(text)
        file.chmod(mode)
        return file

    def alive(self) -> list[str]:
        """Return a message for each supervised program that keeps crashing; empty if all run."""
        return [
            f"{name} on {host} died {crashes} times (last: {last}); "
            f"see {supervisor.log_path(self.root(host), name)}"
            for (host, name), (crashes, last) in self.crashes().items()
            if crashes - self.forgiven.get((host, name), 0) >= CRASH_LOOP_THRESHOLD
        ]

    def crashes(self) -> dict[tuple[str, str], tuple[int, str]]:
        """Return the crash count since boot and the last exit status of each (host, program) that has crashed."""
        return {
            (host.name, state.name): (state.crashes, state.last_exit)
            for host in self.machines
            for state in supervisor.list_program_states(self.root(host.name), died=True)
        }

    def log(self, unit: str) -> Path | None:
        """Return the log of the program that has the unit's name, on the first machine that has one."""
        program = f"kube-{unit.replace('_', '-')}"
        for name in (unit, program, program.removeprefix("kube-")):
            for host in self.machines:
                file = supervisor.log_path(self.root(host.name), name)
                if file.exists():
                    return file
        return None

    def render(self, template: str, **values: object) -> str:
        """Fill in a template of `manifests/`; an undefined name is an error."""
        environment = jinja2.Environment(
            loader=jinja2.FileSystemLoader(self._manifests),
            undefined=jinja2.StrictUndefined,
            keep_trailing_newline=True,
            autoescape=False,  # noqa: S701 - YAML and configuration files, not HTML
        )
        return environment.get_template(template).render(
            inventory=self.inventory, images=self.artifacts.images, lab=self, **values
        )

    def kubectl(
        self, *arguments: object, stdin: str = "", timeout: float = 60.0, check: bool = True
    ) -> Completed:
        """Run kubectl as the administrator, from the workstation.

        Raises:
            OSError: kubectl failed and `check` is set; the text contains its output.
            ConnectionError: likewise, because the API did not answer.

        """
        argv = [str(self.artifacts.bin / "kubectl"), f"--kubeconfig={self.kubeconfig}", *map(str, arguments)]
        process = self.vantage("workstation").run(argv, timeout=timeout, stdin=stdin.encode())
        if check and process.returncode != 0:
            msg = f"`kubectl {shlex.join(map(str, arguments))}` failed: {process.stderr.strip()}"
            raise ConnectionError(msg) if _CONNECTION_ERRORS.search(process.stderr) else OSError(msg)
        return process

    def apply(self, manifest: str) -> str:
        """Apply a manifest by server-side apply as the field manager `bootstrap`; return kubectl's output."""
        if objects := applying.parse_config_objects(manifest):
            return "\n".join(applying.apply(self.api(), resource) for resource in objects)
        process = self.kubectl(
            "apply",
            "--server-side",
            "--force-conflicts",
            f"--field-manager={applying.MANAGER}",
            "-f",
            "-",
            stdin=manifest,
        )
        return process.stdout.strip()

    def kustomize(self, name: str, *products: str, **values: object) -> str:
        """Build the kustomization `manifests/<name>/` over the product's own manifests; return the objects as YAML.

        The upstream manifests of each name in `products` are copied to `upstream/<product>/`.
        """
        folder = self.state / "kustomize" / name
        shutil.rmtree(folder, ignore_errors=True)
        for product in products:
            shutil.copytree(self.artifacts.manifests / product, folder / "upstream" / product)
        for template in (
            file for template_folder in self._manifests for file in template_folder.glob(f"{name}/*")
        ):
            # The values may contain keys, so only root may read the folder.
            (folder / template.name).write_text(self.render(f"{name}/{template.name}", **values))
        return self.run(["kubectl", "kustomize", folder])

    def run(
        self, argv: Iterable[object], *, environment: dict[str, str] | None = None, stdin: str = ""
    ) -> str:
        """Run a local tool of the lab (kubeadm, openssl). OSError contains its output, but never `stdin`."""
        command = [str(word) for word in argv]
        process = subprocess.run(
            command,
            capture_output=True,
            text=True,
            check=False,
            input=stdin,
            # The marker variable lets a later clean-up find the tool's process if clusterspec is killed.
            env={
                "PATH": f"{self.artifacts.bin}:{tools.folder()}:/usr/sbin:/usr/bin:/sbin:/bin",
                machine.LAB_ENV_VAR: self.name,
                **(environment or {}),
            },
        )
        if process.returncode != 0:
            msg = f"`{shlex.join(command)}` failed: {process.stderr.strip() or process.stdout.strip()}"
            raise OSError(msg)
        return process.stdout


@functools.lru_cache(maxsize=1)
def _cached_api(kubeconfig: Path, vantage: NamespaceVantage, _modified_ns: int) -> Api:
    """Return a cached API client. Parsing the kubeconfig on every poll would take a third of the CPU time."""
    return Api(kubeconfig, vantage, timeout=request_timeout.SHORT_SECONDS)


def require_section[T](section: T | None, name: str) -> T:
    """Return an inventory section. Raises ValueError if it is missing, which `load` rules out for a lab."""
    if section is None:
        msg = f"this inventory does not describe a lab: [{name}] is missing"
        raise ValueError(msg)
    return section
