"""Repository rule: the Kubernetes API listens on IPv4."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import machines
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation

BIND_ADDRESS = re.compile(r"[\"']?bind-address[\"']?\s*[=:]\s*[\"']([^\"'\s]*)[\"']")


def check(repo: Repository) -> Iterator[Violation]:
    """Report API server bind addresses that are not IPv4."""
    for place, address in _find_bind_addresses(repo):
        if ":" in address:
            message = f"the API server is bound to {address}"
            yield Violation(place, "bind-address of the API server", message, "bind-address: 0.0.0.0")


def _find_bind_addresses(repo: Repository) -> Iterator[tuple[FileLocation, str]]:
    for locate, path, value in machines.find_config_values(repo):
        other_components = {"controllerManager", "proxy", "scheduler"} & set(path)
        is_address = path[-1:] == ("bind-address",) and isinstance(value, str)
        if is_address and not other_components:
            yield locate(*path), value
    for place, text in machines.find_config_texts(repo):
        yield from ((place, address) for address in BIND_ADDRESS.findall(text.partition("apiServer")[2]))


def _skip_reason(repo: Repository) -> str:
    return machines.why_not_applicable(repo) or (
        ""
        if next(_find_bind_addresses(repo), None)
        else "no bind-address is set, so Talos chooses one by address family"
    )


DECISION = Decision(
    slug="api-listens-on-ipv4",
    optional=True,
    signs=r"(?i)bind|apiserver",
    incident="apiserver-ipv6-bind",
    reads=("yaml", "hcl"),
    applies=_skip_reason,
    check=check,
)
