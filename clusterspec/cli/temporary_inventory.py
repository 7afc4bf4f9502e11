"""Runs the read-only scenarios of ``--network`` with a temporary, discovered inventory.

If the user has no inventory, `check --network` and `verify --network` generate one from the cluster's objects.
"""

import argparse
import contextlib
import io
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.check.health import Snapshot
from clusterspec.cli import session
from clusterspec.cli.discovery import survey
from clusterspec.cli.discovery.draft import DiscoverySources
from clusterspec.cli.discovery.survey import Survey
from clusterspec.cli.output import Failure, Status
from clusterspec.cli.results import check_settings
from clusterspec.cli.workflows.checking import ClusterCheck
from clusterspec.core import text
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.reports.record import codec
from clusterspec.reports.record.model import Scenario
from clusterspec.runner.handover import SnapshotHandover
from clusterspec.target.inventory import write
from clusterspec.verify.changes import Fingerprint


@dataclass(frozen=True, slots=True)
class TemporaryInventory:
    """A generated inventory file.

    Attributes:
        found: The discovery result from which the file was written.
        kubeconfig: The value for pytest's ``--kubeconfig`` option.

    """

    file: Path
    found: Survey
    kubeconfig: str

    @classmethod
    def discover(cls, check: ClusterCheck, folder: Path) -> TemporaryInventory:
        """Discover the inventory and write it into a folder. Raises CannotObserve."""
        sources = DiscoverySources(check.access.path, check.api.vantage, folder / "check.toml")
        discovered = survey.survey_cluster(sources, check.api, check.namespace, check.remarks)
        # Put the namespace into the file name, because only runs with the same inventory name are compared.
        file = sources.path.with_stem("-".join(filter(None, ("check", discovered.namespace))))
        file.write_text(
            write(check_settings.apply_user_settings(discovered.inventory, check.owner)), encoding="utf-8"
        )
        access = check.access
        # A kubeconfig from a pipe cannot be read twice, so pass its saved copy.
        return cls(
            file, discovered, str(access if all(source.is_file() for source in access.files) else access.path)
        )

    def options(self, args: argparse.Namespace) -> list[str]:
        """Return the pytest options, except for the scenario selection."""
        return [
            *(f"--inventory={self.file}", f"--as-check={self.found.namespace}", "--numprocesses=0"),
            *session.build_pytest_options(
                argparse.Namespace(**{**vars(args), "kubeconfig": self.kubeconfig})
            ),
            *(["--strict-findings"] if args.strict else ()),
        ]


def build_handover(
    check: ClusterCheck, snapshot: Snapshot, fingerprint: Fingerprint, network_scenarios: Sequence[Scenario]
) -> SnapshotHandover:
    """Build the pytest plugin that passes the check's snapshot, fingerprint and network results to the pytest run.

    Reusing the website and alert results ensures that no host is skipped because the discovered inventory omits it.
    """
    started, redactor = text.format_timestamp(datetime.now(UTC)), check.redactor
    redacted_scenarios = (
        codec.map_text(replace(scenario, started=started), redactor.text, facts=redactor.data)
        for scenario in network_scenarios
    )
    return SnapshotHandover(snapshot, fingerprint, check.lists or ListCache(), tuple(redacted_scenarios))


def run_quietly(
    options: Sequence[str], plugins: Sequence[object], *, may_be_empty: bool = False
) -> session.SessionResult:
    """Run pytest without its output. Raises ``Failure`` if it has saved no run."""
    with contextlib.redirect_stdout(io.StringIO()) as captured_output:
        session_result = session.run(["-q", "--no-header", "--tb=no", *options], plugins=plugins)
    if not (session_result.is_empty and may_be_empty) and (
        session_result.folder is None or not session_result.results.get("scenarios")
    ):
        raise Failure(
            f"no scenario was run:\n{captured_output.getvalue().strip()}",
            session_result.status or Status.UNKNOWN,
        )
    return session_result
