"""Each process has at most one API server at a time, which a module or a test gets empty."""

from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.apiserver.reused import reused


class Place:
    """Where the server runs, from the first test that needs it to the last one of this folder."""

    def __init__(self, folders):
        self._folders, self._stack, self._server = folders, ExitStack(), None

    def empty_server(self):
        if self._server:
            self._server.empty()
        else:
            self._server = self._stack.enter_context(reused(self._folders.mktemp("apiserver")))
        return self._server

    def close(self):
        self._server = None
        self._stack.close()


_PLACE = pytest.StashKey[Place]()


@pytest.fixture(scope="session")
def server_place(tmp_path_factory, pytestconfig):
    place = pytestconfig.stash[_PLACE] = Place(tmp_path_factory)
    yield place
    place.close()


@pytest.fixture(scope="module")
def apiserver(server_place):
    """The cluster of a module's tests: each keeps to a namespace of its own, or restores what it changes."""
    return server_place.empty_server()


@pytest.fixture
def empty_apiserver(server_place, request):
    """The cluster of one test. No other test of its module may use `apiserver`."""
    beside = (item for item in request.session.items if item.path == request.path)
    assert not any("apiserver" in item.fixturenames for item in beside)
    return server_place.empty_server()


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item, nextitem):
    """An idle server takes processor time from the other tests."""
    if _PLACE in item.config.stash and not (nextitem and nextitem.path.is_relative_to(Path(__file__).parent)):
        item.config.stash[_PLACE].close()
