"""Runs the user's destroy command: once per confirmation, and only while the confirmed cluster is reachable.

The journal records which confirmed plans have already been used.
"""

import time
from contextlib import suppress
from http import HTTPStatus

from clusterspec.bootstrap.rebuild import commands, live
from clusterspec.bootstrap.rebuild.agreement import RebuildPlan
from clusterspec.bootstrap.rebuild.recovery_advice import Outdated
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverHappened, eventually
from clusterspec.probes.web import http
from clusterspec.target import vantages
from clusterspec.target.rebuild_journal import DESTROY_ENTRY_PREFIX, Journal, read_last_server_url
from clusterspec.target.watched_commands import TimeLimits

PHASE = "destroy"
DESTROY_STARTED_ENTRY = f"{DESTROY_ENTRY_PREFIX}the command"
"""The journal entry written just before the destroy command starts; it records the hash of the confirmed plan.

Entries for Terraform layers have the same prefix, but no layer can be named "the command".
"""
_API_STATUSES = frozenset({HTTPStatus.OK, HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN})


def destroy_once(site: RebuildContext, journal: Journal, agreed: RebuildPlan, limits: TimeLimits) -> str:
    """Run the destroy command unless it already ran for this agreement. Raises UserError if it did not succeed."""
    if not agreed.content["destroys"]:
        return "the destroy command is not run again"
    if may_run(journal, agreed):
        if live.query_cluster_identity(site.inventory) != agreed.content["identity"]:
            raise Outdated(
                f"the cluster {agreed.content['identity']} does not answer, so no command was run", ""
            )
        log = journal.folder / f"destroy-{time.time_ns()}.log"

        def begins() -> None:
            journal.write(DESTROY_STARTED_ENTRY, plan=agreed.digest, log=log.name)

        command_exit = commands.run(site, journal, site.rebuild.destroy or (), log, limits, begins)
        if command_exit.stopped:
            journal.write("interrupted", log=log.name, why=command_exit.stopped)
    if failure := describe_failure(journal):
        raise Outdated(
            f"{failure}; running it again requires a new confirmation",
            "read the log, and fix the error that it shows",
        )
    return "the destroy command exited with status 0"


def may_run(journal: Journal, agreed: RebuildPlan) -> bool:
    """Return whether the agreement allows a destroy, is still unused, and the bootstrap has not started yet."""
    is_used = any(
        entry["what"] == DESTROY_STARTED_ENTRY and entry["plan"] == agreed.digest for entry in journal.entries
    )
    return agreed.content["destroys"] and not is_used and not journal.begun("procedure")


def describe_failure(journal: Journal) -> str:
    """Describe the destroy command's last failure, with its log; return "" if it succeeded."""
    log = journal.folder / (journal.last(DESTROY_STARTED_ENTRY) or {"log": "none"})["log"]
    interrupt, code = journal.last("interrupted"), commands.read_exit_status(log)
    # A script may exit with status 0 after an interrupt.
    if interrupt and interrupt["log"] == log.name:
        return f"the destroy command was interrupted: {interrupt['why']} ({log})"
    if code is None:
        return f"the destroy command was interrupted ({log})"
    return f"the destroy command exited with status {code} ({log})" if code else ""


def wait_for_shutdown(site: RebuildContext) -> None:
    """Wait until the old cluster stops responding, because machines may shut down after the command exits."""
    with suppress(NeverHappened, CannotObserve):
        eventually(
            lambda: [*find_running_api(site), *live.list_reachable_nodes(site.inventory)],
            lambda leftovers: not leftovers,
            expected="the old cluster stops responding",
            timeouts=site.inventory.timeouts["node_ready"],
            abort_unseen=str,
        )


def find_running_api(site: RebuildContext) -> list[str]:
    """Return evidence that the API server is still running."""
    if identity := live.query_cluster_identity(site.inventory):
        return [f"the API of the cluster {identity} still responds"]
    server = read_last_server_url(site.name)
    with suppress(CannotObserve):
        if live.connect_api(site.inventory).server == server:
            return []
    # The kubeconfig is gone, but the cluster may still exist. Probe the old URL without credentials.
    return ["the old cluster's API server still responds"] if is_api_listening(site, server) else []


def is_api_listening(site: RebuildContext, server: str) -> bool:
    """Return whether an API server responds at this URL, whichever certificate it has."""
    response = http.get(vantages.open_all(site.inventory)["workstation"], f"{server}/version", verify=False)
    return isinstance(response, http.Response) and response.status in _API_STATUSES
