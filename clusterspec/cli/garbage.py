"""Reduces the time that a command spends in garbage collection."""

import contextlib
import gc
from collections.abc import Generator


@contextlib.contextmanager
def reduce_collection() -> Generator[None]:
    """Raise the collection threshold, because nearly everything that is read stays in use until exit."""
    previous_threshold = gc.get_threshold()
    gc.set_threshold(1_000_000)
    try:
        yield
    finally:
        gc.set_threshold(*previous_threshold)
