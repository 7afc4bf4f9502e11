"""Library steps read texts and password files as editors on any system save them."""

import inspect
from types import SimpleNamespace

import pytest

from clusterspec.journeys.steps.comparisons import parse_comparison
from clusterspec.runner.fixtures import journey as journey_fixtures
from clusterspec.target.inventory.users import User

COMPOSED, DECOMPOSED = "Zo\u00eb", "Zoe\u0308"


@pytest.mark.parametrize(("written", "actual"), [(COMPOSED, DECOMPOSED), (DECOMPOSED, COMPOSED)])
@pytest.mark.parametrize("verb", ["is", "contains", "matches", "is not", "does not contain"])
def test_composed_and_decomposed_accents_compare_equal(verb, written, actual):
    assert parse_comparison(f'{verb} "{written}"', str).holds(actual) is ("not" not in verb)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("ending", ["", "\r", "\r\n\r\n", "\n   \n"])
def test_account_name_is_normalized_and_trailing_line_breaks_are_stripped_from_the_password(
    tmp_path, encoding, ending
):
    (file := tmp_path / "password").write_bytes(f"sésame ouvre {ending}".encode(encoding))
    request = SimpleNamespace(
        node=SimpleNamespace(stash=pytest.Stash()), getfixturevalue=lambda _: lambda _: file
    )
    inventory = SimpleNamespace(users={"zoe": User("password", ("id.example.org",), DECOMPOSED)})
    journey = inspect.unwrap(journey_fixtures.journey)(
        request, SimpleNamespace(values={}, inventory=inventory)
    )
    account = journey.load_account("zoe")
    assert (account.username, account.password.reveal()) == (COMPOSED, "sésame ouvre ")
