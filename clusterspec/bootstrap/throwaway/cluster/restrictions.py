"""Protect this machine and the outside from the cluster's workloads, and report what that has cost them."""

import base64
import contextlib
import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from ipaddress import ip_network

from clusterspec.bootstrap.throwaway.cluster import admission, egress, git_server, serving
from clusterspec.bootstrap.throwaway.cluster.admission import Policy
from clusterspec.bootstrap.throwaway.cluster.engines import Engine
from clusterspec.bootstrap.throwaway.cluster.surroundings import send
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.state import atomic
from clusterspec.core.text import join_with_and
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import SYSTEM_CLOCK, Clock
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.inventory.throwaway import Throwaway

_ADDRESSES_FILE, _DROPS_FILE = "addresses.json", "dropped.json"
_WEBHOOK_TIMEOUT_SECONDS = 8  # below the timeout of `Api`, so that the API server reports the cause
_ACTIVATION_SECONDS = 30.0
_WHOLE_INTERNET = ip_network("0.0.0.0/0")
_TOLERATED_RESTARTS = 4
"""An application may exit until its database is up. Four restarts take over a minute."""
_AGENT_START_SECONDS, _START_SECONDS = 60.0, 240.0
"""The time in which a restricted pod of a DaemonSet, or any other, must become ready. Helm waits for 300 s."""


class MachineFault(UserError):
    """The user's machine prevents the run, which therefore says nothing about the repository."""


@dataclass(frozen=True, slots=True)
class Restrictions:
    """What the protection has changed. All keys are from `admission.name_workload`, or name a node or a volume.

    Attributes:
        not_tested: For each workload that lost access to the machine, what it lost and the line that accepts it.
        replaced: The workloads of `not_tested` that failed without that access, so that a placeholder runs instead.
        dropped: The destinations that each workload could not reach, as a sentence.
        advice: For each workload in `dropped`, the lines that allow its destinations.

    """

    not_tested: Mapping[str, str]
    replaced: frozenset[str]
    dropped: Mapping[str, str]
    advice: Mapping[str, str]

    def list_limits(self) -> list[str]:
        """Return the sentences for the terminal and the report."""
        return [
            *(f"Not tested: {name}: {text}" for name, text in sorted(self.not_tested.items())),
            *(f"{name}: {text}. {self.advice[name]}" for name, text in sorted(self.dropped.items())),
        ]


def read(workspace: Workspace) -> Restrictions:
    """Return the restrictions so far, with the drops of the last `Guard.record_drops`."""
    replaced, log = Policy.load(workspace.folder).replaced, workspace.folder / admission.LOG_FILE
    withheld: dict[str, list[str]] = {}
    # The last line may be incomplete.
    for name, lost in map(json.loads, log.read_bytes().split(b"\n")[:-1] if log.exists() else ()):
        withheld[name] = list(dict.fromkeys([*withheld.get(name, ()), *lost]))
    drops: dict[str, dict[str, str]] = _load(workspace, _DROPS_FILE)
    return Restrictions(
        {name: _describe_withheld(name, lost, replaced.get(name, [])) for name, lost in withheld.items()},
        frozenset(replaced),
        {name: f"its requests to {join_with_and(sorted(drops[name]))} were dropped" for name in drops},
        {name: _advise_on_drops(destinations) for name, destinations in drops.items()},
    )


def _load(workspace: Workspace, name: str) -> JsonObject:
    file = workspace.folder / name
    return json.loads(file.read_bytes()) if file.exists() else {}


def _describe_withheld(name: str, lost: list[str], replaced: list[str]) -> str:
    outcome = f", so {join_with_and(replaced)} failed and was replaced by a placeholder" if replaced else ""
    return (
        f"it did not get {join_with_and(lost)}{outcome}. "
        f'To give it root access to this machine, add to [throwaway]: host_access = ["{name}"]'
    )


def _advise_on_drops(addresses_by_destination: Mapping[str, str]) -> str:
    entries: dict[str, set[str]] = {}
    for destination, address in addresses_by_destination.items():
        is_private = egress.is_within(address, egress.PRIVATE_NETWORKS)
        entry = f"{address}/32" if is_private or destination == address else destination
        entries.setdefault("egress" if is_private else "internet", set()).add(entry)
    lines = " and ".join(f"{key} = {json.dumps(sorted(entries[key]))}" for key in sorted(entries))
    return f"If they cannot affect production, add to [throwaway]: {lines}"


def require_consent(settings: Throwaway) -> None:
    """Refuse a cluster on which no firewall can be installed, unless the user has accepted that."""
    if settings.create and not settings.open_network:
        raise Refusal(
            "the cluster of throwaway.create gets no firewall, so its pods could reach production and the internet",
            "remove create and delete to use kind, or accept that by adding to [throwaway]: open_network = true",
        )


def list_warnings(settings: Throwaway) -> list[str]:
    """Return the sentences about the protection that these settings do without."""
    warnings = [
        f"{name} has root access to this machine (throwaway.host_access)." for name in settings.host_access
    ]
    if settings.create:
        warnings.append("The cluster is created by throwaway.create, so its egress is not blocked.")
    elif _WHOLE_INTERNET in settings.internet:
        warnings.append("Every pod can reach the internet (throwaway.internet).")
    return warnings


class Guard:
    """Installs the webhook and the firewall, and keeps both up to date. Its state is in the workspace."""

    def __init__(
        self, api: Api, workspace: Workspace, engine: Engine, settings: Throwaway, clock: Clock = SYSTEM_CLOCK
    ) -> None:
        self._api, self._workspace, self._settings, self._clock = api, workspace, settings, clock
        self._firewall = egress.Firewall(api, engine, settings) if engine.is_kind else None
        self._unready_since: dict[tuple[str, str], float] = {}

    def install(self, server: serving.Server) -> None:
        """Protect the empty cluster, which must have `serving.NAMESPACE`. Raises UserError or CannotObserve."""
        if self._firewall:
            self._firewall.install((server.address, server.port))
        built_in = {
            f"{kind} {item['metadata']['namespace']}/{item['metadata']['name']}": admission.list_images(
                item["spec"]["template"]["spec"]
            )
            for kind in ("DaemonSet", "Deployment")
            for item in self._api.list(f"the {kind}s", f"/apis/apps/v1/{kind.lower()}s")
        }
        Policy(list(self._settings.host_access), built_in).save(self._workspace.folder)
        for kind in git_server.WEBHOOKS:
            path = f"/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations"
            send(self._api, "POST", path, _build_webhook(kind, server))
        self._await_webhook(server)

    def _await_webhook(self, server: serving.Server) -> None:
        """See a privileged pod lose its privileges in a dry run. This also tests the route to the Git server."""
        namespace = f"/api/v1/namespaces/{serving.NAMESPACE}"
        send(self._api, "POST", f"{namespace}/serviceaccounts", {"metadata": {"name": "default"}})
        container = {"name": "probe", "image": "probe", "securityContext": {"privileged": True}}
        pod = {"metadata": {"name": "probe"}, "spec": {"containers": [container]}}
        deadline = self._clock.now() + _ACTIVATION_SECONDS
        while True:
            try:
                if admission.is_restricted(send(self._api, "POST", f"{namespace}/pods?dryRun=All", pod)):
                    return
                failure = None
            except CannotObserve as error:
                failure = error
            if self._clock.now() >= deadline:
                break
            self._clock.sleep(0.2)
        if failure is None:
            raise MachineFault(
                "the cluster ignores admission webhooks, so this machine cannot be protected",
                "enable the admission plugins MutatingAdmissionWebhook and ValidatingAdmissionWebhook",
            )
        network = ip_network(f"{server.address}/24", strict=False)
        raise MachineFault(
            f"the cluster cannot reach the Git server on this machine at {server.address}:{server.port}: "
            + str(failure).replace(server.path, ""),
            f"let this machine's firewall accept the nodes' connections, as with `sudo ufw allow from {network} to "
            f"{server.address}`, or set throwaway.host_address to the address at which the cluster reaches it",
        )

    def update(self, pods: list[JsonObject]) -> None:
        """Act on a poll of all pods. A failed request is repeated after the next poll."""
        with contextlib.suppress(UserError, CannotObserve):
            if self._firewall:
                self._remember_addresses(pods)
                self._firewall.admit_fetchers(pods)
            self._replace_containers(pods, is_last_chance=False)

    def rescue(self, pods: list[JsonObject]) -> bool:
        """Before a run gives up, replace the restricted containers that are not ready. Return whether any is new."""
        self.record_drops()
        with contextlib.suppress(CannotObserve):
            return self._replace_containers(pods, is_last_chance=True)
        return False

    def record_drops(self) -> None:
        """Update what `read` says about dropped requests, if the cluster still responds."""
        if self._firewall is None:
            return
        with contextlib.suppress(UserError, CannotObserve):
            pods = self._api.list("the pods", "/api/v1/pods")
            self._firewall.admit_fetchers(pods)
            names, drops = self._remember_addresses(pods), _load(self._workspace, _DROPS_FILE)
            for source, destinations in self._firewall.read_drops().items():
                drops.setdefault(names.get(source, f"Host {source}"), {}).update(destinations)
            atomic.write(self._workspace.folder / _DROPS_FILE, json.dumps(drops).encode())

    def _remember_addresses(self, pods: Iterable[JsonObject]) -> dict[str, str]:
        """Return the workload or node of each address, including those of pods that are gone."""
        known = _load(self._workspace, _ADDRESSES_FILE)
        names = known | {
            pod["status"]["podIP"]: (
                f"Node {pod['spec']['nodeName']}"
                if pod["spec"].get("hostNetwork")
                else admission.name_workload(pod)
            )
            for pod in pods
            if get_mapping(pod, "status").get("podIP")
        }
        if names != known:
            atomic.write(self._workspace.folder / _ADDRESSES_FILE, json.dumps(names).encode())
        return names

    def _replace_containers(self, pods: Iterable[JsonObject], *, is_last_chance: bool) -> bool:
        """Recreate the restricted pods that fail, with placeholders, so that whatever waits for them can go on."""
        policy, is_changed = Policy.load(self._workspace.folder), False
        for pod in filter(admission.is_restricted, pods):
            metadata, name = pod["metadata"], admission.name_workload(pod)
            is_late = self._is_late(pod) or is_last_chance
            failing = set(_list_failing(pod, policy.pause_image, is_late=is_late))
            if not failing or metadata.get("deletionTimestamp") or pod["status"]["phase"] == "Succeeded":
                continue
            if not failing.issubset(policy.replaced.get(name, ())):
                policy.replaced[name] = sorted(failing.union(policy.replaced.get(name, ())))
                policy.pause_image, is_changed = self._find_pause_image() or policy.pause_image, True
                policy.save(self._workspace.folder)
            if metadata.get("ownerReferences") and pod["status"]["phase"] != "Failed":
                path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
                send(self._api, "DELETE", f"{path}?gracePeriodSeconds=1")
        return is_changed

    def _is_late(self, pod: JsonObject) -> bool:
        """Return whether a pod has had a running container that is not ready for too long."""
        key, now = (pod["metadata"]["namespace"], pod["metadata"]["name"]), self._clock.now()
        if not any(
            "running" in status["state"] and not status["ready"] for status in list_container_statuses(pod)
        ):
            self._unready_since.pop(key, None)
            return False
        is_agent = admission.name_workload(pod).startswith("DaemonSet ")
        return now - self._unready_since.setdefault(key, now) >= (
            _AGENT_START_SECONDS if is_agent else _START_SECONDS
        )

    def _find_pause_image(self) -> str:
        nodes = self._api.list("the nodes", "/api/v1/nodes")
        images = (image for node in nodes for image in get_list(node, "status", "images"))
        return next((name for image in images for name in image.get("names") or () if "/pause:" in name), "")


def _list_failing(pod: JsonObject, pause_image: str, *, is_late: bool) -> Iterator[str]:
    """Yield the containers of a restricted pod that have started, but will not become ready."""
    spec, metadata = pod["spec"], pod["metadata"]
    images = {container["name"]: container["image"] for container in admission.list_containers(spec)}
    is_agent = spec["restartPolicy"] != "Always" or admission.name_workload(pod).startswith("DaemonSet ")
    setup = {container["name"] for container in get_list(spec, "initContainers")}
    setup.intersection_update(metadata["annotations"][admission.ANNOTATION].split(","))
    for status in list_container_statuses(pod):
        name, state = status["name"], get_mapping(status, "state")
        has_failed = status["restartCount"] > 0 or get_mapping(state, "terminated").get("exitCode")
        is_hopeless = status["restartCount"] >= _TOLERATED_RESTARTS or (
            has_failed and (is_agent or name in setup)
        )
        is_stuck = is_late and (has_failed or "running" in state)
        if (is_hopeless or is_stuck) and not status["ready"] and images[name] != pause_image:
            yield name


def _build_webhook(kind: str, server: serving.Server) -> JsonObject:
    resources = ["pods", "pods/ephemeralcontainers", "persistentvolumes"]
    webhook = {
        "name": "host-access.clusterspec.invalid",
        "clientConfig": {
            "url": f"https://{server.address}:{server.port}{server.path}/{kind}",
            "caBundle": base64.b64encode(server.ca.encode()).decode(),
        },
        "rules": [
            {
                "apiGroups": [""],
                "apiVersions": ["v1"],
                "operations": ["CREATE", "UPDATE"],
                "resources": resources,
            }
        ],
        "failurePolicy": "Fail",
        "sideEffects": "NoneOnDryRun",
        "timeoutSeconds": _WEBHOOK_TIMEOUT_SECONDS,
        "admissionReviewVersions": ["v1"],
    }
    reinvocation = {"reinvocationPolicy": "IfNeeded"} if kind == "mutating" else {}
    return {"metadata": {"name": serving.NAMESPACE}, "webhooks": [webhook | reinvocation]}
