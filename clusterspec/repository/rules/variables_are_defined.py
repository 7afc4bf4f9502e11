"""Every variable that Flux substitutes is defined."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.reading import flux
from clusterspec.repository.reading.flux import Cluster, Unset
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _applied, _graph
from clusterspec.repository.rules._words import strings
from clusterspec.repository.values import Object

_PLAIN = re.compile(r"(?<!\$)\$\{(\w+)\}")
_NAMES_AND_HOSTS = frozenset({"commonName", "dnsNames", "host", "hostname", "hostnames", "hosts", "image"})
"""Fields in which no program expands a variable later."""


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report undefined variables, which become empty, and variables left unexpanded because postBuild is missing."""
    for cluster in repo.clusters:
        for unset in cluster.unset:
            if not any(repo.is_provided(str(source)) for source in unset.unread_sources):
                yield from _emptied(cluster, unset)
        for one in cluster.objects:
            owner = cluster.by_key.get(_graph.of_renderer(one.renderer))
            if owner and owner.source and not _graph.as_applied(cluster, owner).get("spec", "postBuild"):
                yield from _kept(cluster, one)


def _emptied(cluster: Cluster, unset: Unset) -> Iterator[Violation | Unsure]:
    one, defined, unread = unset.object, set(unset.defined), list[str]()
    for source in unset.unread_sources:
        written = (
            _applied.written_secret(other) for other in cluster.objects if other.namespace == source.namespace
        )
        keys = [
            keys for name, keys in filter(None, written) if (source.kind, source.name) == ("Secret", name)
        ]
        if keys and None not in keys:
            defined.update(*filter(None, keys))
        else:
            unread.append(str(source))
    for name in sorted(unset.names - defined):
        used = re.compile(rf"^(?![ \t]*#).*(?<!\$)\$\{{#?{name}\b", re.MULTILINE)
        path = next((path for path, text in strings(one.body) if used.search(text)), None)
        if path is None:
            continue  # The variable is only in a comment of an embedded file.
        if unread:
            yield Unsure(one.at(*path), str(one), f"whether {unread[0]} has the variable {name}", unread[0])
            continue
        alike = difflib.get_close_matches(name, defined, n=1, cutoff=0.8)
        yield Violation(
            one.at(*path),
            str(one),
            f"Flux replaces ${{{name}}} by nothing: Kustomization {one.renderer} does not define it"
            + (f", and there is {alike[0]}" if alike else ""),
            f"a variable that postBuild defines, or $${{{name}}} if the application expands it",
            cause=name if alike or name in cluster.variables else one.file,
        )


def _kept(cluster: Cluster, one: Object) -> Iterator[Violation]:
    if flux.is_kustomization(one) or one.kind in ("CustomResourceDefinition", "ResourceSet"):
        return
    for path, text in strings(one.body):
        if "${" in text and not _NAMES_AND_HOSTS.isdisjoint(path[-2:]):
            # A chart may hand its values to a program that expands them.
            for name in _PLAIN.findall(text):
                if name in cluster.variables or one.kind.endswith(
                    ("Ingress", "Route", "Certificate", "Gateway")
                ):
                    found = f"${{{name}}} stays as it is: Kustomization {one.renderer} has no postBuild"
                    wanted = "postBuild with this variable; it is not inherited from a parent Kustomization"
                    yield Violation(one.at(*path), str(one), found, wanted, cause=one.renderer)


DECISION = Decision(
    slug="variables-are-defined",
    of_flux=True,
    signs=r"\$\{",
    incident="variable-undefined",
    applies=_graph.no_cluster,
    only_where_read=True,
    check=check,
)
