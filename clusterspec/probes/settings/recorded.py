"""Flatten and compare settings, omitting secrets and values that change with every rebuild.

The temporary objects of scenarios are ignored.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any, cast

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.kube.fields import SCRATCH_NAME_PATTERN
from clusterspec.core.redaction.names import is_secret

Settings = Mapping[str, Mapping[str, str]]
"""Setting values by object name, then by key. Nested keys are joined with dots."""
CANARY_PREFIX = "canary-clusterspec-"
"""The name prefix of the data that built-in canaries create."""
DECLARED_BY_KEY = "declared by"
"""Marks an object written only by GitOps or the product itself. Its changes are not drift."""
SECRET_PLACEHOLDER = "(a secret)"  # noqa: S105 - not a secret
GENERATED_PLACEHOLDER = "(generated)"
"""Replaces a value that the server chooses, such as a creation time. Such a field is never compared."""
_TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?")
_DEADLINE_KEY = re.compile(r"expir|valid|until|before|after|deadline", re.IGNORECASE)
"""Matches the keys of timestamps that an administrator sets."""
_GENERATED_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<=auth_)([a-z]+)_[0-9a-f]{8}\b")
_USERINFO = re.compile(r"(?<=://)[^/@\s]+@")
_SIGNED_URL_QUERY = re.compile(
    r"\?(?:[^\s,;)]*&)?(?:token|sig|signature|x-amz-signature)=[^\s,;)]*", re.IGNORECASE
)
"""The query of a signed URL, which changes on every request: "/files/media/public/wiki.png?token=eyJhbGciOi…"."""
_PEM = re.compile(r"-----BEGIN ([A-Z ]+)-----.*-----END [A-Z ]+-----", re.DOTALL)
_MAX_LENGTH = 160
_MAX_LISTED = 3
_REVERT_ADVICE = "Revert the change. If it is intended, run: clusterspec drift --accept"

SETTING_ADDED = Rule(
    "SettingAdded",
    "An object such as a role, client or DNS record was added outside Git after the drift baseline was accepted.",
    _REVERT_ADVICE,
    failing="Someone created a Vault policy manually.",
    harmless="A user has signed in for the first time.",
)
SETTING_REMOVED = Rule(
    "SettingRemoved",
    "An object in the accepted drift baseline was removed outside Git.",
    _REVERT_ADVICE,
    failing="A client of the identity provider was deleted.",
    harmless="The removal was accepted with `clusterspec drift --accept`.",
)
SETTING_CHANGED = Rule(
    "SettingChanged",
    "A setting differs from the accepted drift baseline and is not declared in Git.",
    _REVERT_ADVICE,
    failing="A Harbor project was made public.",
    harmless="Only the object's last-updated timestamp differs.",
)


def flatten_json(value: object, without: Collection[str] = (), prefix: str = "") -> dict[str, str]:
    """Flatten a JSON value into a mapping from dotted keys to strings.

    Empty values are omitted, as are the keys listed in `without`, at any depth. Lists are sorted and joined. If a
    key's name suggests a secret, its value is replaced by `SECRET_PLACEHOLDER`. A timestamp that is not a deadline
    is replaced by `GENERATED_PLACEHOLDER`, because products add such fields in new releases.
    """
    if isinstance(value, list):
        items = cast("list[Any]", value)
        if any(isinstance(child, dict | list) for child in items):
            texts = (
                "; ".join(f"{key}={text}" for key, text in flatten_json(child, without).items())
                for child in items
            )
            return flatten_json(sorted(f"({child})" for child in texts), (), prefix)
        value = ", ".join(
            sorted(str(child) for child in items if not SCRATCH_NAME_PATTERN.search(str(child)))
        )
    if isinstance(value, dict):
        return {
            key: text
            for name, child in sorted(cast("dict[str, Any]", value).items())
            if name not in without
            for key, text in flatten_json(child, without, f"{prefix}.{name}" if prefix else name).items()
        }
    if value is None or value == "":
        return {}
    text = str(value).lower() if isinstance(value, bool) else str(value)
    if isinstance(value, str) and is_secret(prefix) and text.lower() not in {"true", "false"}:
        return {prefix: SECRET_PLACEHOLDER}
    if _TIMESTAMP.fullmatch(text) and not _DEADLINE_KEY.search(prefix.rpartition(".")[2]):
        return {prefix: GENERATED_PLACEHOLDER}
    text = _USERINFO.sub("…@", _GENERATED_ID.sub("(an id)", _strip_signature(text)))
    return {prefix: _PEM.sub(r"(\1)", text)}


def _strip_signature(text: str) -> str:
    return _SIGNED_URL_QUERY.sub("?…", text)


def exclude_scenario_objects(settings: Settings) -> dict[str, Mapping[str, str]]:
    """Return the settings without the objects that scenarios create."""
    return {
        name: values
        for name, values in sorted(settings.items())
        if not SCRATCH_NAME_PATTERN.search(name) and CANARY_PREFIX not in name
    }


def find_drift(accepted: Settings, present: Settings) -> list[Finding]:
    """Return one finding for each object that was added, removed or changed."""
    findings: list[Finding] = []
    for name in sorted({*accepted, *present}):
        old, new = accepted.get(name), present.get(name)
        latest = accepted[name] if new is None else new
        if DECLARED_BY_KEY in latest:
            continue
        changes = list(_describe_changes(old or {}, new or {}))
        summary = "; ".join(map(_truncate, changes[:_MAX_LISTED]))
        if len(changes) > _MAX_LISTED:
            summary += f"; and {len(changes) - _MAX_LISTED} more"
        details = f" ({summary})" if summary else ""
        if old is None:
            rule, message = SETTING_ADDED, f"it was added{details}"
        elif new is None:
            rule, message = SETTING_REMOVED, f"it was removed{details}"
        elif changes:
            rule, message = SETTING_CHANGED, summary
        else:
            continue
        findings.append(Finding.of(rule, Ref.read(name), message, *changes))
    return findings


def _describe_changes(old: Mapping[str, str], new: Mapping[str, str]) -> Iterator[str]:
    for key in sorted({*old, *new} - {DECLARED_BY_KEY}):
        # A stored file of accepted settings may still contain the signature of a signed URL.
        before, after = _strip_signature(old.get(key, "")), new.get(key, "")
        # The accepted settings may lack a generated field, or have its value.
        if before != after and (after or before) != GENERATED_PLACEHOLDER:
            if "\n" in before + after:  # for multi-line values, show only the lines that differ
                first, second = before.splitlines(), after.splitlines()
                removed = " ".join(line.strip() for line in first if line not in second)
                added = " ".join(line.strip() for line in second if line not in first)
                before, after = (removed, added) if removed or added else (" ".join(first), " ".join(second))
            yield f"{key}: {before or '(none)'} → {after or '(none)'}"


def _truncate(line: str) -> str:
    return " → ".join(
        side if len(side) <= _MAX_LENGTH else f"{side[:_MAX_LENGTH]}…" for side in line.split(" → ", 1)
    )
