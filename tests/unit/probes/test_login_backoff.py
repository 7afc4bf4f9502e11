"""Frequent runs stop sending a refused credential."""

from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.probes import login_backoff, refusals
from clusterspec.probes.outcomes import CannotObserve

OLD, NEW = "potato-of-last-year", "potato-of-this-year"


@dataclass
class Server:
    """Accepts only NEW, and records the minute of each refusal."""

    folder: Path
    minute: int = 0
    refused_at: tuple[int, ...] = ()
    is_down: bool = False

    def run(self, password, modified=0, *, sent=None, name="alice", host="sso.example.org"):
        """Log in once, five minutes after the last run. Return "accepted", "refused" or why nothing was sent."""
        backoff = login_backoff.LoginBackoff(self.folder, {"alice": modified}, now=lambda: now)
        backoff.note_secret(name, password)
        backoff.note_secret(name, password.encode().hex())  # as for a Basic header
        now, self.minute = 1e9 + self.minute * 60, self.minute + 5
        ledger = refusals.Ledger(self.folder / "run", self.folder, b"key", now=lambda: now, backoff=backoff)
        try:
            with (
                refusals.use_ledger(ledger),
                refusals.track_attempt(refusals.Credential(host, sent or password, "alice")) as attempt,
            ):
                attempt.accepted, attempt.is_outage = password == NEW and not self.is_down, self.is_down
                attempt.refusal = None if attempt.accepted else refusals.Refusal(401)
        except CannotObserve as error:
            return error.because
        finally:
            for file in ledger.run.iterdir():
                file.unlink()
        self.refused_at += () if attempt.accepted else (self.minute - 5,)
        return "accepted" if attempt.accepted else "refused"


@pytest.fixture
def server(tmp_path):
    return Server(tmp_path)


@pytest.mark.parametrize("sent", [OLD, f"Bearer {OLD}", f"other\n{OLD}"])
def test_a_refused_credential_is_sent_three_times_on_the_first_day_and_then_daily(server, sent):
    for server.minute in (*range(0, 200, 5), 1575, 1580, 1585, 3015, 3020):
        server.run(OLD, sent=sent)
    assert server.refused_at == (0, 20, 140, 1580, 3020)


def test_a_modified_file_is_tried_at_once_and_a_success_resets_the_delays(server):
    assert server.run(OLD, 1) == "refused"
    assert "alice was refused in an earlier run, and is withheld for another 15 min" in server.run(OLD, 1)
    assert server.run(NEW, 2) == "accepted"
    assert not [*server.folder.glob("backoff-*")]


def test_a_refused_credential_in_a_constantly_rewritten_file_is_sent_only_three_times(server):
    results = [server.run(OLD, modified) for modified in range(1, 60)]
    assert server.refused_at == (0, 5, 10)
    assert "nightly install" in results[-1]


def test_reinstalling_resets_the_login_backoff(server):
    server.run(OLD)
    assert "nightly install" in server.run(NEW)
    login_backoff.reset_delays(server.folder)
    assert server.run(NEW) == "accepted"


def test_neither_a_deliberately_wrong_password_nor_another_server_is_delayed(server):
    assert [server.run("wrong", name="a saved value") for _ in range(3)] == ["refused"] * 3
    server.run(OLD)
    assert server.run(NEW, host="git.example.org") == "accepted"


def test_the_stored_files_do_not_depend_on_the_password(tmp_path):
    stored = []
    for password in (OLD, "hunter2"):
        Server(tmp_path / password).run(password, 7)
        stored.append({file.name: file.read_bytes() for file in (tmp_path / password).glob("*-*")})
    assert stored[0] == stored[1] != {}


@pytest.mark.parametrize("content", ["", "[]", '{"count": 3, "at": 1e12, "modified": 0, "early_retries": 0}'])
def test_a_damaged_record_or_one_from_the_future_delays_nothing(server, content):
    server.run(OLD)
    next(server.folder.glob("backoff-*")).write_text(content)
    assert server.run(NEW) == "accepted"


def test_a_login_during_an_outage_delays_no_later_run(server):
    server.is_down = True
    server.run(NEW)
    server.is_down = False
    assert server.run(NEW) == "accepted"
