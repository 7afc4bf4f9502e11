"""Runs in the background what the stand-ins of some servers cannot do themselves."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.products.throwaway.engine import Engine
from tests.products.throwaway.public import argocd_server, databases


@contextmanager
def simulate(engine: Engine, state_folder: Path, chosen: dict) -> Iterator[None]:
    """Serve the cluster of this XDG_STATE_HOME. `chosen` is the result of `choice.choose_application`."""
    stopped = threading.Event()
    operators = [name for name in databases.KINDS if name in str(chosen["prerequisites"] + chosen["charts"])]

    def serve() -> None:
        has_server = chosen["controller"] != "Argo CD"
        while not stopped.wait(4):
            for kubeconfig in state_folder.glob("*/throwaway/*/kubeconfig"):
                has_server = has_server or argocd_server.create_objects(engine, kubeconfig)
                for operator in operators:
                    databases.reconcile(engine, kubeconfig, operator)

    threading.Thread(target=serve, daemon=True).start()
    try:
        yield
    finally:
        stopped.set()
