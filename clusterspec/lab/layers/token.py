"""Simulate a Terraform data source that revokes its token and issues a new one on every read.

The source is a named pipe that `terraform_remote_state` reads as a state file, so no provider is needed.
"""

import contextlib
import json
import os
import secrets
import threading
from collections.abc import Generator
from pathlib import Path


@contextlib.contextmanager
def serve_rotating_token(source: Path) -> Generator[None]:
    """Serve tokens on the pipe during this block. The file `SOURCE.valid` holds the only valid token."""
    stopped = threading.Event()
    _replace_pipe(source)
    thread = threading.Thread(target=_serve, args=(source, stopped), daemon=True, name="token")
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        with contextlib.suppress(FileNotFoundError):
            while thread.is_alive():
                os.close(os.open(source, os.O_RDONLY | os.O_NONBLOCK))
                thread.join(0.05)
        source.unlink(missing_ok=True)


def _serve(source: Path, stopped: threading.Event) -> None:
    while not stopped.is_set():
        with contextlib.suppress(BrokenPipeError), os.fdopen(os.open(source, os.O_WRONLY), "w") as pipe:
            if stopped.is_set():
                return
            # Replace the pipe, so that the next reader does not share the current reader's.
            _replace_pipe(source)
            token = secrets.token_hex(16)
            source.with_suffix(".valid").write_text(token)
            outputs = {"token": {"value": token, "type": "string"}}
            json.dump({"version": 4, "serial": 1, "lineage": "token", "outputs": outputs}, pipe)


def _replace_pipe(source: Path) -> None:
    next_pipe = source.with_suffix(".next")
    next_pipe.unlink(missing_ok=True)
    os.mkfifo(next_pipe, 0o600)
    next_pipe.replace(source)
