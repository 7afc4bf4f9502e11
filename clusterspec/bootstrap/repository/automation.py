"""Find the Terraform blocks that create Tailscale or Headscale auth keys."""

import re

from clusterspec.bootstrap.repository.analysis.layers import join_block_strings
from clusterspec.bootstrap.repository.repository import Repository

_CREATES_AUTH_KEY = re.compile(r"headscale_pre_auth_key|tailscale_tailnet_key|preauthkeys\W+create")


def find_auth_key_blocks(repo: Repository) -> dict[str, tuple[str, ...]]:
    """Map a description of each resource or data source that creates an auth key to its (type, name) labels."""
    return {
        f"{block} in {block.file}": block.labels
        for block in repo.blocks
        if block.kind in {"data", "resource"}
        and _CREATES_AUTH_KEY.search(f"{block.labels[:1]} {join_block_strings(block)}")
    }
