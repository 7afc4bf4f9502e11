"""Small fingerprints, findings and baselines for the tables of the comparison and the verdict."""

from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.objects import ALL_NAMESPACES
from clusterspec.reports.record.model import Cause, Verdict
from clusterspec.verify.changes import Fingerprint
from clusterspec.verify.changes.model import DesiredState
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.verdicts.comparison import Comparison
from tests.unit.reports.made import at, run, scenario

CHECK = min(definition.id for definition in SCENARIOS.values())
"""The id of a snapshot check."""
JOURNEY = "journey"
WEB, DB, SETTINGS = "Deployment shop/web", "Deployment shop/db", "ConfigMap shop/settings"
ELSEWHERE, NODE, PVC = "Deployment blog/web", "Node worker", "PersistentVolumeClaim shop/data"
_OBJECTS = (WEB, DB, SETTINGS, ELSEWHERE, NODE, PVC)
CHANGED_AT = 1000
CRASH = Cause(WEB, "CrashLoopBackOff")


def fingerprint(changed=(), *, removed=(), field="spec.value", written=CHANGED_AT):
    """Return a cluster in which WEB uses SETTINGS, after a write to one field of the changed objects."""
    objects = {
        Ref.read(name): DesiredState(
            {field: "new"} if name in changed else {},
            written=at(written) if name in changed and written else "",
            uses=(Ref.read(SETTINGS),) if name == WEB else (),
        )
        for name in _OBJECTS
        if name not in removed
    }
    complete = {Ref.read(name).kind: (ALL_NAMESPACES,) for name in _OBJECTS}
    return Fingerprint(at(0), "key", objects, complete)


def result(scenario_id, *causes, verdict=None, **fields):
    """Return a scenario's record; by default it fails if it has causes."""
    verdict = verdict or (Verdict.FAIL if causes else Verdict.PASS)
    return scenario(scenario_id, verdict, id=scenario_id, diagnosis=causes, **fields)


def compare_with(*results, now=None, **options):
    """Return the comparison with a baseline that has these results."""
    return Comparison(BaselineRun(run(*results), fingerprint()), now or fingerprint(), **options)
