"""Provides the per-process `Redactor`, which removes secrets from text before it is printed or stored."""

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.products.catalogue import list_session_cookies

REDACTOR = pytest.StashKey[Redactor]()


def get_redactor(config: pytest.Config) -> Redactor:
    """Return this process's secret redactor. All written or printed text must pass through it."""
    if REDACTOR not in config.stash:
        config.stash[REDACTOR] = Redactor(cookies=list_session_cookies())
    return config.stash[REDACTOR]
