"""The only entry point to a rebuild. It requires the cluster's name and the hash of the reviewed plan."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Generator

from clusterspec.inventory import Inventory
from clusterspec.inventory.problem import Problem, Refusal
from clusterspec.provisioning.consent import OPTION, PLAN_OPTION, Consent
from clusterspec.provisioning.credentials import refuse_outside_its_lab
from clusterspec.provisioning.events import Everyone, Listener, PhaseLog
from clusterspec.provisioning.guard import isolation
from clusterspec.provisioning.rebuild import agreement, by_commands, journal, live, onward, site, teardown
from clusterspec.provisioning.rebuild.agreement import Agreement, Obstacles
from clusterspec.provisioning.rebuild.cluster_guard import REPEATS
from clusterspec.provisioning.rebuild.journal import Journal
from clusterspec.provisioning.rebuild.run import Run
from clusterspec.provisioning.rebuild.site import Site

Agrees = Callable[[Agreement], bool]


def _never(_agreement: Agreement) -> bool:
    return False


@contextlib.contextmanager
def rebuild(
    inventory: Inventory,
    consent: Consent,
    listener: Listener,
    agrees: Agrees = _never,
    obstacles: Obstacles | None = None,
) -> Generator[Run]:
    """Yield a rebuild that may begin, or continue. agrees: asks the user, on a terminal.

    Raises:
        Problem: the rebuild is not allowed. Without `consent.plan`, the plans are made and listed, and nothing else is done.

    """
    here = _named(inventory, consent)
    with _alone(here):
        _refuse_another_way(here)
        if here.by_commands:
            run = by_commands.begin(here, consent, agrees, obstacles)
        elif consent.resume:
            run = _resumed(here, consent, agrees)
        else:
            run = _new(here, consent, agrees, obstacles)
        if not run.journal.applied:
            here.guard().record_contexts(run.journal)
        elif not run.journal.working:
            here.guard(run.journal).check(built_by_hand=consent.procedure == "skip")
        run.listener, run.file = Everyone((PhaseLog(run.journal.phases), listener)), consent.inventory
        yield run


@contextlib.contextmanager
def again(inventory: Inventory, consent: Consent, listener: Listener) -> Generator[Run]:
    """Yield a run by which the procedure can be repeated on the cluster that it has built. Raises Problem."""
    here = _named(inventory, consent)
    with _alone(here):
        _, agreed = agreement.find(here, consent.plan or "")
        record = Journal.new(here.name)
        record.write(REPEATS, identity=agreement.successor(inventory))
        yield Run(here, record, agreed, listener, file=consent.inventory)


@contextlib.contextmanager
def _alone(here: Site) -> Generator[None]:
    """Lock the checkout and the cluster, which two checkouts may share; then clean up after a killed run."""
    with contextlib.ExitStack() as locks:
        locks.enter_context(journal.alone(here.checkout.root))
        locks.enter_context(journal.alone(journal.private_home(here.name)))
        if not any(record.working for record in Journal.all(here.name)):
            isolation.recover(journal.home(here.name))
        yield


def _refuse_another_way(here: Site) -> None:
    cut = journal.absent(here.name)
    if cut and bool(cut.last(teardown.BEGUN)) != here.by_commands:
        key = "layers" if here.by_commands else "destroy"
        raise Refusal(
            f"a rebuild of {here.name} by `{key}` is not complete", "restore its [rebuild], and resume it"
        )


def _named(inventory: Inventory, consent: Consent) -> Site:
    """Return the rebuild's Site if the user confirmed the cluster's name."""
    name = inventory.cluster.name
    if consent.name != name:
        given = f"names {consent.name}" if consent.name else "is missing"
        raise Refusal(f"this would destroy {name}, and {OPTION} {given}", f"to allow it, add {OPTION}={name}")
    refuse_outside_its_lab(inventory)
    return Site.of(inventory)


def _new(here: Site, consent: Consent, agrees: Agrees, obstacles: Obstacles | None) -> Run:
    if cut := journal.absent(here.name):
        began = f"the rebuild that began at {cut.entries[0]['at'][:16]} is not complete"
        raise onward.explained(Problem(began, ""), here, cut, consent.inventory)
    identity = site.refuse(here, consent.name)
    server = live.server(here.inventory, identity)
    digest = consent.plan
    if digest is None:
        proposed = agreement.propose(here, identity, obstacles)
        if not agrees(proposed):
            raise agreement.ask(here, proposed)
        digest = proposed.digest
    record, agreed = agreement.find(here, digest)
    agreement.still_true(here, agreed)
    record.write("consent", plan=digest, server=server)
    return Run(here, record, agreed)


def _resumed(here: Site, consent: Consent, agrees: Agrees) -> Run:
    cut = journal.unfinished(here.name)
    if cut is None:
        raise Problem(f"no rebuild of {here.name} was cut", "leave out --resume")
    # An owner who skips the procedure has built the new cluster by hand.
    if not cut.begun("procedure") and not (consent.procedure == "skip" and cut.done("residue")):
        live.same_or_gone(here.inventory)
    digest = consent.plan
    if digest is None and not cut.working and not cut.begun("residue"):
        here.resting()
        proposed = agreement.renew(here, cut)
        if not agrees(proposed):
            raise Refusal(
                f"resources left to destroy in {here.name}:\n{proposed}",
                f"to agree, run:\n    {onward.command(here, consent.inventory, proposed.digest, '--resume')}",
            )
        digest = proposed.digest
    if digest != agreement.of(cut).digest:
        wrong = Problem(f"{PLAN_OPTION} does not name the plan of the rebuild that was cut", "")
        raise onward.explained(wrong, here, cut, consent.inventory)
    record, agreed = agreement.find(here, digest or "")
    if (consented := record.last("consent") or {}).get("plan") != digest:
        record.write("consent", plan=digest, server=consented.get("server", ""))
    return Run(here, record, agreed, asked=consent.procedure)
