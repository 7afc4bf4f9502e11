"""Find ready pods that keep failing to reach a configured Service or port that does not exist.

Both the setting and the log errors are required: a setting may be unused, and healthy programs log errors.
"""

import re
from collections.abc import Iterator

from clusterspec.check.health.fields import PodIndex, is_ready, to_single_line
from clusterspec.check.health.logs import lines
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.references.messages import NO_CONNECTION
from clusterspec.check.health.references.missing import SERVICE_PORT_NOT_FOUND, lacks_port
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import mapping_or_empty


def find_failed_calls(snapshot: Snapshot, pod: Ref, log: str) -> Iterator[tuple[Reference, list[str]]]:
    """Yield each pod setting that points to a missing Service or port, with its last two logged errors."""
    for setting in list_pod_references(snapshot, pod.namespace, snapshot.get(pod)):
        service = snapshot.get(setting.target)
        if setting.target.kind == "Service" and (
            snapshot.lacks(setting.target) or lacks_port(service, setting)
        ):
            names = filter(None, (setting.target.name, mapping_or_empty(service, "spec").get("clusterIP")))
            name_pattern = re.compile(rf"(?<![\w.-])(?:{'|'.join(map(re.escape, names))})(?![\w-])")
            failures = [
                text
                for text in filter(name_pattern.search, log.splitlines())
                if NO_CONNECTION.search(text) and lines.parse_level(text) != "info"
            ]
            if len(failures) > 1:
                yield setting, failures[-2:]


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report each missing Service or port that a pod is configured to use and logs connection errors for."""
    for log in (log for log in snapshot.logs if not log.previous and is_ready(snapshot.get(log.pod))):
        client = snapshot.derived(PodIndex).top(log.pod)
        for setting, failures in find_failed_calls(snapshot, log.pod, log.text):
            service = setting.target
            quote = quote_log(log.pod, log.container, to_single_line(failures[-1]))
            if snapshot.lacks(service):
                yield Finding.of(
                    NOT_FOUND,
                    service,
                    (
                        f"it does not exist, but {client} keeps connecting to it (configured in "
                        f"{setting.where}): {quote.text}"
                    ),
                    quote,
                    remediation=f"Create the Service, or correct the name in {client}.",
                    related=(client,),
                    needed_by=(client,),
                )
            else:
                yield Finding.of(
                    SERVICE_PORT_NOT_FOUND,
                    client,
                    f"{setting.where} points to port {setting.port} of {service}, which has no such port: {quote.text}",
                    quote,
                    remediation=f"Use a port that {service} exposes, or add this port to the Service.",
                    related=(service,),
                )
