"""Steps shared by ``check`` and ``verify``: snapshot the cluster, request its websites and save the run."""

import argparse
import contextlib
import time
from collections.abc import Callable, Generator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.backups import memory
from clusterspec.cli.attempt import format_command_line
from clusterspec.cli.discovery.scope import find_permitted_scope, read_permitted_scope
from clusterspec.cli.results import check_result
from clusterspec.cli.user_settings import UserSettings
from clusterspec.core import paths, text
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.probes.vantage import LocalVantage
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.publish import PAGE
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Conclusion, Fact, Run, Scenario
from clusterspec.reports.record.recorder import Recorder
from clusterspec.target import rebuild_journal
from clusterspec.target.private_ca import trust_ca
from clusterspec.target.secret import notify_of_secrets
from clusterspec.verify import changes
from clusterspec.verify.changes import Fingerprint, runs
lazy from clusterspec.check.health.logs.requests import ApiLogs, NoLogs
lazy from clusterspec.check.websites import checking, survey
lazy from clusterspec.check.websites.visitor import WebsiteClient
lazy from clusterspec.cli.discovery import login_starts
lazy from clusterspec.probes.cluster.list_cache import ListCache
lazy from clusterspec.verify.memory import earlier
lazy from clusterspec.verify.regressions.checking import compare_with_earlier_run
lazy from clusterspec.verify.regressions.context import SignalContext
lazy from clusterspec.verify.regressions.scope import ChangeScope

WORKSTATION = "the operator's workstation"


@dataclass(frozen=True, slots=True)
class RecordedCheck:
    """A completed check. `folder` is the directory of the saved run, or None if it could not be saved."""

    run: Run
    judged: RunEvaluation
    folder: Path | None

    @property
    def page(self) -> Path | None:
        """The path of the HTML report."""
        return self.folder and self.folder / PAGE


class ClusterCheck:
    """A health check of the part of a cluster that the user may read.

    Methods raise CannotObserve if the cluster cannot be read. The `roots` argument is the CA bundle for website
    requests, or None for the system trust store.

    Attributes:
        owner: The user's settings, such as accepted findings and disabled rules.
        out: The directory of saved runs.
        lists: The cache of API list responses, or None if caching is not enabled.

    """

    def __init__(
        self,
        args: argparse.Namespace,
        owner: UserSettings,
        access: Kubeconfig,
        redactor: Redactor,
        roots: Path | None,
    ) -> None:
        self._start_monotonic, self._started = time.monotonic(), text.format_timestamp(datetime.now(UTC))
        self._args, self.redactor, self._ca_bundle = args, redactor, roots
        self.owner, self.access = owner, access
        self.api = Api(access.path, LocalVantage(WORKSTATION))
        self.out = (args.run_dir or paths.default_runs_dir(Path.cwd())).absolute()
        if attempt := getattr(args, "attempt", None):
            attempt.cluster = access.cluster_name
        self.lists: ListCache | None = None
        self._scope: tuple[str, list[str]] | None = None

    @property
    def namespace(self) -> str:
        """The namespace to which the check is limited, or "" for all namespaces."""
        return self._resolve_scope()[0]

    @property
    def remarks(self) -> list[str]:
        """Notes that tell the user how the scope of the check was limited."""
        return self._resolve_scope()[1]

    def _resolve_scope(self) -> tuple[str, list[str]]:
        self._scope = self._scope or find_permitted_scope(
            self.api, self.access.path, self._args.namespace or ""
        )
        return self._scope

    def take_snapshot(self, cache: Callable[[str], ListCache] | None = None) -> tuple[Snapshot, Fingerprint]:
        """Take a snapshot. ``cache`` creates a namespace's list cache, which ``api`` then reuses."""
        args = self._args

        def snapshot_namespace(namespace: str) -> tuple[Snapshot, Fingerprint]:
            if cache:
                self.lists = cache(namespace)
                self.api = self.api.caching(self.lists)
            return changes.take_with_snapshot(
                self.api, namespace, secrets=args.secrets or "referenced", logs=not args.no_logs
            )

        if self._scope:
            snapshot, fingerprint = snapshot_namespace(self.namespace)
        else:
            (snapshot, fingerprint), remarks = read_permitted_scope(
                snapshot_namespace, self.api, self.access.path, args.namespace or ""
            )
            self._scope = snapshot.namespace, remarks
        snapshot = snapshot.with_expectations(self.owner.expectations)
        return memory.sync_backup_history(snapshot, self.out), fingerprint

    def version(self) -> str:
        """Return the API server's version, or "" if it does not report one."""
        return str((self.api.get("the version", "/version", optional=True) or {}).get("gitVersion") or "")

    def visitor(self) -> WebsiteClient:
        """Return the HTTP client for the website checks."""
        return WebsiteClient.of(self.api, self._ca_bundle)

    def keep_lists(self) -> None:
        """Start caching API list responses, so that each resource kind is requested only once."""
        self.lists = ListCache(self.namespace)
        self.api = self.api.caching(self.lists)

    def check_websites(self, snapshot: Snapshot) -> tuple[Scenario, ...]:
        """Check every published host, its login, and the URLs that worked in the last saved run."""
        return self.websites_since(
            snapshot, earlier.find_last_served_result(self.out, snapshot, self.access.cluster_name)
        )

    def websites_since(
        self,
        snapshot: Snapshot,
        served: Scenario | None,
        before: Fingerprint | None = None,
        after: Fingerprint | None = None,
    ) -> tuple[Scenario, ...]:
        """Check the websites, and everything that worked in the earlier run whose record is ``served``.

        ``before`` and ``after`` describe the change under verification, if any.
        """
        site_survey = survey.WebsiteSurvey(snapshot, self.visitor())
        logs = NoLogs() if self._args.no_logs else ApiLogs(self.api.unrecorded(), snapshot)
        context = SignalContext(site_survey, self.api.unrecorded(), logs, ChangeScope(before, after))
        return checking.check_websites_and_logins(
            site_survey,
            self.owner.accepted,
            login_starts.map_login_paths(snapshot),
            served,
            partial(compare_with_earlier_run, context, served),
        )

    def check_alerts(self, snapshot: Snapshot) -> Scenario:
        """Read the firing alerts."""
        return checking.check_alerts(self.api, snapshot, self.owner.accepted)

    def record(
        self,
        snapshot: Snapshot,
        fingerprint: Fingerprint,
        asked: Sequence[Scenario] = (),
        *,
        version: str = "",
        facts: Mapping[str, Fact] | None = None,
        conclusion: Conclusion | None = None,
    ) -> RecordedCheck:
        """Evaluate the snapshot, add the network results, and save the run with its report and fingerprint.

        `asked` holds the results of the website and alert checks, and `version` is the Kubernetes version. `facts` are
        additional values for the run record.
        """
        identity = str(
            get_mapping(snapshot.get(Ref("Namespace", "", "kube-system")), "metadata").get("uid", "")
        )
        run = Run(
            store.new_run_id(),
            self.access.cluster_name,
            "",
            self._started,
            identity=identity,
            predecessors=rebuild_journal.list_predecessors(identity),
            command=format_command_line(self._args),
            facts=facts or {},
            versions={"kubernetes": version} if version else {},
            notes=tuple(map(text.ensure_full_stop, self.remarks)),
            conclusion=conclusion,
        )
        run = check_result.add_application_overview(
            check_result.evaluate_snapshot(snapshot, self.owner.accepted, run, asked), snapshot
        )
        checkout = getattr(self._args, "repository", None) or Path()
        run = runs.annotate_with_changes(run, fingerprint, self.out, [checkout])
        recorder = Recorder(self.out, self.redactor)
        evaluation, saved = recorder.whole_run(replace(run, seconds=time.monotonic() - self._start_monotonic))
        if saved:
            runs.save_fingerprint(fingerprint, recorder.folder, self.redactor)
        self._start_monotonic, self._started = time.monotonic(), text.format_timestamp(datetime.now(UTC))
        return RecordedCheck(recorder.run, evaluation, recorder.folder if saved else None)


@contextlib.contextmanager
def prepare_check(
    args: argparse.Namespace, ca_file: Path | None = None
) -> Generator[tuple[Redactor, Path | None]]:
    """Yield a redactor that learns every credential this process reads, and the CA bundle.

    ``ca_file`` is the CA file from the inventory.
    """
    redactor = Redactor()
    with (
        notify_of_secrets(redactor.know),
        trust_ca(ca_file) as inventory_bundle,
        trust_ca(getattr(args, "ca_file", None), "--ca-file") as combined_bundle,
    ):
        yield redactor, combined_bundle or inventory_bundle
