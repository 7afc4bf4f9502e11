"""Inject incidents into the running lab and remove them. A journal allows cleanup after a killed run."""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from bench.blind.incidents import Incident
from clusterspec import inventory
from clusterspec.inventory.problem import UserError
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.provisioning.lab import network
from clusterspec.provisioning.lab.lab import LABS_DIR
from clusterspec.provisioning.lab.provider import lab_name

_STEPS = Path(__file__).with_name("steps.sh")


class Failed(Exception):
    """A script has failed; the message is the end of its output."""


class RunningLab:
    """This checkout's running lab. ``patience`` is the timeout of each wait, in seconds."""

    def __init__(self, patience: int) -> None:
        name = lab_name()
        self.folder = LABS_DIR / name
        self.inventory = self.folder / "inventory.toml"
        self.kubeconfig = self.folder / "admin.kubeconfig"
        if not self.inventory.exists():
            raise UserError(f"the lab {name} does not run", "build it with `make lab-up`")
        self.workstation = ("nsenter", f"--net=/run/netns/{network.netns_name(name, 'workstation')}")
        self._journal = self.folder / "blind"
        self._patience = patience
        lab_inventory = inventory.load(self.inventory)
        self.domain = str(lab_inventory.cluster.domain)
        programs = json.loads((self.folder / "artifacts.json").read_text(encoding="utf-8"))["bin"]
        self._environment = {
            **os.environ,
            "KUBECONFIG": str(self.kubeconfig),
            "KUBECTL": f"{programs}/kubectl",
            "LAB": str(self.folder),
            "DOMAIN": self.domain,
            "INGRESS": str(lab_inventory.vips.ingress),
            "RESOLVER": str(lab_inventory.node.resolvers[0]),
            "PATIENCE": str(patience),
            "no_proxy": "*",
        }
        self._environment["IMAGE"] = self._run("", "image clusterspec-probe busybox").strip()

    def _run(self, app: str, script: str) -> str:
        environment = {**self._environment, "APP": app, "NAMESPACE": app, "HOST": f"{app}.{self.domain}"}
        with tempfile.TemporaryDirectory(prefix="clusterspec-blind-") as folder:
            process = subprocess.run(
                [*self.workstation, "bash", "-ec", f'. "$0"\n{script}', _STEPS],
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                check=False,
            )
        if process.returncode:
            raise Failed(process.stderr.strip()[-400:] or f"exit status {process.returncode}")
        return process.stdout

    @contextmanager
    def lock(self) -> Iterator[None]:
        """Lock out concurrent runs, which would remove this run's incidents as leftovers."""
        self._journal.mkdir(exist_ok=True)
        with (self._journal / "lock").open("w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise UserError(
                    "another run injects incidents into this lab", "wait for it to finish"
                ) from None
            yield

    def build(self, incident: Incident) -> str:
        """Deploy the healthy application. Return the error, or ""."""
        app = incident.app
        entry = self._journal / f"{app}.new"
        entry.write_text(json.dumps({"revert": incident.revert}), encoding="utf-8")
        entry.rename(entry.with_suffix(".json"))
        namespace = (
            "k create namespace $APP\nk wait serviceaccount/default --for=create --timeout=${PATIENCE}s"
        )
        try:
            self._run(app, f"{namespace}\n{incident.healthy}")
        except Failed as failed:
            return f"healthy: {failed}"
        return ""

    def inject_fault(self, incident: Incident) -> str:
        """Break a deployed application, and wait until the witness script succeeds. Return the error, or ""."""
        app, stage = incident.app, "inject"
        try:
            self._run(app, incident.inject)
            stage = "witness"
            self._retry_script(app, incident.witness)
        except Failed as failed:
            return f"{stage}: {failed}"
        return ""

    def _retry_script(self, app: str, script: str) -> None:
        errors: list[str] = []

        def succeeds() -> bool:
            try:
                self._run(app, script)
            except Failed as failed:
                errors.append(str(failed))
                return False
            return True

        try:
            eventually(succeeds, bool, expected=script, timeouts=Timeouts(self._patience, every=10))
        except AssertionError:
            raise Failed(errors[-1]) from None

    def remove(self) -> None:
        """Remove every incident in the journal, including those of a killed run."""
        entries = sorted(self._journal.glob("*.json"))
        with ThreadPoolExecutor(max(len(entries), 1)) as pool:
            errors = [error for error in pool.map(self._revert, entries) if error]
        if errors:
            raise UserError("an incident is still in the lab", "\n".join(errors))
        if apps := " ".join(entry.stem for entry in entries):
            # Deleting thirty namespaces takes minutes on a busy lab, so use a fixed, long timeout.
            try:
                self._retry_script("default", f"k delete namespace {apps} --ignore-not-found --timeout=600s")
            except Failed as failed:
                raise UserError("a namespace of an incident is still in the lab", str(failed)) from None
        for entry in entries:
            entry.unlink()

    def _revert(self, entry: Path) -> str:
        try:
            if revert := json.loads(entry.read_text(encoding="utf-8"))["revert"]:
                self._retry_script(entry.stem, revert)
        except Failed as failed:
            return f"{entry}: {failed}"
        return ""
