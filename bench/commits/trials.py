"""Run the cases of one repository: push a commit, run `verify`, confirm the commit's effect, and undo the commit.

The effect is confirmed by journeys: commands of journeys.sh that use an application as a user would. A case's witness
is the journey that its commit must break or, if the commit is not harmful, must leave working.
"""

import json
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from bench.blind.lab import Failed, poll_until_clear, run
from bench.commits.cases import DEPOT, HARMFUL, HARMLESS, PLATFORM, Case
from bench.commits.repositories import JOURNEYS, Repository
from bench.commits.results import INVENTORY, NETWORK, Result, Verdict
from clusterspec.core import paths
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory.problem import UserError
from clusterspec.verify.memory import state_file

_COMMAND_TIMEOUT_SECONDS = 360
"""Seconds after which a command is interrupted, and has no verdict."""
# A DNS record needs an external-dns sync and a zone transfer; a certificate needs an ACME order.
_BREAKAGE_TIMEOUT, _RECOVERY_TIMEOUT = Timeouts(75, every=2, hold=2), Timeouts(150, every=3)


@dataclass(frozen=True, slots=True)
class Options:
    """`runs` stores the saved runs. `scenarios` is "none", "sample" or "all": the pushes that also get an inventory."""

    runs: Path
    scenarios: str = "sample"
    shared: bool = False
    witness_only: bool = False
    against: Path | None = None


class Trials:
    """Runs and verifies the pushes to one repository, which must already be open."""

    def __init__(self, repository: Repository, options: Options) -> None:
        self._repository, self._options = repository, options
        self._runs, self._baseline_runs = (
            options.runs / repository.name,  # where `verify` saves its runs
            repository.folder.with_suffix(".runs"),  # a copy of the initial runs, for resets
        )
        self._first_commit, self._journeys = "", JOURNEYS[repository.name]

    def begin(self) -> Iterator[str]:
        """Record the baseline run for the first push, and yield progress messages."""
        self._first_commit = self._repository.git("rev-parse", "HEAD")
        if poll_until_clear(lambda: self._run_journeys(self._journeys), _RECOVERY_TIMEOUT):
            failures = {journey: self._run_journeys([journey]) for journey in self._journeys}
            yield from (f"error: from the start, {failure}" for failure in failures.values() if failure)
            # Drop journeys that already fail, or every harmless push would count as an error.
            self._journeys = tuple(journey for journey, failure in failures.items() if not failure)
        if self._repository.name == PLATFORM:
            # The journeys' user was made by hand, and would be a finding after every commit.
            inventory = f"--inventory={self._repository.inventory}"
            run([sys.executable, "-m", "clusterspec", "drift", "--accept", inventory], cwd=paths.ROOT)
        shutil.rmtree(self._runs, ignore_errors=True)
        self._runs.mkdir(parents=True)
        answer = self._clusterspec("check").answer
        shutil.copytree(self._runs, self._baseline_runs)
        yield f"the {self._repository.name} at the start: {answer.get('headline') or answer}"

    def end(self) -> None:
        """Remove anything that `begin` created in the lab. Only subclasses create something."""

    def run_case(self, case: Case) -> Iterator[Result]:
        """Push a case and undo it, and yield the result of each scored push. Raises `Failed` if the lab is down."""
        repository = self._repository
        forget_open_problems(self._runs)
        before = repository.pull()
        try:
            yield self._push_harmful(case) if case.kind == HARMFUL else self._push_change(case)
        except UserError as problem:
            repository.git("clean", "--quiet", "--force")
            yield from (Result(name, kind, error=str(problem)) for name, kind in case.pushes.items())
            return
        if repository.name == DEPOT:
            self._reset(case)
            return
        repository.commit_revert(case, before)
        result = self._push_and_verify(
            Result(f"revert {case.name}", HARMLESS), scenarios=self._options.scenarios == "all"
        )
        yield _with_error(
            result, poll_until_clear(lambda: self._run_journeys(self._journeys), _RECOVERY_TIMEOUT)
        )

    def _push_harmful(self, case: Case) -> Result:
        """Push the harmful commit between two harmless ones, so that `verify` must pick the right one of three."""
        prior_failure = poll_until_clear(lambda: self._run_journeys([case.witness]), Timeouts(10, every=3))
        result = Result(case.name, HARMFUL, self._repository.commit_case(case), ready=case.ready)
        result = self._push_and_verify(result, scenarios=self._options.scenarios != "none")
        if prior_failure:
            return _with_error(result, f"before the commit, {prior_failure}")
        # Run the witness only after the rollout, because every journey fails during a restart.
        error = poll_until_clear(
            lambda: "" if self._run_journeys([case.witness]) else f"{case.witness} still works",
            _BREAKAGE_TIMEOUT,
        )
        return _with_error(result, error)

    def _push_change(self, case: Case) -> Result:
        self._repository.commit_case(case)
        scenarios = {"all": True, "sample": case.scenarios, "none": False}[self._options.scenarios]
        result = self._push_and_verify(
            Result(case.name, case.kind), scenarios=scenarios, also_told=case.also_told
        )
        witnesses = (case.witness,) if case.witness else self._journeys
        return _with_error(
            result, poll_until_clear(lambda: self._run_journeys(witnesses), Timeouts(30, every=3))
        )

    def _reset(self, case: Case) -> None:
        """Force-reset the branch. A revert would not be applied either, and would spoil the next verdict."""
        self._repository.git("reset", "--quiet", "--hard", self._first_commit)
        self._repository.push(case.also_told)
        self._repository.workstation.settle(self._repository.scope, self._first_commit, "")
        shutil.rmtree(self._runs)
        shutil.copytree(self._baseline_runs, self._runs)

    def _push_and_verify(self, result: Result, *, scenarios: bool, also_told: str = "") -> Result:
        """Push, and run `verify` while timing the convergence. With `scenarios`, repeat it with the inventory."""
        repository, error, late = self._repository, "", None  # `late`: seconds from settled to verdict
        head = repository.push(also_told)
        # A depot commit is applied within seconds or not at all.
        timeout = "20s" if repository.name == DEPOT else "3m"
        verify = (
            "verify",
            f"--revision={head}",
            f"--repository={repository.folder}",
            f"--timeout={timeout}",
        )
        start_time = time.time()
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(self._clusterspec, *verify)
            try:
                settled = repository.settle(head, pods=result.ready)
                late = max(start_time + running.result().seconds - settled, 0.0)
            except Failed as failed:
                error = str(failed)
        verdicts = {NETWORK: replace(running.result(), late=late)}
        if scenarios:
            verdict = self._clusterspec(*verify, f"--inventory={repository.inventory}")
            verdicts[INVENTORY] = replace(verdict, late=None if error else verdict.seconds)
        return replace(result, verdicts=verdicts, error=error)

    def _run_journeys(self, journeys: Sequence[str]) -> str:
        """Run journeys in parallel. Return their errors, or "" if all work."""
        run_journey, namespace = self._repository.workstation.run_journey, self._repository.namespace
        with ThreadPoolExecutor(4) as pool:
            return "; ".join(filter(None, pool.map(run_journey, journeys, [namespace] * len(journeys))))

    def _clusterspec(self, *arguments: str) -> Verdict:
        workstation = self._repository.workstation
        command = [*arguments, "--network", "--short"]
        command += [f"--ca-file={workstation.lab_inventory.public_roots}", f"--run-dir={self._runs}"]
        if not any(argument.startswith("--inventory") for argument in arguments):
            command.append(f"--kubeconfig={workstation.lab.kubeconfig}")
        if self._options.shared:
            command.append(self._repository.scope)
        return self._execute(command, paths.ROOT, _COMMAND_TIMEOUT_SECONDS)

    def _execute(self, arguments: Sequence[str], checkout: Path, timeout_seconds: int) -> Verdict:
        workstation, start_time = self._repository.workstation, time.time()
        with subprocess.Popen(
            [*workstation.enter, sys.executable, "-m", "clusterspec", *arguments],
            cwd=self._repository.folder,
            env=workstation.environment | {"PYTHONPATH": str(checkout)},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                output, printed = process.communicate(timeout=timeout_seconds)
            except subprocess.TimeoutExpired:
                # SIGINT lets the command clean up the objects that its scenarios created.
                process.send_signal(signal.SIGINT)
                output, printed = "", f"interrupted after {timeout_seconds} s"
                with suppress(subprocess.TimeoutExpired):
                    printed = process.communicate(timeout=120)[1] + printed
                process.kill()
        return Verdict(_parse_output(output), time.time() - start_time, printed=printed[-4000:])


def forget_open_problems(runs: Path) -> None:
    """Keep cases independent: a problem that outlasts a revert counts against that revert, but no later push."""
    for file in state_file.list_state_files(runs):
        state_file.save_state(
            file,
            replace(state_file.load_state(file), problems=(), volumes=(), records=(), warnings=(), fixes=()),
            Redactor(),
        )


def _parse_output(output: str) -> dict[str, Any]:
    try:
        return json.loads(output)
    except ValueError:
        return {"error": output[-2000:]}


def _with_error(result: Result, error: str) -> Result:
    return replace(result, error="; ".join(filter(None, (result.error, error))))
