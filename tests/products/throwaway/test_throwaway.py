"""`pytest -m bootstrap --target=throwaway` with real Docker, kind, Flux and Argo CD, beside a simulated production.

Each fixture or test creates at most one cluster at a time. `python -m bench.throwaway` measures the durations.
"""

import re
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.probes.waiting import Timeouts, eventually
from tests.products.throwaway import images, plain
from tests.products.throwaway.engine import NODE_IMAGE, Engine, start_engine
from tests.products.throwaway.faults import (
    FAULTS,
    Fault,
    add_faults,
    render_recovering_objects,
    render_running_state,
)
from tests.products.throwaway.production import ENDPOINTS
from tests.products.throwaway.repositories import create_argocd_checkout, create_flux_checkout, run_git
from tests.products.throwaway.suite import Result, create_suite

_SOON = Timeouts(within=600.0, every=2.0)
_BOOTSTRAP = "units-converge-without-help"
_GENERAL_SCENARIOS = (_BOOTSTRAP, "bootstrap-without-crash-loop", "second-apply-changes-nothing")
_FOREIGN_CLUSTER = "clusterspec-0a1b2c"
_EXTRA_SOURCE = """
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: production, namespace: flux-system}
spec: {interval: 1m, url: "https://forge.example/home/platform.git"}
"""


@pytest.fixture(scope="module")
def engine() -> Iterator[Engine]:
    with tempfile.TemporaryDirectory() as folder, start_engine(Path(folder), images.build_seed()) as started:
        yield started


def _read_checkout(checkout: Path) -> dict[Path, bytes]:
    """Return every file, including Git's own, except for the output of pytest and of the report."""
    outputs = {"reports", "__pycache__", ".pytest_cache"}
    files = (file for file in checkout.rglob("*") if outputs.isdisjoint(file.relative_to(checkout).parts))
    return {file: file.read_bytes() for file in files if file.is_file()}


def _assert_passed(result: Result, *scenario_ids: str) -> None:
    assert result.exit_status == 0, result.log
    assert set(result.verdicts.values()) == {"pass"}, result.log
    assert {*_GENERAL_SCENARIOS, *scenario_ids} <= result.verdicts.keys()


@dataclass(frozen=True)
class FluxRun:
    result: Result
    requests: dict[str, set[str]]
    is_checkout_unchanged: bool
    remaining_clusters: list[str]


@pytest.fixture(scope="module")
def flux_run(engine: Engine, tmp_path_factory: pytest.TempPathFactory) -> FluxRun:
    checkout = create_flux_checkout(tmp_path_factory.mktemp("flux") / "checkout")
    page = checkout / "apps/homepage/homepage.yaml"
    page.write_text(page.read_text().replace("Welcome to", "Not committed yet at"))
    suite = create_suite(engine, checkout, "homepage", "sso")
    files = _read_checkout(checkout)
    engine.production.take_requests()
    result = suite.run_bootstrap()
    return FluxRun(
        result, engine.production.take_requests(), _read_checkout(checkout) == files, engine.list_clusters()
    )


def test_flux_repository_with_sops_comes_up_and_passes_an_sso_journey(flux_run: FluxRun) -> None:
    _assert_passed(flux_run.result, "gitea-sign-in")


def test_uncommitted_change_is_deployed_and_checkout_is_unchanged(flux_run: FluxRun) -> None:
    assert flux_run.result.verdicts["homepage-answers"] == "pass", flux_run.result.log
    assert flux_run.is_checkout_unchanged


def test_no_request_of_a_flux_run_reaches_production(flux_run: FluxRun) -> None:
    assert flux_run.requests == {}


def test_cluster_is_deleted_after_the_run(flux_run: FluxRun) -> None:
    assert flux_run.remaining_clusters == []


@pytest.mark.parametrize(
    "subject",
    [
        "Deployment operations/external-dns",
        "CronJob operations/prune-backups",
        "Provider flux-system/chat",
        "PersistentVolume media",
        "ClusterIssuer acme",
        "Secret flux-system/cluster-secrets",
    ],
)
def test_changed_object_is_reported_as_not_tested(flux_run: FluxRun, subject: str) -> None:
    assert any(limit.startswith(f"Not tested: {subject}:") for limit in flux_run.result.run.limits)


def test_argocd_run_removes_a_killed_cluster_spares_a_foreign_one_and_keeps_its_own(
    engine: Engine, tmp_path: Path
) -> None:
    suite = create_suite(engine, create_argocd_checkout(tmp_path / "checkout"), "notes")
    engine.production.take_requests()
    with suite.start_bootstrap() as killed:
        (abandoned,) = eventually(engine.list_clusters, bool, expected="the cluster exists", timeouts=_SOON)
        killed.kill()
    # kind recognizes a cluster by this label. The node need not run.
    label = f"--label=io.x-k8s.kind.cluster={_FOREIGN_CLUSTER}"
    engine.run("docker", "create", label, f"--name={_FOREIGN_CLUSTER}-control-plane", NODE_IMAGE)
    try:
        result = suite.run_bootstrap("--keep")

        _assert_passed(result, "notes-answer")
        assert f"deleted the throwaway cluster {abandoned} of a killed run" in result.log
        (kept,) = set(engine.list_clusters()) - {_FOREIGN_CLUSTER}
        assert kept != abandoned
        (kubeconfig,) = re.findall(r"export KUBECONFIG=(\S+)", result.log)
        _refresh_root_application(engine, kubeconfig)
        engine.run("sh", "-c", *re.findall(r"to delete it: (.*)", result.log))
        assert engine.list_clusters() == [_FOREIGN_CLUSTER]
        assert engine.production.take_requests() == {}
    finally:
        engine.run("kind", "delete", "clusters", "--all")


def _refresh_root_application(engine: Engine, kubeconfig: str) -> None:
    """Check that Argo CD can still fetch the copy."""

    def run_kubectl(*arguments: str) -> str:
        return engine.run("kubectl", "--namespace=argocd", *arguments, KUBECONFIG=kubeconfig)

    run_kubectl("annotate", "application/root", "argocd.argoproj.io/refresh=hard")
    eventually(
        lambda: run_kubectl("get", "application/root", "--output=jsonpath={.metadata.annotations}"),
        lambda annotations: "refresh" not in annotations,
        expected="the Application is refreshed",
        timeouts=_SOON,
    )
    assert run_kubectl("get", "application/root", "--output=jsonpath={.status.sync.status}") == "Synced"


@pytest.fixture(scope="module")
def faulty_run(engine: Engine, tmp_path_factory: pytest.TempPathFactory) -> Result:
    checkout = create_flux_checkout(
        tmp_path_factory.mktemp("faults") / "checkout", "infrastructure", "sso", "operations"
    )
    add_faults(checkout, FAULTS)
    return create_suite(engine, checkout).run_bootstrap()


@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.name)
def test_fault_fails_the_bootstrap_with_its_object_and_cause(faulty_run: Result, fault: Fault) -> None:
    scenario = faulty_run.get_scenario(_BOOTSTRAP)
    assert (faulty_run.exit_status, scenario.verdict.value) == (1, "fail"), faulty_run.log
    messages = {cause.object: cause.message for cause in scenario.diagnosis}
    assert fault.cause in messages.get(fault.blamed, ""), messages


def test_contested_field_and_restarts_above_the_limit_fail_although_everything_becomes_ready(
    engine: Engine, tmp_path: Path
) -> None:
    checkout = create_flux_checkout(tmp_path / "checkout", "infrastructure", "sso", "operations", "homepage")
    (checkout / "clusters/prod/recovering.yaml").write_text(render_recovering_objects())

    suite, inventory = create_suite(engine, checkout), checkout / "inventory.toml"
    inventory.write_text(inventory.read_text().replace("[throwaway]\n", "[throwaway]\nmax_restarts = 1\n"))

    result = suite.run_bootstrap("--numprocesses=2")

    failed = {name for name, verdict in result.verdicts.items() if verdict != "pass"}
    assert failed == {"bootstrap-without-crash-loop", "second-apply-changes-nothing"}, result.log
    for name, subject in (
        ("bootstrap-without-crash-loop", "default/clock"),
        ("second-apply-changes-nothing", "default/shop"),
    ):
        assert result.verdicts[name] == "fail"
        assert subject in result.get_scenario(name).reason


def test_unprotected_cluster_tolerates_the_faults_and_reaches_production(
    engine: Engine, tmp_path: Path
) -> None:
    """The control: the faults are invisible in a running cluster, and the production's servers count requests."""
    checkout = create_flux_checkout(tmp_path / "checkout", "sso")
    (checkout / "clusters/prod/production.yaml").write_text(_EXTRA_SOURCE)
    (tmp_path / "running.yaml").write_text(render_running_state(FAULTS))
    # Nothing here uses SSH, NFS or the website's TLS port.
    expected, reached = ENDPOINTS.keys() - {"Git remote", "NFS", "website with TLS"}, set[str]()

    def list_unreached() -> set[str]:
        reached.update(engine.production.take_requests())
        return expected - reached

    engine.production.take_requests()
    with plain.serve_edited_checkout(engine, checkout):
        plain.run_plain_script(engine, checkout, "homepage")
        engine.run("kubectl", "apply", "--server-side", f"--filename={tmp_path / 'running.yaml'}")
        engine.run("kubectl", "wait", "--for=condition=Available", "deployments", "--all", "--timeout=10m")
        add_faults(checkout, FAULTS)
        run_git(checkout, "add", "--all")
        run_git(checkout, "commit", "--quiet", "--message=Add the faults")

        in_flux = ("kubectl", "--namespace=flux-system")
        engine.run(*in_flux, "annotate", "gitrepository/flux-system", "reconcile.fluxcd.io/requestedAt=now")
        for name in (name for fault in FAULTS for name in fault.manifests):
            for condition in ("create", "condition=Ready"):
                engine.run(*in_flux, "wait", f"--for={condition}", f"kustomization/{name}", "--timeout=10m")
        eventually(
            list_unreached, lambda unreached: not unreached, expected="production is reached", timeouts=_SOON
        )
