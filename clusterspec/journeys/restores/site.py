"""Creates objects and runs commands in a restore test's namespace."""

import base64
import copy
import itertools
from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from operator import not_
from typing import Any, Protocol

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.redaction.connections import list_passwords
from clusterspec.core.redaction.names import may_be_secret
from clusterspec.journeys.restores import exclusions, rules
from clusterspec.journeys.restores.model import CannotDrill, ContainerRef, DiskWatchdog
from clusterspec.probes import sent
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, Vantage
from clusterspec.probes.waiting import (
    NO_PROGRESS,
    NeverHappened,
    Progress,
    Timeouts,
    eventually,
    never_give_up,
)
from clusterspec.target.inventory import ParsedInventory

EXIT_PROGRAM_MISSING = 125
"""The exit status of a script that calls a missing program."""
_MIN_REDACTED_LENGTH, _MIN_LITERAL_SECRET_LENGTH = 4, 8
_FATAL_WAITING_REASONS = frozenset(
    {"ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "CreateContainerConfigError"}
)
_SERVICE_ACCOUNT_TOKEN_TYPE = "kubernetes.io/service-account-token"  # noqa: S105 - a type of Secrets


class Scratch(Protocol):
    """The temporary namespace of one scenario, implemented in `resources.namespaces`."""

    namespace: str

    def create(self, document: dict[str, Any]) -> None:
        """Create an object in the namespace."""

    def create_in(self, namespace: str, document: dict[str, Any]) -> None:
        """Create an object in another namespace. The object is deleted with the temporary namespace."""

    def delete(self, kind: str, name: str) -> None:
        """Delete an object that was created."""

    def discard_volumes(self) -> None:
        """Ensure that volumes are deleted along with the namespace's PVCs."""


class Shell(Protocol):
    """Runs a script with `sh` in one container."""

    def __call__(self, script: str, *arguments: str, stdin: str = "") -> Completed:
        """Run the script and return its status and output. Raises CannotObserve."""
        ...


class RestoreNamespace:
    """Cluster access for one restore test: reads any object, and creates objects in one namespace.

    Attributes:
        scratch: The test's temporary namespace, which deletes the created objects afterwards.
        nodes: For each workload, the node that holds its restored PVCs. Volumes may be node-local.
        watches: The disk watchdog containers, which stop a restore before it fills a disk (see `watch.py`).

    """

    def __init__(
        self,
        api: Api,
        inventory: ParsedInventory,
        scratch: Scratch,
        in_pod: Callable[[str, str, str], Vantage],
        progress: Progress = NO_PROGRESS,
    ) -> None:
        self.api, self.inventory, self.namespace = api, inventory, scratch.namespace
        self.scratch, self._in_pod, self._progress = scratch, in_pod, progress
        self._name_counter = itertools.count(1)
        self.nodes: dict[Ref, str] = {}
        self.watches: list[DiskWatchdog] = []
        self._redacted_values = set[str]()
        self._owners: list[JsonObject] = []

    def for_namespace(self, namespace: str) -> RestoreNamespace:
        """Return a copy for another namespace. Objects created there are deleted with the test namespace."""
        other = copy.copy(self)
        other.namespace = namespace
        return other

    def owned_by(self, owner: JsonObject) -> RestoreNamespace:
        """Return a copy whose new objects have an owner reference to `owner`."""
        other, metadata = copy.copy(self), owner["metadata"]
        reference = {key: owner[key] for key in ("apiVersion", "kind")}
        other._owners = [{**reference, "name": metadata["name"], "uid": metadata.get("uid")}]  # noqa: SLF001
        return other

    def new_name(self, role: str) -> str:
        """Return a name that is unique across namespaces."""
        return f"{role}-{self.scratch.namespace.removeprefix('clusterspec-')}-{next(self._name_counter)}"

    def create(self, document: JsonObject) -> None:
        """Create an object that is excluded from backups. Raises CannotObserve."""
        is_claim = document["kind"] == "PersistentVolumeClaim"
        document["metadata"] = exclusions.exclude_from_backups(document["metadata"], is_claim=is_claim)
        if self._owners:
            document["metadata"]["ownerReferences"] = self._owners
        if self.namespace == self.scratch.namespace:
            self.scratch.create(document)
        else:
            self.scratch.create_in(self.namespace, document)

    def get(self, ref: Ref, version: str = "v1") -> JsonObject | None:
        """Fetch an object from the API, including the commands and values that snapshots omit."""
        base = f"/apis/{version}" if "/" in version else f"/api/{version}"
        namespace_path = f"/namespaces/{ref.namespace}" if ref.namespace else ""
        plural = f"{ref.kind.partition('.')[0].lower()}s"
        return self.api.get(str(ref), f"{base}{namespace_path}/{plural}/{ref.name}", optional=True)

    def live(self, ref: Ref, snapshot: Snapshot) -> JsonObject:
        """Fetch the current manifest of an object in a snapshot. Raises CannotObserve if it was deleted."""
        if manifest := self.get(ref, snapshot.get(ref).get("apiVersion", "v1")):
            return manifest
        raise CannotObserve(str(ref), self.api.vantage.name, "the object was deleted during the restore test")

    def copy_object(
        self, kind: str, namespace: str, name: str, keys: Collection[str] = (), *, optional: bool = False
    ) -> str:
        """Copy a Secret or a ConfigMap, or only these keys of it; return the name of the copy.

        Raises:
            Found: the object does not exist, and is not optional.
            CannotDrill: the Secret is a ServiceAccount token.

        """
        source, object_name = Ref(kind, namespace, name), self.new_name(kind.lower())
        manifest = self.get(source)
        if manifest is None:
            if optional:
                return object_name
            raise rules.build_failure(
                source, NOT_FOUND, "the restore needs this object, but it does not exist"
            )
        if manifest.get("type") == _SERVICE_ACCOUNT_TOKEN_TYPE:
            raise CannotDrill(
                f"{source} is a ServiceAccount token, which a restored application must not have"
            )
        content: JsonObject = {
            field: {
                key: value for key, value in get_mapping(manifest, field).items() if not keys or key in keys
            }
            for field in ("data", "binaryData")
            if field in manifest
        }
        if kind == "Secret":
            for key, value in get_mapping(content, "data").items():
                self.hide(f"{key} of {source}", base64.b64decode(value).decode(errors="replace"), key)
            content["type"] = "Opaque" if keys else manifest.get("type", "Opaque")
        self.create({"apiVersion": "v1", "kind": kind, "metadata": {"name": object_name}, **content})
        return object_name

    def variables(self, values: Mapping[str, str]) -> list[JsonObject]:
        """Store confidential values in a new Secret, and return container `env` entries that reference them."""
        if not values:
            return []
        object_name = self.new_name("secret")
        for name, value in values.items():
            self.hide(name, value, name)
        data = {name: base64.b64encode(value.encode()).decode() for name, value in values.items()}
        self.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": object_name}, "data": data})
        return [
            {"name": name, "valueFrom": {"secretKeyRef": {"name": object_name, "key": name}}}
            for name in values
        ]

    def hide(self, name: str, value: str, key: str) -> None:
        """Redact a value from the output of commands in this restore test.

        If `key` looks like the name of a secret, the value is also registered under `name` for redaction in all
        reports. Other values are not, because redacting a username everywhere would garble the report.
        """
        self._redacted_values.add(value.strip())
        whole = [value.strip()] if may_be_secret(key) and value.strip() else []
        for secret in (*whole, *list_passwords(value)):
            sent.announce_secret(name, secret)

    def hide_variables(self, variables: Mapping[str, str]) -> None:
        """Redact the values of variables whose names suggest a secret."""
        for name, value in variables.items():
            is_confidential = may_be_secret(name) and len(value) >= _MIN_LITERAL_SECRET_LENGTH
            # A path or a reference only says where the secret is.
            if is_confidential and value[0] not in "/$":
                self.hide(name, value, name)

    def without_secrets(self, output: str) -> str:
        """Redact the values of copied Secrets from command output."""
        for value in sorted(self._redacted_values, key=len, reverse=True):
            output = output.replace(value, "[redacted]") if len(value) >= _MIN_REDACTED_LENGTH else output
        return output

    def shell(self, place: ContainerRef) -> Shell:
        """Return a shell in a container. Scripts are limited by the "restored" timeout."""
        container_runner = self._in_pod(self.namespace, place.pod, place.container)

        def run(script: str, *arguments: str, stdin: str = "") -> Completed:
            # Remap 126 and 127, which would otherwise look like a failure to start the shell.
            wrapped_script = (
                f"({script}\n); status=$?; case $status in 126|127) exit {EXIT_PROGRAM_MISSING};; esac; "
                "exit $status"
            )
            seconds = self.inventory.timeouts["restored"].within
            try:
                process = container_runner.run(
                    ("sh", "-c", wrapped_script, "sh", *arguments), timeout=seconds, stdin=stdin.encode()
                )
            except CannotObserve as error:
                raise CannotObserve(
                    "the restore", container_runner.name, self.without_secrets(error.because)
                ) from None
            return replace(process, argv=("sh",), stderr=self.without_secrets(process.stderr))

        return run

    def wait[T](
        self,
        observe: Callable[[], T],
        until: Callable[[T], bool],
        expected: str,
        timeouts: str | Timeouts = "restored",
        abort_if: Callable[[T], str | None] = never_give_up,
    ) -> T:
        """Poll `observe` until its result satisfies `until`, and return the last result even on timeout.

        `expected` describes the condition in progress messages. `timeouts` may be the name of a timeout in the
        inventory. Polling stops early when `abort_if` returns a reason. Raises CannotObserve.
        """
        if isinstance(timeouts, str):
            timeouts = Timeouts(self.inventory.timeouts[timeouts].within)
        last_result: list[T] = []

        def poll() -> T:
            last_result[:] = [observe()]
            return last_result[0]

        try:
            return eventually(
                poll, until, expected=expected, timeouts=timeouts, abort_if=abort_if, progress=self._progress
            )
        except NeverHappened:
            return last_result[0]

    def pod(self, name: str) -> JsonObject:
        """Return a pod in the namespace; empty if it does not exist."""
        return self.get(Ref("Pod", self.namespace, name)) or {}

    def wait_for_pod(
        self, name: str, until: Callable[[JsonObject], bool], expected: str, timeouts: str | Timeouts
    ) -> str:
        """Wait for a pod to meet a condition; return "" on success, or the reason that the pod is blocked."""
        latest: JsonObject = {}

        def poll_pod() -> str:
            nonlocal latest
            latest = self.pod(name)
            return "" if until(latest) and not has_failed(latest) else describe_pod_problem(latest)

        return self.wait(
            poll_pod, not_, expected, timeouts, lambda reason: reason if has_failed(latest) else None
        )

    def remove_pod(self, name: str) -> None:
        """Delete a pod and wait until it has released its volumes."""
        self.scratch.delete("Pod", name)
        self.wait(lambda: not self.pod(name), bool, f"{name} is gone", "pod_ready")

    def log(self, place: ContainerRef, lines: int = 20) -> str:
        """Return the end of a container's log; "" if it has none."""
        path = f"/api/v1/namespaces/{self.namespace}/pods/{place.pod}/log?container={place.container}&tailLines={lines}"
        reply = self.api.request("GET", path, what=f"the log of {place.pod}", extra={"Accept": "*/*"})
        is_log = getattr(reply, "status", 0) == 200  # noqa: PLR2004
        return self.without_secrets(getattr(reply, "data", b"").decode(errors="replace")) if is_log else ""

    def warnings(self) -> str:
        """Return the namespace's warning events, one per line."""
        path = f"/api/v1/namespaces/{self.namespace}/events"
        events = self.api.list("the events of the restore test", path, fieldSelector="type=Warning")
        return self.without_secrets(
            "\n".join(f"{event.get('reason')}: {event.get('message')}" for event in events)
        )


def is_running(container: str) -> Callable[[JsonObject], bool]:
    """Return a predicate that tests whether this container of a pod is running."""
    return lambda pod: any(
        status["name"] == container and "running" in get_mapping(status, "state")
        for status in list_container_statuses(pod)
    )


def find_broken_container(pod: JsonObject) -> JsonObject:
    """Return the status of the first container that exited unexpectedly or cannot start; empty if none."""
    for status in list_container_statuses(pod):
        terminated = get_mapping(status, "state", "terminated")
        is_main = status in get_list(pod, "status", "containerStatuses")
        has_exited = terminated and (is_main or terminated.get("exitCode"))
        if has_exited or get_mapping(status, "state", "waiting").get("reason") in _FATAL_WAITING_REASONS:
            return status
    return {}


def has_failed(pod: JsonObject) -> bool:
    """Whether a restore test pod has failed permanently. These pods are never restarted."""
    return get_mapping(pod, "status").get("phase") == "Failed" or bool(find_broken_container(pod))


def describe_pod_problem(pod: JsonObject) -> str:
    """Describe why a pod is not ready."""
    if broken := find_broken_container(pod):
        if terminated := get_mapping(broken, "state", "terminated"):
            return (
                f"its container {broken['name']} exited with status {terminated.get('exitCode')} "
                f"({terminated.get('reason')})"
            )
        waiting = get_mapping(broken, "state", "waiting")
        return f"its container {broken['name']} cannot start: {waiting.get('message') or waiting['reason']}"
    unmet = [
        condition for condition in get_list(pod, "status", "conditions") if condition.get("status") == "False"
    ]
    messages = (
        condition["message"] for condition in (get_mapping(pod, "status"), *unmet) if condition.get("message")
    )
    return next(messages, "it is not ready")
