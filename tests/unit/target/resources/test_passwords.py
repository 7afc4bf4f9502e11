"""A password that a scenario has changed in Vault is changed back, also after a killed run."""

from types import SimpleNamespace

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import vault
from clusterspec.target.resources.passwords import PasswordChange, PasswordLocation
from clusterspec.target.resources.run import RunIdentity

BEFORE = {"password": "the old one", "user": "ledger"}


class Engine:
    """One secret of a key-value engine, with its versions."""

    def __init__(self):
        self.versions, self.refreshes = [dict(BEFORE)], []

    def read_secret_version(self, **_):
        return {"data": {"data": dict(self.versions[-1]), "metadata": {"version": len(self.versions)}}}

    def create_or_update_secret(self, secret, cas, **_):
        assert cas == len(self.versions)
        self.versions.append(secret)


@pytest.fixture
def engine(monkeypatch):
    made = Engine()
    client = SimpleNamespace(secrets=SimpleNamespace(kv=SimpleNamespace(v2=made)))
    monkeypatch.setattr(vault, "try_call", lambda _client, question: question(client))
    monkeypatch.setattr(PasswordChange, "_refresh", lambda _self, mark: made.refreshes.append(mark))
    return made


def change(nonce, *, others_ended=True):
    servers = SimpleNamespace(client=lambda: None, place=SimpleNamespace(name="a node"))
    run = RunIdentity(f"run-{nonce}", is_over=lambda _: others_ended)
    return PasswordChange(
        servers, PasswordLocation("kv", "ledger/database", "password", "ledger", "database"), run
    )


def test_changed_password_is_restored_exactly_once(engine):
    made = change("aaaaaa")
    assert made.make().reveal() == engine.versions[-1]["password"] != BEFORE["password"]
    made.remove()
    made.remove()
    assert (engine.versions[2:], engine.refreshes[1:]) == ([BEFORE], [None])


def test_next_run_restores_a_password_that_a_killed_run_changed(engine):
    change("aaaaaa").make()
    assert len(list(change("bbbbbb").sweep())) == 1
    assert engine.versions[-1] == BEFORE


def test_password_that_starts_with_the_run_name_is_also_restored(engine):
    change("aaaaaa").make()
    engine.versions[-1]["password"] = engine.versions[-1]["password"].partition("_")[2]
    assert len(list(change("bbbbbb").sweep())) == 1
    assert engine.versions[-1] == BEFORE


def test_run_names_are_not_redacted_as_part_of_the_password(engine):
    del engine
    made = change("aaaaaa")
    said = f"the namespace {made.run.new_name()}"
    assert Redactor([("password", made.make().reveal())]).text(said) == said


def test_password_changed_by_a_live_run_is_neither_swept_nor_changed(engine):
    change("aaaaaa").make()
    other = change("bbbbbb", others_ended=False)
    assert list(other.sweep()) == []
    with pytest.raises(CannotObserve, match="another run"):
        other.make()
    assert len(engine.versions) == 2


def test_password_that_the_owner_has_set_since_is_kept(engine):
    made = change("aaaaaa")
    made.make()
    engine.versions.append({**engine.versions[-1], "password": "the owner's"})
    made.remove()
    assert list(change("bbbbbb").sweep()) == []
    assert engine.versions[-1]["password"] == "the owner's"
