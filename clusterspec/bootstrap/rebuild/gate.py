"""Validates a saved destroy plan. Anything that is not explicitly allowed is rejected.

The plan is the JSON of `tofu show -json` or `terraform show -json`, format 1.x:
https://developer.hashicorp.com/terraform/internals/json-format. OpenTofu omits the `complete` field.
"""

import hashlib
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any, cast

from clusterspec.bootstrap.rebuild.states import ManagedObject
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Machines, RebuildLayer

FORMATS = ("1.0", "1.1", "1.2")
NO_CHANGE_ACTIONS = (["no-op"], ["read"], ["open"])
"""The actions that change nothing. OpenTofu 1.11 lists each ephemeral resource as opened."""
_DELETE_ACTIONS = ["delete"]
_MAX_REASONS_SHOWN = 10


class Refused(UserError):
    """A plan would do something that is not allowed; nothing was applied."""

    def __init__(self, layer: str, reasons: Sequence[str]) -> None:
        self.reasons = tuple(reasons)
        more = (
            f"\n  and {len(reasons) - _MAX_REASONS_SHOWN} more reasons"
            if len(reasons) > _MAX_REASONS_SHOWN
            else ""
        )
        listed = "".join(f"\n  {reason}" for reason in self.reasons[:_MAX_REASONS_SHOWN])
        super().__init__(
            f"the destroy plan of {layer} is refused:{listed}{more}",
            "correct the layer, or [rebuild] in the inventory if the plan is right",
        )


@dataclass(frozen=True, slots=True, order=True)
class Deletion:
    """A resource that a plan deletes. `id` is a truncated SHA-256 of the resource's ID, which may be a secret."""

    address: str
    id: str


@dataclass(frozen=True, slots=True)
class DeletionRules:
    """The deletions allowed in one layer.

    Attributes:
        layer: The layer's settings. Its `deletes` globs select what may be deleted, and `most` limits the count.
        protected: Globs of addresses that must not be deleted, even if they match `deletes`.
        kept: The objects that persistent layers manage, which must not be deleted either.
        machines: The machines that may be deleted, if the inventory lists them.

    """

    layer: RebuildLayer
    protected: tuple[str, ...] = ()
    kept: frozenset[ManagedObject] = frozenset()
    machines: Machines | None = None


def validate_destroy_plan(plan: object, rules: DeletionRules) -> tuple[Deletion, ...]:
    """Return what a destroy plan deletes, sorted.

    Raises:
        Refused: with every reason, if the plan does anything that the rules do not allow, or cannot be understood.

    """
    if not isinstance(plan, dict):
        raise Refused(rules.layer.name, ["the plan is not a JSON object"])
    plan_json = cast("Mapping[str, Any]", plan)
    reasons = [*_find_format_problems(plan_json)]
    changes: object = plan_json.get("resource_changes", [])
    deleted: list[Deletion] = []
    if not isinstance(changes, list):
        raise Refused(rules.layer.name, [*reasons, "the plan's resource_changes are not a list"])
    for change in cast("list[object]", changes):
        change_reasons, deletion = _validate_change(change, rules)
        reasons += change_reasons
        deleted += [deletion] if deletion else []
    max_deletions = rules.layer.most or 0
    if len(deleted) > max_deletions:
        reasons.append(f"the plan deletes {len(deleted)} resources, and the inventory allows {max_deletions}")
    if reasons:
        raise Refused(rules.layer.name, reasons)
    return tuple(sorted(deleted))


def _find_format_problems(plan: Mapping[str, Any]) -> Iterator[str]:
    if plan.get("format_version") not in FORMATS:
        yield f"the plan's format is {plan.get('format_version')!r}; supported formats are {', '.join(FORMATS)}"
    if plan.get("errored") is not False:
        yield "planning ended with errors"
    if plan.get("complete", True) is not True:
        yield "it is not complete"
    for key in ("deferred_changes", "action_invocations"):
        if plan.get(key):
            yield f"it has {key}"


def _validate_change(change: object, rules: DeletionRules) -> tuple[list[str], Deletion | None]:
    """Return why one change is refused, and what it deletes if it is a deletion."""
    try:
        resource = cast("Mapping[str, Any]", change)
        address, kind, mode = str(resource["address"]), str(resource["type"]), resource["mode"]
        actions, before = resource["change"]["actions"], resource["change"]["before"]
    except KeyError, TypeError:
        return ["a change has no address, type, mode, actions or earlier value"], None
    if actions in NO_CHANGE_ACTIONS:
        return [], None
    if actions != _DELETE_ACTIONS or mode != "managed":
        return [f"{address}: {mode} {actions}, and only deletions are allowed"], None
    reasons: list[str] = []
    if not matches_any_glob(address, rules.layer.deletes):
        reasons.append(f"{address} is not among the layer's `deletes`")
    if matches_any_glob(address, rules.protected):
        reasons.append(f"{address} is protected")
    if not isinstance(before, dict):
        return [*reasons, f"{address} has no earlier value (`before`) in the plan"], None
    values = cast("Mapping[str, object]", before)
    managed_object = ManagedObject(kind, str(values.get("id")))
    if managed_object in rules.kept:
        reasons.append(f"{address} is an object that a persistent layer holds")
    if rules.machines and matches_any_glob(address, (rules.machines.resources,)):
        machine_id = str(values.get(rules.machines.attribute))
        if machine_id not in rules.machines.ids:
            reasons.append(f"{address} is the machine {machine_id}, which the inventory does not name")
    return reasons, Deletion(address, hashlib.sha256(managed_object.id.encode()).hexdigest()[:16])


def matches_any_glob(address: str, globs: Iterable[str]) -> bool:
    """Whether an address matches one of the globs. Only `*` is special, as addresses contain brackets."""
    return any(_compile_glob(glob).fullmatch(address) for glob in globs)


@cache
def _compile_glob(glob: str) -> re.Pattern[str]:
    return re.compile(".*".join(map(re.escape, glob.split("*"))), re.DOTALL)


def missing_machines(plans: Iterable[Mapping[str, Any]], machines: Machines) -> list[str]:
    """The ids of the inventory's machines that no plan deletes: they would survive a destroy."""
    deleted: Collection[str] = {
        str(change["change"]["before"].get(machines.attribute))
        for plan in plans
        for change in plan.get("resource_changes", [])
        if change["change"]["actions"] == _DELETE_ACTIONS
        and matches_any_glob(change["address"], (machines.resources,))
    }
    return [machine_id for machine_id in machines.ids if machine_id not in deleted]


def list_unchecked_commands(plan: Mapping[str, Any]) -> Iterator[str]:
    """Yield the parts of a plan that cannot be validated: provisioners and external data sources."""
    module = plan.get("configuration", {}).get("root_module", {})
    yield from sorted(_find_commands(module, ""))


def _find_commands(module: Mapping[str, Any], prefix: str) -> Iterator[str]:
    for resource in module.get("resources", []):
        if resource.get("provisioners"):
            kinds = ", ".join(sorted({provisioner["type"] for provisioner in resource["provisioners"]}))
            yield f"{prefix}{resource['address']} runs commands ({kinds})"
        elif resource.get("mode") == "data" and resource.get("type") == "external":
            yield f"{prefix}{resource['address']} runs a program whenever the layer is planned"
    for name, call in module.get("module_calls", {}).items():
        yield from _find_commands(call.get("module", {}), f"{prefix}module.{name}.")
