"""Inject incidents into the running lab and remove them. A journal allows cleanup after a killed run."""

import fcntl
import json
import os
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from bench.blind.incidents import Incident
from clusterspec.lab import network
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import lab_name
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.target import inventory
from clusterspec.target.inventory.problem import UserError

_STEPS = Path(__file__).with_name("steps.sh")


class Failed(Exception):
    """A script has failed; the message is the end of its output."""


def run(command: Sequence[str], stdin_text: str = "", **options: Any) -> str:
    """Return what a command prints. Raises `Failed`."""
    process = subprocess.run(
        command, input=stdin_text, capture_output=True, text=True, check=False, **options
    )
    if process.returncode:
        raise Failed(process.stderr.strip()[-400:] or f"exit status {process.returncode}")
    return process.stdout


def poll_until_clear(describe_error: Callable[[], str], timeouts: Timeouts) -> str:
    """Poll until `describe_error` returns no error. Return the last error on timeout, otherwise ""."""
    errors = [""]

    def poll() -> str:
        errors.append(describe_error())
        return errors[-1]

    try:
        eventually(poll, lambda last: not last, expected="no objection", timeouts=timeouts)
    except NeverHappened:
        return next(filter(None, reversed(errors)))
    return ""


class RunningLab:
    """This checkout's running lab. ``timeout`` is the timeout of each wait, in seconds."""

    def __init__(self, timeout: int) -> None:
        name = lab_name()
        self.folder = LABS_DIR / name
        self.inventory = self.folder / "inventory.toml"
        self.kubeconfig = self.folder / "admin.kubeconfig"
        if not self.inventory.exists():
            raise UserError(f"the lab {name} does not run", "build it with `make lab-up`")
        self.workstation = ("nsenter", f"--net=/run/netns/{network.netns_name(name, 'workstation')}")
        self._journal = self.folder / "blind"
        self._patience = timeout
        self.settings = inventory.load(self.inventory)
        self.domain = str(self.settings.cluster.domain)
        programs = json.loads((self.folder / "artifacts.json").read_text(encoding="utf-8"))["bin"]
        self.kubectl = f"{programs}/kubectl"
        self._environment = {
            **os.environ,
            "KUBECONFIG": str(self.kubeconfig),
            "KUBECTL": self.kubectl,
            "LAB": str(self.folder),
            "DOMAIN": self.domain,
            "INGRESS": str(self.settings.vips.ingress),
            "RESOLVER": str(self.settings.node.resolvers[0]),
            "PATIENCE": str(timeout),
            "no_proxy": "*",
        }
        self._environment["IMAGE"] = self._run("", "image clusterspec-probe busybox").strip()

    def _run(self, app: str, script: str) -> str:
        environment = {**self._environment, "APP": app, "NAMESPACE": app, "HOST": f"{app}.{self.domain}"}
        with tempfile.TemporaryDirectory(prefix="clusterspec-blind-") as folder:
            command = [*self.workstation, "bash", "-ec", f'. "$0"\n{script}', str(_STEPS)]
            return run(command, cwd=folder, env=environment)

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
        def describe_error() -> str:
            try:
                self._run(app, script)
            except Failed as failed:
                return str(failed)
            return ""

        if error := poll_until_clear(describe_error, Timeouts(self._patience, every=10)):
            raise Failed(error)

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
