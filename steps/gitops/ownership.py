"""Steps that check that every cluster object is defined in Git exactly once, and was not edited manually.

An object's owner is the Flux Kustomization that applies it.
"""

from collections.abc import Sequence

from pytest_bdd import scenarios, then

from clusterspec.check.health.gitops.ownership_conflicts import APPLIED_TWICE
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.gitops import EDITED_BY_HAND, NOT_IN_GIT
from clusterspec.journeys.shared.flux import Flux
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.gitops import ownership

scenarios("gitops/ownership.feature")


@then("no two Kustomizations have applied the same object")
def owners_are_unique(flux: Flux, record: Recorder) -> None:
    shared = record("objects with several owners", ownership.find_shared_objects(flux.kustomizations()))
    with blaming(APPLIED_TWICE, _get_first_ref(shared)):
        assert shared == (), f"objects are applied by more than one Kustomization: {format_value(shared)}"


@then("every object that a person created or Flux labelled belongs to a Kustomization")
def nothing_is_unowned(flux: Flux, record: Recorder) -> None:
    unowned = record("differences between the cluster and Git", flux.beside_git()).unowned
    with blaming(NOT_IN_GIT, _get_first_ref(unowned)):
        assert [str(resource) for resource in unowned] == [], (
            f"objects belong to no Kustomization: {format_value(unowned)}"
        )


@then("no object of a Kustomization was edited by a person")
def nothing_is_edited(flux: Flux, record: Recorder) -> None:
    edited = record("differences between the cluster and Git", flux.beside_git()).edited
    with blaming(EDITED_BY_HAND, _get_first_ref(edited)):
        assert [str(resource) for resource in edited] == [], (
            f"objects were edited manually: {format_value(edited)}"
        )


def _get_first_ref(objects: Sequence[ownership.Held | ownership.Shared]) -> Ref:
    """Return a reference to the first object, without the API group that Flux writes after a kind."""
    ref = Ref.read(objects[0].key) if objects else subjects.CLUSTER
    return Ref(ref.kind.partition(".")[0], ref.namespace, ref.name)
