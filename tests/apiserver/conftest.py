import pytest

from tests.apiserver.server import started


@pytest.fixture(scope="session")
def apiserver(tmp_path_factory):
    """One cluster for all tests of this process: each keeps to a namespace of its own, or starts another."""
    with started(tmp_path_factory.mktemp("apiserver")) as server:
        yield server
