"""Backward compatibility: static checks of the automation in a GitOps repository.

Earlier scenarios used these functions to inspect Terraform, TFLint and pre-commit configuration. The current
scenarios run the repository's own programs instead.
"""

import posixpath
import re

from clusterspec.jsonobjects import get_list, get_mapping
from clusterspec.probes.cluster import resources
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import get, iter_mappings, walk_values

_KEY = re.compile(r"headscale_pre_auth_key|tailscale_tailnet_key|preauthkeys\s+create")
_OWNERSHIP = re.compile(r"clusterspec-decisions|owner", re.IGNORECASE)
_COMMENT = re.compile(r"(?:#|//).*")
_DISABLED = re.compile(r'rule\s+"(\w+)"\s*\{[^}]*?\benabled\s*=\s*false')


def declaring(repo: Repository, resource: str) -> tuple[str, ...]:
    """Return the sorted directories that declare a Terraform resource of type `resource`."""
    blocks = (block for block in repo.blocks if block.kind == "resource" and block.labels[:1] == (resource,))
    return tuple(sorted({posixpath.dirname(block.file) or "." for block in blocks}))


def given_tls(repo: Repository) -> tuple[str, ...]:
    """Return the Ingresses that gain ``spec.tls`` during rendering.

    Such an Ingress either has no TLS settings in its source file, or is generated and has no source file.
    """
    return tuple(
        str(manifest)
        for manifest in repo.objects
        if manifest.kind == "Ingress" and manifest.get("spec", "tls") and not manifest.template
        if manifest.source is None or not get(manifest.source.body, "spec", "tls")
    )


def ownership_hooks(repo: Repository) -> tuple[str, ...]:
    """Return the ids of the pre-commit hooks that check for objects managed by two owners.

    A hook counts if its id or name contains "owner" or "clusterspec-decisions".
    """
    return tuple(
        str(hook.get("id"))
        for document in repo.documents
        if document.file == ".pre-commit-config.yaml"
        for source in iter_mappings(get(document.body, "repos"))
        for hook in iter_mappings(source.get("hooks"))
        if _OWNERSHIP.search(f"{hook.get('id')} {hook.get('name', '')}")
    )


def tailnet_keys(repo: Repository) -> dict[str, bool]:
    """Map each Terraform block that creates a Tailscale or Headscale key to whether every plan runs it."""
    return {
        f"{block} in {block.file}": block.kind == "data" and not {"count", "for_each"} & block.body.keys()
        for block in repo.blocks
        if block.kind in {"data", "resource"}
        if any(_KEY.search(label) for label in block.labels[:1])
        or any(
            isinstance(value, str) and "preauthkeys" in value and _KEY.search(value)
            for _, value in walk_values(block.body)
        )
    }


def disabled_lint_rules(repo: Repository) -> tuple[str, ...] | None:
    """Return the rules that ``.tflint.hcl`` disables, or None if the file does not exist."""
    text = repo.files.read_lossy(".tflint.hcl") if ".tflint.hcl" in repo.files.names else None
    return None if text is None else tuple(_DISABLED.findall(_COMMENT.sub("", text)))


def applied_folders(api: Api) -> tuple[str, ...]:
    """Return the paths of tofu-controller's Terraform objects that are Ready. Raises CannotObserve."""
    return tuple(
        posixpath.normpath(get_mapping(item, "spec").get("path") or ".")
        for kind in resources.find_served_kinds(api, "Terraform.infra.contrib.fluxcd.io")
        for item in api.list("the Terraform objects", f"{kind.path}/{kind.plural}")
        for condition in get_list(item, "status", "conditions")
        if (condition.get("type"), condition.get("status")) == ("Ready", "True")
    )
