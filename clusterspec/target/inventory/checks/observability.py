"""Validates the `[logs]` section of an inventory file, which describes the cluster's log store."""

import re
from collections.abc import Iterator

from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.observability import Logs


def _check_logs(logs: Logs | None) -> Iterator[Mistake]:
    if logs is None:
        return
    if logs.kind == "victorialogs" and logs.tenant and not re.fullmatch(r"[0-9]+:[0-9]+", logs.tenant):
        yield Mistake("logs.tenant", f'"{logs.tenant}"', 'two numbers, "ACCOUNT:PROJECT"')
    for key in ("namespace_label", "pod_label", "node_label") if logs.kind == "loki" else ():
        if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", label := getattr(logs, key)):
            yield Mistake(f"logs.{key}", f'"{label}"', "a Loki label name: letters, digits and underscores")


CHECKS = (Check(_check_logs, ("logs",)),)
