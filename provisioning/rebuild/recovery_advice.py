"""Explains a failed rebuild: the state of the cluster and the command to continue with.

The advice depends on how far the journal shows the rebuild to have come; `rebuild.run` describes the phases. Once
`journal.applied` is true, resources may have been destroyed, and the rebuild can only be resumed.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from pathlib import Path

from clusterspec.inventory.problem import UserError
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning.consent import OPTION, PLAN_OPTION
from clusterspec.provisioning.rebuild import agreement, live, procedure, streams
from clusterspec.provisioning.rebuild.gate import Refused
from clusterspec.provisioning.rebuild.journal import Journal
from clusterspec.provisioning.rebuild.site import RebuildContext
from clusterspec.provisioning.rebuild.streams import Stream
from clusterspec.provisioning.rebuild.watch import CommandExit


class Outdated(UserError):
    """The confirmed plan no longer applies, so a new plan is needed."""


def format_rebuild_command(site: RebuildContext, file: Path | None, plan: str | None, *options: str) -> str:
    """Return a `clusterspec rebuild` command line for the inventory `file` and the plan hash `plan`, if known."""
    target_options = (f"--inventory={file.absolute() if file else 'FILE'}", f"{OPTION}={site.name}")
    return shlex.join(
        ("clusterspec", "rebuild", *target_options, *([f"{PLAN_OPTION}={plan}"] if plan else []), *options)
    )


def add_recovery_advice(
    problem: UserError | CannotObserve, site: RebuildContext, journal: Journal, file: Path | None
) -> UserError:
    """Add the cluster's state and the command to continue with to a problem."""
    message, advice = (
        (problem.says, problem.change) if isinstance(problem, UserError) else (str(problem), "fix this error")
    )
    try:
        state, next_step = _describe_state(site, journal), _suggest_next_step(problem, site, journal, file)
    except UserError as unreadable:
        state = f"not known, since {unreadable.says}"
        next_step = (
            "continue with:\n    "
            f"{format_rebuild_command(site, file, _get_confirmed_plan(journal), *['--resume'] * journal.applied)}"
        )
    return UserError(f"{message}\n  state: {state}", "; then ".join(filter(None, (advice, next_step))))


def _get_confirmed_plan(journal: Journal) -> str | None:
    """The plan that was agreed to; None if a newer one has replaced it."""
    plan = (journal.last("consent") or {}).get("plan")
    return plan if plan and plan == agreement.load_agreement(journal).digest else None


def _describe_state(site: RebuildContext, journal: Journal) -> str:
    if site.by_commands:
        return f"{_describe_two_command_progress(journal)}; {live.describe_cluster_state(site.inventory)}"
    resource_counts = ", ".join(
        f"{layer.name} has {layer.state().size}" for layer in reversed(site.ephemeral_layers)
    )
    if not journal.applied:
        stage = "nothing was destroyed"
    elif journal.begun("procedure"):
        stage = "the new cluster is running" if journal.done("converge") else "the old cluster is destroyed"
    else:
        is_destroyed = all(layer.state().empty for layer in site.ephemeral_layers)
        stage = f"the cluster is {'destroyed' if is_destroyed else 'partly destroyed'}"
    return f"{stage}; resources: {resource_counts}; {live.describe_cluster_state(site.inventory)}"


def _describe_two_command_progress(journal: Journal) -> str:
    """Describe a rebuild that runs the user's destroy and bootstrap commands instead of Terraform layers."""
    if not journal.applied:
        return "nothing was destroyed"
    if journal.done("converge"):
        return "the new cluster is running"
    return (
        "the old cluster is destroyed" if journal.done("residue") else "the cluster may be partly destroyed"
    )


def _suggest_next_step(problem: Exception, site: RebuildContext, journal: Journal, file: Path | None) -> str:
    plan = _get_confirmed_plan(journal)
    if not journal.applied and journal.begun("procedure"):  # a second bootstrap: no rebuild is left to resume
        run_command = shlex.join(("clusterspec", "run", f"--inventory={file or 'FILE'}"))
        return f"update cluster.identity, and test the cluster:\n    {run_command}"
    resume = ["--resume"] * journal.applied
    if plan is None or isinstance(problem, Outdated | Refused):
        return (
            "read a new plan (this command destroys nothing):\n    "
            f"{format_rebuild_command(site, file, None, *resume)}"
        )
    attempt = None if journal.done("procedure") else procedure.find_last_attempt(site, journal)
    if attempt and attempt.built:
        action = "continue without running the procedure again"
    elif attempt and not journal.working:
        action, resume = (
            "run the procedure again on the partly built cluster",
            [*resume, "--procedure=repeat"],
        )
    else:
        action = "continue"
    return f"{action}:\n    {format_rebuild_command(site, file, plan, *resume)}"


def record_command_end(
    journal: Journal, ended: CommandExit, what: str, event_streams: Sequence[Stream]
) -> None:
    """Record that a command has exited. If it was interrupted, raise a UserError that refers to it as `what`."""
    if (journal.last("process") or {}).get("group"):
        journal.write("process", group=0)
    if ended.stopped:
        journal.write("stopped", why=ended.stopped)
        unfinished_resources = "".join(
            f"\n  it waited for {address}"
            for stream in event_streams
            for address in streams.list_unfinished_addresses(stream)
        )
        raise UserError(
            f"{what} was interrupted: {ended.stopped}{unfinished_resources}",
            f"read the output in {journal.folder}",
        )
