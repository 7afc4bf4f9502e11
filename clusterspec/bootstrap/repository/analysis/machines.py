"""Find Talos machine configuration in a repository's YAML and Terraform files."""

from collections.abc import Callable, Iterator
from typing import Any

from clusterspec.bootstrap.repository.reading.hcl import all_blocks
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, get
from clusterspec.core.jsonobjects import mapping_or_empty, walk_values

Path = tuple[str | int, ...]


def find_config_values(repo: Repository) -> Iterator[tuple[Callable[..., FileLocation], Path, Any]]:
    """Yield (locator function, path, value) for each value that may be Talos machine configuration.

    Calling the locator function with the path returns the file and line of the value.
    """
    for document in repo.documents:
        if _is_machine_config(document.body):
            for path, value in walk_values(document.body):
                yield document.at, path, value
    for block in all_blocks(repo.blocks):
        for path, value in walk_values(block.body):
            yield block.at, path, value


def _is_machine_config(body: Any) -> bool:
    fields = mapping_or_empty(body)
    talos_keys = {
        "machine",
        "cluster",
        "clusterName",
        "controlPlane",
        "worker",
        "registries",
        "mirrors",
        "patches",
    }
    return bool(talos_keys & fields.keys()) or fields.get("apiVersion") == "v1alpha1"


def find_config_texts(repo: Repository) -> Iterator[tuple[FileLocation, str]]:
    """Yield the multi-line strings in Terraform, which may contain machine configuration."""
    for block in all_blocks(repo.blocks):
        for path, value in walk_values(block.body):
            if isinstance(value, str) and "\n" in value:
                yield block.at(*path), value


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about Talos does not apply; an empty string when it does."""
    terraform = any("talos_" in label for block in repo.blocks for label in block.labels)
    talos = any(
        get(document.body, "machine") is not None or get(document.body, "talosVersion") is not None
        for document in repo.documents
    )
    return "" if terraform or talos else "this repository has no Talos machine configuration"
