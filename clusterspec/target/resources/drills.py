"""Restore tests for etcd and Vault: take a snapshot, and restore it into a separate server.

A scenario calls `take` to run the backup, `begin` to start a pod that mounts the snapshots, `place` to get a shell in
that pod, and then `restore`. Everything runs in the namespace of the backup CronJob, which has the snapshot volume.
The pods run as Jobs, so Kubernetes removes them even if the run is killed.
"""

import copy
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import NotRestored, Snapshot
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.vantage import Vantage
from clusterspec.target import vantages
from clusterspec.target.inventory import LeftOut
from clusterspec.target.inventory.services import ASSUMED_BACKUPS
from clusterspec.target.resources import objects
from clusterspec.target.resources.base import NamedResourceFactory, retry_cleanup
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.resources.vault import VaultServers
from clusterspec.target.secret import Secret
from clusterspec.target.target import Target

_JOB_DEADLINE_SECONDS = 1200
"""The activeDeadlineSeconds of a restore test Job."""
_INIT_TIMEOUT_SECONDS = 90.0
"""The timeout of Vault's initialization in seconds. It is not retried: only its first response contains the keys."""
_SCRATCH = "/scratch"
_IDLE_COMMAND = ["/bin/sh", "-c", "while :; do sleep 3600; done"]
_PEER = "http://127.0.0.1:12380"
_ETCD_RESTORE_SCRIPT = f"""
etcdutl snapshot restore "$1" --data-dir={_SCRATCH}/etcd --name=drill \\
  --initial-cluster=drill={_PEER} --initial-advertise-peer-urls={_PEER}
etcd --data-dir={_SCRATCH}/etcd --name=drill --listen-peer-urls={_PEER} --initial-advertise-peer-urls={_PEER} \\
  --initial-cluster=drill={_PEER} --listen-client-urls={backups.RESTORED_ETCD_URL} \\
  --advertise-client-urls={backups.RESTORED_ETCD_URL} \\
  </dev/null >{_SCRATCH}/etcd.log 2>&1 &
"""
_VAULT_RESTORE_SCRIPT = """
read -r BAO_TOKEN && export BAO_TOKEN VAULT_TOKEN="$BAO_TOKEN"
exec "$(command -v bao || echo vault)" operator raft snapshot restore -force "$1"
"""
"""Restores a snapshot with the `bao` or `vault` CLI. Each reads environment variables with its own prefix."""
_ENV_PREFIXES = ("BAO", "VAULT")
_CLI_SETTINGS = {"ADDR": f"https://127.0.0.1:{vault.PORT}", "CACERT": "/vault/tls/ca.crt"}
"""Settings that the CLI needs in the server container. vault-operator sets them only in its sidecar."""
_AUTO_UNSEAL_SHARES = {
    "secret_shares": None,
    "secret_threshold": None,
    "recovery_shares": 1,
    "recovery_threshold": 1,
}
_UNSEAL_COMMAND, _AUTO = ["bank-vaults", "unseal"], "--auto"
_SHAMIR = "shamir"


class SnapshotRestoreTest(NamedResourceFactory[str]):
    """Base class that creates Jobs from the backup CronJob `cron_job`. Cleanup keeps their snapshots."""

    gone = "the API accepts the deletion of the restore test Jobs"
    cron_job: str

    def __init__(self, target: Target, api: Api, namespace: str, run: RunIdentity) -> None:
        super().__init__(run)
        self.namespace = namespace
        self._target, self._api = target, api
        self._jobs = f"/apis/batch/v1/namespaces/{namespace}/jobs"

    def make(self, spec: JsonObject) -> str:
        """Start a Job; return its name. Raises CannotObserve."""
        name, labels = self._note(self.run.new_name()), objects.make_run_labels(self.run)
        template = copy.deepcopy(spec["template"])
        template["metadata"] = {"labels": labels}
        template["spec"]["restartPolicy"] = "Never"
        # A failed restore test is not retried, even if the platform's own Job is.
        time_limits = {"activeDeadlineSeconds": _JOB_DEADLINE_SECONDS, "ttlSecondsAfterFinished": 60}
        spec = {"backoffLimit": 0, **spec, **time_limits, "template": template}
        metadata = {"name": name, "namespace": self.namespace, "labels": labels}
        job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}
        objects.send(self._api, "POST", self._jobs, f"the restore test Job {name}", job)
        return name

    def take(self) -> str:
        """Take a backup now by running the CronJob's Job template. Return the name of the Job."""
        return self.make(self._job())

    def place(self, job: str) -> Vantage | None:
        """Return a `Vantage` that runs commands in a Job's pod, or None if the pod is not running yet."""
        name = get_mapping(self._pod(job), "metadata").get("name")
        return vantages.in_pod(self._target, self.namespace, name) if name else None

    def _pod(self, job: str) -> JsonObject:
        """Return the running pod of a Job; empty if there is none."""
        path = f"/api/v1/namespaces/{self.namespace}/pods"
        pods = self._api.list(f"the pods of {job}", path, labelSelector=f"job-name={job}")
        running = [pod for pod in pods if get_mapping(pod, "status").get("phase") == "Running"]
        return running[0] if running else {}

    def _job(self) -> JsonObject:
        """Return the Job spec from the backup CronJob's template."""
        path = f"/apis/batch/v1/namespaces/{self.namespace}/cronjobs/{self.cron_job}"
        cron_job = self._api.get(f"the CronJob {self.namespace}/{self.cron_job}", path) or {}
        if not cron_job and self._target.inventory.backups is ASSUMED_BACKUPS:
            raise LeftOut("[backups]")
        return get_mapping(cron_job, "spec", "jobTemplate", "spec")

    def _found(self) -> Iterator[str]:
        """List the Jobs that any run has created in the namespace."""
        for job in self._api.list("the restore test Jobs", self._jobs, labelSelector=objects.SELECTOR):
            yield job["metadata"]["name"]

    def _take_away(self, name: str) -> None:
        """Delete a Job and its pods."""
        objects.delete(self._api, f"{self._jobs}/{name}", f"the removal of the restore test Job {name}")


def build_idle_pod_spec(template: Mapping[str, Any]) -> JsonObject:
    """Return a copy of a pod spec that only sleeps, without host networking and with a scratch volume."""
    spec = copy.deepcopy(dict(template))
    spec.pop("hostNetwork", None)
    spec["terminationGracePeriodSeconds"] = 0
    spec.setdefault("volumes", []).append({"name": "scratch", "emptyDir": {}})
    for container in spec["containers"]:
        container["command"] = _IDLE_COMMAND
        container.pop("args", None)
        # The restored server needs more resources than the snapshot tool.
        container.setdefault("resources", {}).pop("limits", None)
        container.setdefault("volumeMounts", []).append({"name": "scratch", "mountPath": _SCRATCH})
    return spec


def build_standalone_pod_spec(
    stateful_set: JsonObject, job: Mapping[str, Any], environment: Mapping[str, str]
) -> JsonObject:
    """Return a standalone pod spec based on a StatefulSet's template.

    The pod gets empty data volumes, the backup Job's snapshot volume and the given environment variables. Only the
    sidecar that unseals the server is kept.
    """
    spec = copy.deepcopy(get_mapping(stateful_set, "spec", "template", "spec"))
    mount = next(
        volume_mount
        for job_container in job["containers"]
        for volume_mount in job_container["volumeMounts"]
        if volume_mount["mountPath"] == backups.SNAPSHOT_DIR
    )
    volumes = [volume for volume in job["volumes"] if volume["name"] == mount["name"]]
    volumes += [
        {"name": get_mapping(pvc_template, "metadata")["name"], "emptyDir": {}}
        for pvc_template in get_list(stateful_set, "spec", "volumeClaimTemplates")
    ]
    spec["volumes"] = [*(spec.get("volumes") or []), *volumes]
    spec["terminationGracePeriodSeconds"] = 0
    spec.pop("affinity", None)
    container, *sidecars = spec["containers"]
    spec["containers"] = [
        container,
        *(_isolate_unsealer(sidecar) for sidecar in sidecars if _is_unsealer(sidecar)),
    ]
    container.setdefault("volumeMounts", []).append({**mount, "readOnly": True})
    kept_variables = [
        variable for variable in get_list(container, "env") if variable["name"] not in environment
    ]
    container["env"] = [
        *kept_variables,
        *({"name": name, "value": value} for name, value in environment.items()),
    ]
    if not any(variable["name"].endswith("_CACERT") for variable in kept_variables):
        container["env"] += [
            {"name": name, "value": value} for name, value in _prefix_variables(_CLI_SETTINGS).items()
        ]
    container.pop("readinessProbe", None)
    container.pop("livenessProbe", None)
    return spec


def _is_unsealer(container: Mapping[str, Any]) -> bool:
    return list(container.get("command") or ())[:2] == _UNSEAL_COMMAND


def _isolate_unsealer(container: Mapping[str, Any]) -> JsonObject:
    """Return the bank-vaults sidecar without --init and --raft, so that it does not join the live Vault cluster."""
    auto = [_AUTO] if _AUTO in container["command"] else []
    return {**container, "command": [*_UNSEAL_COMMAND, *auto]}


def _prefix_variables(settings: Mapping[str, str]) -> dict[str, str]:
    """Return these settings as environment variables of OpenBao and of Vault."""
    return {f"{product}_{name}": value for product in _ENV_PREFIXES for name, value in settings.items()}


class EtcdRestoreTest(SnapshotRestoreTest):
    """Restores etcd's snapshots into a separate etcd."""

    def __init__(self, target: Target, api: Api, run: RunIdentity) -> None:
        namespace, self.cron_job = target.inventory.backups.job("etcd")
        super().__init__(target, api, namespace, run)

    def begin(self) -> str:
        """Start an idle pod that mounts the snapshots; return the name of its Job."""
        return self.make(
            {"template": {"spec": build_idle_pod_spec(get_mapping(self._job(), "template", "spec"))}}
        )

    def restore(self, place: Vantage, snapshot: Snapshot) -> None:
        """Restore a snapshot into a single-member etcd in the idle pod, and start it. Raises CannotObserve."""
        process = place.run(["/bin/sh", "-euc", _ETCD_RESTORE_SCRIPT, "drill", snapshot.file], timeout=120.0)
        if process.returncode:
            raise NotRestored("a restored etcd", place.name, str(process))


class VaultRestoreTest(SnapshotRestoreTest):
    """Restores Vault's snapshots into a separate server with an empty volume."""

    def __init__(self, target: Target, servers: VaultServers, run: RunIdentity) -> None:
        super().__init__(target, servers.api, servers.namespace, run)
        self._servers = servers
        _, self.cron_job = target.inventory.backups.job("vault")

    def begin(self) -> str:
        """Start a server that mounts the snapshots; return the name of its Job."""
        settings = {"RAFT_NODE_ID": "drill", "CLUSTER_ADDR": f"https://127.0.0.1:{vault.PORT + 1}"}
        path = f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/{self._servers.workload}"
        stateful_set = self._api.get(f"the StatefulSet {self.namespace}/{self._servers.workload}", path) or {}
        pod = build_standalone_pod_spec(
            stateful_set, get_mapping(self._job(), "template", "spec"), _prefix_variables(settings)
        )
        return self.make({"template": {"spec": pod}})

    def client(self, job: str, *, anonymous: bool = False) -> VaultClient:
        """Return a client for the test server, using its pod IP and Vault's hostname. Raises CannotObserve."""
        address = get_mapping(self._pod(job), "status").get("podIP")
        if not address:
            reason = f"{job} has no address yet"
            raise CannotObserve("the restore test server", self._servers.place.name, reason)
        return self._servers.client_at(address, anonymous=anonymous)

    def restore(self, job: str, place: Vantage, snapshot: Snapshot) -> None:
        """Initialize the test server, and replace its data with a snapshot. Raises CannotObserve."""
        seal = _call_vault(
            self._servers.client(anonymous=True), place, lambda api: api.sys.read_seal_status()
        )
        token = initialize_vault(
            replace(self.client(job, anonymous=True), timeout=_INIT_TIMEOUT_SECONDS), place, seal
        )
        retry_cleanup(lambda: self._require_active(job), "the restore test server is active")
        process = place.run(
            ["/bin/sh", "-c", _VAULT_RESTORE_SCRIPT, "drill", snapshot.file],
            timeout=120.0,
            stdin=f"{token.reveal()}\n".encode(),
        )
        if process.returncode:
            raise NotRestored("a restored Vault", place.name, str(process))

    def _require_active(self, job: str) -> None:
        """Raise CannotObserve unless the server is active. It responds before then, but rejects snapshots."""
        member = vault.read_server_state(self.client(job, anonymous=True), job)
        if not isinstance(member, vault.Member) or member.state is not vault.State.ACTIVE:
            raise CannotObserve("a new Vault", self._servers.place.name, str(member))


def initialize_vault(client: VaultClient, place: Vantage, seal: JsonObject) -> Secret:
    """Initialize and unseal a new server; return its root token. Raises CannotObserve.

    `seal` is the seal status of the live Vault whose snapshot will be restored. The new server gets the same number
    of key shares, because it would otherwise reject the live Vault's unseal keys (seen in Vault 1.14).
    """
    shamir = seal.get("type") == _SHAMIR
    # Other seal types keep their key outside Vault and return only recovery keys.
    shares = {"secret_shares": seal["n"], "secret_threshold": seal["t"]} if shamir else _AUTO_UNSEAL_SHARES
    init_response = _call_vault(client, place, lambda api: api.sys.initialize(**shares))
    token = Secret("the restore test's root token", str(init_response["root_token"]))
    keys = [*(init_response.get("keys_base64") or ()), *(init_response.get("recovery_keys_base64") or ())]
    key_secrets = [Secret(f"the restore test's key {number}", str(key)) for number, key in enumerate(keys)]
    if shamir:
        _call_vault(
            client, place, lambda api: api.sys.submit_unseal_keys([key.reveal() for key in key_secrets])
        )
    return token


def _call_vault(client: VaultClient, vantage: Vantage, call: Callable[[Any], Any]) -> JsonObject:
    response = vault.try_call(client, call)
    if isinstance(response, NetworkFailure):
        raise CannotObserve("a new Vault", vantage.name, str(response))
    return cast("JsonObject", response)
