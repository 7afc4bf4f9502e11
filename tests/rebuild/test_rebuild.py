"""A whole rebuild by the real tool, with the hazards of the owner's procedure, and killed at every boundary."""

import json
import os
import signal
import time

import pytest

from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import COMPLETE_ENTRY, Journal, find_unfinished
from tests.rebuild.conftest import NAME, Owner


@pytest.mark.parametrize("system", ["Linux", "macOS"])
def test_a_rebuild_keeps_the_persistent_layer_and_creates_a_new_cluster(
    owner: Owner, system: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if system == "macOS":
        monkeypatch.setattr("clusterspec.probes.memory._memfd_create", None)
        monkeypatch.setattr("clusterspec.target.watched_commands._PROC", owner.outside / "no-proc")
    before, kept, head = owner.identity, owner.state(0).read_bytes(), commit(owner)
    owner.rebuild(owner.planned().digest)
    assert owner.identity != before
    assert owner.machines() == ["machine-1500", "machine-2000"]
    assert owner.state(0).read_bytes() == kept
    assert commit(owner) != head, "the commits of Flux' provider were not followed"
    assert {event.outcome for event in owner.seen} == {"ready"}
    assert [event.unit for event in owner.seen if "from the state" in event.detail] == [
        "terraform_data.volumes"
    ]
    assert {event.detail for event in owner.seen if event.unit == "again"} == {
        "only volatile resources would change"
    }
    assert {"destroy 02-services", "procedure", "judge", "terraform_data.flux"} <= {
        event.unit for event in owner.seen
    }
    assert {event.layer for event in owner.seen if event.unit == "terraform_data.flux"} == {"02-services"}


def commit(owner: Owner) -> str:
    return (owner.root / ".git/refs/heads/main").read_text()


# The other threads only serve the API and the token, and the child uses them through sockets.
@pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning")
def test_a_rebuild_that_is_killed_after_every_entry_of_its_journal_is_resumed(owner: Owner) -> None:
    before, kept = owner.identity, owner.state(0).read_bytes()
    plan, kills = owner.planned().digest, 0
    while not any(journal.last(COMPLETE_ENTRY) for journal in Journal.all(NAME)):
        assert killed(owner, plan, resume=find_unfinished(NAME) is not None) == -signal.SIGKILL
        settle()
        kills += 1
    assert (kills > 20, owner.runs()) == (True, 1)
    assert owner.identity != before
    assert owner.machines() == ["machine-1500", "machine-2000"]
    assert owner.state(0).read_bytes() == kept


def killed(owner: Owner, plan: str, *, resume: bool) -> int:
    """Rebuild in a process that kills itself after the next entry that the journal lacked; return its status."""
    child = os.fork()
    if not child:
        known = [
            (each["what"], each.get("phase")) for journal in Journal.all(NAME) for each in journal.entries
        ]
        write = Journal.write

        def then_die(self: Journal, what: str, **more: object) -> None:
            write(self, what, **more)
            if (what, more.get("phase")) not in known:
                os.kill(os.getpid(), signal.SIGKILL)

        Journal.write = then_die
        try:
            owner.rebuild(plan, resume=resume)
            os._exit(0)
        except BaseException as error:  # noqa: BLE001 - it must not return to pytest
            os.write(2, f"{error}\n".encode())
            os._exit(1)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def settle() -> None:
    """Wait for the tool that the killed process has left, as an owner is asked to."""
    for journal in Journal.all(NAME):
        while journal.working:
            time.sleep(0.05)


def test_a_rebuild_resumes_after_its_failed_procedure_is_fixed(owner: Owner) -> None:
    plan, works = owner.planned().digest, '["./bootstrap.sh"]'
    # The third one hides the status of a layer that fails, as nothing can be read outside.
    apply = "tofu -chdir=terraform/01-infrastructure apply -auto-approve"
    hides = f"mv ../outside ../away; {apply} | cat; mv ../away ../outside"
    wrong = {
        "exit 7": "exited with status 7",
        "exit 0": "did not build",
        hides: "exited with status 0: data.terraform_remote_state",
    }
    for script, said in wrong.items():
        broken = json.dumps(["sh", "-c", script])
        owner.edit(works, broken)
        with pytest.raises(UserError, match=said):
            owner.rebuild(plan, resume=script != "exit 7")
        owner.edit(broken, works)
    with pytest.raises(UserError, match="is not complete"):
        owner.rebuild(plan)
    owner.rebuild(plan, resume=True)
    assert owner.machines() == ["machine-1500", "machine-2000"]
