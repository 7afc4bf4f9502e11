"""Checks whether a regular Terraform plan replaces or deletes a machine, a disk or a key.

A plan contains secrets, so this module reports only addresses, types and attribute names.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

from clusterspec.bootstrap.rebuild import deletions, gate, updates, valuables
from clusterspec.core import userfiles
from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, list_or_empty, mapping_or_empty
from clusterspec.target.inventory.problem import UserError

_MAX_PLAN_BYTES = 256 * 2**20
_ZIP_SIGNATURE = b"PK\x03\x04"
_SHOW_JSON_ADVICE = "pass the output of `tofu show -json PLAN` or `terraform show -json PLAN`"
_HARMLESS_ACTIONS = frozenset({"no-op", "read", "open", "create", "update", "forget"})
_REASONS = {
    "replace_because_tainted": "it is tainted",
    "replace_by_request": "-replace names it",
    "replace_by_triggers": "its replace_triggered_by has changed",
    "delete_because_no_resource_config": "the resource is no longer in the configuration",
    "delete_because_no_module": "its module is no longer in the configuration",
    "delete_because_count_index": "its index is out of range for `count`",
    "delete_because_each_key": "its key is no longer in for_each",
    "delete_because_wrong_repetition": "count or for_each was added or removed",
    "delete_because_no_move_target": "the target of its moved block is not in the configuration",
}
_PROTECTED = "protected resource"
_ATTRIBUTE = re.compile(r"[a-z][a-z0-9_]*")
_INDEX = re.compile(r'\[(?:\d+|"(?:[^"\\]|\\.)*")\]')


@dataclass(frozen=True, slots=True, order=True)
class Loss:
    """A resource that the plan destroys in whole or in part.

    Attributes:
        what: Its category, such as "machine", "disk", "key", "namespace" or "protected resource"; otherwise "".
        action: What happens to the resource, such as "is replaced", "is deleted" or "loses a disk".
        why: The reason for the action; "" if the plan gives none.
        judged: False if the data loss could not be determined.

    """

    address: str
    what: str
    action: str
    why: str
    judged: bool = True


@dataclass(frozen=True, slots=True)
class PlanEvaluation:
    """The result of checking a plan.

    `changes` counts the changed resources. `doubts` are reasons why applying the plan may do more than it shows.
    """

    changes: int
    losses: tuple[Loss, ...]
    doubts: tuple[str, ...]


def load(file: Path) -> JsonObject:
    """Read the JSON of a plan. Raises OSError, and UserError, which quotes nothing of the file."""
    with file.open("rb") as stream:
        content = stream.read(_MAX_PLAN_BYTES + 1)
    if content.startswith(_ZIP_SIGNATURE):
        raise UserError(f"{file} is a binary plan", _SHOW_JSON_ADVICE)
    if len(content) > _MAX_PLAN_BYTES:
        raise UserError(f"{file} is above the limit of {_MAX_PLAN_BYTES >> 20} MiB", "plan fewer resources")
    try:
        plan = mapping_or_empty(load_json(userfiles.decode_text(content)))
    except ValueError, RecursionError:
        raise UserError(f"{file} is not one JSON document", _SHOW_JSON_ADVICE) from None
    # The JSON of a state has a format_version too, and would pass as a plan without changes.
    if "format_version" not in plan or plan.keys().isdisjoint(("planned_values", "resource_changes")):
        raise UserError(f"{file} is not a plan", _SHOW_JSON_ADVICE)
    return plan


def evaluate_plan(
    plan: JsonObject, protected: Sequence[str] = (), machines: Sequence[str] = ()
) -> PlanEvaluation:
    """Return what a plan, the parsed output of `terraform show -json`, destroys.

    `protected` and `machines` are globs of addresses to treat as protected or as machines, regardless of their type.
    """
    doubts = list(_list_doubts(plan))
    losses: list[Loss] = []
    changes = 0
    provisioned = set(_find_provisioner_addresses(mapping_or_empty(plan, "configuration", "root_module"), ""))
    for resource in filter_mappings(plan.get("resource_changes")):
        address, actions = resource.get("address"), mapping_or_empty(resource, "change").get("actions")
        if not (isinstance(address, str) and resource.get("type") and actions and isinstance(actions, list)):
            doubts.append("a change has no address, type or actions")
            continue
        if actions in gate.NO_CHANGE_ACTIONS or resource.get("mode") == "data":
            continue
        changes += 1
        action_names = set(map(str, cast("list[Any]", actions)))
        if not action_names <= {*_HARMLESS_ACTIONS, "delete"}:
            doubts.append(f"{address} has an unknown action")
        declared_category = _get_declared_category(address, protected, machines)
        if "delete" in action_names:
            action = "is replaced" if "create" in action_names else "is deleted"
            runs_commands = _INDEX.sub("", address) in provisioned
            loss = _evaluate_deletion(resource, action, declared_category, runs_commands=runs_commands)
            losses.append(loss)
        elif "update" in action_names:
            losses += _evaluate_update(resource, declared_category)
    return PlanEvaluation(changes, tuple(sorted(set(losses))), tuple(dict.fromkeys(doubts)))


def _list_doubts(plan: JsonObject) -> Iterator[str]:
    # A plan with -target is not `complete`, but does no more than it shows.
    if not str(plan["format_version"]).startswith("1."):
        yield "the plan's format is not 1.x"
    if plan.get("errored"):
        yield "planning ended with errors"
    if plan.get("deferred_changes"):
        yield "some of the plan's changes are deferred"
    if plan.get("action_invocations"):
        yield "the plan invokes provider actions"
    changes: Any = plan.get("resource_changes") or []
    if not isinstance(changes, list) or filter_mappings(cast("object", changes)) != changes:
        yield "the plan's resource_changes are not a list of changes"


def _find_provisioner_addresses(module: JsonObject, prefix: str) -> Iterator[str]:
    """The addresses, without indexes, of the resources that run commands."""
    for resource in filter_mappings(module.get("resources")):
        if resource.get("provisioners"):
            yield f"{prefix}{resource.get('address')}"
    for name, call in mapping_or_empty(module, "module_calls").items():
        yield from _find_provisioner_addresses(mapping_or_empty(call, "module"), f"{prefix}module.{name}.")


def _get_declared_category(address: str, protected: Sequence[str], machines: Sequence[str]) -> str:
    """Return the category that the inventory assigns to a resource address, or ""."""
    if gate.matches_any_glob(address, machines):
        return valuables.MACHINE
    return _PROTECTED if gate.matches_any_glob(address, protected) else ""


def _evaluate_deletion(
    resource: JsonObject, action: str, declared_category: str, *, runs_commands: bool
) -> Loss:
    """Return the loss from deleting or replacing a resource.

    The category detected from the resource wins over the inventory's, unless the inventory declares a machine. The
    detected explanation is dropped if it is about another category. Only a loss without a category can be uncertain.
    """
    before = mapping_or_empty(resource, "change", "before")
    effect = deletions.classify_deletion(str(resource["type"]), before)
    is_machine = declared_category == valuables.MACHINE
    category = effect.what if effect.what and not is_machine else declared_category
    if runs_commands and not category:
        effect = deletions.DeletionEffect(why="the effect of its provisioners is unknown", judged=False)
    remark = effect.why if effect.what == category else ""
    reason = "; ".join(filter(None, (_explain_action(resource), remark)))
    return Loss(resource["address"], category, action, reason, effect.judged or bool(category))


def _evaluate_update(resource: JsonObject, declared_category: str) -> Iterator[Loss]:
    change = mapping_or_empty(resource, "change")
    category = declared_category
    if category != valuables.MACHINE:
        before = mapping_or_empty(change, "before")
        category = valuables.classify_resource(str(resource["type"]), before) or declared_category
    if deletions.is_scale_down_deleting_pvcs(change):
        reason = "its retention policy deletes the PVCs of removed replicas"
        yield Loss(resource["address"], valuables.DISK, "shrinks", reason)
    if category:
        for harm in updates.find_harms(change):
            yield Loss(resource["address"], category, harm.action, harm.why, harm.judged)


def _explain_action(resource: JsonObject) -> str:
    paths: Any = mapping_or_empty(resource, "change").get("replace_paths")
    # Later path elements may be map keys, which could be secret.
    first_steps = (
        str(cast("list[Any]", path)[0]) for path in list_or_empty(paths) if path and isinstance(path, list)
    )
    if names := sorted(set(filter(_ATTRIBUTE.fullmatch, first_steps))):
        return f"{', '.join(names)} cannot be changed in place"
    return _REASONS.get(str(resource.get("action_reason")), "")
