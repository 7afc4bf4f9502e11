"""The same rebuild, as the scenarios of features/bootstrap start it."""

from __future__ import annotations

import pytest

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.consent import Consent
from clusterspec.provisioning.provider import Options, provider_for
from clusterspec.provisioning.rebuild.provider import RebuildProvider
from tests.rebuild.conftest import NAME, Owner


def provider(owner: Owner, plan: str | None) -> RebuildProvider:
    made = provider_for(owner.inventory(), Options(rebuild=Consent(NAME, plan)))
    assert isinstance(made, RebuildProvider)
    return made


def test_scenarios_destroy_and_build_a_cluster(owner: Owner) -> None:
    before = owner.identity
    with pytest.raises(Problem, match="nothing was destroyed yet") as listed:
        provider(owner, None).check()
    plan = listed.value.change.rpartition("=")[2]
    chosen, of_a_worker = provider(owner, plan), provider(owner, plan)
    chosen.check()
    assert (chosen.generation(), chosen.attach().identity) == (before, before)

    chosen.destroy()
    assert (chosen.generation(), chosen.residue().nothing, owner.machines()) == ("", True, [])

    built = chosen.build()
    assert built.identity == built.inventory.cluster.identity == owner.identity != before
    assert of_a_worker.generation() == of_a_worker.attach().identity == owner.identity
    assert {"procedure", "terraform_data.flux"} <= {unit.name for unit in chosen.units()}
    assert provider(owner, plan).build().identity == owner.identity, "the procedure made another cluster"
