"""In-memory files on Linux."""

import os
import sys
from contextlib import closing

import pytest

from clusterspec.probes import memory


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has memfd")
def test_a_python_without_memfd_create_still_uses_a_memfd(monkeypatch):
    monkeypatch.delattr(os, "memfd_create", raising=False)
    with closing(memory.File("token", b"hush")) as file:
        assert str(file.path.readlink()).startswith("/memfd:token")
        assert file.path.read_bytes() == b"hush"
        assert not os.get_inheritable(int(file.path.name))
