"""Tests a run's prerequisites: the API, vantage points, programs, credentials, RBAC and probe pods.

The RBAC permissions that each scenario needs were recorded in an earlier run. The checks run in parallel, so that an
unresponsive host does not delay the others.
"""

import re
import shlex
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial

from clusterspec.core.text import join_with_and
from clusterspec.nightly.preflight.required_programs import REQUIRED_PROGRAMS, RequiredProgram
from clusterspec.nightly.preflight.specification import Specification
from clusterspec.probes.cluster.access import can_perform
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import tls
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.reports import rbac as rights
from clusterspec.reports.rbac import Permission
from clusterspec.target import credentials, vantages
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.power import CommandPower

_TIMEOUT_SECONDS = 8.0
_API_CHECK_NAME = "the Kubernetes API"
_DENIAL = re.compile(r"\b40[13]\b|forbidden|unauthorized", re.IGNORECASE)
_ACME_STAGING_HOST = "acme-staging-v02.api.letsencrypt.org"


@dataclass(frozen=True, slots=True, eq=False)
class Check:
    """One prerequisite of a run, and how to test it.

    Attributes:
        attempt: A function that tests the prerequisite. It raises UserError, Denied, CannotObserve or OSError on
            failure.
        change: Advice on what to do if the check fails.
        uses: The fixtures and ``@needs`` tags through which scenarios depend on the prerequisite.
        rights: The RBAC permissions that the check covers.
        without: A copy of the inventory that lacks the prerequisite, used to find the scenarios that need it.
        after: The name of another check that must pass for this result to be meaningful.

    """

    name: str
    attempt: Callable[[], object]
    change: str = ""
    uses: frozenset[str] = frozenset()
    rights: frozenset[str] = frozenset()
    without: ParsedInventory | None = None
    after: str = ""

    def find_blocked_scenarios(self, specification: Specification) -> frozenset[str]:
        """Return the scenarios that cannot be evaluated if this check fails."""
        if self.rights:
            return specification.find_by_permissions(self.rights)
        if self.without:
            return specification.find_newly_unsupported(self.without)
        return specification.find_users(self.uses)


class Denied(Exception):
    """The kubeconfig's user lacks these permissions."""

    def __init__(self, rights: frozenset[str]) -> None:
        names = {permission.partition(" in ")[0] for permission in rights}
        super().__init__(f"the API server denies {join_with_and(sorted(names))}")
        self.rights = rights


@dataclass(frozen=True, slots=True)
class PreflightResult:
    """The result of one check.

    `wrong` is the error message, or "" if the check passed, and `change` is advice on how to fix the error.
    `is_unknown` means that the check was inconclusive, so the prerequisite may still be met.
    """

    check: Check
    wrong: str = ""
    change: str = ""
    is_unknown: bool = False


def run(inventory: ParsedInventory) -> tuple[PreflightResult, ...]:
    """Run all checks. Omit the results of checks that depend on a failed one."""
    results = map_concurrently(_run_check, tuple(_build_checks(inventory)))
    failed_names = {check.name for check, result in results.items() if result.wrong}
    return tuple(result for check, result in results.items() if check.after not in failed_names)


def _run_check(check: Check) -> PreflightResult:
    try:
        check.attempt()
    except UserError as problem:
        return PreflightResult(check, problem.says, problem.change)
    except Denied as denied:
        return PreflightResult(replace(check, rights=denied.rights), str(denied), check.change)
    except CannotObserve as error:
        # A failed query says nothing about what it was meant to find, unless the query itself was denied.
        if check.rights or (check.after and not _DENIAL.search(error.because)):
            return PreflightResult(
                check, error.because, f"check {check.after}, and try again", is_unknown=True
            )
        return PreflightResult(check, error.because, check.change)
    except OSError as error:
        return PreflightResult(check, str(error), check.change)
    return PreflightResult(check)


def _build_checks(inventory: ParsedInventory) -> Iterator[Check]:
    vantage_points = vantages.open_all(inventory)
    yield Check(_API_CHECK_NAME, ExistingProvider(inventory).check, uses=frozenset({"api", "target"}))
    yield from _build_vantage_checks(inventory, vantage_points)
    if (
        inventory.acme
        and inventory.acme.chosen.host == _ACME_STAGING_HOST
        and not inventory.acme.chosen.roots
    ):
        yield Check(
            "the root CAs of the staging environment",
            _require_staging_ca,
            (
                "download the root CAs from letsencrypt.org/docs/staging-environment, and set their path "
                f"in acme.{inventory.acme.environment}.roots"
            ),
            uses=frozenset({"acme"}),
        )
    for program in REQUIRED_PROGRAMS:
        if program.place in vantage_points and program.when(inventory):
            yield _build_program_check(program, vantage_points[program.place])
    try:
        api = Api(
            credentials.load_kube_context(inventory).path,
            vantage_points["workstation"],
            timeout=_TIMEOUT_SECONDS / 2,
        )
    except UserError, CannotObserve:
        return  # the first check already reports this
    yield from _build_credential_checks(inventory, api)
    for (profile, role), permissions in _group_permissions().items():
        yield Check(
            f"the permissions of {role} for -m {profile}",
            partial(_require_permissions, api, permissions),
            f"bind this role to the kubeconfig's user: `clusterspec report rights --profile={profile}` prints it",
            rights=permissions,
            after=_API_CHECK_NAME,
        )
    if inventory.probe:
        yield Check(
            "the probe pods",
            partial(_require_probe_pods, inventory, api),
            "install the DaemonSet of [probe]: its manifest is in inventories/README.md",
            without=replace(inventory, probe=None),
            after=_API_CHECK_NAME,
        )
    if inventory.nodes and (power := CommandPower.of(inventory)):
        yield Check(
            "the commands in [power]",
            partial(power.is_on, inventory.nodes[0].name),
            uses=frozenset({"power"}),
        )


def _require_staging_ca() -> None:
    if not any(
        "(STAGING)" in str(certificate["subject"]) for certificate in tls.trusting(None).get_ca_certs()
    ):
        raise FileNotFoundError(
            "this machine does not trust the staging root CAs, so no website can be verified"
        )


def _build_vantage_checks(inventory: ParsedInventory, vantage_points: dict[str, Vantage]) -> Iterator[Check]:
    for name, vantage in vantage_points.items():
        spec = inventory.vantages[name]  # pyright: ignore[reportArgumentType] - the same names
        if spec.kind != "local":
            others = {key: value for key, value in inventory.vantages.items() if key != name}
            yield Check(
                vantage.name,
                partial(_test_vantage, vantage, forwards=spec.kind == "ssh"),
                f"correct [vantages.{name}], or the ssh server there",
                without=replace(inventory, vantages=others),
            )


def _test_vantage(vantage: Vantage, *, forwards: bool) -> None:
    """Run a program at a vantage point. For SSH, also test that the server forwards connections."""
    vantage.run(["true"], timeout=_TIMEOUT_SECONDS)
    if forwards:
        vantage.dial("127.0.0.1", 22, timeout=_TIMEOUT_SECONDS / 2).close()


def _build_program_check(program: RequiredProgram, vantage: Vantage) -> Check:
    def require_program() -> None:
        process = vantage.run(
            ["sh", "-c", f"command -v {shlex.quote(program.name)}"], timeout=_TIMEOUT_SECONDS
        )
        if process.returncode:
            raise UserError(f"it is not installed on {vantage.name}", f"install {program.package} there")

    return Check(
        f"{program.name} on {vantage.name}",
        require_program,
        uses=program.uses,
        after=vantage.name,
    )


def _build_credential_checks(inventory: ParsedInventory, api: Api) -> Iterator[Check]:
    for name, credential in inventory.credentials.items():
        if name != inventory.cluster.kubeconfig:
            others = {key: value for key, value in inventory.credentials.items() if key != name}
            yield Check(
                f"the credential {name}",
                partial(
                    credentials.load_secret_value, inventory, name, partial(credentials.read_secret, api)
                ),
                f"correct [credentials.{name}], or let the kubeconfig's user read the Secret",
                without=replace(inventory, credentials=others),
                after=_API_CHECK_NAME if credential.kubernetes_secret else "",
            )


def _group_permissions() -> Mapping[tuple[str, str], frozenset[str]]:
    """Group the recorded permissions by the smallest profile that needs them and by role.

    Secrets are omitted because they are tested as credentials, and non-resource URLs because every user may request
    them.
    """
    recorded, by_role = rights.load_recorded_permissions(), dict[tuple[str, str], frozenset[str]]()
    already_covered = frozenset[str]()
    for profile in rights.PROFILES:
        for permission in sorted(rights.get_profile_permissions(recorded, profile) - already_covered):
            parsed = Permission.of(permission)
            if parsed.role != rights.SECRETS_ROLE and not parsed.resource.startswith("/"):
                key = profile, parsed.role
                by_role[key] = by_role.get(key, frozenset()) | {permission}
        already_covered |= rights.get_profile_permissions(recorded, profile)
    return by_role


def _require_permissions(api: Api, permissions: frozenset[str]) -> None:
    def is_allowed(permission: str) -> bool:
        parsed_permission = Permission.of(permission)
        return can_perform(api, parsed_permission.verb, parsed_permission.resource, parsed_permission.group)

    results = map_concurrently(is_allowed, permissions)
    if denied := {permission for permission, granted in results.items() if not granted}:
        raise Denied(frozenset(denied))


def _require_probe_pods(inventory: ParsedInventory, api: Api) -> None:
    pods = vantages.probe_pods(api, inventory.probe) if inventory.probe else {}
    if missing := [node.name for node in inventory.nodes if node.name not in pods]:
        raise FileNotFoundError(f"no probe pod is ready on {', '.join(missing)}")
