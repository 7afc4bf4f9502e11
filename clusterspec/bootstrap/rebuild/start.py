"""The only entry point to a rebuild. It requires the cluster's name and the hash of the reviewed plan."""

import contextlib
from collections.abc import Callable, Generator
from dataclasses import replace
from functools import partial

from clusterspec.bootstrap.rebuild import (
    agreement,
    by_commands,
    live,
    procedure,
    recovery_advice,
    site,
    states,
    teardown,
)
from clusterspec.bootstrap.rebuild.agreement import ObstacleFinder, RebuildPlan
from clusterspec.bootstrap.rebuild.cluster_guard import REPEAT_ENTRY
from clusterspec.bootstrap.rebuild.run import RebuildRun, list_leftovers
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target import rebuild_journal as journal
from clusterspec.target.advice import THROWAWAY_ADVICE
from clusterspec.target.consent import OPTION, PLAN_OPTION, Consent
from clusterspec.target.credentials import refuse_outside_its_lab
from clusterspec.target.events import Listener, ListenerGroup, PhaseLog
from clusterspec.target.guard import isolation
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.rebuild_journal import Journal

ConfirmCallback = Callable[[RebuildPlan], bool]


def _decline(_agreement: RebuildPlan) -> bool:
    return False


@contextlib.contextmanager
def rebuild(
    inventory: ParsedInventory,
    consent: Consent,
    listener: Listener,
    agrees: ConfirmCallback = _decline,
    obstacles: ObstacleFinder | None = None,
) -> Generator[RebuildRun]:
    """Lock the cluster, and yield a confirmed rebuild that is ready to start or resume.

    `agrees` shows a plan on the terminal and returns whether the user accepts it; the default declines. `obstacles`
    finds problems in the checkout's files that would make the rebuild fail.

    Raises:
        UserError: the rebuild is not allowed. Without `consent.plan`, the plans are only created and listed.

    """
    rebuild_site = _require_confirmed_name(inventory, consent)
    with _lock_rebuild(rebuild_site):
        _refuse_method_change(rebuild_site)
        if rebuild_site.by_commands:
            run = by_commands.begin_rebuild(rebuild_site, consent, agrees, obstacles)
        elif consent.resume:
            run = _resume_rebuild(rebuild_site, consent, agrees)
        else:
            run = _start_rebuild(rebuild_site, consent, agrees, obstacles)
        if not run.journal.applied:
            rebuild_site.guard().record_contexts(run.journal)
        elif not run.journal.working:
            rebuild_site.guard(run.journal).check(built_by_hand=consent.procedure == "skip")
        run.listener, run.file = ListenerGroup((PhaseLog(run.journal.phases), listener)), consent.inventory
        yield run


def is_resumable(inventory: ParsedInventory, plan: str | None) -> bool:
    """Return whether a rebuild is interrupted. Once its nodes are Ready, only the hash of its `plan` continues it."""
    interrupted = journal.find_unfinished(inventory.cluster.name)
    return interrupted is not None and (
        not interrupted.done("converge") or plan == agreement.load_agreement(interrupted).digest
    )


def has_old_cluster(inventory: ParsedInventory, plan: str | None) -> bool:
    """Return whether a rebuild would begin with an intact cluster. Only local files are read. Raises UserError."""
    layers = states.resolve(inventory.rebuild) if inventory.rebuild else ()
    return not (is_resumable(inventory, plan) or states.are_destroyed(layers))


def report_lost_procedure(inventory: ParsedInventory, consent: Consent) -> None:
    """Raise UserError, once, if the interrupted rebuild's procedure has ended early and the user has not seen how."""
    rebuild_site = _require_confirmed_name(inventory, consent)
    with _lock_rebuild(rebuild_site):
        interrupted = journal.find_unconverged(rebuild_site.name)
        if interrupted is None or interrupted.working:
            return
        attempt = procedure.find_last_attempt(rebuild_site, interrupted)
        if attempt and not (attempt.reported or attempt.built):
            procedure.record_attempt(interrupted, attempt)
            raise recovery_advice.add_recovery_advice(
                attempt.problem(), rebuild_site, interrupted, consent.inventory
            )


@contextlib.contextmanager
def repeat_procedure(
    inventory: ParsedInventory, consent: Consent, listener: Listener
) -> Generator[RebuildRun]:
    """Yield a run that repeats the procedure on the rebuilt cluster, without destroying it. Raises UserError."""
    rebuild_site = _require_confirmed_name(inventory, consent)
    with _lock_rebuild(rebuild_site):
        _, agreed = agreement.find(rebuild_site, consent.plan or "")
        rebuild_journal = Journal.new(rebuild_site.name)
        rebuild_journal.write(REPEAT_ENTRY, identity=agreement.resolve_current_identity(inventory))
        yield RebuildRun(rebuild_site, rebuild_journal, agreed, listener, file=consent.inventory)


@contextlib.contextmanager
def _lock_rebuild(rebuild_site: RebuildContext) -> Generator[None]:
    """Lock the checkout and the cluster, which two checkouts may share; then clean up after a killed run."""
    with contextlib.ExitStack() as locks:
        locks.enter_context(journal.lock_directory(rebuild_site.checkout.root))
        locks.enter_context(journal.lock_directory(journal.create_journals_dir(rebuild_site.name)))
        if not any(rebuild_journal.working for rebuild_journal in Journal.all(rebuild_site.name)):
            isolation.recover(journal.journals_dir(rebuild_site.name))
        yield


def _refuse_method_change(rebuild_site: RebuildContext) -> None:
    """Raise Refusal if the inventory switched between `layers` and `destroy` during an unfinished rebuild."""
    interrupted = journal.find_unconverged(rebuild_site.name)
    if interrupted and bool(interrupted.last(teardown.DESTROY_STARTED_ENTRY)) != rebuild_site.by_commands:
        key = "layers" if rebuild_site.by_commands else "destroy"
        raise Refusal(
            f"a rebuild of {rebuild_site.name} that was started with `{key}` is not complete",
            "revert [rebuild] in the inventory to the settings that this rebuild started with, and use --resume",
        )


def _require_confirmed_name(inventory: ParsedInventory, consent: Consent) -> RebuildContext:
    """Return the rebuild's context. Raises Refusal unless the user confirmed the cluster's name."""
    name = inventory.cluster.name
    if consent.name != name:
        detail = f"names {consent.name}" if consent.name else "is missing"
        raise Refusal(
            f"this would destroy {name}, and {OPTION} {detail}",
            f"{THROWAWAY_ADVICE}\n  or: to allow it, add {OPTION}={name}",
        )
    refuse_outside_its_lab(inventory)
    return replace(RebuildContext.of(inventory, consent.secrets), by_pytest=consent.by_pytest)


def _start_rebuild(
    rebuild_site: RebuildContext, consent: Consent, confirm: ConfirmCallback, obstacles: ObstacleFinder | None
) -> RebuildRun:
    if interrupted := journal.find_unconverged(rebuild_site.name):
        message = f"the rebuild that began at {interrupted.entries[0]['at'][:16]} is not complete"
        raise recovery_advice.add_recovery_advice(
            UserError(message, ""), rebuild_site, interrupted, consent.inventory
        )
    if rebuild_site.is_destroyed:
        server, propose = _require_no_cluster(rebuild_site), partial(agreement.propose_build, rebuild_site)
        site.run_build_preflight(rebuild_site)
    else:
        identity = site.run_preflight(rebuild_site, consent.name)
        server = live.get_server_url(rebuild_site.inventory, identity)
        propose = partial(agreement.propose_plan, rebuild_site, identity)
    digest = consent.plan
    if digest is None:
        proposed = propose(obstacles)
        if not confirm(proposed):
            raise agreement.request_confirmation(rebuild_site, proposed)
        digest = proposed.digest
    rebuild_journal, agreed = agreement.find(rebuild_site, digest)
    agreement.require_unchanged(rebuild_site, agreed)
    if rebuild_journal.applied:
        raise Refusal(
            "this plan has already been carried out", f"leave out {PLAN_OPTION} to create a new plan"
        )
    rebuild_journal.write("consent", plan=digest, server=server)
    return RebuildRun(rebuild_site, rebuild_journal, agreed)


def _require_no_cluster(rebuild_site: RebuildContext) -> str:
    """Return the URL of the destroyed cluster's API server, or "". Raises Refusal if a part of the cluster exists.

    A lost state is as empty as that of a destroyed layer, and the procedure would then build over running machines.
    """
    server = journal.read_last_server_url(rebuild_site.name)
    with contextlib.suppress(CannotObserve):
        server = live.connect_api(rebuild_site.inventory).server
    if server and teardown.is_api_listening(rebuild_site, server):
        leftovers = (f"an API server responds at {server}",)
    else:
        try:
            leftovers = list_leftovers(rebuild_site)
        except CannotObserve as error:
            raise UserError(
                str(error), "make the nodes' network reachable, or set rebuild.residue.machines"
            ) from error
    if leftovers:
        raise Refusal(
            f"the ephemeral layers of {rebuild_site.name} are empty, but it is not destroyed: {'; '.join(leftovers)}",
            "if the states were lost, restore them; otherwise correct the kubeconfig, or remove what is left",
        )
    return server


def _resume_rebuild(rebuild_site: RebuildContext, consent: Consent, confirm: ConfirmCallback) -> RebuildRun:
    interrupted = journal.find_unfinished(rebuild_site.name)
    if interrupted is None:
        raise UserError(f"no rebuild of {rebuild_site.name} was interrupted", "leave out --resume")
    # Until a replacement can exist, any cluster that responds must be the old one.
    is_built_by_hand = consent.procedure == "skip" and interrupted.done("residue")
    if not (interrupted.begun("procedure") or is_built_by_hand):
        live.require_same_or_unreachable(rebuild_site.inventory)
    digest = consent.plan
    # Without a plan hash, plan the remaining deletions, unless Terraform still runs or the destroy is already over.
    if digest is None and not interrupted.working and not interrupted.begun("residue"):
        rebuild_site.require_idle()
        proposed = agreement.renew_plan(rebuild_site, interrupted)
        if not confirm(proposed):
            command = recovery_advice.format_rebuild_command(
                rebuild_site, consent.inventory, proposed.digest, "--resume"
            )
            raise Refusal(
                f"resources left to destroy in {rebuild_site.name}:\n{proposed}",
                f"to agree, run:\n    {command}",
            )
        digest = proposed.digest
    if digest != agreement.load_agreement(interrupted).digest:
        reason = f"{PLAN_OPTION} does not name the plan of the interrupted rebuild"
        mismatch = UserError(
            reason if digest else f"continuing the interrupted rebuild needs its {PLAN_OPTION}", ""
        )
        raise recovery_advice.add_recovery_advice(mismatch, rebuild_site, interrupted, consent.inventory)
    rebuild_journal, agreed = agreement.find(rebuild_site, digest or "")
    if (consent_entry := rebuild_journal.last("consent") or {}).get("plan") != digest:
        rebuild_journal.write("consent", plan=digest, server=consent_entry.get("server", ""))
    return RebuildRun(rebuild_site, rebuild_journal, agreed, asked=consent.procedure)
