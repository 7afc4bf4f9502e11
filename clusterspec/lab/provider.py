"""The provider that builds the lab, attaches to it and destroys it."""

import contextlib
import hashlib
import json
import os
import re
import time
import uuid
from dataclasses import asdict, dataclass, replace
from pathlib import Path
lazy from collections.abc import Generator, Sequence

from clusterspec.core import paths
from clusterspec.core.state import atomic
from clusterspec.core.state.locks import lock_exclusively
from clusterspec.lab import (
    fixed_settings,
    host_settings,
    machine,
    network,
    preconditions,
    stand_ins,
    supervisor,
    sweep,
    topology,
    variants,
)
from clusterspec.lab.artifacts import build as artifacts
from clusterspec.lab.artifacts import tools
from clusterspec.lab.lab import LABS_DIR, WORKSPACE, Lab
from clusterspec.lab.layers import rehearsal, workspace
from clusterspec.lab.layers.api import LabOperations
from clusterspec.lab.units import discovery
from clusterspec.lab.variants.tailnet import control
from clusterspec.probes import deadlines, kubernetes
from clusterspec.target import vantages
from clusterspec.target.converge import FindMissingArtifacts, no_missing_artifacts, wait_for_unit_threads
from clusterspec.target.events import ArtifactWaitTimer, ListenerGroup, PhaseLog
from clusterspec.target.graph import plan_batches
from clusterspec.target.inventory import (
    Credential,
    ParsedInventory,
    StrictInventory,
    as_existing_cluster,
    with_acme_roots,
    write,
)
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.programs import progress
from clusterspec.target.target import Target
lazy from clusterspec.target.graph import Unit
lazy from clusterspec.target.provider import ProviderOptions

NAME_VARIABLE = "CLUSTERSPEC_LAB_NAME"
_NAME = re.compile(r"[a-z][a-z0-9-]{1,20}")
_NICENESS = 5
"""The niceness of compilers during a bootstrap. The lab machines already have priority through their cgroup."""


def lab_name() -> str:
    """Return the lab's name from the environment, or one unique to this checkout. Raises UserError if it is invalid."""
    checkout = paths.ROOT
    name = os.environ.get(NAME_VARIABLE) or f"cs-{hashlib.sha256(str(checkout).encode()).hexdigest()[:6]}"
    if not _NAME.fullmatch(name) or name == "persistent":
        raise UserError(
            f"{name!r} is not a valid name for a lab",
            f"set {NAME_VARIABLE} to 2 to 21 lower-case letters, digits and hyphens, beginning with a letter",
        )
    return name


@dataclass(frozen=True, slots=True)
class LabPower:
    """Powers the machines of one lab off and on."""

    lab: Lab

    def off(self, node: str) -> None:
        """Cut the power: no process of the machine runs any more when this returns."""
        machine.power_off(self.lab.name, self.lab.topology.host(node))

    def on(self, node: str) -> None:
        """Restore the power; the machine boots, and this does not wait for it."""
        host = self.lab.topology.host(node)
        if self.is_on(node):
            return
        if host in self.lab.machines:
            self.lab.power_on(host)
        else:
            network.connect_host(self.lab.name, self.lab.topology, host)

    def is_on(self, node: str) -> bool:
        """Return whether the machine runs or, for a host without processes such as the gateway, is connected."""
        if self.lab.topology.host(node) not in self.lab.machines:
            return network.netns_name(self.lab.name, node) in network.list_netns(self.lab.name)
        return any(running_machine.host == node for running_machine in machine.list_running(self.lab.name))

    def hosts(self) -> tuple[str, ...]:
        """The names of the machines."""
        return tuple(host.name for host in self.lab.machines)


@dataclass(frozen=True, slots=True)
class LabProcesses:
    """Pauses, stops and starts single programs of the lab's machines by their supervisors."""

    lab: Lab

    def pause(self, node: str, service: str) -> None:
        """Freeze the program (SIGSTOP): its sockets stay open, but nothing answers."""
        supervisor.send_command(self.lab.root(node), service, "-p")

    def resume(self, node: str, service: str) -> None:
        """Resume a paused program."""
        supervisor.send_command(self.lab.root(node), service, "-c")

    def stop(self, node: str, service: str) -> None:
        """Stop the program until it is started again."""
        supervisor.send_command(self.lab.root(node), service, "-d")

    def start(self, node: str, service: str) -> None:
        """Start the program."""
        supervisor.send_command(self.lab.root(node), service, "-u")


class LabProvider:
    """Builds the inventory's cluster in miniature on this machine.

    A lock file in the lab's persistent folder prevents two runs from building or destroying the same lab at once.
    """

    def __init__(self, inventory: ParsedInventory, options: ProviderOptions) -> None:
        tools.use()
        self.options = options
        self._artifacts: artifacts.Artifacts | None = None
        self.name = lab_name()
        self.state = LABS_DIR / self.name
        self.persistent = LABS_DIR / "persistent" / self.name
        names = {name: network.netns_name(self.name, name) for name in inventory.vantages}
        roots = {name: self.state / "acme" / f"{name}-roots.pem" for name in ("production", "staging")}
        self.inventory = replace(
            StrictInventory.of(inventory),
            acme=with_acme_roots(inventory.acme, roots),
            vantages={
                name: replace(spec, namespace=names[name]) for name, spec in inventory.vantages.items()
            },
            credentials={**inventory.credentials, **self._credentials(inventory)},
        )
        for complete in discovery.collect_from_variants("completed", self.variants):
            self.inventory = complete(self.inventory, self.persistent / WORKSPACE)

    def _credentials(self, inventory: ParsedInventory) -> dict[str, Credential]:
        """Return a cluster owner's credentials: the etcd client certificate, the sealing key pair and the Git keys."""
        first_node_root = LABS_DIR / self.name / "hosts" / inventory.controlplanes[0].name / "root"
        etcd = first_node_root / "etc/kubernetes/pki/etcd"
        files = {
            "etcd_ca": etcd / "ca.crt",
            "etcd_certificate": etcd / "healthcheck-client.crt",
            "etcd_key": etcd / "healthcheck-client.key",
            "git-key": self.persistent / "deploy",
            "git-known-hosts": self.state / "git_known_hosts",
            "git-push": self.persistent / "operator",
            "sealing_certificate": self.persistent / "sealing.crt",
            **(control.credential_paths(self.state) if inventory.tailnet else {}),
        }
        if variants.find_subset(inventory.cluster.variants):
            files = {name: file for name, file in files.items() if not name.startswith("git-")}
        # An owner keeps this key in a keyring, which only a command can read.
        key = Credential(command=("cat", str(self.persistent / "sealing.key")))
        return {**{name: Credential(file=file) for name, file in files.items()}, "sealing_key": key}

    @property
    def capabilities(self) -> frozenset[str]:
        """The inventory's capabilities, plus those for scenarios that inspect or repeat the lab's bootstrap."""
        return self.inventory.capabilities.granted() | {"units", "second-bootstrap"}

    @property
    def stand_ins(self) -> dict[str, tuple[str, str]]:
        """The lab's substitutes, each with the product that it replaces and the reason."""
        return stand_ins.for_variants(self.variants)

    @property
    def variants(self) -> tuple[str, ...]:
        """The names of the lab's variants."""
        return self.inventory.cluster.variants

    @property
    def has_layers(self) -> bool:
        """Whether OpenTofu and `bootstrap.sh` build this lab. Otherwise its units run directly."""
        return not (variants.find_standalone(self.variants) or variants.find_subset(self.variants))

    def units(self) -> tuple[Unit[Lab], ...]:
        """Return the lab's bootstrap units."""
        return discovery.discover(self.variants)

    @property
    def attached_inventory(self) -> Path:
        """The inventory by which `--target=existing` attaches to the running lab."""
        return self.state / "inventory.toml"

    def check(self) -> None:
        """Raise one UserError that says why the lab cannot be built here."""
        preconditions.check(self.state, minimal=bool(variants.find_subset(self.variants)))
        fixed_settings.check(self.inventory)

    def _check_variants(self) -> None:
        """Raise UserError if the running lab has different variants, and therefore other machines and images."""
        file = self.state / "variants"
        running_variants = file.read_text().split() if file.exists() else []
        if self.generation() and running_variants != list(self.variants):
            options = " ".join(f"--variant={name}" for name in running_variants)
            raise UserError(
                f"the lab {self.name} runs with {options or 'no variant'}",
                (
                    f"use the same variants, run `clusterspec lab down` first, or set {NAME_VARIABLE} to "
                    "build a second lab"
                ),
            )

    def generation(self) -> str:
        """Return the random ID that is written when a new lab is complete; "" if the lab is incomplete or absent."""
        with contextlib.suppress(FileNotFoundError):
            return (self.state / "generation").read_text()
        return ""

    def build(self) -> Target:
        """Build the lab, or converge the running one. Remains of an interrupted build are removed first.

        A lab without OpenTofu runs its units directly; others run `bootstrap.sh`. Only a new default lab starts while
        its programs and images are still being built.
        """
        self.check()
        with self._lock_lab():
            if not self.generation():
                sweep.remove_lab(self.name)
            if not self.has_layers:
                self._prepare_operations().converge_all()
            elif self.variants or self.generation():
                workspace.bootstrap(self._prepare_operations())
            else:
                self._bootstrap_during_builds()
        return self.attach()

    def _bootstrap_during_builds(self) -> None:
        """Bootstrap a new lab while its artifacts are being built, and remove the lab if an artifact build fails.

        This works only for the default lab, because the units of variants do not declare their artifacts.
        """
        version, background_build = self.inventory.cluster.kubernetes_version, None
        try:
            builds = artifacts.build_in_background(progress.Console(), kubernetes=version, niceness=_NICENESS)
            with builds as (pending_artifacts, background_build):
                background_build.wait(workspace.ARTIFACTS)
                workspace.bootstrap(
                    self._prepare_operations(pending_artifacts, background_build.poll_pending)
                )
        except Exception as error:
            if background_build and error is background_build.failure:
                sweep.remove_lab(self.name)
            raise

    def begin_rebuild(self, say: rehearsal.MessageCallback = rehearsal.discard_message) -> None:
        """Destroy the running lab with saved Terraform plans, like a real cluster. `say` receives progress messages."""
        self.attach()
        with self.open_rehearsal() as rebuild:
            rebuild.destroy(say)

    def end_rebuild(self) -> Target:
        """Recreate the lab after `begin_rebuild`, with the same command that rebuilds a real cluster."""
        with self.open_rehearsal() as rebuild:
            rebuild.build()
        return self.attach()

    @contextlib.contextmanager
    def open_rehearsal(self) -> Generator[rehearsal.Rehearsal]:
        """Lock the lab and yield a `Rehearsal` that runs the rebuild command against it."""
        self._check_layers()
        with self._lock_lab(), workspace.open_shell(self._prepare_operations()) as shell:
            yield rehearsal.Rehearsal(shell, self.options.listener)

    def in_layers(self, argv: Sequence[str]) -> int:
        """Run a command in the folder of `bootstrap.sh`, even if the lab is incomplete; return the exit status."""
        self._check_layers()
        is_bootstrap = any(Path(word).name == "bootstrap.sh" for word in argv)
        if not is_bootstrap and self.name not in sweep.list_labs():
            raise self.not_running_error()
        self.check()
        with self._lock_lab():
            return workspace.run(self._prepare_operations(), argv)

    def _check_layers(self) -> None:
        if not self.has_layers:
            raise UserError(
                f"the variant {self.variants[0]} is not built by OpenTofu and bootstrap.sh",
                "recreate it with `clusterspec lab down` and `clusterspec lab up`",
            )

    def _prepare_operations(
        self,
        pending_artifacts: artifacts.Artifacts | None = None,
        lacking: FindMissingArtifacts = no_missing_artifacts,
    ) -> LabOperations:
        """Prepare this machine, validate the units' dependency graph, and return the operations that build the lab.

        `pending_artifacts` are still being built; if None, all artifacts are obtained first.
        """
        self._check_variants()
        units = {unit.name: unit for batch in plan_batches(self.units()) for unit in batch}
        host_settings.prepare()
        deadlines.set_compensation(enabled=True)
        self._artifacts = pending_artifacts or self._artifacts
        lab = self._lab(verified=not pending_artifacts)
        wait_timer, started_at = ArtifactWaitTimer(), time.time()
        listener = ListenerGroup((PhaseLog(self.state / "phases.jsonl"), wait_timer, self.options.listener))

        def complete() -> None:
            self._mark_complete(lab, time.time() - started_at - wait_timer.after(started_at))

        return LabOperations(lab, units, self.options.build, listener, complete, lacking=lacking)

    def _mark_complete(self, lab: Lab, seconds: float) -> None:
        """Write the files by which the lab counts as running and can be attached to."""
        identity = kubernetes.identity(lab.api())
        # Write atomically, because scenarios attach while the second bootstrap runs.
        atomic.write(self._artifact_record, json.dumps(asdict(lab.artifacts), default=str).encode())
        atomic.write(self.state / "identity", identity.encode())
        atomic.write(self.state / "variants", " ".join(self.variants).encode())
        if not variants.find_standalone(self.variants):
            attached = as_existing_cluster(
                self.inventory,
                kubeconfig=lab.kubeconfig,
                identity=identity,
                namespaces={name: network.netns_name(self.name, name) for name in self.inventory.vantages},
            )
            self.attached_inventory.write_text(write(attached))
        self._record_build(lab, seconds)
        if not self.generation():
            (self.state / "generation").write_text(uuid.uuid4().hex)

    def _record_build(self, lab: Lab, seconds: float) -> None:
        """Append this build's label, duration, peak memory and artifact versions to builds.jsonl."""
        record = {
            "build": self.options.build,
            "seconds": round(seconds, 3),
            "peak_memory_bytes": machine.peak_memory(self.name),
            "versions": dict(lab.artifacts.versions),
        }
        with (self.state / "builds.jsonl").open("a", encoding="utf-8") as file:
            file.write(json.dumps(record) + "\n")

    def attach(self) -> Target:
        """Return the running lab as a target. Raises UserError unless a complete lab of this name is running."""
        if not self.generation():
            raise self.not_running_error()
        self._check_variants()
        if not network.list_netns(self.name):  # after a reboot, only the lab's files remain
            raise self.not_running_error()
        deadlines.set_compensation(enabled=True)
        lab = self._lab()
        return Target(
            name=self.inventory.cluster.name,
            provider="lab",
            inventory=self.inventory,
            kubeconfig=lab.kubeconfig,
            identity=(self.state / "identity").read_text(),
            vantages=vantages.open_all(self.inventory),
            capabilities=self.capabilities,
            power=LabPower(lab) if "power" in self.capabilities else None,
            processes=LabProcesses(lab) if "processes" in self.capabilities else None,
        )

    def not_running_error(self) -> UserError:
        """Return the error for a command that needs the lab."""
        options = "".join(f" --variant={name}" for name in self.variants)
        return UserError(f"the lab {self.name} is not running", f"build it: `clusterspec lab up{options}`")

    def destroy(self) -> None:
        """Remove the lab, complete or not, except layer 00; does nothing if there is no lab."""
        if self.name in sweep.list_labs():
            with self._lock_lab():
                sweep.remove_lab(self.name)

    def is_begun(self) -> bool:
        """Return whether a build has at least created the networks. Before that, the artifacts may not exist."""
        return bool(self._artifacts or self._artifact_record.exists() or network.list_netns(self.name))

    def lab(self) -> Lab:
        """Return the context of the lab's units, for the command line and for faults. UserError if there is no lab."""
        if not self.is_begun():
            raise self.not_running_error()
        return self._lab()

    def _lab(self, *, verified: bool = False) -> Lab:
        """Return the `Lab` context. With `verified`, build or verify the artifacts instead of reading the record."""
        if not verified and self._artifacts is None and self._artifact_record.exists():
            self._artifacts = artifacts.Artifacts.read(self._artifact_record)
        elif verified or self._artifacts is None:
            version = self.inventory.cluster.kubernetes_version
            self._artifacts = artifacts.ensure(progress.Console(), kubernetes=version, variants=self.variants)
        build_topology = next(
            discovery.collect_from_variants("topology", self.variants), topology.from_inventory
        )
        lab = Lab(self.name, self.inventory, build_topology(self.inventory), self._artifacts)
        # Record the current crash counts, so that earlier crashes are not counted as new failures.
        return replace(
            lab, forgiven={program_key: crashes for program_key, (crashes, _) in lab.crashes().items()}
        )

    @property
    def _artifact_record(self) -> Path:
        return self.state / artifacts.RECORD

    @contextlib.contextmanager
    def _lock_lab(self) -> Generator[None]:
        wait_for_unit_threads()
        busy = Refusal(
            f"another process is building or destroying the lab {self.name}",
            f"wait for that process to exit, or build another lab: {NAME_VARIABLE}=NAME",
        )
        with lock_exclusively(self.persistent / "lock", busy=busy):
            yield


def create_for_run(inventory: ParsedInventory, options: ProviderOptions) -> LabProvider:
    """Return the provider of a test run. Raises UserError for a standalone variant, which can only be built."""
    if variant := variants.find_standalone(inventory.cluster.variants):
        raise UserError(
            f"the variant {variant.name} has no inventory for a run: `clusterspec init` drafts one",
            f"build the variant with `clusterspec lab up --variant={variant.name}`, which prints the next commands",
        )
    return LabProvider(inventory, options)
