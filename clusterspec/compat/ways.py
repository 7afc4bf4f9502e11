"""Backward compatibility: the removed pytest stash key ``fixtures.tracing.WAYS``.

The key stored the network path that each failed website request took. That path is now in `Finding.path`, and the
key exists only so that old imports keep working.
"""

import pytest

WAYS = pytest.StashKey[object]()
