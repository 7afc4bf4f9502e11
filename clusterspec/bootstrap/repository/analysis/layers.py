"""Find Terraform layers: root modules whose numbered folders (01-…, 02-…) define the apply order."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath

from clusterspec.bootstrap.repository.reading.hcl import Block, all_blocks
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.jsonobjects import walk_strings

_NUMBERED = re.compile(r"(\d\d)-[a-z]")


@dataclass(frozen=True, slots=True)
class TerraformLayer:
    """A Terraform root module in a numbered folder.

    ``blocks`` holds the Terraform blocks in the folder and in the local modules that the root module calls.
    """

    folder: str
    number: int
    blocks: tuple[Block, ...]

    @property
    def name(self) -> str:
        """The folder's own name."""
        return PurePosixPath(self.folder).name


def list_layers(repo: Repository) -> tuple[TerraformLayer, ...]:
    """Return the repository's layers in apply order."""
    folders: dict[str, list[Block]] = {}
    for block in repo.blocks:
        folders.setdefault(str(PurePosixPath(block.file).parent), []).append(block)
    layers = [
        TerraformLayer(folder, int(numbered[1]), tuple(_collect_blocks(folder, folders, set())))
        for folder in folders
        if (numbered := _NUMBERED.match(PurePosixPath(folder).name))
    ]
    return tuple(sorted(layers, key=lambda layer: (layer.number, layer.folder)))


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about layers does not apply; an empty string when it does."""
    return "" if list_layers(repo) else "this repository has no numbered Terraform layers (01-…)"


def _collect_blocks(folder: str, folders: Mapping[str, list[Block]], seen: set[str]) -> Iterator[Block]:
    if folder in seen:
        return
    seen.add(folder)
    for block in folders.get(folder, ()):
        yield block
        source = block.body.get("source") if block.kind == "module" else None
        if isinstance(source, str) and source.startswith("."):
            yield from _collect_blocks(_resolve_path(folder, source), folders, seen)


def _resolve_path(folder: str, relative: str) -> str:
    parts = list(PurePosixPath(folder).parts)
    for part in PurePosixPath(relative).parts:
        if part == ".." and parts:
            parts.pop()
        elif part != "..":
            parts.append(part)
    return str(PurePosixPath(*parts))


def depends_on(block: Block) -> tuple[str, ...]:
    """Return the resource addresses in a block's ``depends_on``, such as "null_resource.wait"."""
    return tuple(text.strip() for _, text in walk_strings(block.body.get("depends_on", [])))


def join_block_strings(block: Block) -> str:
    """Join all strings in a block and its nested blocks."""
    return "\n".join(text for nested in all_blocks((block,)) for _, text in walk_strings(nested.body))
