"""Finds containers that rejected a configuration change and would fail at their next restart."""

import re
from collections.abc import Callable, Iterator

from clusterspec.check.health.fields import PodIndex, get_containers, is_ready, to_single_line
from clusterspec.check.health.logs import lines
from clusterspec.check.health.logs.levels import without_zero_counts
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.objects import ref_of

RELOAD_FAILED = Rule(
    "ReloadFailed",
    summary="A mounted ConfigMap or Secret was changed, and the running container has rejected the change.",
    remediation="Fix the configuration error shown in the log before the pod restarts.",
    failing="After a change of its ConfigMap, Prometheus logs `Error reloading config`.",
    harmless="A later reload has succeeded.",
    check="references",
    needs=(CONTAINER_LOGS,),
)

_SETTINGS = r"(?:config\w*|corefile|rules?|settings)"
# Corefile changed but reload failed    Error reloading config    Loading configuration file failed    [emerg] 1#1: …
_REJECTED = re.compile(
    r"(?i)reload\w*\W+(?:\w+\W+){0,3}(?:failed|error)\b(?!\W*(?:null|nil|<nil>))|"
    r"(?:error|failed|unable|cannot|could not)\W+(?:\w+\W+){0,2}reload|"
    rf"(?:error|failed|unable)\W+(?:\w+\W+)?(?:load|pars|apply)\w*\W+(?:\w+\W+)?{_SETTINGS}|"
    rf"load\w* {_SETTINGS}(?: file)? failed|\[emerg\]"
)
# Reloading complete    Completed loading of configuration file    start worker processes
_ACCEPTED = re.compile(
    r"(?i)reload(?:ed\b|ing complete| triggered| succe)|completed loading|successfully loaded|start worker process"
)


def find_changed_mounts(get: Callable[[Ref], JsonObject], pod: JsonObject, container: str) -> dict[Ref, str]:
    """Map the mounted ConfigMaps and Secrets that changed after a container started to their change times.

    `get` looks up an object by reference.
    """
    statuses = {
        status["name"]: status
        for status in filter_mappings(mapping_or_empty(pod, "status").get("containerStatuses"))
    }
    started = mapping_or_empty(statuses.get(container), "state", "running").get("startedAt")
    spec = next((spec for spec in get_containers(pod) if spec["name"] == container), None)
    # The kubelet never updates a file that is mounted by subPath.
    mounted = {
        mount["name"]
        for mount in filter_mappings(mapping_or_empty(spec).get("volumeMounts"))
        if not mount.get("subPath")
    }
    sources = [
        source
        for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes"))
        if started and volume["name"] in mounted
        for source in (volume, *filter_mappings(mapping_or_empty(volume, "projected").get("sources")))
    ]
    refs = (
        Ref(kind, ref_of(pod).namespace, reference.get("name") or reference.get("secretName") or "")
        for source in sources
        for field, kind in (("configMap", "ConfigMap"), ("secret", "Secret"))
        if (reference := mapping_or_empty(source, field))
    )
    return {ref: at for ref in refs if (at := _read_last_data_write(get(ref))) > str(started)}


def _read_last_data_write(item: JsonObject) -> str:
    writes = filter_mappings(mapping_or_empty(item, "metadata").get("managedFields"))
    return max(
        (
            write.get("time") or ""
            for write in writes
            if any(field.startswith(("data.", "binaryData.")) for field in write.get("fields") or ())
        ),
        default="",
    )


def find_rejection_lines(log: str) -> list[str]:
    """Return the last two log lines that reject a configuration; none if a later reload succeeded."""
    rejections: list[str] = []
    for text in log.splitlines():
        if _REJECTED.search(text) and _is_failure(text):
            rejections.append(text)
        elif _ACCEPTED.search(text):
            rejections.clear()
    return rejections[-2:]


def _is_failure(text: str) -> bool:
    return lines.parse_level(text) != "info" and _REJECTED.search(without_zero_counts(text)) is not None


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report the most recently changed ConfigMap or Secret of each ready container that failed to reload."""
    for log in (log for log in snapshot.logs if not log.previous and is_ready(snapshot.get(log.pod))):
        rejections = find_rejection_lines(log.text)
        change_times = find_changed_mounts(snapshot.get, snapshot.get(log.pod), log.container)
        if rejections and change_times:
            source = max(change_times, key=change_times.__getitem__)
            workload = snapshot.derived(PodIndex).top(log.pod)
            yield Finding.of(
                RELOAD_FAILED,
                source,
                (
                    f"{workload} rejected the change and still uses the previous configuration: "
                    f"{to_single_line(rejections[-1])}"
                ),
                *(quote_log(log.pod, log.container, to_single_line(text)) for text in rejections),
                related=(workload,),
                needed_by=(workload,),
                latent=True,
                since=change_times[source],
            )
