"""Apply Prometheus relabelling rules to the labels of an alert or a sample."""

import hashlib
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes.observability.routing import compile_go_regex

_REFERENCE = re.compile(r"\$(?:(\$)|\{(\w+)\}|(\w+))")


@dataclass(frozen=True, slots=True)
class Dropped:
    """The relabelling step that dropped an alert or sample, and its 1-based position."""

    step: JsonObject
    position: int

    def __str__(self) -> str:
        sources = ", ".join(self.step.get("source_labels") or ())
        return f"step {self.position} ({self.step.get('action')} [{sources}] {self.step.get('regex', '')})"


def list_source_labels(steps: Iterable[JsonObject]) -> set[str]:
    """Return the labels on whose values the steps depend."""
    return {label for step in steps for label in step.get("source_labels") or ()}


def relabel(labels: Mapping[str, str], steps: Iterable[JsonObject]) -> dict[str, str] | Dropped:
    """Apply steps from the running Prometheus configuration to the labels. Raises CannotObserve."""
    current_labels = dict(labels)
    for position, step in enumerate(steps, start=1):
        new_labels = _apply_step(step, current_labels)
        if new_labels is None:
            return Dropped(step, position)
        current_labels = {name: value for name, value in new_labels.items() if value}
    return current_labels


def _apply_step(step: JsonObject, labels: dict[str, str]) -> dict[str, str] | None:
    action, target = step.get("action", "replace"), step.get("target_label", "")
    sources = (labels.get(label, "") for label in step.get("source_labels") or ())
    value = str(step.get("separator", ";")).join(sources)
    # Prometheus prints an empty expression as null, and leaves out an empty replacement.
    pattern = compile_go_regex(str(step.get("regex", "(.*)") or ""))
    replacement, match = str(step.get("replacement", "")), pattern.fullmatch(value)
    is_equal = labels.get(target, "") == value
    drops = {"drop": bool(match), "keep": not match, "dropequal": is_equal, "keepequal": not is_equal}
    if action in drops:
        return None if drops[action] else labels
    name_matches = {name: name_match for name in labels if (name_match := pattern.fullmatch(name))}
    if action in {"labeldrop", "labelkeep"}:
        kept = name_matches.keys() if action == "labelkeep" else labels.keys() - name_matches.keys()
        return {name: labels[name] for name in labels if name in kept}
    if action == "labelmap":
        copies = {_expand_template(name_matches[name], replacement): labels[name] for name in name_matches}
        return labels | copies
    if action == "replace":
        changes = {_expand_template(match, target): _expand_template(match, replacement)} if match else {}
        return labels | changes
    if action == "hashmod":
        digest = hashlib.md5(value.encode(), usedforsecurity=False).digest()
        return labels | {target: str(int.from_bytes(digest[8:]) % step["modulus"])}
    return labels | {target: value.upper() if action == "uppercase" else value.lower()}


def _expand_template(match: re.Match[str], template: str) -> str:
    """Fill in `$1` and `${name}` as Go does: a group that does not exist is empty."""
    groups = {str(number): text for number, text in enumerate((match[0], *match.groups()))}
    groups |= match.groupdict()
    return _REFERENCE.sub(lambda name: name[1] or groups.get(name[2] or name[3]) or "", template)
