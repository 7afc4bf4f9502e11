"""Exceptions for errors that the user can correct."""

from __future__ import annotations

import contextlib
from collections.abc import Generator

from clusterspec.state.formats import Newer, Unreadable


class UserError(Exception):
    """An error that the user can correct; it is printed without a traceback.

    `says` is the error message, and `change` is advice on how to correct the error, or "". Neither contains a
    secret.
    """

    def __init__(self, says: str, change: str) -> None:
        super().__init__(says, change)
        self.says = says
        self.change = change

    def __str__(self) -> str:
        return f"{self.says}\n  to do: {self.change}" if self.change else self.says


class Refusal(UserError):
    """A deliberate refusal to act: missing consent, the wrong cluster, or another run in progress."""


@contextlib.contextmanager
def reject_unreadable_files() -> Generator[None]:
    """Raise ``UserError`` if the block reads a stored file that is corrupt or from a newer release."""
    try:
        yield
    except Newer as error:
        raise UserError(
            str(error), "use the clusterspec release that wrote the file, or a later one"
        ) from None
    except Unreadable as error:
        raise UserError(str(error), "correct or restore it") from None
