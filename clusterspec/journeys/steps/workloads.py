"""Library steps that act on workloads: a command in a pod, one run of a CronJob, and a restart."""

import re
from collections.abc import Callable, Sequence
from typing import Protocol

import pytest

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import is_pod_ready
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.journeys.rules.shared import NONE_EXISTS, WORKLOAD_INCOMPLETE
from clusterspec.journeys.shared.any_object import build_workload_reader, is_available
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import COMPARISON
from clusterspec.journeys.steps.declaration import Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.http_client import is_secret_name
from clusterspec.journeys.steps.infrastructure_rules import CRON_JOB_RUN_FAILED, POD_COMMAND_FAILED
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.mismatch import Mismatch
from clusterspec.journeys.steps.polling import Evaluation, format_excerpt, get_timeouts
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import Completed
from clusterspec.probes.waiting import Timeouts

WORKLOAD_KINDS = "Deployment|StatefulSet|DaemonSet"
OBJECT_NAME = r"[a-z0-9][a-z0-9.-]*"


class JobOutcome(Protocol):
    """The result of a Job. Its `state` is "Complete" if it succeeded."""

    @property
    def state(self) -> str: ...


type RunCronJob = Callable[[str, str, Timeouts], JobOutcome | None]
type RunInPod = Callable[[Ref, str, Sequence[str], float], Completed]


def parse_ref(kind: str, name: str) -> Ref:
    """Parse "NAMESPACE/NAME". Raises ValueError for anything that would change an API path."""
    if not re.fullmatch(f"{OBJECT_NAME}/{OBJECT_NAME}", name):
        raise ValueError(f'write the name of a {kind} as "NAMESPACE/NAME", not "{name}"')
    return Ref(kind, *name.split("/"))


def _list_subjects(arguments: Arguments) -> list[Ref]:
    return [parse_ref(arguments["kind"], arguments["name"])]


def _validate(arguments: Arguments) -> None:
    if not placeholders.list_names(arguments["name"]):
        _list_subjects(arguments)
    if "command" in arguments:
        placeholders.expand_argv(arguments["command"], str)


def _list_pods(api: Api, ref: Ref) -> list[JsonObject]:
    """Return a pod, or the pods that a workload owns; none if it does not exist."""
    group = "/api/v1" if ref.kind == "Pod" else "/apis/apps/v1"
    path = f"{group}/namespaces/{ref.namespace}/{ref.kind.lower()}s/{ref.name}"
    if (manifest := api.get(str(ref), path, optional=True)) is None:
        return []
    if ref.kind == "Pod":
        return [manifest]
    return [
        pod
        for pod in api.list(f"the pods of {ref}", f"/api/v1/namespaces/{ref.namespace}/pods")
        if selector_matches(get_mapping(manifest, "spec", "selector"), get_mapping(pod, "metadata", "labels"))
        and _is_owned(pod, ref)
        and get_mapping(pod, "status").get("phase") not in {"Failed", "Succeeded"}
    ]


def _is_owned(pod: JsonObject, workload: Ref) -> bool:
    """Check the ownerReferences, because a selector may also match the pods of Jobs and other workloads."""
    expected = (workload.kind, workload.name)
    if workload.kind == "Deployment":
        expected = (
            "ReplicaSet",
            f"{workload.name}-{get_mapping(pod, 'metadata', 'labels').get('pod-template-hash')}",
        )
    return expected in {
        (owner["kind"], owner["name"]) for owner in get_list(pod, "metadata", "ownerReferences")
    }


def wait_for_ready_pod(eventually: Wait, api: Api, ref: Ref, timeouts: Timeouts) -> Ref:
    """Return a ready pod of a workload, or the pod itself once it is ready."""
    with blaming(WORKLOAD_INCOMPLETE, ref):
        names = eventually(
            lambda: sorted(pod["metadata"]["name"] for pod in _list_pods(api, ref) if is_pod_ready(pod)),
            bool,
            expected=f"{ref} exists and {'is ready' if ref.kind == 'Pod' else 'has a ready pod'}",
            timeouts=timeouts,
        )
    return Ref("Pod", ref.namespace, names[0])


@pytest.fixture
def command_outputs() -> list[tuple[Ref, str]]:
    """The workload and the standard output of each command that this scenario has run."""
    return []


@library_step(
    rf"the command {capture_quoted('command')} (?:succeeds|exits with the status (?P<status>\d+)) in "
    rf"(?:the container {capture_quoted('container')}"
    rf" of )?the (?P<kind>Pod|{WORKLOAD_KINDS}) {capture_quoted('name')}{WITHIN_SUFFIX}",
    area="Kubernetes",
    effect=Effect.WRITES,
    subjects=_list_subjects,
    validate=_validate,
    examples=[
        'When the command "pg_isready" succeeds in the StatefulSet "wiki/database"',
        'Then the command "test -w /etc" exits with the status 1 in the container "app" of the Deployment "wiki/wiki"',
    ],
)
def run_command(
    journey: Journey,
    eventually: Wait,
    api: Api,
    run_in_pod: RunInPod,
    command_outputs: list[tuple[Ref, str]],
    command: str,
    status: str | None,
    container: str | None,
    kind: str,
    name: str,
    within: str | None,
) -> None:
    """Run a command once in one ready pod, without a shell. `within` limits the command's run time."""
    ref, argv = parse_ref(kind, journey.expand_text(name)), journey.expand_argv(command)
    timeouts = get_timeouts(journey, within, "pod_ready")
    pod = wait_for_ready_pod(eventually, api, ref, timeouts)
    process = run_in_pod(pod, journey.expand_text(container or ""), argv, timeouts.within)
    command_outputs.append((ref, process.stdout.strip()))
    with blaming(POD_COMMAND_FAILED, ref):
        if process.returncode != int(status or 0):
            expected = f"the command exits with the status {status or 0} in {pod}"
            raise Mismatch(expected, format_excerpt(journey, str(process)))


@library_step(
    rf'the command output (?:{COMPARISON}|is saved as "(?P<save_as>{placeholders.VALUE_NAME})")',
    area="Kubernetes",
    effect=Effect.READS,
    examples=[
        'Then the command output contains "accepting connections"',
        'And the command output is saved as "version"',
    ],
)
def check_command_output(
    journey: Journey, command_outputs: list[tuple[Ref, str]], comparison: str | None, save_as: str | None
) -> None:
    """Compare or save the last command's standard output, without the white space around it.

    An empty output does not exist, and cannot be saved. A saved output is redacted if its name ends in a word
    such as `token` or `password`.
    """
    if not command_outputs:
        raise ValueError("no earlier step of this scenario has run a command")
    ref, output = command_outputs[-1]
    expected = journey.parse_comparison(comparison or "is not empty")
    with blaming(POD_COMMAND_FAILED, ref):
        if not expected.holds(None if "exist" in expected.verb and not output else output):
            raise Mismatch(f"the command output {expected}", f"“{format_excerpt(journey, output)}”")
    if save_as:
        journey.save(save_as, output)
        if is_secret_name(save_as):
            journey.redact_value(save_as, output)


@library_step(
    rf"the (?P<kind>CronJob) {capture_quoted('name')} runs successfully{WITHIN_SUFFIX}",
    area="Kubernetes",
    effect=Effect.WRITES,
    subjects=_list_subjects,
    validate=_validate,
    examples=['When the CronJob "wiki/backup" runs successfully within 5 minutes'],
)
def check_cron_job_run(
    journey: Journey, run_cron_job: RunCronJob, record: Recorder, kind: str, name: str, within: str | None
) -> None:
    """Create one Job from a CronJob, and wait until it completes. The Job stays in the CronJob's history."""
    ref = parse_ref(kind, journey.expand_text(name))
    result = run_cron_job(ref.namespace, ref.name, get_timeouts(journey, within, "workload"))
    with blaming(NONE_EXISTS, ref):
        assert result is not None, f"{ref} does not exist"
    record(f"the run of {ref}", str(result))
    with blaming(CRON_JOB_RUN_FAILED, ref):
        assert result.state == "Complete", str(result)


@library_step(
    rf"the (?P<kind>{WORKLOAD_KINDS}) {capture_quoted('name')} is restarted{WITHIN_SUFFIX}",
    area="Kubernetes",
    effect=Effect.DISRUPTS,
    subjects=_list_subjects,
    validate=_validate,
    examples=['When the Deployment "wiki/wiki" is restarted'],
)
def restart_and_wait(
    journey: Journey,
    eventually: Wait,
    api: Api,
    restart_workload: Callable[[Ref], None],
    kind: str,
    name: str,
    within: str | None,
) -> None:
    """Start a rolling restart, and wait until all old pods are gone and all new pods are ready."""
    ref = parse_ref(kind, journey.expand_text(name))
    read_workload = build_workload_reader(api, kind, ref.namespace, ref.name)
    old_uids = {pod["metadata"]["uid"] for pod in _list_pods(api, ref)}

    def observe() -> Evaluation:
        remaining = sum(pod["metadata"]["uid"] in old_uids for pod in _list_pods(api, ref))
        workload = read_workload()
        return Evaluation(is_available(workload) and not remaining, f"{workload}; old pods: {remaining}")

    with blaming(WORKLOAD_INCOMPLETE, ref):
        assert old_uids, f"{ref} has no pod to restart ({read_workload()})"
        restart_workload(ref)
        eventually(
            observe,
            bool,
            expected=f"all pods of {ref} are new and ready",
            timeouts=get_timeouts(journey, within, "workload"),
        )
