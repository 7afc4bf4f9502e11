"""Find applications that fail because a hostname leads to the wrong pod or to a missing one.

Two cases are covered: a Service that selects pods of different programs, and a StatefulSet whose member list has more
pods than it has replicas. Either may be intended, so each is reported only together with a failure.
"""

import re
from collections.abc import Collection, Iterator

from clusterspec.check.health.fields import PodIndex, get_desired_replicas, get_pod_template, is_ready
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.rules import SELECTOR_TOO_WIDE
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.pods.probes import (
    LIVENESS_PROBE_FAILED,
    READINESS_PROBE_FAILED,
    STARTUP_PROBE_FAILED,
)
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.text import join_with_and

MEMBER_ABSENT = Rule(
    "MemberAbsent",
    summary="A StatefulSet fails its probes, and an environment variable lists more members than there are replicas.",
    remediation="Scale up the StatefulSet, or remove the extra members from the variable.",
    failing="The variable NODES lists web-0 and web-1, but the StatefulSet has one replica, which is not ready.",
    harmless="The variable lists a member that does not exist, but all pods are ready.",
    check="workloads",
    level="warning",
    needs=("StatefulSet", "Pod"),
)

# error: http://store/push answers 404
_WRONG_BACKEND_ERROR = re.compile(r"(?i)\b40[45]\b|connection refused|unimplemented")
_FAILED_PROBES = (LIVENESS_PROBE_FAILED, READINESS_PROBE_FAILED, STARTUP_PROBE_FAILED)
_TAG_OR_DIGEST = re.compile(r"[:@][^/]*$")


def check_mixed_backends(snapshot: Snapshot, client: Ref, log: Evidence) -> Iterator[Finding]:
    """Yield the Services in a client's errors that spread its requests over different programs."""
    error_lines = "\n".join(filter(_WRONG_BACKEND_ERROR.search, log.text.splitlines()))
    service_names = {service.name for service in snapshot.of("Service", client.namespace)}
    called_services = {
        resolve_service(snapshot, host, client.namespace)
        for host, _ in extract_addresses(error_lines, service_names)
    }
    for service in sorted(filter(None, called_services)):
        pods = Service(snapshot, service).pods().items()
        programs = {
            snapshot.derived(PodIndex).top(ref): _identify_program(pod) for ref, pod in pods if is_ready(pod)
        }
        if len({*programs.values()}) > 1:
            message = (
                f"it selects {join_with_and(sorted(map(str, programs)))}, which run different programs, "
                f"and {client} gets errors from it"
            )
            yield Finding.of(
                SELECTOR_TOO_WIDE,
                service,
                message,
                log,
                check="other",
                level="warning",
                related=programs,
                needed_by=(client,),
            )


def _identify_program(pod: JsonObject) -> str:
    """Return the first container's image and command. The tag is omitted so that canaries compare equal."""
    first = filter_mappings(mapping_or_empty(pod, "spec").get("containers"))[:1]
    return str([(_TAG_OR_DIGEST.sub("", spec.get("image", "")), spec.get("command")) for spec in first])


def analyze_further(snapshot: Snapshot, known: Collection[Finding]) -> Iterator[Finding]:
    """Report StatefulSets that fail their probes and list nonexistent members in an environment variable.

    `known` holds the findings of the other checks. Those within their grace period (`young`) are ignored.
    """
    failing = {finding.object for finding in known if finding.rule in _FAILED_PROBES and not finding.young}
    for ref in sorted(failing & snapshot.of("StatefulSet").keys()):
        item = snapshot.get(ref)
        replicas = get_desired_replicas(ref, item)
        first_unused_ordinal = mapping_or_empty(item, "spec", "ordinals").get("start", 0) + replicas
        specs = filter_mappings(mapping_or_empty(get_pod_template(item), "spec").get("containers"))
        for variable in (variable for spec in specs for variable in filter_mappings(spec.get("env"))):
            ordinals = re.findall(rf"//{re.escape(ref.name)}-(\d+)\.", variable.get("value", ""))
            if absent := [
                f"{ref.name}-{ordinal}" for ordinal in ordinals if int(ordinal) >= first_unused_ordinal
            ]:
                message = f"{variable['name']} lists {join_with_and(absent)}, but spec.replicas is {replicas}"
                yield Finding.of(MEMBER_ABSENT, ref, message)
