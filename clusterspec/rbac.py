"""Generates least-privilege RBAC for a profile from the permissions used in a recorded run.

`deploy/rbac/` holds each scenario's permissions (`recorded.ini`) and the manifests generated from them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from configparser import ConfigParser
from io import StringIO
from typing import Any

import yaml

from clusterspec import paths
from clusterspec.reports.model import Run, Verdict
from clusterspec.reports.requested import CHANGE, EVERY_KIND, READ, ROLES, SECRETS, Right, beyond_reading

FOLDER = paths.DEPLOY / "rbac"
RECORDED = "recorded.ini"
PROFILES = ("readonly", "conformance", "disruptive")
"""The profiles with a manifest in `FOLDER`. `readonly` needs only the `READ` and `SECRETS` roles."""
ATTACHING = "attaching"
"""The section for the permissions that every run needs before its first scenario."""
ACCOUNT = "clusterspec"
"""The name of both the ServiceAccount and its namespace."""
_PUBLIC = ("/api", "/healthz", "/livez", "/readyz", "/version")
"""The path prefixes that Kubernetes' default roles allow every user to request."""
_HEAD = "# What each scenario needed of the API server. `make rights` writes this file and the manifests beside it.\n\n"
_RBAC = "rbac.authorization.k8s.io"

Recorded = Mapping[str, Mapping[str, tuple[str, ...]]]
"""Recorded permissions by profile and scenario. A scenario outline counts as one scenario."""


def of_run(run: Run) -> Recorded:
    """Collect the permissions used by passing scenarios, and by read-only ones with nothing to check."""
    found = {ATTACHING: {"run": _least(run.rights)}} if run.rights else dict[str, dict[str, set[str]]]()
    for each in run.scenarios:
        profile = next((tag for tag in each.tags if tag in {"conformance", "disruptive"}), "")
        has_looked = each.verdict is Verdict.UNSUPPORTED and "readonly" in each.tags and bool(each.rights)
        if profile and (each.verdict is Verdict.PASS or has_looked):
            name = each.id.partition("[")[0]
            found.setdefault(profile, {}).setdefault(name, set()).update(_least(each.rights))
    return {
        profile: {name: tuple(sorted(rights)) for name, rights in sorted(each.items())}
        for profile, each in found.items()
    }


def _least(rights: Iterable[str]) -> set[str]:
    """Drop permissions that every user has. A scenario that discovers all API groups lists every kind."""
    found = {each for each in rights if not each.partition(" ")[2].startswith(_PUBLIC)}
    return {each for each in found if each[:5] != "list "} | {EVERY_KIND} if "get /apis" in rights else found


def committed() -> Recorded:
    """Load the permissions stored in `FOLDER`, which are empty until a run has been recorded."""
    file = FOLDER / RECORDED
    return parsed(file.read_text(encoding="utf-8")) if file.exists() else {}


def save(run: Run) -> None:
    """Update `FOLDER`. Scenarios that the run left out, or that failed, keep what an earlier run recorded."""
    before, now = committed(), of_run(run)
    recorded = {each: {**before.get(each, {}), **now.get(each, {})} for each in (*before, *now)}
    FOLDER.mkdir(parents=True, exist_ok=True)
    (FOLDER / RECORDED).write_text(shown(recorded), encoding="utf-8")
    for profile in PROFILES:
        text = manifest(of_profile(recorded, profile), secrets(run.settings))
        (FOLDER / f"{profile}.yaml").write_text(text, encoding="utf-8")


def parsed(text: str) -> Recorded:
    """Parse the contents of `recorded.ini`."""
    file = _file()
    file.read_string(text)
    return {
        profile: {name: tuple(filter(None, rights.split(", "))) for name, rights in file[profile].items()}
        for profile in file.sections()
    }


def shown(recorded: Recorded) -> str:
    """Format permissions for `recorded.ini`, one line per scenario."""
    file, text = _file(), StringIO()
    file.read_dict(
        {
            profile: {name: ", ".join(rights) for name, rights in sorted(each.items())}
            for profile, each in sorted(recorded.items())
        }
    )
    file.write(text)
    return _HEAD + "\n".join(line.rstrip() for line in text.getvalue().strip().splitlines()) + "\n"


def _file() -> ConfigParser:
    return ConfigParser(delimiters=("=",), interpolation=None, default_section="")


def only_reads(rights: Iterable[str], tags: Iterable[str] = ()) -> bool:
    """Whether the permissions fit the `readonly` role: only reads, and no `…-admin` credential."""
    needed = tuple(rights)
    administers = any(Right.of(each).credential.endswith("-admin") for each in needed)
    return not administers and not beyond_reading(needed, tags)


def of_profile(recorded: Recorded, profile: str) -> frozenset[str]:
    """Return all permissions that the scenarios of a profile need."""
    scenarios = recorded.get("conformance" if profile == "readonly" else profile, {})
    # No tags are passed, so the optional permissions of health scenarios are not granted.
    chosen = [each for each in scenarios.values() if profile != "readonly" or only_reads(each)]
    return frozenset(each for rights in (*chosen, *recorded.get(ATTACHING, {}).values()) for each in rights)


def secrets(settings: Mapping[str, str]) -> dict[str, tuple[str, str]]:
    """Return the namespace and name of each credential's Secret, given a saved run's flattened inventory."""
    start, end = "credentials.", ".kubernetes_secret.name"
    return {
        place.removeprefix(start).removesuffix(end): (
            settings[f"{place.removesuffix('name')}namespace"],
            name,
        )
        for place, name in settings.items()
        if place.startswith(start) and place.endswith(end)
    }


def manifest(rights: Iterable[str], known: Mapping[str, tuple[str, str]]) -> str:
    """Render a ServiceAccount with minimal roles as YAML. ``known`` is the result of `secrets`."""
    by_role: dict[str, list[Right]] = {}
    for each in sorted(rights):
        by_role.setdefault(Right.of(each).role, []).append(Right.of(each))
    text = [
        _yaml("v1", "Namespace", ACCOUNT),
        _yaml("v1", "ServiceAccount", ACCOUNT, ACCOUNT),
    ]
    for role, about in ROLES.items():
        if role in by_role:
            text.append(f"# {about}\n{_yaml(_RBAC, 'ClusterRole', role, rules=list(_rules(by_role[role])))}")
            text += [_binding(role)] if role in {READ, CHANGE} else []
    named: dict[str, set[str]] = {}
    for each in by_role.get(SECRETS, ()):
        if each.credential in known:
            namespace, name = known[each.credential]
            named.setdefault(namespace, set()).add(name)
    for namespace, names in sorted(named.items()):
        rule = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": sorted(names), "verbs": ["get"]}
        text += [_yaml(_RBAC, "Role", SECRETS, namespace, rules=[rule]), _binding(SECRETS, namespace)]
    return "---\n".join(text)


def _rules(rights: Iterable[Right]) -> Iterator[dict[str, list[str]]]:
    verbs: dict[tuple[str, str], set[str]] = {}
    for each in rights:
        verbs.setdefault((each.group, each.resource), set()).add(each.verb)
    together: dict[tuple[str, bool, tuple[str, ...]], list[str]] = {}
    for (group, resource), found in sorted(verbs.items()):
        together.setdefault((group, resource.startswith("/"), tuple(sorted(found))), []).append(resource)
    for (group, is_path, allowed), resources in together.items():
        place = {"nonResourceURLs": resources} if is_path else {"apiGroups": [group], "resources": resources}
        yield {**place, "verbs": list(allowed)}


def _binding(role: str, namespace: str = "") -> str:
    kind = "Role" if namespace else "ClusterRole"
    return _yaml(
        _RBAC,
        f"{kind}Binding",
        role,
        namespace,
        roleRef={"apiGroup": _RBAC, "kind": kind, "name": role},
        subjects=[{"kind": "ServiceAccount", "name": ACCOUNT, "namespace": ACCOUNT}],
    )


def _yaml(group: str, kind: str, name: str, namespace: str = "", **more: Any) -> str:
    version = group if group == "v1" else f"{group}/v1"
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return yaml.safe_dump(
        {"apiVersion": version, "kind": kind, "metadata": metadata, **more},
        default_flow_style=None,  # lists of words are one line each
        sort_keys=False,
        width=110,
    )
