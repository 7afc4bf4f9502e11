"""The former stash key for the request paths of website findings. Each finding now holds its own path."""

import pytest

WAYS = pytest.StashKey[object]()
