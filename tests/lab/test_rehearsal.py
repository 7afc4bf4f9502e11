"""The rebuild of the lab has met the hazards of the owner's procedure."""

import pytest

from clusterspec.lab.provider import LabProvider
from clusterspec.target import events
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.rebuild_journal import COMPLETE_ENTRY, Journal
from tests import shared_lab as labs
from tests.shared_lab import Kept


def provider() -> LabProvider:
    return LabProvider(load(labs.INVENTORY), ProviderOptions())


def test_killed_rebuild_resumes_and_keeps_retained_data(kept: Kept) -> None:
    """In `make test-all` it is that of the specification."""
    if not _complete():
        done = labs.provisioning(kept.lab, "rehearse")
        kept.describe()
        assert done.returncode == 0, done.stdout + done.stderr
    journal = _complete()[0]
    begun = [each["phase"] for each in journal.entries if each["what"] == "begins"]
    assert begun.count("destroy 01-infrastructure") == 2
    assert (journal.last("forgets") or {})["address"] == "terraform_data.retained_volumes"
    said = {event.unit: event.detail for event in events.read(journal.phases)}
    assert (said["residue"], said["judge"]) == ("nothing; Uninstall Flux", "2 sentinels survived")


def _complete() -> list[Journal]:
    return [each for each in Journal.below(provider().lab().workspace / "state") if each.last(COMPLETE_ENTRY)]


@pytest.mark.usefixtures("kept")
def test_rebuild_is_refused_without_the_state_of_the_persistent_layer() -> None:
    state = provider().persistent / "terraform.tfstate"
    aside = state.rename(state.with_suffix(".aside"))
    try:
        with (
            provider().open_rehearsal() as rebuild,
            pytest.raises(UserError, match="00-persistent-auth has no resources"),
        ):
            rebuild.plan()
    finally:
        aside.rename(state)
