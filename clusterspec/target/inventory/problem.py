"""Exceptions for errors that the user can correct."""

import contextlib
from collections.abc import Generator

from clusterspec.core.errors import UserError
from clusterspec.core.state.formats import Newer, Unreadable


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
