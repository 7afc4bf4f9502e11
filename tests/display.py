"""Starts a virtual X display for tests of a visible browser."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def start_display() -> Iterator[str]:
    """Yield the value for DISPLAY, such as ":1"."""
    reader, writer = os.pipe()
    argv = ["Xvfb", "-displayfd", str(writer), "-nolisten", "tcp", "-screen", "0", "1400x1100x24"]
    with (
        os.fdopen(reader) as pipe,
        subprocess.Popen(argv, pass_fds=[writer], stderr=subprocess.DEVNULL) as server,
    ):
        os.close(writer)
        try:
            number = pipe.readline().strip()
            assert number, "Xvfb did not start"
            yield f":{number}"
        finally:
            server.terminate()
