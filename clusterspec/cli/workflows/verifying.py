"""The ``clusterspec verify`` workflow, for a Git commit (`target`) or the command after `--` (`args.passed`).

1. Choose the baseline, a run from before the change. For a command, record one now, and then run the command.
2. Wait until the cluster has settled, or has a new problem that waiting cannot fix (`observation.is_final`).
3. Check the last snapshot, and with `--network` the websites and alerts. Only new problems make the result red.
4. Run the scenarios that the change affects. If the user has no inventory, `--network` discovers a temporary one.
5. Save new problems in the state file (`CarryOver`), where they stay "open" for later verifications until fixed.
6. Store the verdict in the last run; until then, each saved run is unknown. Set the commit status,
   send notifications, and return the verdict.
"""

import argparse
import importlib
import os
import shlex
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from clusterspec.check.health.logs.requests import ApiLogs
from clusterspec.check.websites import promises
from clusterspec.cli import cluster, garbage, user_settings
from clusterspec.cli.commands.check import ALL
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.cli.results import check_result
from clusterspec.cli.workflows import checking
from clusterspec.cli.workflows.checking import ClusterCheck
from clusterspec.cli.workflows.commit_statuses import Forge, State
from clusterspec.core import extras, text
from clusterspec.core.state.formats import Newer
from clusterspec.core.suites import INVENTORY
from clusterspec.nightly.delivery import NotDelivered, Rejected
from clusterspec.probes.cluster import labs
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Progress
from clusterspec.reports.evaluation.digest import build_digest_to_compare
from clusterspec.reports.publish import PAGE
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Conclusion, Run, Scenario, Verdict
from clusterspec.reports.text import console
from clusterspec.target import credentials, kubeconfig
from clusterspec.target.inventory import ParsedInventory
from clusterspec.verify.gitops import delivery
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory import state_file
from clusterspec.verify.memory.baseline import Baseline
from clusterspec.verify.memory.carry_over import CarryOver
from clusterspec.verify.memory.earlier import COMPARED_WITH, NO_RUN, VERIFIED, BaselineRun
from clusterspec.verify.settling import command
from clusterspec.verify.settling.polling import Poller
from clusterspec.verify.settling.watch import ClusterObservation, ClusterReader, SettleWatcher
from clusterspec.verify.verdicts import relevance, verdict, verification_report
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.verdict import Verification
lazy from clusterspec.cli import temporary_inventory
lazy from clusterspec.cli.temporary_inventory import TemporaryInventory
lazy from clusterspec.cli.workflows import verifying_scenarios
lazy from clusterspec.cli.workflows.notifications import send_result
lazy from clusterspec.verify.scenario_dependencies import ScenarioDependencies
lazy from clusterspec.verify.settling import cron_runs, websites

_COMMIT_STATE_BY_VERDICT: dict[str, State] = {"green": "success", "red": "failure", "unknown": "error"}


@dataclass(frozen=True, slots=True)
class _VerifyRequest:
    """The validated command-line options.

    Attributes:
        target: The commit to wait for, if `--revision` is set.
        forge: The Git hosting service on which the commit status is set, if `--commit-status` is set.

    """

    args: argparse.Namespace
    inventory: ParsedInventory | None
    history: GitHistory
    target: TargetCommit | None
    forge: Forge | None

    @classmethod
    def from_args(cls, args: argparse.Namespace) -> _VerifyRequest:
        if args.repository and not args.repository.is_dir():
            raise Failure(f"--repository {args.repository} is not a folder")
        history = GitHistory(args.repository or Path.cwd())
        if args.repository and not history.resolve_commit("HEAD"):
            raise Failure(f"--repository {args.repository} is not a Git checkout")
        target = TargetCommit.from_revision(args.revision, history) if args.revision is not None else None
        forge = None if args.commit_status is None else Forge.from_url(args.commit_status, os.environ)
        if forge and target and not target.is_whole:
            raise Failure("--commit-status needs the full commit SHA, or a checkout that has it")
        inventory = cluster.load_inventory(args, args.inventory) if args.inventory else None
        if args.notify and inventory:
            extras.require("nightly")
            if not (inventory.nightly.notifications or inventory.nightly.issues):
                raise Failure(f"--notify needs nightly.notifications or [nightly.issues] in {args.inventory}")
        return cls(args, inventory, history, target, forge)

    def set_status(self, cluster_name: str, state: State, description: str) -> Iterator[str]:
        """Set the commit status, and yield a note if that fails.

        A token that is rejected for the initial status aborts the command before anything changes.
        """
        try:
            if self.forge and self.target:
                self.forge.set(self.target.commit, cluster_name, state, description)
        except NotDelivered as error:
            if state == "pending" and isinstance(error, Rejected):
                raise Failure(f"the commit status cannot be set: {error}") from None
            yield f"The commit status was not set to {state}: {error}."


def run_verification(args: argparse.Namespace) -> CommandResult:
    """Verify the change, set the commit status, send notifications and return the result."""
    request, accept_command = _VerifyRequest.from_args(args), _format_accept_command(args)
    settings = user_settings.load_settings(args, args.inventory or Path(INVENTORY))
    inventory = request.inventory
    ca_file = (inventory and inventory.cluster.ca_file) or settings.ca_file
    with checking.prepare_check(args, ca_file) as (redactor, ca_bundle), garbage.reduce_collection():
        if inventory:
            access = credentials.load_kube_context(inventory)
        else:
            access = kubeconfig.find(args.kubeconfig, args.context)
            labs.Guard(access).admit(LocalVantage("workstation"))  # before a commit status is set
        if args.passed:
            _require_one_cluster(args, access)
        if not all(file.is_file() for file in access.files):
            args.kubeconfig = access.path  # the scenarios cannot read a pipe again
        name = inventory.cluster.name if inventory else access.cluster_name
        notes = [*request.set_status(name, "pending", "waiting for the cluster to settle")]
        try:
            acme_ca_bundle = inventory.public_roots if inventory and not args.ca_file else None
            check = ClusterCheck(args, settings, access, redactor, acme_ca_bundle or ca_bundle)
            verification, page, run_ids = _verify_change(request, check)
        except BaseException as error:
            # The text of an error may name addresses of the cluster, and a repository may be public.
            reason = (
                "interrupted" if isinstance(error, KeyboardInterrupt) else "no verdict: see the CI job log"
            )
            for note in request.set_status(name, "error", reason):
                print(note, file=sys.stderr)
            raise
    remedy = f"Test it, or accept it with `{accept_command}`"
    if not verification.compared_with:
        remedy = (
            f"This run is the baseline of the next change. Accept the present state with `{accept_command}`"
        )
    coverage = replace(verification.coverage, required=args.require_coverage, remedy=remedy)
    coverage = coverage.of_command() if args.passed else coverage
    verification = replace(verification, coverage=coverage).require_evidence()
    conclusion = verification.conclude()
    colour = conclusion.verdict.colour
    notes += verification_report.save_conclusion(conclusion, check.out, run_ids, check.redactor)
    notes += request.set_status(name, _COMMIT_STATE_BY_VERDICT[colour], verification.summary)
    if args.notify and inventory:
        read_credential = partial(
            credentials.load_secret_value, inventory, read_secret=partial(credentials.read_secret, check.api)
        )
        plain_text = "\n".join(verification_report.format_verification(verification, console.Style()))
        notes += send_result(inventory, verification, plain_text, read_credential)
    verification = replace(verification, notes=(*verification.notes, *notes))
    lines = verification_report.format_verification(
        verification, console.Style.for_stream(sys.stdout, verbose=args.verbose)
    )
    lines += [check_result.format_report_line(page)] if page else []
    data = {**verification.document(), **({"report": str(page)} if page else {})}
    return CommandResult("\n".join(lines), data, Status.from_colour(colour), compact=args.short)


def _format_accept_command(args: argparse.Namespace) -> str:
    """Return the command that accepts the untested changes. It verifies the same change, but repeats no command."""
    names = ["revision", "repository", "context", "namespace", "run_dir", "secrets"]
    names += ["kubeconfig"] if args.kubeconfig and Path(args.kubeconfig).is_file() else []  # not a pipe
    names += [] if getattr(args, "inventory_is_implied", False) else ["inventory"]
    options = (f"--{name.replace('_', '-')}={value}" for name in names if (value := getattr(args, name)))
    return shlex.join(["clusterspec", "verify", *options, "--accept-changes"])


def _require_one_cluster(args: argparse.Namespace, access: kubeconfig.Kubeconfig) -> None:
    command.require_same_cluster(args.passed, access, os.environ)
    # An inventory that happens to be in the working directory must not redirect a command to another cluster.
    if getattr(args, "inventory_is_implied", False) and not (args.kubeconfig or args.context):
        command.require_current_cluster(access, args.inventory)


def _verify_change(
    request: _VerifyRequest, check: ClusterCheck
) -> tuple[Verification, Path | None, list[str]]:
    """Run steps 1 to 5. Return the verdict, the HTML report of its last run, and the ids of the new runs."""
    args = request.args
    try:
        state_file.require_readable(check.out)
    except Newer as error:
        raise Failure(str(error)) from None
    poller = Poller(check.api, check.namespace)
    _require_gitops(request, poller)
    baseline_run, command_error = _run_with_baseline(request, check) if args.passed else (None, "")
    target = request.target
    if not (target or baseline_run):
        target = TargetCommit.find_unfetched(delivery.list_sources(poller()), request.history)
    baseline = Baseline(check.out, check.access.cluster_name, target, baseline_run)
    watch = SettleWatcher(
        ClusterReader(poller, check.take_snapshot),
        target,
        baseline.compare,
        check.owner.accepted,
        any_start=bool(baseline_run),  # after a command, wait for every starting workload
        history=request.history,
    )
    observation = watch.settle(
        args.timeout,
        _make_progress_printer(),
        _preload_network_modules if args.network or request.inventory else None,
    )
    job_results = _run_changed_cron_jobs(args, check, observation) if args.run_cronjobs else []
    if any(result.verdict is Verdict.PASS for result in job_results):
        # A completed Job supersedes the CronJob's earlier failure, and may have changed the cluster.
        observation = watch.settle(args.timeout, _make_progress_printer())
    evidence = verdict.Evidence(observation, (), job_results, request.history, target, command_error)
    with tempfile.TemporaryDirectory(prefix="clusterspec-verify-") as folder:
        verification, page, check_run_id = _evaluate_change(request, check, evidence, Path(folder))
    carry_over = CarryOver(
        observation,
        check.out,
        check.access.cluster_name,
        request.history,
        check.owner.accepted,
        args.allow_data_loss,
        check_run_id,
        getattr(args, "accept_changes", False),
        None if args.no_logs else ApiLogs(check.api.unrecorded(), observation.snapshot),
    )
    run_ids = [
        *([baseline_run.run.id] if baseline_run else ()),
        check_run_id,
        *([page.parent.name] if page else ()),
    ]
    return carry_over.complete(verification, check.redactor), page, run_ids


def _preload_network_modules() -> None:
    """Import the website and scenario modules while waiting, which saves about two seconds later."""
    for name in (
        "verify.regressions.checking",
        "cli.discovery.login_starts",
        "cli.workflows.verifying_scenarios",
    ):
        importlib.import_module(f"clusterspec.{name}")


def _evaluate_change(
    request: _VerifyRequest, check: ClusterCheck, evidence: verdict.Evidence, folder: Path
) -> tuple[Verification, Path | None, str]:
    """Run steps 3 and 4: check the cluster, save that run, and run the scenarios. ``folder`` is for temporary files.

    Return the verdict, its HTML report, and the id of the health check run, which precedes the scenario run.
    """
    args, observation = request.args, evidence.look
    comparison = observation.comparison
    network_scenarios, discovered = (), None
    if args.network and observation.is_final:
        network_scenarios, discovered = _check_network(request, check, observation, folder)
    evidence, recorded = _record_health_check(request, check, evidence, network_scenarios)
    verification = verdict.decide(evidence)
    may_run_scenarios = _may_run_scenarios(verification, observation, despite_problems=args.all_scenarios)
    # Even if no object seems changed, a commit or command may have changed unread data, such as a Secret's value.
    may_differ = _may_differ(comparison) or evidence.target or args.passed
    inventory = request.inventory if may_differ and args.profile != "none" else None
    if not (may_run_scenarios and (inventory or discovered)):
        return verification, recorded.page, recorded.run.id
    scenario_run = verifying_scenarios.ScenarioRun()
    profile = (args.profile or "conformance") if inventory else "readonly"
    blamed = relevance.list_objects_with_open_problems(comparison, verification.problems)
    selection = relevance.build_selection_options(comparison, profile, blamed)
    if inventory:
        scenario_run = verifying_scenarios.run_with_inventory(args, inventory, comparison, folder, selection)
    elif discovered:
        results_plugin = temporary_inventory.build_handover(
            check, observation.snapshot, comparison.now, network_scenarios
        )
        scenario_run = verifying_scenarios.run_with_draft(
            args, discovered, results_plugin, comparison, folder, selection
        )
    evidence, page = replace(evidence, left_out=scenario_run.left_out), recorded.page
    if run := scenario_run.run:
        page = store.run_folder(check.out, run.id) / PAGE
        evidence = _add_scenario_results(evidence, run)
    verification = verdict.decide(evidence)
    is_complete = not (scenario_run.has_stopped or verification.unobserved or verification.flaws)
    return replace(verification, completed_profile=profile if is_complete else ""), page, recorded.run.id


def _record_health_check(
    request: _VerifyRequest,
    check: ClusterCheck,
    evidence: verdict.Evidence,
    network_scenarios: tuple[Scenario, ...],
) -> tuple[verdict.Evidence, checking.RecordedCheck]:
    """Evaluate the settled cluster's snapshot, save that run, and add its results to the evidence."""
    snapshot, comparison = evidence.look.snapshot, evidence.look.comparison
    facts = {COMPARED_WITH: comparison.earlier.run.id if comparison.earlier else NO_RUN}
    facts |= {VERIFIED: evidence.target.commit} if evidence.target else {}
    results = (*network_scenarios, *evidence.scenarios)
    recorded = check.record(
        snapshot, comparison.now, results, version=check.version(), facts=facts, conclusion=Conclusion()
    )
    evidence = replace(
        evidence,
        digests=[build_digest_to_compare(recorded.run)],
        scenarios=recorded.run.scenarios,
        scenario_advice=_advise_on_scenarios(request),
    )
    return evidence, recorded


def _add_scenario_results(evidence: verdict.Evidence, run: Run) -> verdict.Evidence:
    comparison = evidence.look.comparison
    return replace(
        evidence,
        digests=[*evidence.digests, build_digest_to_compare(run)],
        scenarios=(*evidence.scenarios, *run.scenarios),
        starts=ScenarioDependencies(comparison.now, run.settings, comparison.series.rewind()).starts,
    )


def _may_run_scenarios(
    verification: Verification, observation: ClusterObservation, *, despite_problems: bool
) -> bool:
    """Scenarios would only time out after a new problem. An already open problem does not stop them."""
    if verification.colour == "green" or (observation.is_final and despite_problems):
        return True
    is_blocked = verification.failed_command or verification.unobserved or verification.pending
    if is_blocked or not observation.is_final or not verification.problems:
        return False
    return not any(
        relevance.stops_scenarios(observation.comparison, entry) for entry in verification.problems
    )


def _advise_on_scenarios(request: _VerifyRequest) -> str:
    if request.inventory is None:
        return "To run these scenarios, use `clusterspec verify --inventory FILE`."
    is_limited = request.args.profile not in {None, "conformance"}
    return "Omit --profile to run all affected scenarios." if is_limited else ""


def _run_changed_cron_jobs(
    args: argparse.Namespace, check: ClusterCheck, observation: ClusterObservation
) -> list[Scenario]:
    """Run the changed CronJobs, unless the change is only partly applied."""
    if observation.pending:
        return []
    cron_jobs = cron_runs.find_changed_cron_jobs(observation.snapshot, observation.comparison)
    return cron_runs.run_cron_jobs(check.api, cron_jobs, args.timeout, _make_progress_printer())


def _may_differ(comparison: Comparison) -> bool:
    """Return whether objects may have changed since the baseline, or an earlier change is still open."""
    is_open = comparison.scenarios_to_repeat or comparison.series.differences
    return comparison.before is None or bool(comparison.differences or is_open)


def _check_network(
    request: _VerifyRequest, check: ClusterCheck, observation: ClusterObservation, folder: Path
) -> tuple[tuple[Scenario, ...], TemporaryInventory | None]:
    """Run the website and alert checks, and discover a temporary inventory in parallel if one is needed."""
    args, snapshot, comparison = request.args, observation.snapshot, observation.comparison
    # The URLs that worked in the baseline run, which must still work.
    served = comparison.earlier.last_result(promises.STILL_SERVED) if comparison.earlier else None
    # Earlier changes that were verified without these checks are compared now.
    earlier_runs = (run for _, run in comparison.earlier.iter_runs()) if comparison.earlier else ()
    served_run = next(
        (run.id for run in earlier_runs if any(result is served for result in run.scenarios)), ""
    )
    before = comparison.series.rewind_after(served_run) if served_run else comparison.before
    check.keep_lists()

    def discover_inventory() -> TemporaryInventory:
        return TemporaryInventory.discover(check, folder)

    has_scenarios = (
        args.network == ALL and args.profile != "none" and not (request.inventory or check.namespace)
    )
    with ThreadPoolExecutor() as executor:
        alerts = executor.submit(check.check_alerts, snapshot)
        discovery = executor.submit(discover_inventory) if has_scenarios and _may_differ(comparison) else None
        check_websites = partial(check.websites_since, snapshot, served, before, comparison.now)
        website_results = websites.check_until_stable(observation, check_websites, _make_progress_printer())
        return (*website_results, alerts.result()), discovery.result() if discovery else None


def _require_gitops(request: _VerifyRequest, poll: Poller) -> None:
    if request.target is None or request.args.passed or delivery.list_sources(poll()):
        return
    reason = (
        f"; the kubeconfig user may not list {text.join_with_and(sorted(poll.forbidden))}"
        if poll.forbidden
        else ""
    )
    raise Failure(
        f"--revision needs a Flux Kustomization or an Argo CD Application, but none was found{reason}\n"
        "  to do: omit --revision, or verify a command: clusterspec verify -- kubectl apply …"
    )


def _run_with_baseline(request: _VerifyRequest, check: ClusterCheck) -> tuple[BaselineRun, str]:
    """Record a baseline, then run the command. Return the baseline and the command's error, if any."""
    configured_identity = request.inventory.cluster.identity if request.inventory else None
    identity = configured_identity or command.query_identity(check.access)
    snapshot, fingerprint = check.take_snapshot()
    network_scenarios = (
        (*check.check_websites(snapshot), check.check_alerts(snapshot)) if request.args.network else ()
    )
    recorded = check.record(
        snapshot, fingerprint, network_scenarios, version=check.version(), conclusion=Conclusion()
    )
    earlier = BaselineRun(recorded.run, fingerprint, tuple(store.list_run_folders(check.out)))
    sys.stdout.flush()
    return earlier, command.run(request.args.passed, check.access, identity)


def _make_progress_printer() -> Progress:
    """Return a callback that prints each new reason to wait, so that a CI log shows where the time went."""
    printed = set[str]()

    def progress(expected: str, observed: object, elapsed: float, within: float) -> None:  # noqa: ARG001
        line = text.sanitize_text(text.first_line(str(observed)))
        if line not in printed:
            printed.add(line)
            print(f"{elapsed:4.0f} s  {line}", file=sys.stderr)

    return progress
