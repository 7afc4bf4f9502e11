"""Generates least-privilege RBAC for a profile from the permissions used in a recorded run.

`deploy/rbac/` holds each scenario's permissions (`recorded.ini`) and the manifests generated from them.

A permission (called a "right" in the API) is a string such as "list pods"; `Permission.of` parses it.
"""

from collections.abc import Iterable, Iterator, Mapping
from configparser import ConfigParser
from io import StringIO
from typing import Any

import yaml

from clusterspec.core import paths
from clusterspec.core.state import atomic
from clusterspec.reports.record.api_permissions import (
    CHANGE_ROLE,
    LIST_ALL_PERMISSION,
    READ_ROLE,
    ROLES,
    SECRETS_ROLE,
    Permission,
    list_beyond_readonly,
)
from clusterspec.reports.record.model import Run, Verdict

FOLDER = paths.DEPLOY / "rbac"
RECORDED_FILE = "recorded.ini"
PROFILES = ("readonly", "conformance", "disruptive")
"""The profiles with a manifest in `FOLDER`. `readonly` needs only the `READ_ROLE` and `SECRETS_ROLE` roles."""
STARTUP_SECTION = "attaching"
"""The section for the permissions that every run needs before its first scenario."""
SERVICE_ACCOUNT = "clusterspec"
"""The name of both the ServiceAccount and its namespace."""
_PUBLIC_PATHS = ("/api", "/healthz", "/livez", "/readyz", "/version")
"""The path prefixes that Kubernetes' default roles allow every user to request."""
_FILE_HEADER = (
    "# The API permissions that each scenario used. `make rights` writes this file and the manifests "
    "beside it.\n\n"
)
_DIAGNOSIS_PERMISSIONS = frozenset(
    {
        "list certificatesigningrequests.certificates.k8s.io",
        "list controllerrevisions.apps",
        "list replicasets.apps",
    }
)
"""Permissions that only help to explain a failing workload, so that a passing run does not record them."""
_RBAC = "rbac.authorization.k8s.io"

RecordedPermissions = Mapping[str, Mapping[str, tuple[str, ...]]]
"""Recorded permissions by profile and scenario. A scenario outline counts as one scenario."""


def collect_run_permissions(run: Run) -> RecordedPermissions:
    """Collect the permissions used by passing scenarios, and by read-only ones with nothing to check."""
    by_profile: dict[str, dict[str, set[str]]] = {}
    if run.rights:
        by_profile[STARTUP_SECTION] = {"run": _minimize_permissions(run.rights)}
    for scenario in run.scenarios:
        profile = next((tag for tag in scenario.tags if tag in {"conformance", "disruptive"}), "")
        had_nothing_to_check = (
            scenario.verdict is Verdict.UNSUPPORTED and "readonly" in scenario.tags and bool(scenario.rights)
        )
        if profile and (scenario.verdict is Verdict.PASS or had_nothing_to_check):
            name = scenario.id.partition("[")[0]
            by_profile.setdefault(profile, {}).setdefault(name, set()).update(
                _minimize_permissions(scenario.rights)
            )
    return {
        profile: {name: tuple(sorted(rights)) for name, rights in sorted(by_scenario.items())}
        for profile, by_scenario in by_profile.items()
    }


def _minimize_permissions(recorded: Iterable[str]) -> set[str]:
    """Drop the permissions that every user has.

    A scenario that discovers all API groups (`get /apis`) lists whatever kinds the cluster has, so its individual
    list permissions are replaced by `LIST_ALL_PERMISSION`.
    """
    permissions = {
        permission for permission in recorded if not permission.partition(" ")[2].startswith(_PUBLIC_PATHS)
    }
    if "get /apis" not in recorded:
        return permissions
    others = {permission for permission in permissions if not permission.startswith("list ")}
    return others | {LIST_ALL_PERMISSION}


def load_recorded_permissions() -> RecordedPermissions:
    """Load the permissions stored in `FOLDER`, which are empty until a run has been recorded."""
    file = FOLDER / RECORDED_FILE
    return parse_permissions(file.read_text(encoding="utf-8")) if file.exists() else {}


def save(run: Run) -> None:
    """Update `FOLDER`. Scenarios that the run left out, or that failed, keep what an earlier run recorded."""
    stored, current = load_recorded_permissions(), collect_run_permissions(run)
    recorded = {
        section: {**stored.get(section, {}), **current.get(section, {})} for section in (*stored, *current)
    }
    atomic.save(FOLDER / RECORDED_FILE, format_permissions(recorded).encode())
    for profile in PROFILES:
        text = render_manifest(
            get_profile_permissions(recorded, profile), locate_credential_secrets(run.settings)
        )
        atomic.save(FOLDER / f"{profile}.yaml", text.encode())


def parse_permissions(text: str) -> RecordedPermissions:
    """Parse the contents of `recorded.ini`."""
    file = _create_parser()
    file.read_string(text)
    return {
        profile: {name: tuple(filter(None, rights.split(", "))) for name, rights in file[profile].items()}
        for profile in file.sections()
    }


def format_permissions(recorded: RecordedPermissions) -> str:
    """Format permissions for `recorded.ini`, one line per scenario."""
    file, text = _create_parser(), StringIO()
    file.read_dict(
        {
            profile: {name: ", ".join(rights) for name, rights in sorted(by_scenario.items())}
            for profile, by_scenario in sorted(recorded.items())
        }
    )
    file.write(text)
    return _FILE_HEADER + "\n".join(line.rstrip() for line in text.getvalue().strip().splitlines()) + "\n"


def _create_parser() -> ConfigParser:
    return ConfigParser(delimiters=("=",), interpolation=None, default_section="")


def only_reads(rights: Iterable[str], tags: Iterable[str] = ()) -> bool:
    """Whether the permissions fit the `readonly` role: only reads, and no `…-admin` credential."""
    needed = tuple(rights)
    uses_admin_credential = any(
        Permission.of(permission).credential.endswith("-admin") for permission in needed
    )
    return not uses_admin_credential and not list_beyond_readonly(needed, tags)


def get_profile_permissions(recorded: RecordedPermissions, profile: str) -> frozenset[str]:
    """Return all permissions that the scenarios of a profile need."""
    scenarios = recorded.get("conformance" if profile == "readonly" else profile, {})
    # No tags are passed, so the optional permissions of health scenarios are not granted.
    selected = [
        permissions for permissions in scenarios.values() if profile != "readonly" or only_reads(permissions)
    ]
    needed = frozenset(
        permission
        for rights in (*selected, *recorded.get(STARTUP_SECTION, {}).values())
        for permission in rights
    )
    return needed | _DIAGNOSIS_PERMISSIONS if "list statefulsets.apps" in needed else needed


def locate_credential_secrets(settings: Mapping[str, str]) -> dict[str, tuple[str, str]]:
    """Return the namespace and name of each credential's Secret, given a saved run's flattened inventory."""
    start, end = "credentials.", ".kubernetes_secret.name"
    return {
        key.removeprefix(start).removesuffix(end): (
            settings[f"{key.removesuffix('name')}namespace"],
            name,
        )
        for key, name in settings.items()
        if key.startswith(start) and key.endswith(end)
    }


def render_manifest(rights: Iterable[str], known: Mapping[str, tuple[str, str]]) -> str:
    """Render a ServiceAccount with minimal roles for the permissions in `rights`, as YAML.

    `known` maps each credential to the namespace and name of its Secret, as returned by `locate_credential_secrets`.
    """
    by_role: dict[str, list[Permission]] = {}
    for permission in sorted(rights):
        by_role.setdefault(Permission.of(permission).role, []).append(Permission.of(permission))
    text = [
        _render_object("v1", "Namespace", SERVICE_ACCOUNT),
        _render_object("v1", "ServiceAccount", SERVICE_ACCOUNT, SERVICE_ACCOUNT),
    ]
    for role, description in ROLES.items():
        if role in by_role:
            rules = list(_build_rules(by_role[role]))
            text.append(f"# {description}\n{_render_object(_RBAC, 'ClusterRole', role, rules=rules)}")
            # The other roles are optional and powerful, so the operator must bind them.
            if role in {READ_ROLE, CHANGE_ROLE}:
                text.append(_render_binding(role))
    secrets_by_namespace: dict[str, set[str]] = {}
    for permission in by_role.get(SECRETS_ROLE, ()):
        if permission.credential in known:
            namespace, name = known[permission.credential]
            secrets_by_namespace.setdefault(namespace, set()).add(name)
    for namespace, names in sorted(secrets_by_namespace.items()):
        rule = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": sorted(names), "verbs": ["get"]}
        text += [
            _render_object(_RBAC, "Role", SECRETS_ROLE, namespace, rules=[rule]),
            _render_binding(SECRETS_ROLE, namespace),
        ]
    return "---\n".join(text)


def _build_rules(permissions: Iterable[Permission]) -> Iterator[dict[str, list[str]]]:
    verbs: dict[tuple[str, str], set[str]] = {}
    for permission in permissions:
        verbs.setdefault((permission.group, permission.resource), set()).add(permission.verb)
        # The shared steps in users' features get objects by name, which reveals nothing that a list does not.
        if permission.verb == "list" and permission.role == READ_ROLE:
            verbs[permission.group, permission.resource].add("get")
    grouped: dict[tuple[str, bool, tuple[str, ...]], list[str]] = {}
    for (group, resource), resource_verbs in sorted(verbs.items()):
        key = group, resource.startswith("/"), tuple(sorted(resource_verbs))
        grouped.setdefault(key, []).append(resource)
    for (group, is_path, allowed), resources in grouped.items():
        target = {"nonResourceURLs": resources} if is_path else {"apiGroups": [group], "resources": resources}
        yield {**target, "verbs": list(allowed)}


def _render_binding(role: str, namespace: str = "") -> str:
    kind = "Role" if namespace else "ClusterRole"
    return _render_object(
        _RBAC,
        f"{kind}Binding",
        role,
        namespace,
        roleRef={"apiGroup": _RBAC, "kind": kind, "name": role},
        subjects=[{"kind": "ServiceAccount", "name": SERVICE_ACCOUNT, "namespace": SERVICE_ACCOUNT}],
    )


def _render_object(group: str, kind: str, name: str, namespace: str = "", **extra_fields: Any) -> str:
    version = group if group == "v1" else f"{group}/v1"
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return yaml.safe_dump(
        {"apiVersion": version, "kind": kind, "metadata": metadata, **extra_fields},
        default_flow_style=None,  # lists of words are one line each
        sort_keys=False,
        width=110,
    )
