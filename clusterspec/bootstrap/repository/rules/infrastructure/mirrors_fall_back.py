"""Repository rule: registry mirrors have a fallback."""

from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

from clusterspec.bootstrap.repository.analysis import machines
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, get
from clusterspec.core.jsonobjects import list_or_empty, mapping_or_empty

UPSTREAMS = {"docker.io": ("registry-1.docker.io", "docker.io", "index.docker.io", "mirror.gcr.io")}
"""Upstream hosts of registries whose hostname differs from their name."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report registry mirrors that depend on a single host.

    Talos, like containerd, falls back to the upstream registry unless ``skipFallback`` is set.
    """
    for registry, mirror, place in find_registry_mirrors(repo):
        endpoints = [
            str(get(endpoint, "url", default=endpoint)) for endpoint in list_or_empty(mirror.get("endpoints"))
        ]
        hosts = {urlsplit(endpoint).hostname for endpoint in endpoints}
        upstream = hosts & set(UPSTREAMS.get(registry, (registry,)))
        if mirror.get("skipFallback") is True and not upstream and len(hosts) < 2:  # noqa: PLR2004 - no second host
            message = (
                f"{registry} is mirrored by {', '.join(endpoints) or 'nothing'} only, and skipFallback is set"
            )
            yield Violation(
                place, f"mirror of {registry}", message, "the registry itself as the last endpoint"
            )


def find_registry_mirrors(repo: Repository) -> Iterator[tuple[str, dict[str, Any], FileLocation]]:
    """Yield the name, mirror configuration, and file and line of each registry that Talos mirrors."""
    for locate, path, value in machines.find_config_values(repo):
        fields = mapping_or_empty(value)
        if path and path[-1] == "mirrors":
            for registry, mirror in fields.items():
                if get(mirror, "endpoints"):
                    yield registry, mapping_or_empty(mirror), locate(*path, registry)
        elif fields.get("kind") == "RegistryMirrorConfig":
            yield str(fields.get("name")), fields, locate(*path)


DECISION = Decision(
    slug="mirrors-fall-back",
    optional=True,
    signs=r"(?i)mirror",
    incident="mirror-without-fallback",
    reads=("yaml", "hcl"),
    applies=lambda repo: (
        "" if next(find_registry_mirrors(repo), None) else "no registry mirror is configured here"
    ),
    check=check,
)
