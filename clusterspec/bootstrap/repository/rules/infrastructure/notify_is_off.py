"""Repository rule: PowerDNS does not send DNS NOTIFY messages."""

import re
from collections.abc import Iterator
from typing import Any

from clusterspec.bootstrap.repository.analysis import powerdns
from clusterspec.bootstrap.repository.analysis.words import parse_setting
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Document, FileLocation, find_line, get
from clusterspec.core.jsonobjects import walk_values

LINE = re.compile(r"^\s*(also-notify|master|primary)\s*=\s*(\S+)", re.MULTILINE)
ON = {"yes", "true", "on", "1"}
SATISFIES = "Native zones that rely on the SOA refresh interval instead of NOTIFY"


def check(repo: Repository) -> Iterator[Violation]:
    """Report PowerDNS settings and zones that enable NOTIFY."""
    for obj in repo.objects:
        kind = str(obj.get("spec", "kind", default=""))
        if (
            obj.kind in {"ClusterZone", "Zone"}
            and "dns" in obj.group
            and kind in {"Master", "Primary", "Producer"}
        ):
            yield Violation(
                obj.at("spec", "kind"), str(obj), f"its kind is {kind}, which sends NOTIFY", SATISFIES
            )
    for document in repo.documents:
        if _is_server_config(repo, document):
            yield from _check_settings(document)


def _is_server_config(repo: Repository, document: Document) -> bool:
    """Whether a YAML document belongs to a PowerDNS server's manifests, Helm release or local chart."""
    for server in powerdns.find_servers(repo):
        local_chart = server.release.local if server.release else None
        if (
            local_chart
            and document.file.startswith(f"{local_chart.folder}/")
            and "/charts/" not in document.file.removeprefix(local_chart.folder)
        ):
            return True
        if server.release and document.file == server.release.object.file:
            return True
        if server.pods and get(document.body, "metadata", "namespace") == server.namespace:
            return True
        if server.pods and document.file.rpartition("/")[0] == server.pods.file.rpartition("/")[0]:
            return True
    return False


def _check_settings(document: Document) -> Iterator[Violation]:
    for path, entry in walk_values(document.body):
        place = FileLocation(document.file, find_line(document.body, *path))
        name, value = parse_setting(path, entry)
        for setting, setting_value in _extract_notify_settings(name, value):
            if (setting == "also-notify" and setting_value) or setting_value.lower() in ON:
                yield Violation(
                    place,
                    f"{setting} in {document.file}",
                    f"{setting} is {setting_value}",
                    SATISFIES,
                    setting,
                )


def _extract_notify_settings(name: str, value: Any) -> Iterator[tuple[str, str]]:
    setting = name.lower().removeprefix("pdns_").replace("_", "-")
    if setting in {"also-notify", "master", "primary"} and isinstance(value, str | bool):
        yield setting, str(value)
    elif isinstance(value, str) and "\n" in value:
        yield from LINE.findall(value)


DECISION = Decision(
    slug="notify-is-off",
    optional=True,
    signs=r"(?i)pdns|powerdns",
    incident="notify-source-rejected",
    applies=powerdns.why_not_applicable,
    check=check,
)
