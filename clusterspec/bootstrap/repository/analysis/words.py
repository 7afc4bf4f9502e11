"""Helpers for searching parsed values for strings, placeholders and IP addresses."""

import re
from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from clusterspec.bootstrap.repository.reading.hcl import all_blocks
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, get
from clusterspec.core.jsonobjects import mapping_or_empty, walk_strings

ADDRESS = re.compile(r"(?<![\d.])(?:\d{1,3}\.){3}\d{1,3}(?![\d.]*\d)")
PLACEHOLDER = re.compile(r"\$\{|\$\(|\{\{|^\$[A-Za-z_]|^ENC\[|<path:|^ref\+|\bop://")
"""Matches a placeholder that another tool replaces later."""


def is_off(values: Any, path: tuple[str | int, ...]) -> bool:
    """Whether Helm values set ``enabled: false`` at or above a path."""
    return any(get(values, *path[:at], "enabled") is False for at in range(len(path) + 1))


def parse_setting(path: tuple[str | int, ...], value: Any) -> tuple[str, Any]:
    """Return the name and value of a setting, which is a mapping entry or a container ``env`` item."""
    fields = mapping_or_empty(value)
    if "name" in fields and "value" in fields:
        return str(fields["name"]), fields["value"]
    return str(path[-1]) if path else "", value


def list_all_strings(repo: Repository) -> tuple[tuple[FileLocation, str], ...]:
    """Return every string in the repository's YAML, Terraform and script commands, with its location."""
    return repo.once("everywhere", lambda: tuple(_collect_strings(repo)))


def _collect_strings(repo: Repository) -> Iterator[tuple[FileLocation, str]]:
    for document in repo.documents:
        for path, text in walk_strings(document.body):
            yield document.at(*path), text
    for block in all_blocks(repo.blocks):
        for path, text in walk_strings(block.body):
            yield block.at(*path), text
    for script in repo.scripts:
        for command in script.commands:
            yield command.place, " ".join(command.words)


def find_ipv4_addresses(text: str) -> Iterator[IPv4Address]:
    """Yield the valid IPv4 addresses in a string."""
    for candidate in ADDRESS.findall(text):
        try:
            yield IPv4Address(candidate)
        except ValueError:
            continue


def parse_address_range(part: str) -> tuple[IPv4Address, IPv4Address] | None:
    """Return the first and last address of a "FIRST-LAST" range, a CIDR or a single IPv4 address.

    Return None for anything else, including a CIDR that has host bits set.
    """
    first, dash, last = part.replace(" ", "").partition("-")
    try:
        if dash:
            return IPv4Address(first), IPv4Address(last)
        network = IPv4Network(first)
    except ValueError:
        return None
    return network[0], network[-1]
