"""The ``clusterspec verify`` workflow: choose a baseline, wait, check, run scenarios and notify."""

from __future__ import annotations

import argparse
import importlib
import os
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import extras, text
from clusterspec.cli import check_result, checking, cluster, garbage, owner
from clusterspec.cli.check import ALL
from clusterspec.cli.checking import Check
from clusterspec.cli.output import Answer, Failure, Status
from clusterspec.inventory import Inventory
from clusterspec.nightly.delivery import NotDelivered, Rejected
from clusterspec.probes.cluster import labs
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Progress
from clusterspec.provisioning import credentials, kubeconfig
from clusterspec.reports import console, store
from clusterspec.reports.digest import digest
from clusterspec.reports.judge import judge
from clusterspec.reports.model import Scenario
from clusterspec.reports.publish import PAGE
from clusterspec.suites import INVENTORY
from clusterspec.verify import command, delivery, verdict
from clusterspec.verify.baseline import Baseline
from clusterspec.verify.commit_statuses import Forge, State
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.earlier import COMPARED_WITH, NO_RUN, VERIFIED, Earlier
from clusterspec.verify.polling import Poller
from clusterspec.verify.revision import History, Target
from clusterspec.verify.verdict import Verification
from clusterspec.verify.watch import Cluster, Look, Watch
from clusterspec.websites import promises

if TYPE_CHECKING:
    from clusterspec.cli.drafted import Drafted

_STATUS = {"green": Status.OK, "red": Status.RED, "unknown": Status.UNKNOWN}
_STATES: dict[str, State] = {"green": "success", "red": "failure", "unknown": "error"}


@dataclass(frozen=True, slots=True)
class _Order:
    """The validated command-line options."""

    given: argparse.Namespace
    inventory: Inventory | None
    history: History
    target: Target | None
    forge: Forge | None

    @classmethod
    def of(cls, given: argparse.Namespace) -> _Order:
        if given.repository and not given.repository.is_dir():
            raise Failure(f"--repository {given.repository} is not a folder")
        history = History(given.repository or Path.cwd())
        if given.repository and not history.resolved("HEAD"):
            raise Failure(f"--repository {given.repository} is not a Git checkout")
        target = Target.named(given.revision, history) if given.revision is not None else None
        forge = None if given.commit_status is None else Forge.of(given.commit_status, os.environ)
        if forge and target and not target.is_whole:
            raise Failure("--commit-status needs the full commit SHA, or a checkout that has it")
        inventory = cluster.described(given, given.inventory) if given.inventory else None
        if given.notify and inventory:
            extras.require("nightly")
            if not (inventory.nightly.notifications or inventory.nightly.issues):
                raise Failure(
                    f"--notify needs nightly.notifications or [nightly.issues] in {given.inventory}"
                )
        return cls(given, inventory, history, target, forge)

    def set_status(self, cluster_name: str, state: State, description: str) -> Iterator[str]:
        """Set the commit status, and yield a note if that fails.

        A token that is rejected for the initial status aborts the command before anything changes.
        """
        try:
            if self.forge and self.target:
                self.forge.set(self.target.commit, cluster_name, state, description)
        except NotDelivered as why:
            if state == "pending" and isinstance(why, Rejected):
                raise Failure(f"the commit status cannot be set: {why}") from None
            yield f"The commit status was not set to {state}: {why}."


def answer(given: argparse.Namespace) -> Answer:
    """Verify the change, set the commit status, send notifications and return the result."""
    order = _Order.of(given)
    stated, inventory = owner.of(given, given.inventory or Path(INVENTORY)), order.inventory
    ca_file = (inventory and inventory.cluster.ca_file) or stated.ca_file
    with checking.prepared(given, ca_file) as (redactor, roots), garbage.rarely_collected():
        access = (
            credentials.access(inventory) if inventory else kubeconfig.find(given.kubeconfig, given.context)
        )
        if not inventory:
            labs.Guard(access).admit(LocalVantage("workstation"))  # before a commit status is set
        if given.passed:
            _require_one_cluster(given, access)
        if not all(file.is_file() for file in access.files):
            given.kubeconfig = access.path  # the scenarios cannot read a pipe again
        name = inventory.cluster.name if inventory else access.cluster_name
        notes = [*order.set_status(name, "pending", "waiting for the cluster to settle")]
        try:
            acme_roots = inventory.public_roots if inventory and not given.ca_file else None
            check = Check(given, stated, access, redactor, acme_roots or roots)
            found, page = _verified(order, check)
        except BaseException as error:
            # The text of an error may name addresses of the cluster, and a repository may be public.
            why = (
                "interrupted"
                if isinstance(error, KeyboardInterrupt)
                else "no verdict: see the log of the job"
            )
            for note in order.set_status(name, "error", why):
                print(note, file=sys.stderr)
            raise
    notes += order.set_status(name, _STATES[found.colour], found.summary)
    if given.notify and inventory:
        from clusterspec.verify.notifications import announce

        key = partial(credentials.secret, inventory, read_secret=partial(credentials.read_secret, check.api))
        notes += announce(inventory, found, "\n".join(_lines(found, console.Style())), key)
    found = replace(found, notes=(*found.notes, *notes))
    lines = _lines(found, console.Style.of(sys.stdout, verbose=given.verbose))
    lines += [check_result.line_of_report(page)] if page else []
    data = {**found.document(), **({"report": str(page)} if page else {})}
    return Answer("\n".join(lines), data, _STATUS[found.colour], compact=given.short)


def _require_one_cluster(given: argparse.Namespace, access: kubeconfig.Kubeconfig) -> None:
    command.require_same_cluster(given.passed, access, os.environ)
    # An inventory that happens to be in the working directory must not redirect a command to another cluster.
    if getattr(given, "inventory_is_implied", False) and not (given.kubeconfig or given.context):
        command.require_current_cluster(access, given.inventory)


def _lines(found: Verification, style: console.Style) -> list[str]:
    passes = "; ".join(filter(None, (found.observed, found.passes)))
    verdict_line = [*style.paragraph(f"{found.colour}: {passes}", found.colour, "")]
    before = console.lines(replace(found, passes=passes), style)[: -len(verdict_line)]
    remarks = [line for remark in found.remarks() for line in style.paragraph(remark, "", "")]
    return [*before, *remarks, *([""] if remarks else ()), *verdict_line]


def _verified(order: _Order, check: Check) -> tuple[Verification, Path | None]:
    """Return the verdict and the HTML report of the last run on which it is based."""
    given = order.given
    poll = Poller(check.api, check.namespace)
    _require_gitops(order, poll)
    before, failed = _around_command(order, check) if given.passed else (None, "")
    target = order.target or (None if before else Target.pushed(delivery.sources(poll()), order.history))
    baseline = Baseline(check.out, check.access.cluster_name, target, before)
    watch = Watch(
        Cluster(poll, check.take),
        target,
        baseline.compare,
        check.owner.accepted,
        any_start=bool(before),
        history=order.history,
    )
    look = watch.settle(given.timeout, _progress(), _load_clients if given.network else None)
    with tempfile.TemporaryDirectory(prefix="clusterspec-verify-") as folder:
        return _judged(
            order, check, verdict.Evidence(look, (), (), order.history, target, failed), Path(folder)
        )


def _load_clients() -> None:
    """Import the website and scenario modules while waiting, which saves about two seconds later."""
    for name in ("websites.checking", "discovery.login_starts", "cli.verifying_scenarios"):
        importlib.import_module(f"clusterspec.{name}")


def _judged(
    order: _Order, check: Check, evidence: verdict.Evidence, folder: Path
) -> tuple[Verification, Path | None]:
    """Run the network checks, save the run, and run the scenarios. ``folder`` is for temporary files."""
    given, look = order.given, evidence.look
    comparison = look.comparison
    asked, draft = _asked(order, check, look, folder) if given.network and look.is_final else ((), None)
    facts = {COMPARED_WITH: comparison.earlier.run.id if comparison.earlier else NO_RUN}
    facts |= {VERIFIED: evidence.target.commit} if evidence.target else {}
    recorded = check.record(look.snapshot, comparison.now, asked, version=check.version(), facts=facts)
    evidence = replace(
        evidence, digests=[digest(recorded.run, recorded.judged)], scenarios=recorded.run.scenarios
    )
    found = verdict.decide(evidence)
    # After a red check the scenarios would only wait for their timeouts.
    goes_on = found.colour == "green" or (given.all_scenarios and look.is_final)
    # A commit or a command may change what is not read, such as the value of a Secret.
    may_differ = _may_differ(comparison) or evidence.target or given.passed
    inventory = order.inventory if may_differ and given.profile != "none" else None
    if not (goes_on and (inventory or draft)):
        return found, recorded.page
    from clusterspec.cli import drafted, verifying_scenarios
    from clusterspec.runner.promises import Promises

    ran = verifying_scenarios.Ran()
    if inventory:
        ran = verifying_scenarios.of_inventory(given, inventory, comparison, folder)
    elif draft:
        handover = drafted.handover(check, look.snapshot, comparison.now, asked)
        ran = verifying_scenarios.of_draft(given, draft, handover, comparison, folder)
    evidence = replace(evidence, left_out=ran.left_out)
    if ran.run is None:
        return verdict.decide(evidence), recorded.page
    evidence = replace(
        evidence,
        digests=[*evidence.digests, digest(ran.run, judge(ran.run))],
        scenarios=(*evidence.scenarios, *ran.run.scenarios),
        starts=Promises(comparison.now, ran.run.settings, comparison.before).starts,
    )
    return verdict.decide(evidence), store.run_folder(check.out, ran.run.id) / PAGE


def _may_differ(comparison: Comparison) -> bool:
    return comparison.before is None or bool(comparison.differences)


def _asked(
    order: _Order, check: Check, look: Look, folder: Path
) -> tuple[tuple[Scenario, ...], Drafted | None]:
    """Run the website and alert checks, and discover a temporary inventory in parallel if one is needed."""
    from clusterspec.verify import websites

    given, earlier = order.given, look.comparison.earlier
    served = earlier.last_result(promises.STILL_SERVED) if earlier else None
    check.keep_lists()

    def draft() -> Drafted:
        from clusterspec.cli.drafted import Drafted

        return Drafted.of(check, folder)

    has_scenarios = (
        given.network == ALL and given.profile != "none" and not (order.inventory or check.namespace)
    )
    with ThreadPoolExecutor() as meanwhile:
        alerts = meanwhile.submit(check.alerts, look.snapshot)
        drafting = meanwhile.submit(draft) if has_scenarios and _may_differ(look.comparison) else None
        asked = websites.settled(look, partial(check.websites_since, look.snapshot, served), _progress())
        return (*asked, alerts.result()), drafting.result() if drafting else None


def _require_gitops(order: _Order, poll: Poller) -> None:
    if order.target is None or order.given.passed or delivery.sources(poll()):
        return
    why = f"; the user may not list {text.listed(sorted(poll.forbidden))}" if poll.forbidden else ""
    raise Failure(
        f"--revision needs a Flux Kustomization or an Argo CD Application, but none was found{why}\n"
        "  to do: leave it out, or verify a command: clusterspec verify -- kubectl apply …"
    )


def _around_command(order: _Order, check: Check) -> tuple[Earlier, str]:
    """Record a baseline, then run the command. Return the baseline and the command's error, if any."""
    identity = (order.inventory.cluster.identity if order.inventory else None) or command.query_identity(
        check.access
    )
    snapshot, fingerprint = check.take()
    asked = (*check.websites(snapshot), check.alerts(snapshot)) if order.given.network else ()
    recorded = check.record(snapshot, fingerprint, asked, version=check.version())
    earlier = Earlier(recorded.run, fingerprint, tuple(store.folders(check.out)))
    sys.stdout.flush()
    return earlier, command.run(order.given.passed, check.access, identity)


def _progress() -> Progress:
    """Return a callback that prints each new reason to wait, so that a CI log shows where the time went."""
    printed = set[str]()

    def progress(expected: str, observed: object, elapsed: float, within: float) -> None:  # noqa: ARG001
        line = text.clean(text.first_line(str(observed)))
        if line not in printed:
            printed.add(line)
            print(f"{elapsed:4.0f} s  {line}", file=sys.stderr)

    return progress
