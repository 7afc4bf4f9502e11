"""A bootstrap that lacks only CRDs is red, and goes on."""

from types import SimpleNamespace

import pytest

from clusterspec.bootstrap.throwaway.cluster.unblocking import Unblocker
from clusterspec.bootstrap.throwaway.planning.viability import Obstacle
from clusterspec.bootstrap.throwaway.verdicts.timeline import Timeline
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.provider import ProviderOptions
from tests.unit.bootstrap.throwaway.scripted import QUIET, ROOT, Cluster, join, kustomization

NO_KIND = 'no matches for kind "Gauge" in version "meters.example/v1"'
LATE = Obstacle("the bootstrap deadlocks", "add a step", late_crds="meters.example")


@pytest.fixture
def bootstrap(tmp_path):
    """Return a cluster whose Kustomization fails with an error until any CRDs are installed."""

    def create(error, *obstacles):
        installed = []

        def script(_):
            state = () if installed else ("False", "ReconciliationFailed", error)
            return join({"kustomizations": [kustomization("meters", *state)]})

        def prepare(group):
            if group == "gone.example":
                raise UserError("the chart cannot be downloaded", "")
            return SimpleNamespace(name=f"CRDs of {group}", run=lambda: installed.append(group))

        cluster = Cluster(script)
        verdict = Verdict(Workspace(tmp_path), Throwaway(), cluster)
        unblocker = Unblocker(obstacles, prepare, Timeline(ProviderOptions(), verdict), verdict)
        return SimpleNamespace(
            unblocker=unblocker,
            cluster=cluster,
            verdict=verdict,
            installed=installed,
            wait=lambda: unblocker.wait(cluster, verdict.create_watcher(cluster, lambda _: None), [ROOT]),
        )

    return create


def test_confirmed_obstacle_is_a_problem_and_the_crds_of_all_obstacles_are_installed(bootstrap):
    run = bootstrap(
        NO_KIND, LATE, Obstacle("another", "", late_crds="dials.example"), Obstacle("a Secret", "")
    )
    assert run.wait().why == ""
    assert run.cluster.seconds > QUIET
    assert run.installed == ["meters.example", "dials.example"]
    (finding,) = run.verdict.read_findings()
    assert (finding.object, finding.message, finding.remediation, finding.level) == (
        "Kustomization flux-system/meters",
        LATE.what,
        LATE.advice,
        "problem",
    )
    assert NO_KIND in finding.evidence[0]


@pytest.mark.parametrize(
    ("error", "obstacles"),
    [
        (NO_KIND, ()),
        ("health check failed", (LATE,)),
        (NO_KIND.replace("meters", "gone"), (Obstacle("late", "", late_crds="gone.example"),)),
    ],
    ids=["not predicted", "not confirmed", "chart unavailable"],
)
def test_bootstrap_stays_blocked_without_both_a_prediction_and_its_error(bootstrap, error, obstacles):
    run = bootstrap(error, *obstacles)
    assert run.wait().why.startswith("nothing has made progress")
    assert (run.installed, run.verdict.read_findings()) == ([], [])


@pytest.mark.parametrize(("error", "is_repeated"), [(NO_KIND, True), ("context deadline exceeded", False)])
def test_step_is_repeated_only_if_it_has_failed_for_lack_of_the_crds(bootstrap, error, is_repeated):
    run = bootstrap("", LATE)

    def install_chart():
        if not run.installed:
            raise UserError(error, "")

    step = SimpleNamespace(name="chart meters", run=install_chart)
    if is_repeated:
        run.unblocker.run_step(step)
    else:
        with pytest.raises(UserError, match=error):
            run.unblocker.run_step(step)
    assert [finding.object for finding in run.verdict.read_findings()] == is_repeated * ["Step chart meters"]
