"""Choose which paths of a website to request anonymously, and find those that lack a required login.

A host's login policy (`Paths.planned`) maps path prefixes to whether they require a login, such as
`{"/": True, "/api/health": False}`. `Paths.above(path)` is the longest prefix that matches.
"""

import re
from collections.abc import Iterable, Iterator, Mapping

from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import exposure
from clusterspec.probes.web.exposure import Visit
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.target.inventory.parts import Paths

Visits = Mapping[str, Mapping[str, Visit | NetworkFailure]]
"""The responses to anonymous requests, by host and path."""
UNKNOWN_PATH = "no-such-path"
_NON_LITERAL_CHARACTER = re.compile(r"[^\w./~%@:-]")
"""Matches the first character after the literal prefix of an Ingress path, which may be a regular expression."""


def visit_paths(vantage: Vantage, planned: Mapping[str, Paths], ingresses: tuple[Ingress, ...]) -> Visits:
    """Request the websites' paths concurrently and without cookies from the machine `vantage`.

    `planned` maps each host to its login policy.
    """
    targets = [
        (host, path) for host, paths in planned.items() for path in select_paths(host, paths, ingresses)
    ]
    responses = map_concurrently(lambda target: exposure.visit(vantage, *target), targets)
    return {
        host: {path: answer for (visited_host, path), answer in responses.items() if visited_host == host}
        for host in planned
    }


def describe_visits(visits: Visits) -> list[str]:
    """Return each response as text."""
    return [
        str(answer) if isinstance(answer, Visit) else f"{host}{path}: {answer}"
        for host, responses in visits.items()
        for path, answer in responses.items()
    ]


def is_answer(visit: Visit | NetworkFailure) -> bool:
    """Return whether a visit got a real response from the website, not a server or network error."""
    return isinstance(visit, Visit) and (bool(visit.asks or visit.doubt) or visit.served)


def select_paths(host: str, planned: Paths, ingresses: Iterable[Ingress]) -> tuple[str, ...]:
    """Return the paths to request: those in the inventory and the host's Ingresses, plus nonexistent ones.

    A nonexistent path is added below each protected path and beside each public path, to detect an exception that is
    too broad.
    """
    routed = {
        path.removeprefix(host)
        for ingress in ingresses
        for path in ingress.paths
        if path.startswith(f"{host}/")
    }
    nonexistent = {
        _build_unknown_path(path if login else path.rpartition("/")[0])
        for path, login in planned.planned.items()
    }
    return tuple(
        sorted({*planned.planned, *nonexistent, *(_NON_LITERAL_CHARACTER.split(path)[0] for path in routed)})
    )


def find_unprotected(planned: Mapping[str, Paths], visits: Visits) -> list[Visit]:
    """Return the visits that received content at a path that requires a login.

    `planned` maps each host to its login policy. Raises CannotObserve if no path is clearly unprotected but the
    response at a protected path is ambiguous.
    """
    open_visits = [
        visit for host, paths in planned.items() for visit in _find_open_responses(paths, visits[host])
    ]
    served = [visit for visit in open_visits if visit.served]
    if open_visits and not served:
        raise CannotObserve(
            "whether a login is required", "an anonymous client", "; ".join(map(str, open_visits))
        )
    return served


def _find_open_responses(policy: Paths, visits: Mapping[str, Visit | NetworkFailure]) -> Iterator[Visit]:
    """Yield one website's responses at protected paths that returned content or are ambiguous.

    If even a nonexistent path returns content, the application is assumed to handle logins itself. In that case
    only the paths listed in the inventory are checked.
    """
    responses = {path: visit for path, visit in visits.items() if isinstance(visit, Visit)}
    served = {path for path, visit in responses.items() if visit.served}
    for path, visit in responses.items():
        if not (visit.served or visit.doubt):
            continue
        has_own_login = _build_unknown_path(policy.above(path)) in served
        if policy.need_login(path) and (path in policy.planned or not has_own_login):
            yield visit


def _build_unknown_path(path: str) -> str:
    return f"{path.rstrip('/')}/{UNKNOWN_PATH}"
