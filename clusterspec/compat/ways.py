"""Where the paths of the findings about websites waited for their step. A finding has its path now."""

import pytest

WAYS = pytest.StashKey[object]()
