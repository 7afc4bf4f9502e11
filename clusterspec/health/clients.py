"""Ready pods that keep failing to reach a Service, or a port of one, that their settings name and the cluster lacks.

Neither is a finding by itself: a setting may be unused, and healthy programs log errors.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.health.mentions import NO_CONNECTION
from clusterspec.health.missing import lacks_port
from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.reading import Pods, is_ready, line, table
from clusterspec.health.references import Reference, of_pod
from clusterspec.health.snapshot import Snapshot


def failed_calls(snapshot: Snapshot, pod: Ref, log: str) -> Iterator[tuple[Reference, list[str]]]:
    """Yield each such setting of a pod, with the last two lines of its log that say so."""
    for one in of_pod(snapshot, pod.namespace, snapshot.get(pod)):
        service = snapshot.get(one.target)
        if one.target.kind == "Service" and (snapshot.lacks(one.target) or lacks_port(service, one)):
            names = filter(None, (one.target.name, table(service, "spec").get("clusterIP")))
            named = re.compile(rf"(?<![\w.-])(?:{'|'.join(map(re.escape, names))})(?![\w-])")
            said = [each for each in log.splitlines() if named.search(each) and NO_CONNECTION.search(each)]
            if said[1:]:
                yield one, said[-2:]


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield the findings that confirm the suspects of `missing`."""
    for log in (one for one in snapshot.logs if not one.previous and is_ready(snapshot.get(one.pod))):
        user = snapshot.derived(Pods).top(log.pod)
        for one, (_, said) in failed_calls(snapshot, log.pod, log.text):
            evidence = (Evidence(f"log of {log.pod}, container {log.container}", line(said)),)
            if snapshot.lacks(one.target):
                message = f"it does not exist, and {user} keeps calling it by {one.where}: {line(said)}"
                to_do = f"Create it, or correct the name in {user}."
                yield Defect(
                    one.target, "NotFound", message, evidence, to_do, "references", (user,), needed_by=(user,)
                )
            else:
                message = (
                    f"{one.where} is port {one.port} of {one.target}, which has no such port: {line(said)}"
                )
                to_do = f"Name a port of {one.target}, or add this one to it."
                yield Defect(
                    user, "ServicePortNotFound", message, evidence, to_do, "references", (one.target,)
                )
