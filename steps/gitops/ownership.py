"""Git has every object, and has it once."""

from __future__ import annotations

from pytest_bdd import scenarios, then

from clusterspec.probes.gitops import ownership
from clusterspec.steps.vocabulary.flux import Flux
from clusterspec.steps.vocabulary.record import Recorder

scenarios("gitops/ownership.feature")


@then("no two Kustomizations have applied the same object")
def owners_are_unique(flux: Flux, record: Recorder) -> None:
    assert record("objects with several owners", ownership.twice(flux.kustomizations())) == ()


@then("every object that a person created or Flux labelled belongs to a Kustomization")
def nothing_is_unowned(flux: Flux, record: Recorder) -> None:
    assert [str(one) for one in record("the cluster beside Git", flux.beside_git()).unowned] == []


@then("no object of a Kustomization was edited by a person")
def nothing_is_edited(flux: Flux, record: Recorder) -> None:
    assert [str(one) for one in record("the cluster beside Git", flux.beside_git()).edited] == []
