"""Steps for the restore tests ("drills") of etcd and Vault snapshots.

Each scenario writes a value, takes a snapshot, changes the value, and restores the snapshot into a temporary
server. That server must have the original value.
"""

from dataclasses import dataclass

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.platform import SECRET_NOT_WRITTEN, SNAPSHOT_NOT_RESTORED, SNAPSHOT_NOT_TAKEN
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.drills import EtcdRestoreTest, VaultRestoreTest
from clusterspec.journeys.shared.etcd import ETCD
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.vault import VAULT, ScratchKv
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes import refusals
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import Job, Snapshot
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import KvSecret, Member
from clusterspec.probes.vantage import Vantage

scenarios("platform/restore_drill.feature")

NAME, KEY, ORIGINAL, CHANGED = "note", "text", "original-value", "changed-value"


@dataclass(frozen=True, slots=True)
class RestoreServer:
    """A temporary server into which a snapshot is restored. `place` runs commands in the pod of the Job `job`."""

    job: str
    place: Vantage
    snapshot: Snapshot


def _take_snapshot(restore_test: EtcdRestoreTest | VaultRestoreTest, api: Api, eventually: Wait) -> None:
    """Run the platform's snapshot job now."""
    job = restore_test.take()
    with blaming(SNAPSHOT_NOT_TAKEN, Ref("Job", restore_test.namespace, job)):
        eventually(
            lambda: backups.get_job(api, restore_test.namespace, job),
            lambda status: bool(status.succeeded),
            expected=f"the snapshot Job {restore_test.namespace}/{job} succeeds",
            timeouts="snapshot_taken",
            abort_if=_describe_job_failure,
        )


def _describe_job_failure(job: Job) -> str | None:
    return str(job) if job.over else None


def _prepare_restore(
    restore_test: EtcdRestoreTest | VaultRestoreTest, eventually: Wait, record: Recorder
) -> RestoreServer:
    """Start a pod with access to the snapshots, and choose the newest one."""
    job = restore_test.begin()
    with blaming(TEST_POD_NOT_READY, Ref("Job", restore_test.namespace, job)):
        pod = eventually(
            lambda: restore_test.place(job), bool, expected=f"{job} has its pod", timeouts="pod_ready"
        )
        assert pod is not None
    snapshots = record("the snapshots", backups.list_snapshots_in_pod(pod), pod)
    with blaming(SNAPSHOT_NOT_TAKEN, Ref("Namespace", "", restore_test.namespace)):
        assert snapshots, f"there is no snapshot in {backups.SNAPSHOT_DIR}"
    return RestoreServer(job, pod, snapshots[-1])


@given("a ConfigMap in the cluster")
def create_config_map(scratch: Scratch) -> None:
    scratch.apply("note.yaml", name=NAME, text=ORIGINAL)


@given("an original secret in Vault")
def write_secret(scratch_kv: ScratchKv) -> None:
    with blaming(SECRET_NOT_WRITTEN, VAULT):
        version = scratch_kv.write(NAME, **{KEY: ORIGINAL})
        assert version == 1, f"Vault stored the secret as version {version}, not version 1"


@when("a snapshot of etcd is taken")
def take_of_etcd(etcd_drill: EtcdRestoreTest, api: Api, eventually: Wait) -> None:
    _take_snapshot(etcd_drill, api, eventually)


@when("a snapshot of Vault is taken")
def take_of_vault(vault_drill: VaultRestoreTest, api: Api, eventually: Wait) -> None:
    _take_snapshot(vault_drill, api, eventually)


@when("the ConfigMap is changed")
def change_config_map(scratch: Scratch) -> None:
    scratch.apply("note.yaml", name=NAME, text=CHANGED)


@when("the secret in Vault is changed")
def change_secret(scratch_kv: ScratchKv) -> None:
    with blaming(SECRET_NOT_WRITTEN, VAULT):
        version = scratch_kv.write(NAME, **{KEY: CHANGED})
        assert version == 2, f"Vault stored the secret as version {version}, not version 2"  # noqa: PLR2004 - the second version


@when("a new etcd restores the newest snapshot", target_fixture="restored")
def restore_etcd(etcd_drill: EtcdRestoreTest, eventually: Wait, record: Recorder) -> RestoreServer:
    restored = _prepare_restore(etcd_drill, eventually, record)
    etcd_drill.restore(restored.place, restored.snapshot)
    return restored


@when("a new Vault server restores the newest snapshot", target_fixture="restored")
def restore_vault(vault_drill: VaultRestoreTest, eventually: Wait, record: Recorder) -> RestoreServer:
    restored = _wait_for_server(vault_drill, _prepare_restore(vault_drill, eventually, record), eventually)
    vault_drill.restore(restored.job, restored.place, restored.snapshot)
    return restored


def _wait_for_server(
    restore_test: VaultRestoreTest, server: RestoreServer, eventually: Wait
) -> RestoreServer:
    with blaming(TEST_POD_NOT_READY, Ref("Job", restore_test.namespace, server.job)):
        eventually(
            lambda: vault.read_server_state(restore_test.client(server.job, anonymous=True), server.job),
            lambda member: isinstance(member, Member),
            expected="the new Vault server responds",
            timeouts="restored",
        )
    return server


@then("the new etcd is at the snapshot's revision")
def etcd_is_at_revision(restored: RestoreServer, eventually: Wait, record: Recorder) -> None:
    revision = backups.etcd_snapshot_revision(restored.place, restored.snapshot)
    with blaming(SNAPSHOT_NOT_RESTORED, ETCD):
        assert not record("the snapshot's revision", revision, restored.place).empty, "the snapshot is empty"
        eventually(
            lambda: backups.etcd_revision(restored.place),
            lambda current: current == revision,
            expected=f"the restored etcd is at revision {revision}",
            timeouts="restored",
            vantage=restored.place.name,
        )


@then("the new etcd has the ConfigMap as it was before the change")
def etcd_has_config_map(restored: RestoreServer, scratch: Scratch, record: Recorder) -> None:
    key = f"/registry/configmaps/{scratch.namespace}/{NAME}"
    stored_value = record(
        f"{key} in the restored etcd", backups.etcd_value(restored.place, key), restored.place
    )
    with blaming(SNAPSHOT_NOT_RESTORED, ETCD):
        assert (ORIGINAL in stored_value, CHANGED in stored_value) == (True, False), (
            "the restored ConfigMap "
            f"{'has the changed value' if CHANGED in stored_value else 'lacks its original value'}"
        )


@then("the new Vault server is unsealed")
def vault_is_unsealed(vault_drill: VaultRestoreTest, restored: RestoreServer, eventually: Wait) -> None:
    with blaming(SNAPSHOT_NOT_RESTORED, VAULT):
        eventually(
            lambda: vault.read_server_state(vault_drill.client(restored.job, anonymous=True), restored.job),
            lambda member: isinstance(member, Member) and member.state is vault.State.ACTIVE,
            expected="the restored Vault server is unsealed and active",
            timeouts="restored",
        )


@then("the new Vault server has the secret as it was before the change")
def vault_has_secret(
    vault_drill: VaultRestoreTest, restored: RestoreServer, scratch_kv: ScratchKv, eventually: Wait
) -> None:
    original = KvSecret(1, {KEY: short_sha256(ORIGINAL)})
    # The new server knows the token only once it has loaded the snapshot.
    with refusals.allow_retries(), blaming(SNAPSHOT_NOT_RESTORED, VAULT):
        eventually(
            lambda: vault.read_secret(
                vault_drill.client(restored.job), scratch_kv.mount, scratch_kv.path(NAME)
            ),
            lambda secret: secret == original,
            expected="the restored Vault server has version 1 of the secret",
            timeouts="restored",
        )
