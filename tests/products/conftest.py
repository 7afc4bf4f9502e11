"""Programs of real products, each in a folder of its own and on loopback only."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from tests.integration.probes.browser.conftest import authority, browser
from tests.lab.conftest import kept, pytest_sessionfinish
from tests.unit.probes.servers import Authority

__all__ = ["authority", "browser", "kept", "pytest_sessionfinish"]


@pytest.fixture(scope="session")
def _kept_labs() -> Iterator[ExitStack]:
    with ExitStack() as labs:
        yield labs


@pytest.fixture(scope="module")
def backups_lab(request: pytest.FixtureRequest, _kept_labs: ExitStack) -> Iterator[None]:
    """The lab of the variant `backups`, from the first file that uses it to the last."""
    from tests.products.backups.backups_lab import LAB  # noqa: PLC0415 - it loads the catalogue of faults

    files = [item.path for item in request.session.items if "backups_lab" in item.fixturenames]
    if request.path == files[0]:
        _kept_labs.enter_context(LAB.built())
    yield
    if request.path == files[-1]:
        _kept_labs.close()


def certificate(made_by: Authority, *names: str) -> Path:
    """A file with a certificate for these names and its key."""
    before = set(made_by.folder.iterdir())
    made_by.server(*names)
    (file,) = set(made_by.folder.iterdir()) - before
    return file


def await_page(url: str) -> None:
    """Wait until a server that has just started answers with 200."""
    eventually(
        lambda: http.get(LocalVantage("this machine"), url),
        lambda answer: isinstance(answer, http.Response) and answer.status == 200,
        expected=f"{url} answers",
        timeouts=Timeouts(within=300.0, every=0.5),
    )


@contextmanager
def running(folder: Path, *argv: object, environment: Mapping[str, str]) -> Iterator[None]:
    """Run a program until the block ends; its output is in the folder."""
    with (folder / "output").open("wb") as output:
        process = subprocess.Popen(
            list(map(str, argv)), env=dict(environment), stdout=output, stderr=output, cwd=folder
        )
    try:
        yield
    finally:
        process.terminate()
        process.wait(30)
