"""Find the Terraform blocks that create Tailscale or Headscale auth keys."""

from __future__ import annotations

import re

from clusterspec.repository.reading.hcl import Block
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import walk_values

_CREATES_AUTH_KEY = re.compile(r"headscale_pre_auth_key|tailscale_tailnet_key|preauthkeys\W+create")


def find_auth_key_blocks(repo: Repository) -> dict[str, tuple[str, ...]]:
    """Map a description of each resource or data source that creates an auth key to its (type, name) labels."""
    return {
        f"{block} in {block.file}": block.labels
        for block in repo.blocks
        if block.kind in {"data", "resource"}
        and _CREATES_AUTH_KEY.search(f"{block.labels[:1]} {_join_strings(block)}")
    }


def _join_strings(block: Block) -> str:
    """Join all strings of a block and of its nested blocks, such as provisioners."""
    strings = (value for _, value in walk_values(block.body) if isinstance(value, str))
    return " ".join((*strings, *map(_join_strings, block.blocks)))
