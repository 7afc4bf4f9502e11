"""The verdict of whole throwaway runs on kind. `python -m bench.verdicts` evaluates many more cases one by one."""

import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.products.throwaway import images
from tests.products.throwaway.cases import HIDDEN, REPORTED, Case, add_case
from tests.products.throwaway.engine import Engine, start_engine
from tests.products.throwaway.repositories import create_flux_checkout
from tests.products.throwaway.suite import SHORT_WATCH, Result, create_suite

_CASES = {case.name: case for case in REPORTED}
_BOOTSTRAP, _WATCH = "units-converge-without-help", "bootstrap-without-crash-loop"


@pytest.fixture(scope="module")
def engine() -> Iterator[Engine]:
    with tempfile.TemporaryDirectory() as folder, start_engine(Path(folder), images.build_seed()) as started:
        yield started


def _run_cases(engine: Engine, folder: Path, *cases: Case) -> Result:
    checkout = create_flux_checkout(folder / "checkout", "infrastructure", "sso", "operations", "homepage")
    for case in cases:
        (checkout / f"clusters/prod/{case.name}.yaml").write_text(
            yaml.safe_dump_all(add_case(checkout, case))
        )
    suite, inventory = create_suite(engine, checkout), checkout / "inventory.toml"
    inventory.write_text(inventory.read_text().replace(SHORT_WATCH, ""))
    return suite.run_bootstrap()


@pytest.fixture(scope="module")
def ready_run(engine: Engine, tmp_path_factory: pytest.TempPathFactory) -> Result:
    """A run in which every object becomes ready."""
    cases = (HIDDEN, _CASES["late-crash"], _CASES["restarts-until-database-is-up"])
    return _run_cases(engine, tmp_path_factory.mktemp("ready"), *cases)


def test_application_that_exits_every_30_s_fails_the_last_scenario(ready_run: Result) -> None:
    (cause,) = ready_run.get_scenario(_WATCH).diagnosis
    assert (ready_run.exit_status, cause.object) == (1, "Deployment late-crash/tracker"), ready_run.log
    assert "database is not reachable" in cause.message


def test_recovered_restarts_are_a_warning_that_names_the_dependency(ready_run: Result) -> None:
    warnings = {cause.object: cause.message for cause in ready_run.get_scenario(_WATCH).warnings}
    message = warnings["Deployment restarts-until-database-is-up/shop"]
    assert message.endswith("refused; it waited for Service restarts-until-database-is-up/db")


def test_missing_decryption_fails_although_the_copy_needs_none(ready_run: Result) -> None:
    (cause,) = ready_run.get_scenario(_BOOTSTRAP).diagnosis
    assert (cause.object, cause.reason) == (f"Kustomization {HIDDEN.name}/ledger", "secrets-are-decrypted")


def test_suspended_kustomization_is_not_tested_and_not_shown_as_ready(ready_run: Result) -> None:
    name = f"Kustomization {HIDDEN.name}/media"
    assert f"Not tested: {name}: it is suspended." in ready_run.run.limits
    assert name not in {phase.unit for phase in ready_run.run.phases}


def test_verdict_says_how_many_applications_were_deployed_and_how_long_they_were_watched(
    ready_run: Result,
) -> None:
    assert "; 4 of 5 applications deployed; watched for " in " ".join(ready_run.log.split())


def test_cycle_ends_the_run_at_once_with_one_cause(engine: Engine, tmp_path: Path) -> None:
    result = _run_cases(engine, tmp_path, _CASES["dependency-cycle"])

    (failed,) = (phase for phase in result.run.phases if phase.outcome == "failed")
    assert failed.unit == "Kustomization dependency-cycle/proxy", result.log
    assert failed.detail.endswith("(no retry will get past this)")
    assert [cause.reason for cause in result.get_scenario(_BOOTSTRAP).diagnosis] == ["DependencyCycle"]
