"""Relate the user's features to applications, by the hostnames and the names in their steps."""

import re
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.bootstrap.throwaway.planning.applications import Application
from clusterspec.target.inventory import ParsedInventory

_HOST = re.compile(r"(?:://|\")([a-z0-9][a-z0-9-]*)(\.[a-z0-9{][\w.{}-]*)", re.IGNORECASE)
_QUOTED = re.compile(r'"([^"\n]+)"')


def find_applications(text: str, applications: Collection[Application]) -> set[str]:
    """Return the applications that a scenario refers to. Its file name counts as a quoted name."""
    found: set[str] = set()
    for label, domain in _HOST.findall(text.lower()):
        exact = {application.name for application in applications if label + domain in application.hosts}
        # The domain may be a variable in the feature, or generated in the copy.
        found |= exact or {
            application.name
            for application in applications
            if any(host.startswith(f"{label}.") for host in application.hosts)
        }
    quoted = {*_QUOTED.findall(text)}
    for application in applications:
        workloads = (name.partition(" ")[2] for name in application.workloads)
        if not quoted.isdisjoint({application.name, *workloads}):
            found.add(application.name)
    return found


def describe_scenario(file: Path, lines: Iterable[str]) -> str:
    """Return the text in which `find_applications` looks."""
    return "\n".join((f'"{file.stem}"', *lines))


def list_sign_ins(files: Iterable[Path], inventory: ParsedInventory) -> Iterator[tuple[str, frozenset[str]]]:
    """Yield the text of each feature in which a user signs in, with the hosts of that user's login form."""
    issuers = [urlsplit(inventory.identity.issuer).hostname or ""] if inventory.identity else []
    for file in files:
        text = file.read_text(encoding="utf-8", errors="replace")
        users = [user for name, user in inventory.users.items() if f'"{name}"' in text]
        if users:
            hosts = frozenset((*issuers, *(host for user in users for host in user.hosts)))
            yield describe_scenario(file, [text]), hosts
