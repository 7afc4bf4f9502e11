"""Run cases/unseen.yaml, whose commits were written without reading the code of `verify`.

Each push is verified in up to three modes: `NETWORK` (only --network), `INVENTORY` (also the example suite's scenarios)
and `REFERENCE` (another clusterspec checkout, to compare times). Each mode has its own run folder, so that none shares
findings. After a revert or a wrong verdict, the folders are reset and a new baseline run is recorded.
"""

import shutil
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import tomli_w

from bench.blind.lab import Failed, poll_until_clear, run
from bench.commits.cases import HARMFUL, Case
from bench.commits.repositories import Repository
from bench.commits.results import INVENTORY, MODES, NETWORK, REFERENCE, Result, Verdict
from bench.commits.trials import Options, Trials
from clusterspec.check.drift import baseline
from clusterspec.core import paths, suites
from clusterspec.probes.waiting import Timeouts

# The kubelet needs up to 90 s to update a mounted ConfigMap, and some witnesses take a minute.
_BREAKAGE_TIMEOUT, _WORKING_TIMEOUT = Timeouts(180, every=2, hold=2), Timeouts(180, every=3)
_COMMAND_TIMEOUT_SECONDS = 900
"""Long enough for a change to the ingress controller, which affects most scenarios."""
_RUN_FOLDERS = {NETWORK: "network", INVENTORY: "inventory", REFERENCE: "reference"}


class UnseenTrials(Trials):
    """Pushes to the platform. Harmless commits stay; harmful ones are reverted without another `verify`."""

    def __init__(self, repository: Repository, options: Options) -> None:
        super().__init__(repository, options)
        self._suite = repository.workstation.folder / "suite"
        self._inventories = {
            INVENTORY: self._suite / suites.INVENTORY,
            REFERENCE: repository.workstation.folder / "reference.toml",
        }
        self._has_baseline = False  # whether the saved runs can be the baseline of the next case
        self._timed_modes = [INVENTORY, REFERENCE]

    def begin(self) -> Iterator[str]:
        """Create the example suite and the canaries, and require that they pass. Raises `Failed`."""
        # The first login creates accounts, which must exist before the drift baseline is accepted.
        if failure := self._wait_until_working("remove_witness_objects && gitea_sign_in && matrix_sign_in"):
            raise Failed(failure)
        if self._options.witness_only:
            return
        self._manage_suite()
        # The suite's drift baseline is a symlink to the lab's. Use a copy, so that the lab's stays unchanged.
        accepted_settings = baseline.locate_baseline(self._inventories[INVENTORY])
        accepted_settings.unlink()
        shutil.copy(baseline.locate_baseline(self._repository.inventory), accepted_settings)
        shutil.rmtree(self._runs, ignore_errors=True)
        for selection in (("examples",), ("-m", "canary", "--create-canaries")):
            verdict = self._run_in_mode(INVENTORY, "run", *selection)
            if verdict.answer.get("verdict") != "green":
                raise Failed(f"`run {' '.join(selection)}` did not pass: {verdict.answer} {verdict.printed}")
            yield f"`run {' '.join(selection)}` passed in {verdict.seconds:.0f} s"
        self._accept_drift(INVENTORY)
        if self._options.against:
            inventory = remove_newer_keys(self._repository.inventory.read_text("utf-8"))
            self._inventories[REFERENCE].write_text(inventory, "utf-8")
            self._accept_drift(REFERENCE)
        yield f"the platform at the start: {self._check(NETWORK, '--network')}"
        shutil.copytree(self._runs, self._baseline_runs)

    def end(self) -> None:
        """Remove the accounts of the example suite."""
        if (self._suite / "features/examples").is_dir():
            self._manage_suite("--remove")

    def run_case(self, case: Case) -> Iterator[Result]:
        """Yield the result, and a second one if the revert fails. Raises `Failed` if the lab stays broken."""
        repository = self._repository
        before = repository.pull()
        if case.kind == HARMFUL and (failure := self._wait_until_working(case.witness)):
            # Without a result, the case stays unseen and `--resume` tries it again.
            print(f"error: '{case.name}' was not pushed: {failure}", file=sys.stderr)  # noqa: T201
            return
        modes = self._prepare_modes(case)
        result = Result(case.name, case.kind, repository.commit_case(case))
        head = repository.push()
        # The first mode starts during the rollout; the others start when the cluster has settled.
        verdicts = {mode: self._verify(mode, head) for mode in modes[:1]}
        error = self._wait_until_ready()
        verdicts |= {mode: self._verify(mode, head) for mode in modes[1:]}
        # The witness runs last, because its failed requests would leave errors in the logs that `verify` reads.
        result = self._confirm_effect(case, replace(result, verdicts=verdicts))
        result = replace(result, error=error or result.error or self._wait_until_ready())
        yield result
        needs_revert = case.kind == HARMFUL or bool(result.error)
        self._has_baseline = not needs_revert and not any(map(result.is_miss, verdicts))
        if needs_revert and (failure := self._revert(case, before)):
            yield Result(f"revert {case.name}", "revert", error=failure)
            raise Failed(f"the revert of '{case.name}' did not repair the lab: {failure}")

    def _prepare_modes(self, case: Case) -> list[str]:
        """Record the missing baselines, and return the modes in the order in which they run."""
        if self._options.witness_only:
            return []
        if not self._has_baseline:
            shutil.rmtree(self._runs)
            shutil.copytree(self._baseline_runs, self._runs)
            self._check(NETWORK, "--network=websites")
            # The checks of the healthy lab serve both modes.
            network_runs, inventory_runs = (self._runs / _RUN_FOLDERS[mode] / "runs" for mode in MODES)
            shutil.copytree(network_runs, inventory_runs, dirs_exist_ok=True)
        if not (case.timed and self._options.against):
            return [*MODES]
        self._check(REFERENCE, "--network=websites")
        # Alternate, because the second run finds the restarted application warmed up.
        self._timed_modes.reverse()
        return [NETWORK, *self._timed_modes]

    def _confirm_effect(self, case: Case, result: Result) -> Result:
        if case.kind != HARMFUL:
            return replace(result, error=self._wait_until_working(case.witness))
        failures: list[str] = []

        def describe_success() -> str:
            failures.append(self._run_journeys([case.witness]))
            return "" if failures[-1] else f"{case.witness} still works"

        error = poll_until_clear(describe_success, _BREAKAGE_TIMEOUT)
        return replace(result, error=error, harm=failures[-1])

    def _revert(self, case: Case, before: str) -> str:
        """Restore the files of the commit `before`. Return why the lab is still broken, or ""."""
        self._repository.commit_revert(case, before)
        self._repository.push()
        error = self._wait_until_ready()
        return error or (self._wait_until_working(case.witness) if case.kind == HARMFUL else "")

    def _wait_until_working(self, witness: str) -> str:
        return poll_until_clear(lambda: self._run_journeys([witness]), _WORKING_TIMEOUT)

    def _wait_until_ready(self) -> str:
        try:
            self._repository.settle(self._repository.pull())
        except Failed as failed:
            return str(failed)
        return ""

    def _verify(self, mode: str, commit: str) -> Verdict:
        self._repository.pull()
        options = (f"--revision={commit}", f"--repository={self._repository.folder}", "--timeout=5m")
        # Each case is scored alone, although the harmless ones stay.
        independent = () if mode == REFERENCE else ("--accept-changes",)
        return self._run_in_mode(mode, "verify", *options, *independent, "--network")

    def _check(self, mode: str, network_option: str) -> str:
        """Record a baseline, and return its headline. Raises `Failed`."""
        verdict = self._run_in_mode(mode, "check", network_option)
        if "headline" not in verdict.answer:
            raise Failed(f"`check` recorded no baseline: {verdict.answer} {verdict.printed}")
        return verdict.answer["headline"]

    def _run_in_mode(self, mode: str, command: str, *arguments: str) -> Verdict:
        workstation = self._repository.workstation
        options = [*arguments, "--short", f"--run-dir={self._runs / _RUN_FOLDERS[mode]}"]
        if mode == NETWORK or command == "check":
            options.append(f"--kubeconfig={workstation.lab.kubeconfig}")
        else:
            options.append(f"--inventory={self._inventories[mode]}")
        if command != "run":
            options.append(f"--ca-file={workstation.lab_inventory.public_roots}")
        return self._execute([command, *options], self._get_checkout(mode), _COMMAND_TIMEOUT_SECONDS)

    def _get_checkout(self, mode: str) -> Path:
        return self._options.against if mode == REFERENCE and self._options.against else paths.ROOT

    def _accept_drift(self, mode: str) -> None:
        inventory = f"--inventory={self._inventories[mode]}"
        run(
            [sys.executable, "-m", "clusterspec", "drift", "--accept", inventory],
            cwd=self._get_checkout(mode),
        )

    def _manage_suite(self, *options: str) -> None:
        inventory = f"--inventory={self._repository.workstation.lab.inventory}"
        run([sys.executable, "-m", "bench.examples", str(self._suite), inventory, *options], cwd=paths.ROOT)


def remove_newer_keys(inventory: str) -> str:
    """Return the text of an inventory for a checkout that supports neither canaries nor the examples."""
    tables = tomllib.loads(inventory)
    tables.pop("users", None)
    tables["cluster"].pop("canaries", None)
    return tomli_w.dumps(tables)
