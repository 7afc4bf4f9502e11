"""Steps that check that every file of the user's repository can be read, and that no waiver is stale.

A waiver is stale if it has expired or matches nothing.
"""

from pytest_bdd import scenarios, then

scenarios("decisions/repository/reading.feature")


@then("no file of the repository is unreadable")
def nothing_is_unread(unread: tuple[object, ...]) -> None:
    assert unread == ()


@then("no waiver is unused or expired")
def no_waiver_is_stale(stale_waivers: tuple[object, ...]) -> None:
    assert stale_waivers == ()
