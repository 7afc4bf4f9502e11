"""Adds the state of the cluster, and the command to continue with, to the error of a failed rebuild.

Both are derived from the phases that the journal records: the destroy, "residue" (the check for leftovers),
"procedure" (the user's bootstrap command) and "converge" (the wait for the new nodes). Once `journal.applied` is
true, resources may have been destroyed, and the rebuild can only be resumed.
"""

import shlex
from collections.abc import Sequence
from pathlib import Path

from clusterspec.bootstrap.rebuild import agreement, live, procedure, streams
from clusterspec.bootstrap.rebuild.gate import Refused
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.bootstrap.rebuild.streams import Stream
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.consent import OPTION, PLAN_OPTION
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import Journal
from clusterspec.target.watched_commands import CommandExit


class Outdated(UserError):
    """The confirmed plan no longer applies, so a new plan is needed."""


def format_rebuild_command(site: RebuildContext, file: Path | None, plan: str | None, *options: str) -> str:
    """Return the command line of a rebuild for the inventory `file` and the plan hash `plan`, if known."""
    target_options = (f"--inventory={file.absolute() if file else 'FILE'}", f"{OPTION}={site.name}")
    plan_options = [f"{PLAN_OPTION}={plan}"] if plan else []
    if site.by_pytest:
        return shlex.join(("pytest", "-m", "bootstrap", "--target=terraform", *target_options, *plan_options))
    return shlex.join(("clusterspec", "rebuild", *target_options, *plan_options, *options))


def add_recovery_advice(
    problem: UserError | CannotObserve, site: RebuildContext, journal: Journal, file: Path | None
) -> UserError:
    """Add the cluster's state and the command to continue with to a problem."""
    if isinstance(problem, UserError):
        message, advice = problem.says, problem.change
    else:
        message, advice = str(problem), "fix this error"
    try:
        state = f"{_describe_progress(site, journal)}; {live.describe_cluster_state(site.inventory)}"
        next_step = _suggest_next_step(problem, site, journal, file)
    except UserError as unreadable:
        state = f"not known, since {unreadable.says}"
        command = format_rebuild_command(
            site, file, _get_confirmed_plan(journal), *_list_resume_options(journal)
        )
        next_step = f"continue with:\n    {command}"
    return UserError(f"{message}\n  state: {state}", "; then ".join(filter(None, (advice, next_step))))


def _describe_progress(site: RebuildContext, journal: Journal) -> str:
    if site.by_commands:
        return _describe_two_command_stage(journal)
    counts = ", ".join(f"{layer.name} has {layer.state().size}" for layer in reversed(site.ephemeral_layers))
    return f"{_describe_terraform_stage(site, journal)}; resources: {counts}"


def _describe_terraform_stage(site: RebuildContext, journal: Journal) -> str:
    if not journal.applied:
        return "nothing was destroyed"
    if journal.begun("procedure"):
        return "the new cluster is running" if journal.done("converge") else "the old cluster is destroyed"
    return "the cluster is destroyed" if site.is_destroyed else "the cluster is partly destroyed"


def _describe_two_command_stage(journal: Journal) -> str:
    """Describe a rebuild that runs the user's destroy and bootstrap commands instead of Terraform layers."""
    if not journal.applied:
        return "nothing was destroyed"
    if journal.done("converge"):
        return "the new cluster is running"
    if journal.done("residue"):
        return "the old cluster is destroyed"
    return "the cluster may be partly destroyed"


def _suggest_next_step(problem: Exception, site: RebuildContext, journal: Journal, file: Path | None) -> str:
    plan = _get_confirmed_plan(journal)
    if not journal.applied and journal.begun("procedure"):  # a second bootstrap: no rebuild is left to resume
        run_command = shlex.join(("clusterspec", "run", f"--inventory={file or 'FILE'}"))
        return f"test the cluster:\n    {run_command}"
    options = _list_resume_options(journal)
    if plan is None or isinstance(problem, Outdated | Refused):
        command = format_rebuild_command(site, file, None, *options)
        return f"read a new plan (this command destroys nothing):\n    {command}"
    attempt = None if journal.done("procedure") else procedure.find_last_attempt(site, journal)
    if attempt and attempt.built:
        action = "continue without running the procedure again"
    elif attempt and not journal.working:
        action = "run the procedure again on the partly built cluster"
        options.append("--procedure=repeat")
    else:
        action = "continue"
    return f"{action}:\n    {format_rebuild_command(site, file, plan, *options)}"


def _get_confirmed_plan(journal: Journal) -> str | None:
    """Return the hash of the plan that the user confirmed; None if a newer plan has replaced it."""
    plan = (journal.last("consent") or {}).get("plan")
    return plan if plan and plan == agreement.load_agreement(journal).digest else None


def _list_resume_options(journal: Journal) -> list[str]:
    return ["--resume"] if journal.applied else []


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
