"""Create the cluster with kind or with the user's command, and block kind's route to private networks."""

from __future__ import annotations

import os
import shlex
import shutil
from collections.abc import Iterable, Iterator, Sequence

from clusterspec._throwaway.workspace import ENGINE_VARIABLES, Journal, Workspace
from clusterspec.inventory._throwaway import NAME_PLACEHOLDER, Throwaway
from clusterspec.inventory.problem import Refusal, UserError

PRIVATE_NETWORKS = ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16")
"""RFC 1918, the range of tailnets, and link-local addresses, which include the metadata services of clouds."""
_PRIVATE_IPV6 = "fc00::/7"
_QUERY_TIMEOUT_SECONDS = 120.0
_CHAIN = "CLUSTERSPEC-EGRESS"


class Engine:
    """Runs the commands for one cluster."""

    def __init__(self, workspace: Workspace, settings: Throwaway) -> None:
        self._workspace, self._settings = workspace, settings
        self.is_kind = settings.create is None
        engine = {name: os.environ[name] for name in ENGINE_VARIABLES if name in os.environ}
        if self.is_kind:
            # Docker's contexts and rootless Podman's storage are in the user's home. kind mounts nothing from it.
            engine |= {name: os.environ[name] for name in ("HOME", "XDG_DATA_HOME") if name in os.environ}
            engine.setdefault("KIND_EXPERIMENTAL_PROVIDER", "docker" if shutil.which("docker") else "podman")
        delete = settings.delete or ("kind", "delete", "cluster", f"--name={NAME_PLACEHOLDER}")
        self.journal = Journal(self._insert_cluster_name(delete), settings.environment, engine)
        self._container_engine = engine.get("KIND_EXPERIMENTAL_PROVIDER", "")

    def _insert_cluster_name(self, command: Iterable[str]) -> list[str]:
        return [word.replace(NAME_PLACEHOLDER, self._workspace.name) for word in command]

    def _run(self, *argv: str, timeout: float = _QUERY_TIMEOUT_SECONDS, stdin: str = "") -> str:
        return self._workspace.run(argv, self._workspace.build_environment(self.journal), timeout, stdin)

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

    def block_private_networks(self, cluster_networks: Sequence[str], git_server: tuple[str, int]) -> None:
        """Drop the packets from kind's nodes and pods to private addresses. Raises UserError."""
        script = "\n".join(
            build_egress_script([*cluster_networks, *map(str, self._settings.egress)], git_server)
        )
        nodes = self._run("kind", "get", "nodes", f"--name={self._workspace.name}").split()
        if not nodes:
            raise UserError(
                f"kind lists no node of {self._workspace.name}, so its egress cannot be blocked", ""
            )
        for node in (node for node in nodes if not node.endswith("-external-load-balancer")):
            try:
                self._run(self._container_engine, "exec", node, "sh", "-ec", script)
            except UserError as error:
                raise UserError(
                    f"the egress of the node {node} cannot be blocked: {error.says}", ""
                ) from None


def build_egress_script(allowed: Sequence[str], git_server: tuple[str, int]) -> Iterator[str]:
    """Yield the shell commands for a node.

    In mangle's POSTROUTING, a Service address has been translated, the source is not yet masqueraded, and no rule of
    kube-proxy or the CNI plugin can accept a packet first.
    """
    rule = f"iptables -w -t mangle -A {_CHAIN}"
    yield f"iptables -w -t mangle -N {_CHAIN}"
    yield f"{rule} -m conntrack --ctdir REPLY -j RETURN"
    yield f"{rule} -d {shlex.quote(git_server[0])} -p tcp --dport {git_server[1]} -j RETURN"
    yield from (f"{rule} -d {shlex.quote(network)} -j RETURN" for network in allowed if ":" not in network)
    # Docker forwards the node's queries from the node's own address to the resolvers of this machine.
    yield f"{rule} -m addrtype --src-type LOCAL -p udp --dport 53 -j RETURN"
    yield "while read -r key address _; do case $key:$address in nameserver:*.*.*.*)"
    yield f'{rule} -d "$address" -p udp --dport 53 -j RETURN;; esac; done </etc/resolv.conf'
    yield from (f"{rule} -d {network} -j DROP" for network in PRIVATE_NETWORKS)
    yield f"iptables -w -t mangle -I POSTROUTING -o eth0 -j {_CHAIN}"
    yield "if grep -qs '^[^f].* eth0$\\|^f[cd].* eth0$' /proc/net/if_inet6; then"
    rule = "ip6tables -w -t mangle -A POSTROUTING -o eth0"
    yield from (f"{rule} -d {shlex.quote(network)} -j RETURN" for network in allowed if ":" in network)
    yield f"{rule} -d {_PRIVATE_IPV6} -m conntrack --ctdir ORIGINAL -j DROP; fi"
