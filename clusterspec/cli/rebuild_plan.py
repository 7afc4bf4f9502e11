"""``clusterspec rebuild --plan``: check whether a Terraform or OpenTofu plan destroys data."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

from clusterspec.cli.output import Answer, Status
from clusterspec.inventory.rebuild import Rebuild
from clusterspec.provisioning.rebuild import everyday, gate
from clusterspec.provisioning.rebuild.everyday import Loss
from clusterspec.text import clean, counted

_VERDICTS = {Status.OK: "green", Status.RED: "red", Status.UNKNOWN: "unknown"}


def answer(file: Path, allowed: Sequence[str], rebuild: Rebuild | None) -> Answer:
    """Check the plan in a file. ``allowed`` holds globs of resource addresses that may be destroyed."""
    machines = [rebuild.machines.resources] if rebuild and rebuild.machines else []
    judged = everyday.judge(everyday.load(file), rebuild.protected if rebuild else (), machines)
    counting = [loss for loss in judged.losses if loss.what or not loss.judged]
    meant = [loss for loss in counting if gate.matches(loss.address, allowed)]
    refused = [loss for loss in counting if loss.judged and loss not in meant]
    unjudged = [loss for loss in counting if not loss.judged and loss not in meant]
    others = [loss for loss in judged.losses if loss not in counting]
    status = Status.RED if refused else Status.UNKNOWN if unjudged or judged.doubts else Status.OK
    lines = [
        *map(_line, refused),
        *(f"not checked: {_line(loss)}" for loss in unjudged),
        *(f"allowed: {_line(loss)}" for loss in meant),
        *(f"note: {_line(loss)}" for loss in others),
        *(f"unknown: {doubt}" for doubt in judged.doubts),
    ]
    changes = f"The plan changes {counted(judged.changes, 'resource')}"
    if refused:
        option = shlex.quote(f"--allow={refused[0].address}")
        lines.append(f"red: {changes}, and destroys a resource that holds data or an identity.")
        lines.append(f"Do not apply it. If the loss is intended, allow it: {option}")
    elif judged.doubts:
        lines.append(f"unknown: {changes}, and may do more than it shows.")
    elif unjudged:
        option = shlex.quote(f"--allow={unjudged[0].address}")
        lines.append(f"unknown: {changes}, and it is not known whether that destroys data.")
        lines.append(f"Read the plan. If the change is intended, allow it: {option}")
    else:
        further = "further " * bool(meant)
        lines.append(f"green: {changes}, and replaces or deletes no {further}machine, disk, database or key.")
    data = {
        "verdict": _VERDICTS[status],
        "changes": judged.changes,
        "refused": list(map(asdict, refused)),
        "not_judged": list(map(asdict, unjudged)),
        "allowed": list(map(asdict, meant)),
        "others": list(map(asdict, others)),
        "doubts": judged.doubts,
    }
    return Answer(clean("\n".join(lines)), data, status)


def _line(loss: Loss) -> str:
    subject = f"the {loss.what} {loss.address}" if loss.what else loss.address
    return " ".join(f"{subject} {loss.action}{loss.why and f': {loss.why}'}".split())
