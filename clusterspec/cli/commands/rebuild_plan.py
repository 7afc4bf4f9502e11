"""``clusterspec rebuild --plan``: check whether a Terraform or OpenTofu plan destroys data."""

import shlex
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

from clusterspec.bootstrap.rebuild import everyday, gate
from clusterspec.bootstrap.rebuild.everyday import Loss
from clusterspec.cli.output import CommandResult, Status
from clusterspec.core.text import pluralize, sanitize_text
from clusterspec.target.inventory.rebuild import Rebuild


def check_plan(file: Path, allowed: Sequence[str], rebuild: Rebuild | None) -> CommandResult:
    """Check the plan in a file. ``allowed`` holds globs of resource addresses that may be destroyed."""
    machines = [rebuild.machines.resources] if rebuild and rebuild.machines else []
    assessment = everyday.evaluate_plan(everyday.load(file), rebuild.protected if rebuild else (), machines)
    relevant_losses = [loss for loss in assessment.losses if loss.what or not loss.judged]
    allowed_losses = [loss for loss in relevant_losses if gate.matches_any_glob(loss.address, allowed)]
    blocking_losses = [loss for loss in relevant_losses if loss.judged and loss not in allowed_losses]
    unchecked = [loss for loss in relevant_losses if not loss.judged and loss not in allowed_losses]
    harmless_losses = [loss for loss in assessment.losses if loss not in relevant_losses]
    status = (
        Status.RED if blocking_losses else Status.UNKNOWN if unchecked or assessment.doubts else Status.OK
    )
    lines = [
        *map(_format_loss, blocking_losses),
        *(f"not checked: {_format_loss(loss)}" for loss in unchecked),
        *(f"allowed: {_format_loss(loss)}" for loss in allowed_losses),
        *(f"note: {_format_loss(loss)}" for loss in harmless_losses),
        *(f"unknown: {doubt}" for doubt in assessment.doubts),
    ]
    changes = f"The plan changes {pluralize(assessment.changes, 'resource')}"
    if blocking_losses:
        option = shlex.quote(f"--allow={blocking_losses[0].address}")
        lines.append(f"red: {changes}, and destroys a resource that holds data or an identity.")
        lines.append(f"Do not apply it. If the loss is intended, allow it: {option}")
    elif assessment.doubts:
        lines.append(f"unknown: {changes}, but applying it may make changes that it does not list.")
    elif unchecked:
        option = shlex.quote(f"--allow={unchecked[0].address}")
        lines.append(f"unknown: {changes}, and it is not known whether that destroys data.")
        lines.append(f"Read the plan. If the change is intended, allow it: {option}")
    else:
        further = "further " * bool(allowed_losses)
        lines.append(f"green: {changes}, and replaces or deletes no {further}machine, disk, database or key.")
    data = {
        "verdict": status.colour,
        "changes": assessment.changes,
        "refused": list(map(asdict, blocking_losses)),
        "not_judged": list(map(asdict, unchecked)),
        "allowed": list(map(asdict, allowed_losses)),
        "others": list(map(asdict, harmless_losses)),
        "doubts": assessment.doubts,
    }
    return CommandResult(sanitize_text("\n".join(lines)), data, status)


def _format_loss(loss: Loss) -> str:
    subject = f"the {loss.what} {loss.address}" if loss.what else loss.address
    return " ".join(f"{subject} {loss.action}{loss.why and f': {loss.why}'}".split())
