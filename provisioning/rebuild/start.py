"""The only way to a rebuild: by the cluster's typed name, and by the hash of the plans that were read."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Generator

from clusterspec.inventory import Inventory
from clusterspec.inventory.problem import Problem, Refusal
from clusterspec.provisioning.consent import OPTION, PLAN_OPTION, Consent
from clusterspec.provisioning.events import Everyone, Listener, PhaseLog
from clusterspec.provisioning.rebuild import agreement, journal, live, site
from clusterspec.provisioning.rebuild.agreement import Agreement
from clusterspec.provisioning.rebuild.journal import Journal
from clusterspec.provisioning.rebuild.run import Run
from clusterspec.provisioning.rebuild.site import Site


def _never(_agreement: Agreement) -> bool:
    return False


@contextlib.contextmanager
def rebuild(
    inventory: Inventory, consent: Consent, listener: Listener, agrees: Callable[[Agreement], bool] = _never
) -> Generator[Run]:
    """Yield a rebuild that may begin, or continue. agrees: asks the user, on a terminal.

    Raises:
        Problem: it may not. Without `consent.plan`, the plans are made and listed, and nothing else is done.

    """
    here = _named(inventory, consent)
    with journal.alone(here.checkout.root):
        run = _resumed(here, consent) if consent.resume else _new(here, consent, agrees)
        run.listener = Everyone((PhaseLog(run.journal.phases), listener))
        yield run


@contextlib.contextmanager
def again(inventory: Inventory, consent: Consent, listener: Listener) -> Generator[Run]:
    """Yield a run by which the procedure can be repeated on the cluster that it has built. Raises Problem."""
    here = _named(inventory, consent)
    with journal.alone(here.checkout.root):
        _, agreed = agreement.find(here, consent.plan or "")
        yield Run(here, Journal.new(here.name), agreed, listener)


def _named(inventory: Inventory, consent: Consent) -> Site:
    """Return what the inventory describes, if the user typed its name."""
    name = inventory.cluster.name
    if consent.name != name:
        given = f"names {consent.name}" if consent.name else "is missing"
        raise Refusal(f"this would destroy {name}, and {OPTION} {given}", f"to allow it, add {OPTION}={name}")
    return Site.of(inventory)


def _new(here: Site, consent: Consent, agrees: Callable[[Agreement], bool]) -> Run:
    if cut := journal.unfinished(here.name):
        raise Problem(
            f"the rebuild that began at {cut.entries[0]['at'][:16]} is not complete",
            f"repeat its command with --resume; if you completed it by hand, remove {cut.folder}",
        )
    identity = site.refuse(here, consent.name)
    server = live.server(here.inventory, identity)
    digest = consent.plan
    if digest is None:
        proposed = agreement.propose(here, identity)
        if not agrees(proposed):
            raise agreement.ask(here, proposed)
        digest = proposed.digest
    record, agreed = agreement.find(here, digest)
    if here.checkout.published() != agreed.content["commit"]:
        raise Refusal("the repository has changed since the plan was made", f"leave out {PLAN_OPTION}")
    record.write("consent", plan=digest, server=server)
    return Run(here, record, agreed)


def _resumed(here: Site, consent: Consent) -> Run:
    cut = journal.unfinished(here.name)
    if cut is None:
        raise Problem(f"no rebuild of {here.name} was cut", "leave out --resume")
    record, agreed = agreement.find(here, consent.plan or "")
    if record.folder != cut.folder:
        raise Problem(
            f"{PLAN_OPTION} does not name the plan of the rebuild that was cut", "repeat its command"
        )
    if not record.begun("procedure"):
        live.same_or_gone(here.inventory)
    return Run(here, record, agreed)
