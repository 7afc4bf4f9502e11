"""Deploy, restart and record the programs on one worker of the running lab."""

import json
import tempfile
from collections.abc import Iterable, Sequence
from datetime import UTC, datetime
from pathlib import Path

from bench.corpus import disguise, recorder, recording
from bench.corpus.healthy import image, manifests, selection
from bench.corpus.healthy.catalogue import Program
from clusterspec.core import paths
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.lab import machine, network
from clusterspec.lab.lab import MEMORY_LIMIT
from clusterspec.lab.provider import LabPower, LabProvider
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import inventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions

_TIMEOUTS = Timeouts(within=600, every=5)
_RAISED_MEMORY_BYTES = 9000 * 2**20


class Stage:
    """The programs on a lab worker. Raises UserError if the lab is down or has no such worker."""

    def __init__(self, programs: Sequence[Program], node: str) -> None:
        provider = LabProvider(inventory.load(paths.LAB_INVENTORY), ProviderOptions())
        provider.attach()
        self._lab = provider.lab()
        workers = [host.name for host in self._lab.topology.with_role("worker")]
        if node not in workers:
            raise UserError(f"the lab has no worker {node}", f"choose one of {', '.join(workers)}")
        self._node = node
        self._programs = programs
        self._namespaces = sorted({program.namespace for program in programs})

    def deploy(self) -> None:
        """Start the programs and their clients, and wait until every program has responded."""
        folder = image.obtain(self._programs)
        versions = image.versions(folder, self._programs)
        if self._memory_limit() == MEMORY_LIMIT:
            machine.limit_memory(self._lab.name, _RAISED_MEMORY_BYTES)
        if image.NAME not in self._ctr("images", "list", "--quiet"):
            self._ctr("images", "import", str(folder / image.ARCHIVE))
        site = manifests.Site(self._node, self._lab.storage.class_name, self._create_certificate())
        self._apply(manifests.build_program_manifests(self._programs, versions, site))
        self._apply(manifests.build_visitor_manifests(self._programs, self._node))
        self._wait_until_healthy()

    def roll_out(self) -> None:
        """Replace every pod; return when the old ones are gone and the new ones are ready."""
        for namespace in self._namespaces:
            self._lab.kubectl("rollout", "restart", "deployment,statefulset", f"--namespace={namespace}")
        self._wait_until_ready(*self._namespaces)

    def reboot(self) -> None:
        """Cut the node's power and restore it; return when every program answers again."""
        try:
            LabPower(self._lab).off(self._node)
        finally:
            power_off_time = datetime.now(UTC)
            self._power_on()
        eventually(
            lambda: self._list_pods_not_restarted(power_off_time),
            lambda pods: not pods,
            expected="every container has started again",
            timeouts=_TIMEOUTS,
        )
        self._wait_until_healthy()

    def record(self, phase: str) -> Path:
        """Record the programs, which must be ready, and return the recording's file."""
        self._wait_until_ready(*self._namespaces)
        recorded = selection.only(recorder.record(recorder.api_of_lab(), self._namespaces), self._namespaces)
        if unready := _unready_pods(recorded.lists[recorder.PODS]):
            raise UserError(f"these pods are not ready: {', '.join(unready)}", "repeat the step")
        recorded.notes["programs"] = [program.name for program in self._programs]
        if leak_locations := disguise.leaks(recorded):
            raise UserError(
                f"a credential is left in {', '.join(leak_locations)}", "extend bench/corpus/disguise.py"
            )
        file = recording.HEALTHY / f"programs-{phase}{recording.SUFFIX}"
        recording.save(recorded, file)
        return file

    def remove(self) -> None:
        """Remove the namespaces, their volumes and the image, also those that a killed run has left."""
        self._power_on()
        volumes = [
            f"persistentvolume/{volume['metadata']['name']}"
            for volume in self._list("persistentvolumes")
            if get_mapping(volume, "spec", "claimRef").get("namespace") in self._namespaces
        ]
        for volume in volumes:
            self._lab.kubectl(
                "patch", volume, '--patch={"spec": {"persistentVolumeReclaimPolicy": "Delete"}}'
            )
        namespaces = (*self._namespaces, manifests.VISITORS.namespace)
        self._lab.kubectl("delete", "namespace", "--ignore-not-found", *namespaces, timeout=_TIMEOUTS.within)
        if volumes:
            self._lab.kubectl("wait", "--for=delete", "--timeout=-1s", *volumes, timeout=_TIMEOUTS.within)
        # The runtime also lists the image under its id, with the same digest.
        rows = [line.split() for line in self._ctr("images", "list").splitlines()]
        digests = {digest for name, _, digest, *_ in rows if name == image.NAME}
        if names := [name for name, _, digest, *_ in rows if digest in digests]:
            self._ctr("images", "remove", "--sync", *names)
        if self._memory_limit() == _RAISED_MEMORY_BYTES:
            machine.limit_memory(self._lab.name, MEMORY_LIMIT)

    def _memory_limit(self) -> int | None:
        """Return the bytes that the lab's machines may use together; None if its cgroups set no limit."""
        for group in machine.cgroups(self._lab.name):
            for file in (group / "memory.high", group / "memory.limit_in_bytes"):
                if file.exists() and (limit := file.read_text().strip()).isdigit():
                    return int(limit)
        return None

    def _power_on(self) -> None:
        """Boot the node if it is off. `Lab.power_on` would also set the limit of memory below what is in use."""
        lab = self._lab
        if not LabPower(lab).is_on(self._node):
            network.connect_host(lab.name, lab.topology, lab.topology.host(self._node))
            disks = lab.workspace / "disks"
            machine.power_on(lab.name, self._node, lab.root(self._node), lab.artifacts.bin, disks=disks)

    def _ctr(self, *arguments: str) -> str:
        socket = self._lab.root(self._node) / "run/containerd/containerd.sock"
        return self._lab.run(["ctr", f"--address={socket}", "--namespace=k8s.io", *arguments])

    def _create_certificate(self) -> dict[str, str]:
        """Return a long-lived self-signed certificate and its key."""
        with tempfile.TemporaryDirectory() as folder:
            files = {name: Path(folder, name) for name in ("tls.crt", "tls.key")}
            request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650"
            self._lab.run(
                [
                    *request.split(),
                    "-subj",
                    "/CN=healthy",
                    "-out",
                    files["tls.crt"],
                    "-keyout",
                    files["tls.key"],
                ]
            )
            return {name: file.read_text(encoding="utf-8") for name, file in files.items()}

    def _apply(self, objects: Iterable[JsonObject]) -> None:
        document = json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)})
        self._lab.kubectl(
            "apply",
            "--server-side",
            "--validate=false",
            "--filename=-",
            stdin=document,
            timeout=_TIMEOUTS.within,
        )

    def _list(self, kinds: str, namespaces: Sequence[str] = ()) -> list[JsonObject]:
        items = get_list(
            json.loads(self._lab.kubectl("get", kinds, "--all-namespaces", "--output=json").stdout), "items"
        )
        return [item for item in items if not namespaces or item["metadata"]["namespace"] in namespaces]

    def _list_pods_not_restarted(self, since: datetime) -> list[str]:
        """List pods that have not restarted yet. Readiness is stale until the kubelet is back."""
        return [
            pod["metadata"]["name"]
            for pod in self._list("pods", (*self._namespaces, manifests.VISITORS.namespace))
            for status in get_list(pod, "status", "containerStatuses")
            if not (started := get_mapping(status, "state", "running").get("startedAt"))
            or datetime.fromisoformat(started) < since
        ]

    def _wait_until_ready(self, *namespaces: str) -> None:
        def unready() -> list[str]:
            items = self._list("deployments,statefulsets,pods", namespaces)
            pods = [item for item in items if item["kind"] == "Pod"]
            workloads = [item for item in items if item["kind"] != "Pod"]
            if not workloads:
                raise UserError("the programs are not in the lab", "begin with the step `deploy`")
            return [
                *_unready_pods(pods),
                *(item["metadata"]["name"] for item in workloads if not _is_complete(item)),
            ]

        eventually(unready, lambda names: not names, expected="all pods are ready", timeouts=_TIMEOUTS)

    def _wait_until_healthy(self) -> None:
        visitors = manifests.VISITORS
        self._wait_until_ready(*self._namespaces, visitors.namespace)

        def silent() -> list[str]:
            log = self._lab.kubectl(
                "logs", f"deployment/{visitors.name}", f"--namespace={visitors.namespace}"
            )
            return [
                program.name for program in self._programs if f"{program.host}. answers" not in log.stdout
            ]

        eventually(silent, lambda names: not names, expected="every program answers", timeouts=_TIMEOUTS)


def _unready_pods(pods: Iterable[JsonObject]) -> list[str]:
    return [
        pod["metadata"]["name"]
        for pod in pods
        if "deletionTimestamp" in pod["metadata"]
        or not any(
            condition["type"] == "Ready" and condition["status"] == "True"
            for condition in get_list(pod, "status", "conditions")
        )
    ]


def _is_complete(workload: JsonObject) -> bool:
    status = get_mapping(workload, "status")
    counts = {status.get(key) for key in ("replicas", "updatedReplicas", "availableReplicas")}
    is_current = status.get("observedGeneration") == workload["metadata"]["generation"]
    return is_current and counts == {workload["spec"]["replicas"]}
