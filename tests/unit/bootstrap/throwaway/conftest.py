import pytest

from clusterspec.bootstrap.throwaway.rewrite.placeholders import Placeholders

GIVEN = {"apps/given": {"token": "test-token"}, "given.env": {"TOKEN": "test-token", "EMPTY": ""}}


@pytest.fixture(scope="session")
def placeholders(tmp_path_factory):
    return Placeholders(tmp_path_factory.mktemp("keys"), GIVEN, "home.example")
