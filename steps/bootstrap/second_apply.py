"""Steps that check that Flux or Argo CD changes nothing when it applies the same commit again."""

from collections.abc import Mapping, Sequence

from pytest_bdd import given, scenarios, then, when

from clusterspec.bootstrap.throwaway.verdicts import second_apply
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.bootstrap import SECOND_BOOTSTRAP_CHANGES, UNIT_NOT_READY
from clusterspec.journeys.shared.bootstraps import get_failed_unit, list_unit_problems
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.subjects import first_object_ref
from clusterspec.journeys.wiring import Bootstrap, Provider
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.objects import Changes, Object
from clusterspec.probes.kubernetes import Api

scenarios("bootstrap/second_apply.feature")

_ADVICE = "Look for a field that another controller also writes, or for a Job with ttlSecondsAfterFinished."


@given("the objects that Flux or Argo CD has applied", target_fixture="applied")
def list_applied_objects(api: Api, record: Recorder) -> Mapping[str, Object]:
    applied = second_apply.snapshot_applied_objects(api)
    require_any("applied object", record("the number of applied objects", len(applied)))
    return applied


@when("the repository is applied again")
def apply_again(provider: Provider) -> None:
    provider.build()


@then("everything is Ready again")
def second_apply_succeeded(bootstrap_runs: Sequence[Bootstrap]) -> None:
    with blaming(UNIT_NOT_READY, get_failed_unit(bootstrap_runs[-1])):
        assert not (problems := list_unit_problems(bootstrap_runs[-1])), "\n".join(problems)


@then("no applied object was created, changed, replaced or deleted")
def no_applied_object_has_changed(applied: Mapping[str, Object], api: Api, record: Recorder) -> None:
    after = second_apply.snapshot_applied_objects(api)
    changes = record("the applied objects", objects.diff_objects(applied, after))
    with blaming(SECOND_BOOTSTRAP_CHANGES, _get_first_changed(changes, {**applied, **after}), _ADVICE):
        assert changes == Changes(), f"the second apply modified the cluster: {format_value(changes)}"


def _get_first_changed(changes: Changes, objects_by_key: Mapping[str, Object]) -> Ref:
    keys = (*changes.changed, *changes.replaced, *changes.created, *changes.deleted)
    return first_object_ref("Object", (objects_by_key[key] for key in keys))
