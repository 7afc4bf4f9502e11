"""Find Secret and ConfigMap values that changed after a container read them at startup.

No container has started with such a value yet, so the next restart may fail. The API shows only that the object was
written after the container started. To learn whether the value really differs, this module compares it with a
fingerprint from an earlier run, or else inspects the container's process through /proc on its node. Values are
compared in memory and never appear in findings.
"""

import hashlib
import re
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import decode_data, namespace_of
from clusterspec.core.kube.objects import ref_of, running_pods
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.probes.cluster import rights, snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.recovery.templates import Reading, Template, find_config_uses
from clusterspec.probes.vantage import Vantage

CHANGED_SINCE_START = Rule(
    "ChangedSinceStart",
    summary="A container runs with an earlier value of a Secret or ConfigMap, so the current value is untested.",
    remediation="Restore the previous value, or restart the workload and check that it works.",
    failing="A key that a container uses as an environment variable was emptied after the container started.",
    harmless="The Secret was written again with the same value.",
)
# Arguments: container ID, `Reading.how`, mount path. Prints the process's environment in base64, or the file's
# SHA-256 digest.
_INSPECT_PROCESS_SCRIPT = r"""
pid=$(grep -l "$1" /proc/[0-9]*/cgroup 2>/dev/null | cut -d/ -f3 | sort -n | head -n 1)
[ -n "$pid" ] || exit 0
case $2 in
  variable) base64 <"/proc/$pid/environ" ;;
  file) sha256sum <"/proc/$pid/root$3" ;;
esac 2>/dev/null || :
"""


@dataclass(frozen=True, slots=True)
class Value:
    """One key of a Secret or ConfigMap (`source`), as used by one started container.

    `container_id` has no runtime prefix. `started` and `written` are the RFC 3339 times of the container's start and
    of the last write to `source`. `content` is the current value in the API.
    """

    workload: Ref
    node: str
    container_id: str
    started: str
    reading: Reading
    source: Ref
    key: str
    written: str
    content: bytes = field(repr=False)

    @property
    def name(self) -> str:
        """A unique key for this value, which changes when the container restarts."""
        return f"{self.container_id[:12]} {self.source} {self.key}"

    @property
    def fingerprint(self) -> str:
        """A digest of the value, salted with the container ID."""
        return short_sha256(self.container_id.encode() + self.content)


def read_startup_values(api: Api, templates: Sequence[Template]) -> Iterator[Value]:
    """Yield the values that workload containers read at startup: variables and subPath mounts."""
    objects = snapshots.take_snapshot(api, "Pod", "Secret", "ConfigMap")
    for pod in running_pods(objects):
        owner = next((template.workload for template in templates if template.owns(pod)), None)
        if owner is None:
            continue
        statuses = {status["name"]: status for status in list_container_statuses(pod)}
        for reading in find_config_uses(pod["spec"]):
            status = statuses.get(reading.container, {})
            state = get_mapping(status, "state", "running") or get_mapping(status, "state", "terminated")
            source = objects.get(Ref(reading.kind, namespace_of(pod), reading.name))
            if not state.get("startedAt") or not source:
                continue
            for key, content in _select_startup_data(reading, source).items():
                yield Value(
                    workload=owner,
                    node=pod["spec"]["nodeName"],
                    container_id=status.get("containerID", "").rpartition("/")[2],
                    started=state["startedAt"],
                    reading=reading,
                    source=ref_of(source),
                    key=key,
                    written=_get_last_write(source),
                    content=content,
                )


def _select_startup_data(reading: Reading, source: JsonObject) -> dict[str, bytes]:
    """Return the keys and values that a container receives only once. The `unseal` module tests unseal keys.

    The kubelet updates a mounted directory, and nothing shows whether the program has read its files again.
    """
    data = {} if reading.how == "folder" else decode_data(source)
    return {key: content for key, content in data.items() if reading.key in {"", key} and "unseal" not in key}


def _get_last_write(source: JsonObject) -> str:
    writes = [entry["time"] for entry in get_list(source, "metadata", "managedFields") if entry.get("time")]
    return max([*writes, get_mapping(source, "metadata").get("creationTimestamp") or ""])


def get_startup_fingerprints(found: Sequence[Value], remembered: Mapping[str, str]) -> dict[str, str]:
    """Return the fingerprint that each value had at its container's start, where this or an earlier run saw it."""
    earlier = {value.name: remembered[value.name] for value in found if value.name in remembered}
    return earlier | {value.name: value.fingerprint for value in found if value.written <= value.started}


def find_untested_changes(
    found: Sequence[Value], known: Mapping[str, str], at_node: Callable[[str], Vantage]
) -> list[Finding]:
    """Return findings for values that changed after their container started. May raise CannotObserve.

    `found` comes from `read_startup_values`, and `known` from `get_startup_fingerprints`. `at_node` returns a
    `Vantage` that runs commands on the named node.
    """
    # Always declare this RBAC permission, though few runs use it.
    rights.record_exec_permissions("that of the probe")
    outputs: dict[tuple[str, ...], str] = {}

    def inspect_process(value: Value, *path_arguments: str) -> str:
        arguments = (value.container_id, value.reading.how, *path_arguments)
        argv = ("/bin/sh", "-c", _INSPECT_PROCESS_SCRIPT, "sh", *arguments)
        if argv not in outputs:
            process = at_node(value.node).run(argv)
            if process.returncode:  # its output may hold secrets
                raise CannotObserve(
                    f"what {value.workload} has read", value.node, f"status {process.returncode}"
                )
            outputs[argv] = process.stdout
        return outputs[argv]

    changed: dict[tuple[str, str], list[Value]] = {}
    for value in found:
        if value.name in known:
            has_changed = known[value.name] != value.fingerprint
        else:
            has_changed = _has_changed_on_node(value, inspect_process)
        if has_changed:
            changed.setdefault((value.source, value.workload), []).append(value)
    return sort_findings(map(_report_change, changed.values()))


def _has_changed_on_node(value: Value, inspect_process: Callable[..., str]) -> bool:
    """Whether the process has another value than the API."""
    if value.reading.how == "variable":
        name = value.reading.target + ("" if value.reading.key else value.key)
        pairs = (entry.partition(b"=") for entry in b64decode(inspect_process(value)).split(b"\0"))
        variables = {key: value for key, _, value in pairs}
        # Some programs overwrite their environment.
        return variables.get(name.encode(), value.content) != value.content
    checksum = re.search(r"\b[0-9a-f]{64}\b", inspect_process(value, value.reading.target))
    return checksum is not None and checksum[0] != hashlib.sha256(value.content).hexdigest()


def _report_change(changed: Sequence[Value]) -> Finding:
    first, keys = changed[0], " and ".join(sorted({value.key for value in changed}))
    return Finding.of(
        CHANGED_SINCE_START,
        first.source,
        f"{first.workload} runs with an earlier value of {keys}: no container has started with the current value"
        + ("" if any(value.content for value in changed) else ", which is empty"),
        f"written at {first.written}; the container {first.reading.container} reads it as a {first.reading.how}",
        remediation=f"Restore the previous value, or restart {first.workload} and check that it works.",
    )
