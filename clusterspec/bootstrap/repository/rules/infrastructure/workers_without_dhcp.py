"""Repository rule: Talos workers with a static address do not also use DHCP, which would add a second address."""

import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from clusterspec.bootstrap.repository.analysis import layers, machines
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.core.jsonobjects import filter_mappings, walk_values

DHCP = re.compile(r"\bdhcp\s*[=:]\s*(true|false)\b")
STATIC = re.compile(r"\baddresses?\s*=|linkName\s*=")
SATISFIES = "dhcp: false on the interface that has an address"


def check(repo: Repository) -> Iterator[Violation]:
    """Report interfaces and Terraform modules that set a static address but leave DHCP enabled."""
    for locate, path, value in machines.find_config_values(repo):
        interfaces = path[-1:] in {("interfaces",), ("networkInterfaces",)}
        for number, interface in enumerate(filter_mappings(value) if interfaces else ()):
            if interface.get("addresses") and interface.get("dhcp") is True:
                name = str(interface.get("interface") or interface.get("deviceSelector") or number)
                yield Violation(
                    locate(*path, number, "dhcp"),
                    f"interface {name}",
                    "it has both a static address and dhcp: true",
                    SATISFIES,
                )
    yield from _check_terraform(repo)


def _check_terraform(repo: Repository) -> Iterator[Violation]:
    """Report modules that put a static address in the machine image without disabling DHCP."""
    for folder, texts in _collect_module_texts(repo).items():
        module_text = "\n".join(text for _, text in texts)
        if (
            "addresses" not in module_text
            or "talos_machine_configuration" not in module_text
            or not STATIC.search(module_text)
        ):
            continue
        dhcp_settings = [(place, match[1]) for place, text in texts for match in DHCP.finditer(text)]
        enabled_at = next((place for place, value in dhcp_settings if value == "true"), None)
        if enabled_at:
            yield Violation(
                enabled_at,
                f"module {folder}",
                "dhcp = true, although the machine image has a static address",
                SATISFIES,
            )
        elif not dhcp_settings:
            yield Violation(
                texts[0][0],
                f"module {folder}",
                "DHCP is not disabled, although the machine image has a static address",
                SATISFIES,
            )


def _collect_module_texts(repo: Repository) -> dict[str, list[tuple[FileLocation, str]]]:
    """Return the labels, strings and attributes of each Terraform block, grouped by folder."""
    texts: dict[str, list[tuple[FileLocation, str]]] = {}
    for block in repo.blocks:
        lines = [
            f"{'.'.join(map(str, block.labels))}",
            layers.join_block_strings(block),
            _format_attributes(block.body),
        ]
        place = FileLocation(block.file, block.line)
        texts.setdefault(str(PurePosixPath(block.file).parent), []).append((place, "\n".join(lines)))
    return texts


def _format_attributes(body: object) -> str:
    """Format a block's attributes as ``key = value`` lines, as in Terraform."""
    return "\n".join(
        f"{path[-1]} = {'' if isinstance(value, dict | list) else str(value).lower()}"
        for path, value in walk_values(body)
        if path
    )


DECISION = Decision(
    slug="workers-without-dhcp",
    optional=True,
    signs=r"(?i)dhcp|interface",
    incident="worker-dual-ip",
    reads=("yaml", "hcl"),
    applies=machines.why_not_applicable,
    check=check,
)
