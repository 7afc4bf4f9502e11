"""The redactor of this process."""

from __future__ import annotations

import pytest

from clusterspec.applications.catalogue import APPLICATIONS
from clusterspec.redaction.redactor import Redactor

REDACTOR = pytest.StashKey[Redactor]()


def redactor(config: pytest.Config) -> Redactor:
    """Knows the secrets of this process; everything that is written or printed passes it."""
    if REDACTOR not in config.stash:
        cookies = [name for each in APPLICATIONS.values() for name in each.cookies]
        config.stash[REDACTOR] = Redactor(cookies=cookies)
    return config.stash[REDACTOR]
