"""Adapts a pytest run to ``clusterspec check``: an unknown cluster and possibly limited permissions.

A scenario is *unsupported* if it needs objects outside ``--namespace`` or objects that the user may not list. No
extra evidence is collected, because that would read Secret values and run commands in pods.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.probes.cluster import request_timeout
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.cluster.list_cache import LIST_PATH_PATTERN
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.runner.verdicts import Unsupported
lazy from clusterspec.check.health.snapshots.secret_detail import SecretDetail

_ESSENTIAL = frozenset({"daemonsets", "deployments", "events", "pods", "statefulsets"})
"""Resources without which a passing check is meaningless. Their probes handle 403 Forbidden themselves."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options."""
    parser.getgroup("clusterspec").addoption(
        "--as-check",
        nargs="?",
        const="",
        metavar="NAMESPACE",
        help="behave like `clusterspec check`; use --as-check=NAMESPACE to check only one namespace",
    )
    parser.getgroup("clusterspec").addoption(
        "--read-secrets",
        choices=("none", "names", "referenced", "keys"),
        help="how much the cluster snapshot reads from Secrets; with none or names, scenarios do without their keys "
        "(default: keys, or referenced with --as-check)",
    )
    parser.getgroup("clusterspec").addoption(
        "--without-logs", action="store_true", help="do not read pod logs for the cluster snapshot"
    )


def get_snapshot_scope(config: pytest.Config) -> tuple[str, SecretDetail, bool]:
    """Return the snapshot's namespace, its level of access to Secrets, and whether it reads logs."""
    secrets: SecretDetail = config.getoption("read_secrets") or ("referenced" if is_check(config) else "keys")
    return config.getoption("as_check") or "", secrets, not config.getoption("without_logs")


def is_check(config: pytest.Config) -> bool:
    """Whether this is the run of ``clusterspec check``."""
    return config.getoption("as_check") is not None


def create_api(config: pytest.Config, kubeconfig: Path, vantage: Vantage) -> Api:
    """Create the Kubernetes API client for this run."""
    if not is_check(config):
        # Scenarios poll during outages, when a request to a lost server must not use up their time limit.
        return Api(
            kubeconfig, vantage, timeout=request_timeout.unless_overridden(request_timeout.SHORT_SECONDS)
        )
    return NamespaceLimitedApi(kubeconfig, vantage, str(config.getoption("as_check")))


class NamespaceLimitedApi(Api):
    """An API client limited to one namespace ("" for all). Inaccessible lists raise ``Unsupported``."""

    def __init__(self, kubeconfig: Path, vantage: Vantage, namespace: str) -> None:
        super().__init__(kubeconfig, vantage)
        self._namespace_filter = namespace

    def list(self, what: str, path: str, **how: Any) -> list[JsonObject]:
        """List the objects at an API path. ``what`` describes them in errors; ``how`` is passed to `Api.list`.

        Raises ``Unsupported`` if the objects are outside the namespace or the user may not list them.
        """
        match = LIST_PATH_PATTERN.fullmatch(path)
        if match is None:
            return super().list(what, path, **how)
        group, plural = match["group"], match["plural"]
        if self._namespace_filter:
            if match["namespace"] not in {None, self._namespace_filter} or not self._is_namespaced(
                group, plural
            ):
                raise Unsupported(f"the check is limited to the namespace {self._namespace_filter}")
            path = f"{group}/namespaces/{self._namespace_filter}/{plural}"
        try:
            return super().list(what, path, **how)
        except CannotObserve as error:
            if plural in _ESSENTIAL or not is_forbidden(error):
                raise
            raise Unsupported(f"the user may not list {plural}") from None

    def _is_namespaced(self, group: str, plural: str) -> bool:
        if plural in _ESSENTIAL:
            return True
        kinds = get_list(self.get(f"the kinds of {group}", group) or {}, "resources")
        return any(resource.get("name") == plural and resource.get("namespaced") for resource in kinds)
