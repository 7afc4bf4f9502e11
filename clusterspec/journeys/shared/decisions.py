"""The shared step for repository checks, which passes if the repository has no violation of a rule."""

from collections.abc import Callable

from pytest_bdd import parsers, then


@then(parsers.parse("the repository has no violation of {rule}"))
def no_violation(violations: Callable[[str], tuple[object, ...]], rule: str) -> None:
    assert violations(rule) == ()
