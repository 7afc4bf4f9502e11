"""Recognizes the failures that follow from one broken login.

Scenarios name an application by its host, its OIDC client or its name in the inventory, and fail at different
stages of the login.
"""

import re
from collections.abc import Mapping, Sequence
from urllib.parse import urlsplit

from clusterspec.core.findings.ref import Ref
from clusterspec.reports.evaluation.working_hosts import LOGIN_FAILURES
from clusterspec.reports.record.model import Cause, Scenario

_REFUSED = "LoginRefused"
_NOT_COMPLETED = "LoginNotCompleted"
_STAGES = ("LoginNotStarted", "LoginPageNotShown", "CodeNotIssued", _NOT_COMPLETED)
"""The rules of steps that need a login, in the order in which a login reaches them."""
_NOBODY_CAN_SIGN_IN, _SHOWS_ERROR, _ONLY_STEP_KNOWN = range(3)


def rank_login_failure(cause: Cause | None) -> int | None:
    """Rank a cause of a broken login, most informative first; None for a suspect or an unrelated cause.

    0: the login is confirmed to be broken for everyone. 1: a login was refused with an error message. 2 to 5: only the
    stage at which a step failed is known (`Cause.blamed`), and an earlier stage comes first.
    """
    if cause is None or cause.suspect:
        return None
    if cause.blamed:
        stage = _NOT_COMPLETED if cause.reason == "PasswordRefused" else cause.reason
        return _ONLY_STEP_KNOWN + _STAGES.index(stage) if stage in _STAGES else None
    if cause.reason in LOGIN_FAILURES:
        return _NOBODY_CAN_SIGN_IN
    return _SHOWS_ERROR if cause.reason == _REFUSED else None


class LoginMatcher:
    """Compares login failures. ``settings``, the flattened inventory, maps hosts and client IDs to applications."""

    def __init__(self, settings: Mapping[str, str]) -> None:
        self._parties_by_alias: dict[tuple[str, str], set[str]] = {}
        for key, value in settings.items():
            if match := re.fullmatch(r"relying_parties\.(.+)\.(client_id|redirect_uri)", key):
                party = match[1].lower()
                alias = ("Client", value) if match[2] == "client_id" else ("Host", _parse_host(value))
                for name in (alias, ("Application", party), ("Client", party)):
                    self._parties_by_alias.setdefault(name, set()).add(party)

    def explains(
        self, cause: Cause, scenarios: Sequence[Scenario], other: Cause, others: Sequence[Scenario]
    ) -> bool:
        """Whether ``cause``, the cause of ``scenarios``, also explains ``other``, the cause of ``others``.

        ``cause`` must cover every application of ``other``. A login that is broken for everyone explains all less
        informative failures. A refusal explains the failures that show the same message. Otherwise the better rank
        wins: if Gitea's login never starts, that explains why it is never completed.
        """
        applications = self._identify_applications(other, others)
        if not applications or not applications <= self._identify_applications(cause, scenarios):
            return False
        rank, other_rank = rank_login_failure(cause), rank_login_failure(other)
        if rank is None or other_rank is None or other_rank == _NOBODY_CAN_SIGN_IN:
            return False
        if rank == _NOBODY_CAN_SIGN_IN:
            return True
        if cause.reason == _REFUSED and all(_failure_contains(failed, cause.message) for failed in others):
            return True
        if other.reason == _REFUSED:
            return other.message == cause.message
        # A user's own account may itself be invalid, whereas built-in scenarios create valid accounts.
        has_built_in_scenario = not all(scenario.is_custom for scenario in scenarios)
        # An error page does not explain why another login never got as far as the provider.
        return has_built_in_scenario and rank < other_rank and (cause.blamed or other.reason != _STAGES[0])

    def _identify_applications(self, cause: Cause, scenarios: Sequence[Scenario]) -> set[str]:
        """Return the applications whose login has failed, or an empty set if any is unknown."""
        subject = Ref.read(cause.object)
        if subject.kind == "IdentityProvider" and not cause.affects:
            return self._find_applications_in_titles(scenarios)
        names = [("Host", host) for host in cause.affects] or [(subject.kind, subject.name)]
        applications = {self._resolve_application(*name) for name in names}
        return set() if "" in applications else applications

    def _find_applications_in_titles(self, scenarios: Sequence[Scenario]) -> set[str]:
        """Return the applications in the scenarios' titles, or an empty set unless each names exactly one."""
        known_parties = {party for parties in self._parties_by_alias.values() for party in parties}
        applications: set[str] = set()
        for scenario in scenarios:
            named = known_parties.intersection(re.findall(r"[\w-]+", scenario.name.lower()))
            if len(named) != 1:
                return set()
            applications |= named
        return applications

    def _resolve_application(self, kind: str, name: str) -> str:
        # A browser login names the application by its host.
        parties = self._parties_by_alias.get((kind, name)) or self._parties_by_alias.get(("Host", name))
        if parties:
            return next(iter(parties)) if len(parties) == 1 else ""
        return f"Host {name}" if kind in {"Host", "Application"} else f"{kind} {name}"


def _parse_host(url: str) -> str:
    try:
        return urlsplit(url).hostname or ""
    except ValueError:  # a redacted value has brackets
        return ""


def _failure_contains(scenario: Scenario, message: str) -> bool:
    observed = " ".join(f"{step.observed} {step.error}" for step in scenario.steps if step.error)
    return bool(message) and message in " ".join(observed.split())
