"""The same rebuild, as the scenarios of features/bootstrap start it."""

from datetime import UTC, datetime

import pytest

from clusterspec.bootstrap.rebuild.provider import RebuildProvider
from clusterspec.journeys.shared.bootstraps import list_unit_problems
from clusterspec.runner.building import Bootstrap
from clusterspec.target import rebuild_journal
from clusterspec.target.consent import Consent
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions, provider_for
from tests.rebuild.conftest import NAME, Collector, Owner


def provider(owner: Owner, plan: str | None) -> RebuildProvider:
    options = ProviderOptions(listener=Collector(owner.seen), rebuild=Consent(NAME, plan))
    made = provider_for(owner.inventory(), options)
    assert isinstance(made, RebuildProvider)
    return made


def test_provider_destroys_and_rebuilds_the_cluster_once_the_plan_is_confirmed(owner: Owner) -> None:
    before = owner.identity
    with pytest.raises(UserError, match="nothing was destroyed yet") as listed:
        provider(owner, None).check()
    plan = listed.value.change.rpartition("=")[2]
    chosen, of_a_worker = provider(owner, plan), provider(owner, plan)
    chosen.check()
    assert (chosen.generation(), chosen.attach().identity) == (before, before)

    chosen.destroy()
    assert (chosen.generation(), chosen.residue().nothing, owner.machines()) == ("", True, [])

    owner.seen.clear()
    built = chosen.end_rebuild()
    assert built.identity == built.inventory.cluster.identity == owner.identity != before
    assert of_a_worker.generation() == of_a_worker.attach().identity == owner.identity
    assert {"procedure", "terraform_data.flux"} <= {unit.name for unit in chosen.units()}
    assert list_unit_problems(bootstrap(owner, chosen)) == [], "a data source counts as a unit"
    assert "second-bootstrap" not in chosen.capabilities

    again = provider(owner, plan)
    assert again.build().identity == owner.identity, "the procedure made another cluster"
    assert list_unit_problems(bootstrap(owner, again)) == [], "a replaced resource counts twice"


def bootstrap(owner: Owner, made: RebuildProvider) -> Bootstrap:
    """The last build, as scenarios get it."""
    phases = tuple(each for each in owner.seen if each.build == "bootstrap")
    owner.seen.clear()
    planned = tuple(unit.name for unit in made.units())
    return Bootstrap(from_nothing=True, planned=planned, phases=phases, finished=datetime.now(UTC))


def test_a_failed_procedure_is_repeated_only_on_request_and_its_cluster_is_checked(owner: Owner) -> None:
    chosen = provider(owner, owner.planned().digest)
    chosen.destroy()
    (owner.outside / "untidy").touch()
    with pytest.raises(UserError, match="did not build"):
        chosen.end_rebuild()
    (owner.outside / "untidy").unlink()
    (owner.outside / "dead-wait").touch()
    with pytest.raises(UserError, match="is not complete"):
        chosen.build()
    assert (owner.runs(), chosen.generation()) == (0, "")

    owner.seen.clear()
    asked = provider(owner, rebuild_journal.find_unfinished(NAME).last("consent")["plan"])
    with pytest.raises(UserError, match="exited with status 124"):
        asked.end_rebuild()
    assert (owner.runs(), asked.generation(), asked.attach().identity) == (1, owner.identity, owner.identity)
    (failed,) = list_unit_problems(bootstrap(owner, asked))
    assert failed.startswith("procedure failed: the procedure exited with status 124")
