"""Find containers that were OOM-killed and are running again."""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import PodIndex, get_containers
from clusterspec.check.health.pods.restarts import describe_memory_limit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.pods import list_container_statuses

OOM_KILLED_WITHIN_A_DAY = Rule(
    "OOMKilledWithinADay",
    summary="A container was OOM-killed within the last day, and is running again. The finding's reason is OOMKilled.",
    remediation="Raise its memory limit.",
    failing="A container was last OOM-killed ten hours ago.",
    harmless="A container was last OOM-killed three days ago.",
    check="memory",
    needs=("Pod",),
    permanent=True,
    own_reasons=("OOMKilled",),
)
OOM_KILLED = Rule(
    "OOMKilled",
    summary="A container was OOM-killed within the last hour, or has not run since.",
    remediation="Raise its memory limit.",
    failing="A container with a limit of 32Mi is killed at each start.",
    harmless="A container was OOM-killed once a day ago, and has been ready since.",
    check="workloads",
    needs=("Pod",),
    repeats=True,
)

_WINDOW_SECONDS = 24 * 3600
"""A pod keeps its last termination indefinitely. With this window, nightly runs report each kill once."""


def analyze_further(snapshot: Snapshot, _known: Sequence[Finding] = ()) -> Iterator[Finding]:
    """Report workloads with a container whose last restart, within a day, followed an OOM kill."""
    for ref, pod in snapshot.of("Pod").items():
        for status in list_container_statuses(pod):
            terminated = get_mapping(status, "lastState", "terminated")
            if (
                terminated.get("reason") == "OOMKilled"
                and snapshot.age(terminated.get("finishedAt")) < _WINDOW_SECONDS
            ):
                name, finished_at = status["name"], terminated["finishedAt"]
                yield Finding.of(
                    OOM_KILLED_WITHIN_A_DAY,
                    snapshot.derived(PodIndex).top(ref),
                    f"container {name} ran out of memory at {_describe_memory_limit(pod, name)}, last at {finished_at}",
                    Evidence(f"last state of {ref}", f"OOMKilled, {status.get('restartCount', 0)} restarts"),
                    reason=terminated["reason"],
                    related=(ref,),
                    since=finished_at,
                    latent=True,
                    aside=True,
                )


def _describe_memory_limit(pod: JsonObject, name: str) -> str:
    container = next((spec for spec in get_containers(pod) if spec.get("name") == name), JsonObject())
    return describe_memory_limit(pod, container) or "its node's memory capacity"
