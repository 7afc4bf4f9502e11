"""Queries the running cluster during a rebuild: its identity, the data at risk, and its readiness."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

from clusterspec.check import health
from clusterspec.check.health.backups import restores, table
from clusterspec.check.health.gitops import settling
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.snapshots.secret_detail import SecretDetail
from clusterspec.core import paths
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.ports import KUBELET_PORT
from clusterspec.core.text import sanitize_text
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import backups, storage
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import cert_manager
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Progress, Timeouts, eventually
from clusterspec.target import credentials, kubeconfig, rebuild_journal, vantages
from clusterspec.target.consent import require_consent
from clusterspec.target.existing import ExistingProvider, WrongCluster
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Rebuild
from clusterspec.target.inventory.services import ASSUMED_BACKUPS

_DATASTORES = ("etcd", "vault")
_CONNECT_TIMEOUT_SECONDS = 2.0
_WEEK = timedelta(days=7)
_CERTIFICATE_LIFETIME = timedelta(days=90)
_DUPLICATE_CERTIFICATE_LIMIT = 5
"""Let's Encrypt weekly limit for certificates with the same names: https://letsencrypt.org/docs/rate-limits/."""
_DEFAULT_TIMEOUTS = Timeouts(within=900.0, every=2.0, hold=5.0)


def require_confirmed_identity(inventory: ParsedInventory, confirmed: str | None) -> str:
    """Return the cluster's identity if it matches the inventory and `confirmed` is the cluster's name.

    Raises UserError otherwise.
    """
    target = ExistingProvider(inventory).attach()
    require_consent(target, confirmed)
    return target.identity


def get_server_url(inventory: ParsedInventory, identity: str) -> str:
    """Return the URL of the API server of the cluster with this identity. Raises UserError."""
    pinned = replace(inventory, cluster=replace(inventory.cluster, identity=identity))
    return kubeconfig.load_context(ExistingProvider(pinned).attach().kubeconfig).server


def require_same_or_unreachable(inventory: ParsedInventory) -> None:
    """Raise WrongCluster if the reachable cluster is not the one being destroyed."""
    try:
        ExistingProvider(inventory).check()
    except WrongCluster:
        raise
    except UserError:
        return


def find_risks(
    inventory: ParsedInventory, rebuild: Rebuild, rebuilt: Sequence[datetime]
) -> Iterator[UserError]:
    """Yield an error for each outdated backup, and one if a rebuild would exceed the ACME rate limit.

    `rebuilt` holds the times of earlier rebuilds, each of which requested all certificates again.

    Raises:
        CannotObserve: the cluster cannot be queried.

    """
    api = connect_api(inventory)
    yield from _check_backup_ages(api, inventory, rebuild)
    if inventory.acme is None or inventory.acme.environment == "staging":
        return
    # Every rebuild requests each certificate again. For the current cluster, count the Certificate revisions.
    kube_system = api.get("the age of the cluster", "/api/v1/namespaces/kube-system") or {}
    created_at = datetime.fromisoformat(get_mapping(kube_system, "metadata")["creationTimestamp"])
    now = datetime.now(UTC)
    recent_rebuild_count = sum(now - _WEEK < rebuilt_at < created_at for rebuilt_at in rebuilt)
    for certificate in cert_manager.list_certificates(api):
        if created_at > now - _WEEK:
            issue_count = recent_rebuild_count + certificate.revision
        elif certificate.not_after and certificate.not_after - _CERTIFICATE_LIFETIME > now - _WEEK:
            issue_count = recent_rebuild_count + 1
        else:
            issue_count = recent_rebuild_count
        uses_acme = certificate.issuer == f"ClusterIssuer/{inventory.acme.issuer}"
        if uses_acme and issue_count >= _DUPLICATE_CERTIFICATE_LIMIT:
            yield UserError(
                f"{certificate.namespace}/{certificate.name} was issued {issue_count} times in a week: "
                "the ACME server will refuse it",
                'wait, or set acme.environment = "staging" and use the staging issuer in your repository',
            )
            return


def _check_backup_ages(api: Api, inventory: ParsedInventory, rebuild: Rebuild) -> Iterator[UserError]:
    """Yield problems with etcd and Vault backups. They are optional, but must be recent if configured."""
    for store in _DATASTORES:
        namespace, name = inventory.backups.job(store)
        job = backups.get_cron_job(api, namespace, name)
        if job is None:
            if (namespace, name) != ASSUMED_BACKUPS.job(store):
                yield UserError(
                    f"there is no CronJob {namespace}/{name}",
                    f"correct backups.{store}, or leave it out if {store} has no backup",
                )
        elif job.last is None or (datetime.now(UTC) - job.last).total_seconds() > rebuild.backup_age:
            when = f"is from {job.last:%Y-%m-%d %H:%M}" if job.last else "does not exist"
            yield UserError(
                f"the newest snapshot of {store} by {namespace}/{name} {when}",
                (
                    f"take a snapshot: `kubectl --namespace={namespace} create job --from=cronjob/{name} "
                    "before-the-rebuild`"
                ),
            )


def list_data_at_risk(inventory: ParsedInventory) -> dict[str, list[str]]:
    """Return the data at risk: PVC names in `volumes`, and the stores `without_backup`. Raises UserError."""
    stores = [store for store in _DATASTORES if store == "etcd" or store in inventory.services]
    try:
        api = connect_api(inventory)
        return {
            "volumes": [
                f"{pvc.namespace}/{pvc.name}" for pvc in storage.list_pvcs(api, selector=NON_TEST_SELECTOR)
            ],
            "without_backup": [
                store for store in stores if backups.get_cron_job(api, *inventory.backups.job(store)) is None
            ],
        }
    except CannotObserve as error:
        raise UserError(
            str(error), "restore read access to the Kubernetes API, so that the data at risk can be listed"
        ) from error


def describe_volume_backups(inventory: ParsedInventory, secrets: SecretDetail = "referenced") -> list[str]:
    """Describe the backups of each PVC and database, as in `clusterspec backups`."""
    try:
        # Only a backup's log shows whether it skipped files.
        snapshot = health.capture_snapshot(connect_api(inventory), secrets=secrets)
    except CannotObserve:
        return ["not known, as the cluster did not list its objects; try `clusterspec backups`"]
    return describe_backups_in(snapshot, inventory)


def describe_backups_in(snapshot: Snapshot, inventory: ParsedInventory) -> list[str]:
    """Describe backups like `describe_volume_backups`, from an existing snapshot."""
    return [sanitize_text("; ".join(_describe_row(row))) for row in list_backup_rows(snapshot, inventory)]


def list_backup_rows(snapshot: Snapshot, inventory: ParsedInventory) -> list[table.Row]:
    """Return the rows of `clusterspec backups`, with the saved results of restore tests."""
    saved = restores.load_results(paths.default_runs_dir(Path.cwd()))
    restore_tests = tuple(
        restore_test for restore_test in saved if restore_test.cluster == inventory.cluster.identity
    )
    return table.build_rows(snapshot.with_expectations(replace(snapshot.expectations, drills=restore_tests)))


def format_row_name(row: table.Row) -> str:
    """Return "KIND NAMESPACE/NAME" for a row of the backup table, as the rebuild plan shows it."""
    return f"{row.kind} {row.namespace}/{row.name}"


def _describe_row(row: table.Row) -> Iterator[str]:
    successful_backups = [backup for backup in row.backups if backup.last_success]
    most_complete_backups = [backup for backup in successful_backups if not backup.part] or successful_backups
    is_in_cluster = most_complete_backups and all(backup.is_in_cluster for backup in most_complete_backups)
    state = "no backup outside this cluster" if is_in_cluster else row.state
    yield f"{format_row_name(row)}: {state}"
    yield from map(_describe_backup, row.backups)
    if row.state == "unknown":
        yield from row.notes
    if row.last_proven_restore:
        yield f"the last proven restore: {row.last_proven_restore.at}"


def _describe_backup(backup: table.Copy) -> str:
    last = "not known" if backup.last_success is None else backup.last_success or "none"
    location = (
        "which is destroyed with the cluster"
        if backup.is_in_cluster
        else backup.where or "in an unknown location"
    )
    details = (last, backup.part and f"only {backup.part}", backup.beside and f"on {backup.beside}", location)
    return f"the last copy by {backup.tool}: {', '.join(filter(None, details))}"


def check_restore_test_age(rebuild: Rebuild) -> UserError | None:
    """Return a UserError if the inventory names a restore test record that is too old."""
    record_file = rebuild.restore_drill
    if record_file is None or time.time() - record_file.stat().st_mtime <= rebuild.drill_age:
        return None
    return UserError(
        f"the last restore test ({record_file}) is too old",
        "run a restore test, update that file, and try again",
    )


def list_reachable_nodes(inventory: ParsedInventory) -> list[str]:
    """The nodes whose kubelet still accepts connections."""
    workstation = vantages.open_all(inventory)["workstation"]
    return [node.name for node in inventory.nodes if _is_kubelet_reachable(workstation, str(node.address))]


def _is_kubelet_reachable(workstation: Vantage, address: str) -> bool:
    try:
        workstation.dial(address, KUBELET_PORT, timeout=_CONNECT_TIMEOUT_SECONDS).close()
    except OSError:
        return False
    return True


def describe_cluster_state(inventory: ParsedInventory) -> str:
    """Describe the cluster's current state. The bootstrap command may fail after creating the cluster."""
    try:
        ready = sum(node.ready for node in kubernetes.nodes(connect_api(inventory)))
    except CannotObserve:
        return "the cluster's API does not answer"
    if not inventory.nodes:
        return f"the cluster's API answers, and {ready} nodes are Ready"
    return f"the cluster's API answers, and {ready} of {len(inventory.nodes)} nodes are Ready"


def wait_for_nodes(inventory: ParsedInventory, *, at_least: int | None = None) -> str:
    """Wait until every node is Ready; return the identity of the new cluster.

    If `at_least` is set, nodes outside the inventory are allowed, and at least that many nodes must be Ready.

    Raises:
        UserError: with the nodes that are not Ready.

    """
    wanted = {node.name: True for node in inventory.nodes}

    def are_nodes_ready(readiness: dict[str, bool]) -> bool:
        if at_least is None:
            return readiness == wanted
        return wanted.items() <= readiness.items() and sum(readiness.values()) >= at_least

    count = max(len(wanted), at_least or 0)
    try:
        eventually(
            lambda: {node.name: node.ready for node in kubernetes.nodes(connect_api(inventory))},
            are_nodes_ready,
            expected=f"{count} of {count} nodes Ready",
            timeouts=inventory.timeouts.get("node_ready", _DEFAULT_TIMEOUTS),
        )
        api = connect_api(inventory)
        _require_own_nodes(api, inventory)
        return kubernetes.identity(api)
    except (NeverHappened, CannotObserve) as error:
        raise UserError(
            f"the cluster was built and is not healthy: {error}",
            "check the API server and the nodes with `kubectl get nodes`",
        ) from error


def wait_for_workloads(inventory: ParsedInventory, seconds: float, progress: Progress = NO_PROGRESS) -> str:
    """Wait until all Flux resources are Ready and all workloads are available, and return a summary.

    Raises UserError with the objects that are not ready.
    """
    gitops = inventory.gitops
    root, helm = (f"{gitops.namespace}/{gitops.kustomization}", gitops.helm) if gitops else ("", False)
    try:
        status = eventually(
            lambda: settling.observe(connect_api(inventory), root, helm=helm),
            lambda status: not status.pending,
            expected="all Flux resources are Ready" if gitops else "every workload is available",
            timeouts=Timeouts(within=seconds, every=_DEFAULT_TIMEOUTS.every),
            progress=progress,
        )
    except NeverHappened as error:
        raise UserError(
            f"after {seconds:g} s the cluster has not settled: {error.history[-1].value}",
            "fix these resources",
        ) from error
    return str(status)


def answers(inventory: ParsedInventory) -> bool:
    """Return whether the Kubernetes API server responds."""
    return query_cluster_identity(inventory) is not None


def _require_own_nodes(api: Api, inventory: ParsedInventory) -> None:
    """Raise WrongCluster if the API server URL changed and the node addresses do not match the inventory."""
    previous_server = rebuild_journal.read_last_server_url(inventory.cluster.name)
    if previous_server in {"", api.server}:
        return
    node_addresses = {node.name: node.internal_addresses for node in kubernetes.nodes(api)}
    if not all(str(node.address) in node_addresses.get(node.name, ()) for node in inventory.nodes):
        raise WrongCluster(
            (
                f"the kubeconfig now points to {api.server} instead of {previous_server}, and the nodes "
                "there have other addresses"
            ),
            "update the kubeconfig to point to the rebuilt cluster",
        )


def connect_api(inventory: ParsedInventory) -> Api:
    """Connect with the current kubeconfig, which a rebuild replaces. Raises CannotObserve.

    A context with the previous server's URL is preferred.
    """
    try:
        context = credentials.load_kube_context(
            inventory, server=rebuild_journal.read_last_server_url(inventory.cluster.name)
        )
    except UserError as error:
        raise CannotObserve("the API", "the operator's workstation", str(error)) from error
    return Api(context.path, vantages.open_all(inventory)["workstation"])


def query_cluster_identity(inventory: ParsedInventory) -> str | None:
    """Return the identity of the reachable cluster; None if there is none."""
    try:
        return kubernetes.identity(connect_api(inventory))
    except CannotObserve:
        return None
