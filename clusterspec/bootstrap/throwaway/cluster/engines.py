"""Create the cluster with kind or with the user's command, and run commands on kind's nodes."""

import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterable, Sequence

from clusterspec.bootstrap.throwaway.workspace import ENGINE_VARIABLES, Journal, Workspace, remove_password
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.inventory.throwaway import NAME_PLACEHOLDER, Throwaway

_QUERY_TIMEOUT_SECONDS = 120.0
_DROP_SEARCH_DOMAINS = """[ -n "${KIND_DNS_SEARCH+set}" ] ||
{ kept=$(sed '/^search/d;/^domain/d' /etc/resolv.conf) && echo "$kept" >/etc/resolv.conf; }"""
"""Pods inherit the node's search domains. If one is the cluster's domain, every name resolves to the ingress."""
_ADDRESSES_FORMAT = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{.GlobalIPv6Address}} {{end}}"


class Engine:
    """Runs the commands for one cluster."""

    def __init__(self, workspace: Workspace, settings: Throwaway) -> None:
        self._workspace, self._settings = workspace, settings
        self.is_kind = settings.create is None
        engine = {name: remove_password(os.environ[name]) for name in ENGINE_VARIABLES if name in os.environ}
        if self.is_kind:
            # Docker's contexts and rootless Podman's storage are in the user's home. kind mounts nothing from it.
            engine |= {name: os.environ[name] for name in ("HOME", "XDG_DATA_HOME") if name in os.environ}
            engine["KIND_EXPERIMENTAL_PROVIDER"] = (
                engine.get("KIND_EXPERIMENTAL_PROVIDER") or _detect_engine()
            )
        delete = settings.delete or ("kind", "delete", "cluster", f"--name={NAME_PLACEHOLDER}")
        self.journal = Journal(self._insert_cluster_name(delete), settings.environment, engine)
        self._container_engine = engine.get("KIND_EXPERIMENTAL_PROVIDER", "")
        self._containers: list[str] = []

    def _insert_cluster_name(self, command: Iterable[str]) -> list[str]:
        return [word.replace(NAME_PLACEHOLDER, self._workspace.name) for word in command]

    def _run(self, *argv: str, timeout: float = _QUERY_TIMEOUT_SECONDS) -> str:
        return self._workspace.run(argv, self._workspace.build_environment(self.journal), timeout)

    def check(self) -> None:
        """Check that the programs exist, and that kind's engine answers. Raises UserError."""
        settings = self._settings
        programs = (
            [settings.create[0], self.journal.delete[0]]
            if settings.create
            else ["kind", self._container_engine]
        )
        for program in ("git", "kubectl", *programs):
            if shutil.which(program):
                continue
            label = "Docker or Podman" if program == self._container_engine else program
            is_engine = self.is_kind and program in programs
            raise UserError(
                f"{label} is not installed, or is not executable",
                "install it, or set throwaway.create and throwaway.delete" if is_engine else "install it",
            )
        for name in settings.environment:
            if name not in os.environ:
                raise UserError(f"throwaway.environment lists {name}, which is not set", f"set {name}")
        self.journal.announce_secrets()
        if not self.is_kind:
            return
        try:
            existing = self._run("kind", "get", "clusters").split()
        except UserError as error:
            raise UserError(
                f"kind cannot use {self._container_engine}: {error.says}",
                f"make `{self._container_engine} ps` work for this user",
            ) from None
        if self._workspace.name in existing:
            raise Refusal(
                f"a kind cluster called {self._workspace.name} already exists", "start the run again"
            )

    def create(self) -> None:
        """Create the cluster. Raises UserError."""
        settings, workspace = self._settings, self._workspace
        options = {"name": workspace.name, "kubeconfig": workspace.kubeconfig}
        options |= {"image": settings.image or "", "config": settings.kind_config or ""}
        kind = ["kind", "create", "cluster", *(f"--{key}={value}" for key, value in options.items() if value)]
        workspace.write_journal(self.journal)
        self._run(
            *(self._insert_cluster_name(settings.create) if settings.create else kind),
            timeout=settings.deadline,
        )
        if not workspace.kubeconfig.is_file():
            raise UserError("throwaway.create wrote no kubeconfig", "let the command write it to $KUBECONFIG")
        if not self.is_kind:
            return
        self.run_on_nodes(["sh", "-ec", _DROP_SEARCH_DOMAINS])
        if self._container_engine == "docker":
            # After a reboot, Docker would start the cluster again, without its firewall.
            self._run("docker", "update", "--restart=no", *self._list_containers())

    def _list_containers(self) -> list[str]:
        name = self._workspace.name
        self._containers = self._containers or self._run("kind", "get", "nodes", f"--name={name}").split()
        if not self._containers:
            raise UserError(f"kind lists no node of {name}", "")
        return self._containers

    def list_addresses(self) -> list[str]:
        """Return the addresses of kind's nodes and of its load balancer. Raises UserError."""
        inspect = (self._container_engine, "container", "inspect", f"--format={_ADDRESSES_FORMAT}")
        # Docker 29 prints "invalid IP" for a missing address.
        return [word for word in self._run(*inspect, *self._list_containers()).split() if {*word} & {*".:"}]

    def run_on_nodes(self, argv: Sequence[str], limit: int | None = None) -> list[str]:
        """Run a command on each of kind's nodes, or on the first `limit`, and return the outputs. Raises UserError."""
        nodes = [name for name in self._list_containers() if not name.endswith("-external-load-balancer")]
        return [self._run(self._container_engine, "exec", node, *argv) for node in nodes[:limit]]


def _detect_engine() -> str:
    """Decide as kind does: the `docker` of the package podman-docker is Podman, and refuses Docker's options."""
    with contextlib.suppress(OSError, subprocess.TimeoutExpired):
        version = subprocess.run(
            ["docker", "-v"], capture_output=True, timeout=_QUERY_TIMEOUT_SECONDS, check=False
        )
        if not version.stdout.lower().startswith(b"podman"):
            return "docker"
    return "podman"
