"""Starts or resumes a two-command rebuild, which runs the user's destroy command and bootstrap command.

A new rebuild saves a plan of the commands and of the data to be lost (see `terms`). The user confirms the plan's hash,
and the plan is compared with the live cluster once more. This module only prepares the journal: `RebuildRun` then runs
the phases that the journal does not show as done.
"""

from collections.abc import Callable
from enum import Enum, auto

from clusterspec.bootstrap.rebuild import agreement, arrival, live, recovery_advice, site, teardown, terms
from clusterspec.bootstrap.rebuild.agreement import ObstacleFinder, RebuildPlan
from clusterspec.bootstrap.rebuild.run import RebuildRun
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.target import rebuild_journal as journal
from clusterspec.target.consent import PLAN_OPTION, Consent
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.rebuild_journal import UNDONE_ENTRY, Journal


class _Reachable(Enum):
    """The cluster that the kubeconfig reaches when a rebuild is resumed."""

    OLD = auto()
    MANUAL_REPLACEMENT = auto()
    """A new cluster at the old API server URL, which the user built by hand and declares with `--procedure=skip`."""
    NEITHER = auto()
    """No cluster responds, or the bootstrap command has already started."""


def begin_rebuild(
    rebuild_site: RebuildContext,
    consent: Consent,
    agrees: Callable[[RebuildPlan], bool],
    obstacles: ObstacleFinder | None,
) -> RebuildRun:
    """Return a confirmed rebuild that is ready to start or resume. Raises UserError if it is not allowed.

    `agrees` shows a plan to the user and returns whether the user accepts it. `obstacles` finds problems in the
    checkout's files that would make the rebuild fail.
    """
    if consent.resume and not _was_interrupted_before_destroy(rebuild_site, consent):
        return _resume_rebuild(rebuild_site, consent, agrees)
    if interrupted := journal.find_unconverged(rebuild_site.name):
        message = f"the rebuild that began at {interrupted.entries[0]['at'][:16]} is not complete"
        raise recovery_advice.add_recovery_advice(
            UserError(message, ""), rebuild_site, interrupted, consent.inventory
        )
    digest = consent.plan
    if digest is None:
        current_terms = {
            **_check_preconditions(rebuild_site),
            "obstacles": list(obstacles(rebuild_site.checkout.root)) if obstacles else [],
        }
        proposed = agreement.save_agreement(Journal.new(rebuild_site.name), current_terms)
        if not agrees(proposed):
            raise agreement.request_confirmation(rebuild_site, proposed)
        digest = proposed.digest
    rebuild_journal, agreed = agreement.find(rebuild_site, digest)
    if rebuild_journal.applied:
        raise Refusal(
            f"this plan has already destroyed {rebuild_site.name}",
            f"leave out {PLAN_OPTION} to create a new plan",
        )
    terms.require_unchanged(agreed, _check_preconditions(rebuild_site, agreed.content["salt"]))
    rebuild_journal.write(
        "consent", plan=digest, server=live.get_server_url(rebuild_site.inventory, agreed.content["identity"])
    )
    return RebuildRun(rebuild_site, rebuild_journal, agreed)


def _check_preconditions(rebuild_site: RebuildContext, salt: str = "") -> terms.RebuildTerms:
    """Run the preflight checks and return the current terms. The caller has already checked the confirmed name."""
    return terms.collect_terms(rebuild_site, site.run_preflight(rebuild_site, rebuild_site.name), salt)


def _was_interrupted_before_destroy(rebuild_site: RebuildContext, consent: Consent) -> bool:
    """Whether the user confirmed this plan, but the destroy never started."""
    return consent.plan is not None and any(
        not rebuild_journal.applied and (rebuild_journal.last("consent") or {}).get("plan") == consent.plan
        for rebuild_journal in Journal.all(rebuild_site.name)
    )


def _resume_rebuild(
    rebuild_site: RebuildContext, consent: Consent, confirm: Callable[[RebuildPlan], bool]
) -> RebuildRun:
    """Resume with the confirmed plan or a new one, and adjust the destroy phase and its leftover check ("residue").

    * The user has replaced the cluster by hand: both phases are skipped.
    * The plan allows a destroy and has not been used yet: both run again, provided that the old cluster responds.
    * Otherwise the destroy command is not repeated. The leftover check runs again if the old cluster responds.
    """
    interrupted = journal.find_unfinished(rebuild_site.name)
    if interrupted is None or not interrupted.last(teardown.DESTROY_STARTED_ENTRY):
        raise UserError(f"no rebuild of {rebuild_site.name} was interrupted", "leave out --resume")

    def add_advice(problem: UserError) -> UserError:
        return recovery_advice.add_recovery_advice(problem, rebuild_site, interrupted, consent.inventory)

    if group := interrupted.working:
        message = f"the process group {group} of this rebuild is still running"
        raise add_advice(UserError(message, "wait until the process group has exited"))
    reachable = _identify_cluster(rebuild_site, interrupted, consent)
    digest = consent.plan or _renew_agreement(
        rebuild_site, interrupted, consent, confirm, destroys=reachable is _Reachable.OLD
    )
    if digest != agreement.load_agreement(interrupted).digest:
        raise add_advice(UserError(f"{PLAN_OPTION} does not name the plan of the interrupted rebuild", ""))
    rebuild_journal, agreed = agreement.find(rebuild_site, digest)
    if reachable is _Reachable.MANUAL_REPLACEMENT:
        _mark_done(rebuild_journal, teardown.PHASE, "residue")
    elif teardown.may_run(rebuild_journal, agreed):
        if reachable is not _Reachable.OLD:
            message = "the old cluster does not respond, so no command was run"
            raise add_advice(recovery_advice.Outdated(message, ""))
        terms.require_unchanged(agreed, _check_preconditions(rebuild_site, agreed.content["salt"]))
        _mark_for_repetition(rebuild_journal, teardown.PHASE, "residue")
    elif reachable is _Reachable.OLD:
        _mark_for_repetition(rebuild_journal, "residue")
    if (consent_entry := rebuild_journal.last("consent") or {}).get("plan") != digest:
        rebuild_journal.write("consent", plan=digest, server=consent_entry.get("server", ""))
    return RebuildRun(rebuild_site, rebuild_journal, agreed, asked=consent.procedure)


def _mark_done(rebuild_journal: Journal, *phases: str) -> None:
    for phase in phases:
        if not rebuild_journal.done(phase):
            rebuild_journal.write("done", phase=phase, seconds=0.0)


def _mark_for_repetition(rebuild_journal: Journal, *phases: str) -> None:
    for phase in phases:
        if rebuild_journal.done(phase):
            rebuild_journal.write(UNDONE_ENTRY, phase=phase)


def _identify_cluster(rebuild_site: RebuildContext, interrupted: Journal, consent: Consent) -> _Reachable:
    """Determine which cluster the kubeconfig reaches. Raises Refusal for an unrelated cluster."""
    inventory = rebuild_site.inventory
    old_identity = agreement.load_agreement(interrupted).content["identity"]
    built_entry = interrupted.last("built")
    newest_identity = built_entry["identity"] if built_entry else old_identity
    if inventory.cluster.identity not in {old_identity, newest_identity}:
        raise Refusal(
            f"the interrupted rebuild belongs to the cluster {old_identity}",
            "set cluster.identity back to that ID until the rebuild is complete",
        )
    identity = live.query_cluster_identity(inventory)
    if identity in {None, old_identity}:
        return _Reachable.OLD if identity and not interrupted.begun("procedure") else _Reachable.NEITHER
    arrival.refuse_an_older_cluster(rebuild_site, interrupted)
    if interrupted.begun("procedure"):
        return _Reachable.NEITHER
    is_manual = consent.procedure == "skip"
    if is_manual and live.connect_api(inventory).server == journal.read_last_server_url(rebuild_site.name):
        return _Reachable.MANUAL_REPLACEMENT
    raise Refusal(
        f"the kubeconfig points to the cluster {identity}, but the interrupted rebuild belongs to {old_identity}",
        "correct the kubeconfig; if you built this cluster as the replacement, add --procedure=skip",
    )


def _renew_agreement(
    rebuild_site: RebuildContext,
    interrupted: Journal,
    consent: Consent,
    confirm: Callable[[RebuildPlan], bool],
    *,
    destroys: bool,
) -> str:
    """Return the hash of a new, confirmed plan for the remaining steps, which include the destroy if `destroys`."""
    if destroys:
        # Keep the original expectations, because a partly destroyed cluster has fewer nodes and resources.
        original = agreement.load_agreement(interrupted).content
        current_terms = _check_preconditions(rebuild_site)
        content = {**current_terms, "nodes": original["nodes"], "delivered": original["delivered"]}
    else:
        content = terms.without_destroy(rebuild_site, interrupted)
    proposed = agreement.save_agreement(interrupted, content)
    if not confirm(proposed):
        command = recovery_advice.format_rebuild_command(
            rebuild_site, consent.inventory, proposed.digest, "--resume"
        )
        raise Refusal(
            f"remaining steps in the rebuild of {rebuild_site.name}:\n{proposed}",
            f"to agree, run:\n    {command}",
        )
    return proposed.digest
