"""Steps that check that Flux reverts manual changes (drift) in the cluster.

The scenario edits the label that names an object's Kustomization, and waits for Flux to restore it.
"""

from dataclasses import dataclass
from datetime import timedelta

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys import subjects
from clusterspec.journeys.rules.gitops import COMMIT_NOT_APPLIED
from clusterspec.journeys.shared.flux import Flux, build_reconcile_timeouts
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.wiring import EditOwner, Wait
from clusterspec.probes.gitops import ownership

scenarios("gitops/drift.feature")

_PREFERRED_KINDS = ("ConfigMap ", "ServiceAccount ", "Namespace ")
"""The kinds that are safest to edit, because no program reads their labels."""


@dataclass(frozen=True, slots=True)
class Owned:
    """An object, the Kustomization that owns it, and that Kustomization's reconcile interval."""

    key: str
    owner: str
    interval: timedelta


@given("an object of the Kustomization with the shortest interval", target_fixture="owned")
def owned_object(flux: Flux, record: Recorder) -> Owned:
    owners = [owner for owner in flux.kustomizations() if owner.ready and not owner.suspended]
    candidates = [Owned(key, owner.key, owner.interval) for owner in owners for key in owner.objects]
    return record(
        "the object", min(require_any("object of a Kustomization", candidates), key=_rank_candidate)
    )


def _rank_candidate(owned: Owned) -> tuple[bool, timedelta, str]:
    return not owned.key.startswith(_PREFERRED_KINDS), owned.interval, owned.key


@when("its label is edited")
def edit(edit_owner: EditOwner, owned: Owned) -> None:
    edit_owner(owned.key)


@then("Flux restores the label within the interval")
def is_restored(flux: Flux, owned: Owned, eventually: Wait) -> None:
    with blaming(COMMIT_NOT_APPLIED, subjects.first_name_ref("Kustomization", [owned.owner])):
        eventually(
            lambda: ownership.get_owning_kustomization(flux.api, owned.key),
            lambda owner: owner == owned.owner,
            expected=f"the label names {owned.owner}",
            timeouts=build_reconcile_timeouts(owned.interval),
        )
