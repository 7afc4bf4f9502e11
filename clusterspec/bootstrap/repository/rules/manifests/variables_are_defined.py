"""Repository rule: every variable that Flux substitutes is defined."""

import difflib
import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import applied_objects, apply_order
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.flux import Cluster, UnsetVariables
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.core.jsonobjects import walk_strings

_SIMPLE_VARIABLE = re.compile(r"(?<!\$)\$\{(\w+)\}")
_NAMES_AND_HOSTS = frozenset({"commonName", "dnsNames", "host", "hostname", "hostnames", "hosts", "image"})
"""Fields that no application expands at run time, so a variable in them must be meant for Flux."""


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report undefined variables, which become empty, and variables left unexpanded because postBuild is missing."""
    for cluster in repo.clusters:
        for unset in cluster.unset:
            if not any(repo.is_provided(str(source)) for source in unset.unread_sources):
                yield from _check_undefined(cluster, unset)
        for obj in cluster.objects:
            owner = cluster.by_key.get(apply_order.parse_renderer_key(obj.renderer))
            if (
                owner
                and owner.source
                and not apply_order.get_applied_manifest(cluster, owner).get("spec", "postBuild")
            ):
                yield from _check_unexpanded(cluster, obj)


def _check_undefined(cluster: Cluster, unset: UnsetVariables) -> Iterator[Violation | Undetermined]:
    """Report the variables that an object uses but its Kustomization does not define.

    ``unset.unread_sources`` lists the substituteFrom sources whose content is unknown. Such a source may define any
    variable, unless a manifest such as an ExternalSecret lists its keys.
    """
    obj, defined, unknown_sources = unset.object, set(unset.defined), list[str]()
    for source in unset.unread_sources:
        neighbours = (other for other in cluster.objects if other.namespace == source.namespace)
        secrets = filter(None, map(applied_objects.get_created_secret, neighbours))
        key_lists = [keys for name, keys in secrets if source.kind == "Secret" and source.name == name]
        if key_lists and None not in key_lists:
            defined.update(*filter(None, key_lists))
        else:
            unknown_sources.append(str(source))
    for name in sorted(unset.names - defined):
        usage = re.compile(rf"^(?![ \t]*#).*(?<!\$)\$\{{#?{name}\b", re.MULTILINE)
        path = next((path for path, text in walk_strings(obj.body) if usage.search(text)), None)
        if path is None:
            continue  # The variable is only in a comment of an embedded file.
        if unknown_sources:
            yield Undetermined(
                obj.at(*path),
                str(obj),
                f"cannot determine whether {unknown_sources[0]} defines the variable {name}",
                unknown_sources[0],
            )
            continue
        similar = difflib.get_close_matches(name, defined, n=1, cutoff=0.8)
        yield Violation(
            obj.at(*path),
            str(obj),
            f"Flux replaces ${{{name}}} with an empty string: Kustomization {obj.renderer} does "
            "not define it" + (f"; similar name: {similar[0]}" if similar else ""),
            f"a variable that postBuild defines, or $${{{name}}} if the application expands it",
            cause=name if similar or name in cluster.variables else obj.file,
        )


def _check_unexpanded(cluster: Cluster, obj: RenderedObject) -> Iterator[Violation]:
    if flux.is_kustomization(obj) or obj.kind in ("CustomResourceDefinition", "ResourceSet"):
        return
    for path, text in walk_strings(obj.body):
        if "${" in text and not _NAMES_AND_HOSTS.isdisjoint(path[-2:]):
            # A chart may hand its values to a program that expands them.
            for name in _SIMPLE_VARIABLE.findall(text):
                is_routing_kind = obj.kind.endswith(("Ingress", "Route", "Certificate", "Gateway"))
                if name in cluster.variables or is_routing_kind:
                    message = f"${{{name}}} is not substituted: Kustomization {obj.renderer} has no postBuild"
                    expected = "postBuild with this variable; it is not inherited from a parent Kustomization"
                    yield Violation(obj.at(*path), str(obj), message, expected, cause=obj.renderer)


DECISION = Decision(
    slug="variables-are-defined",
    of_flux=True,  # Checks only objects that Flux applies.
    signs=r"\$\{",
    incident="variable-undefined",
    applies=apply_order.why_not_applicable,
    only_where_read=True,
    check=check,
)
