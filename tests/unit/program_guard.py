"""Detects the start of a process through Python's audit events, whichever library starts it."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

_EVENTS = frozenset(
    {"os.exec", "os.fork", "os.forkpty", "os.posix_spawn", "os.system", "subprocess.Popen", "tests.warm.run"}
)


class ProgramGuard:
    """An audit hook cannot be removed, so this one acts only within `forbid_programs`."""

    def __init__(self) -> None:
        self._violations: list[str] | None = None

    @contextmanager
    def forbid_programs(self) -> Iterator[None]:
        outer, violations = self._violations, []
        self._violations = violations
        try:
            yield
        finally:
            self._violations = outer
            if violations:  # a thread, or the code under test, may have swallowed or replaced the error
                pytest.fail(violations[0])

    def check_event(self, event: str, arguments: tuple[object, ...]) -> None:
        if event in _EVENTS and self._violations is not None:
            program = arguments[0] if arguments else event
            message = f"A unit test must not start a program ({program}). Move the test to tests/integration."
            self._violations.append(message)
            raise RuntimeError(
                message
            )  # not pytest.fail, which bypasses the error handling of worker threads


GUARD = ProgramGuard()
