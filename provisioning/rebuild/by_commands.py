"""Starts or resumes a two-command rebuild."""

from __future__ import annotations

from collections.abc import Callable
from typing import Literal

from clusterspec.inventory.problem import Problem, Refusal
from clusterspec.provisioning.consent import PLAN_OPTION, Consent
from clusterspec.provisioning.rebuild import agreement, arrival, journal, live, onward, site, teardown, terms
from clusterspec.provisioning.rebuild.agreement import Agreement, Obstacles
from clusterspec.provisioning.rebuild.journal import UNDONE, Journal
from clusterspec.provisioning.rebuild.run import Run
from clusterspec.provisioning.rebuild.site import Site


def begin(
    here: Site, consent: Consent, agrees: Callable[[Agreement], bool], obstacles: Obstacles | None
) -> Run:
    """Return a rebuild that may begin, or continue. Raises as `start.rebuild`."""
    if consent.resume and not _was_only_agreed(here, consent):
        return _resumed(here, consent, agrees)
    if cut := journal.absent(here.name):
        began = f"the rebuild that began at {cut.entries[0]['at'][:16]} is not complete"
        raise onward.explained(Problem(began, ""), here, cut, consent.inventory)
    digest = consent.plan
    if digest is None:
        found = {**_checked(here), "obstacles": list(obstacles(here.checkout.root)) if obstacles else []}
        proposed = agreement.saved(Journal.new(here.name), found)
        if not agrees(proposed):
            raise agreement.ask(here, proposed)
        digest = proposed.digest
    record, agreed = agreement.find(here, digest)
    if record.applied:
        raise Refusal(
            f"this plan has already destroyed {here.name}", f"leave out {PLAN_OPTION} for a new one"
        )
    terms.still_true(agreed, _checked(here, agreed.content["salt"]))
    record.write("consent", plan=digest, server=live.server(here.inventory, agreed.content["identity"]))
    return Run(here, record, agreed)


def _checked(here: Site, salt: str = "") -> terms.Terms:
    """Run the preflight checks and return the current terms. The caller has already checked the confirmed name."""
    return terms.now(here, site.refuse(here, here.name), salt)


def _was_only_agreed(here: Site, consent: Consent) -> bool:
    """Whether the rebuild was interrupted after confirmation but before the destroy."""
    return consent.plan is not None and any(
        not each.applied and (each.last("consent") or {}).get("plan") == consent.plan
        for each in Journal.all(here.name)
    )


def _resumed(here: Site, consent: Consent, agrees: Callable[[Agreement], bool]) -> Run:
    cut = journal.unfinished(here.name)
    if cut is None or not cut.last(teardown.BEGUN):
        raise Problem(f"no rebuild of {here.name} was cut", "leave out --resume")

    def refused(says: str, change: str = "") -> Problem:
        return onward.explained(Problem(says, change), here, cut, consent.inventory)

    if group := cut.working:
        raise refused(f"the process group {group} of this rebuild still works", "wait until it has ended")
    present = _present(here, cut, consent)
    digest = consent.plan or _renewed(here, cut, consent, agrees, destroys=present == "old")
    if digest != agreement.of(cut).digest:
        raise refused(f"{PLAN_OPTION} does not name the plan of the rebuild that was cut")
    record, agreed = agreement.find(here, digest)
    again = teardown.may_run(record, agreed) and present != "by hand"
    if again and not present:
        gone = onward.Outdated("the old cluster does not answer, so no command was run", "")
        raise onward.explained(gone, here, cut, consent.inventory)
    if again:
        terms.still_true(agreed, _checked(here, agreed.content["salt"]))
    _correct(record, present, again=again)
    if (consented := record.last("consent") or {}).get("plan") != digest:
        record.write("consent", plan=digest, server=consented.get("server", ""))
    return Run(here, record, agreed, asked=consent.procedure)


def _correct(record: Journal, present: str, *, again: bool) -> None:
    """Update the journal's destroy phases to match the reachable cluster."""
    for phase in (teardown.PHASE, "residue"):
        if present == "by hand" and not record.done(phase):
            record.write("done", phase=phase, seconds=0.0)
        elif record.done(phase) and (again or (present == "old" and phase == "residue")):
            record.write(UNDONE, phase=phase)


def _present(here: Site, cut: Journal, consent: Consent) -> Literal["old", "by hand", ""]:
    """Identify the cluster that is reachable before the procedure starts. Raises Refusal for an unrelated cluster."""
    old = agreement.of(cut).content["identity"]
    if here.inventory.cluster.identity not in {old, (cut.last("built") or {"identity": old})["identity"]}:
        raise Refusal(
            f"the interrupted rebuild belongs to the cluster {old}",
            "set cluster.identity back to it until the rebuild is complete",
        )
    answers = live.identity(here.inventory)
    if answers in {None, old}:
        return "old" if answers and not cut.begun("procedure") else ""
    arrival.refuse_an_older_cluster(here, cut)
    if cut.begun("procedure"):
        return ""
    if consent.procedure == "skip" and live.api(here.inventory).server == journal.server(here.name):
        return "by hand"
    raise Refusal(
        f"the kubeconfig leads to the cluster {answers}, but the interrupted rebuild belongs to {old}",
        "correct the kubeconfig; if you built this cluster as the replacement, add --procedure=skip",
    )


def _renewed(
    here: Site, cut: Journal, consent: Consent, agrees: Callable[[Agreement], bool], *, destroys: bool
) -> str:
    """Return the hash of a new agreement. destroys: the old cluster is still reachable and must be destroyed."""
    if destroys:
        # Keep the original expectations, because a partly destroyed cluster has fewer nodes and resources.
        before, found = agreement.of(cut).content, _checked(here)
        content = {**found, "nodes": before["nodes"], "delivered": before["delivered"]}
    else:
        content = terms.without_destroy(here, cut)
    proposed = agreement.saved(cut, content)
    if not agrees(proposed):
        raise Refusal(
            f"remaining steps in the rebuild of {here.name}:\n{proposed}",
            f"to agree, run:\n    {onward.command(here, consent.inventory, proposed.digest, '--resume')}",
        )
    return proposed.digest
