"""Registers the pytest markers that correspond to the Gherkin tags of scenarios.

They are registered by this plugin rather than in pyproject.toml, because a user's project has its own pytest
configuration.
"""

import pytest

MARKERS = (
    "acceptance: a conformance scenario that `-m bootstrap` also runs on the cluster that it has built",
    "bootstrap: builds or destroys the platform, or checks its build; runs first",
    "browser: drives a browser",
    "canary: creates data once, and requires that data in every later run",
    "conformance: only observes, or changes only objects that it created; runs in parallel",
    "decision: checks the owner's repository against an architecture decision; needs no cluster",
    "destroys: a bootstrap scenario that destroys the platform, and builds it a second time",
    (
        "disruptive: breaks and restores something; runs last, and never concurrently with others that "
        "touch the same resource"
    ),
    "health: passes on any healthy cluster and queries only the API server; `clusterspec check` runs these",
    "incident(slug): a known cause that this scenario may reveal",
    "next-node: must pass before a node is drained and restarted; changes nothing",
    "planned: an item of the roadmap that is not built yet",
    "readonly: needs only the read-only role of deploy/rbac; its requests to the API server were recorded",
    "requires(capability): a capability that the target must have",
    "smoke: the health checks, plus DNS records, certificates, websites and logins",
    "thorough: takes minutes of CPU time; runs in `make bootstrap` but not in `make run`",
    "touches(name): a resource that a disruptive scenario locks; without this marker, it locks all resources",
)


def pytest_configure(config: pytest.Config) -> None:
    """Declare the markers."""
    for marker in MARKERS:
        config.addinivalue_line("markers", marker)
