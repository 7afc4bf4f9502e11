"""A gate for lab workloads: the newest pod template is rolled out and all replicas are ready."""

from datetime import UTC, datetime, timedelta
lazy from collections.abc import Sequence

from clusterspec.probes.kubernetes import Workload, pods, workloads
from clusterspec.target.gates import Gate
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.probes.cluster.kubeobjects import Pod

CRASH_LOOP_RESTARTS, CRASH_LOOP_MAX_POD_AGE = 5, timedelta(minutes=10)
"""The restart count from which a pod counts as crash-looping, and the maximum age of such a pod.

An older pod may have restarted just as often during an API outage, and its next start will succeed.
"""
_CRASH_LOOP_PREFIX = "crash-looping: "


def completion_gate(namespace: str, *names: str, timeouts: str = "workload") -> Gate[Lab]:
    """Return a gate that passes when each workload ("deployment/name") has rolled out its newest template."""
    return Gate(
        observe=lambda lab: readiness_problems(lab, namespace, *names),
        expected=f"{', '.join(names)} in {namespace} rolled out",
        timeouts=timeouts,
        abort_if=find_fatal_problem,
    )


def readiness_problems(lab: Lab, namespace: str, *names: str) -> tuple[str, ...]:
    """Return why each named workload is not complete, and which pods are crash-looping."""
    api = lab.api()
    workloads_by_name = {
        f"{workload.kind.lower()}/{workload.name}": workload for workload in workloads(api, namespace)
    }
    problems = [
        problem for name in names if (problem := _describe_problem(name, workloads_by_name.get(name)))
    ]
    if problems:
        problems += [f"{_CRASH_LOOP_PREFIX}{pod}" for pod in pods(api, namespace) if _is_crash_looping(pod)]
    return tuple(problems)


def _is_crash_looping(pod: Pod) -> bool:
    is_new = pod.started is not None and datetime.now(UTC) - pod.started < CRASH_LOOP_MAX_POD_AGE
    return is_new and pod.restarts >= CRASH_LOOP_RESTARTS


def _describe_problem(name: str, workload: Workload | None) -> str:
    if workload is None:
        return f"{name} does not exist"
    # Before its controller has counted the nodes, a DaemonSet wants no pod and would seem complete.
    return "" if workload.complete and workload.desired else str(workload)


def find_fatal_problem(problems: Sequence[str]) -> str | None:
    """Return why waiting longer is pointless, or None."""
    return next((problem for problem in problems if problem.startswith(_CRASH_LOOP_PREFIX)), None)
