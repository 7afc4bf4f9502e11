"""Find what each object needs from the others, to run in a cluster that has only a part of the repository.

The bootstrap model supplies the references that can block an object. Those that block nothing, but without which an
application does not work, are added from the names in its manifest: a database's address, an issuer in an annotation.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.analysis.words import is_off
from clusterspec.bootstrap.repository.simulation import crds, references
from clusterspec.bootstrap.repository.simulation.steps import CRD, Link, Member, Step, Target, Use
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.planning.applications import (
    Layout,
    Unit,
    get_namespace,
    get_short_name,
    is_unit_manifest,
    is_workload,
)
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.kustomize_patches import NAME_HASH
from clusterspec.core.jsonobjects import filter_mappings, walk_strings, walk_values

GATEWAY_GROUP = "gateway.networking.k8s.io"
Provider = Member | Unit
"""An object or release, or a unit whose manifests are remote."""
_READING_KIND = re.compile(
    r"\w*(?:Issuer|SecretStore)|(?:External|Push)Secret|Certificate|Middleware|IngressRoute"
)
"""Custom resources that only read the Secrets that they name, except for those that the bootstrap model knows."""
_DESCRIPTIVE_KIND = re.compile(r".*(Monitor|Rule|Dashboard|Datasource|Policy|Probe|ScrapeConfig|Endpoint)")
"""Custom resources that have no readiness, so that their CRD is enough."""
_ADDRESS = re.compile(
    r"(?:^|(?P<scheme>\w+)://(?:[^@/\s]*@)?|[\s=,])(?P<name>[a-z][a-z0-9-]*)"
    r"(?:\.(?P<namespace>[a-z0-9-]+)(?:\.svc[a-z.]*)?)?(?P<port>:\d+)?(?=$|[/\s,?;])"
)
_ADDRESS_KEY = re.compile(r"(?i)host|server|addr|ur[il]|endpoint|dsn")
_OPERATOR_NAME = re.compile(r"operator|controller|manager")
_NOT_REFERENCES = frozenset({"labels", "fake", "remoteRef", "extract"})
_UNNAMED_KINDS = ("Service", "Namespace", "Gateway", CRD)


@dataclass(frozen=True, slots=True)
class Prerequisite:
    """Something that an object or unit needs.

    Attributes:
        providers: The alternatives that supply it, the best first; empty if none is known.
        is_required: Whether the object certainly fails without it.
        needs_pods: Whether the provider's whole application must run, not only that object exist.
        exists_before: Whether a script or a person may create it before the controller starts.

    """

    target: Target
    providers: tuple[Provider, ...]
    is_required: bool = False
    needs_pods: bool = False
    exists_before: bool = False


class Prerequisites:
    """The prerequisites of the objects in one render."""

    def __init__(self, layout: Layout) -> None:
        self._layout, self._deployed = layout, {*layout.members}
        self._uses = defaultdict[Provider, list[Use]](list)
        self._by_step: dict[Step, Provider] = {}
        for unit in layout.units:
            for stage in unit.stages:
                self._by_step[stage.started] = unit
                for use in stage.uses:
                    self._uses[use.user if isinstance(use.user, Member) else unit].append(use)
        self._embedded_names: dict[Member, set[str]] = {}
        self._named = defaultdict[str, list[tuple[Target, Member]]](list)
        self._servers = defaultdict[str, list[Member]](list)
        for member in layout.members:
            self._by_step |= dict.fromkeys((member.exists, member.installed, member.ready), member)
            for target in _list_named_targets(member):
                self._named[target.name].append((target, member))
            if is_workload(member) or member.object.kind == "Service":
                self._servers[get_namespace(member)].append(member)
        self.list_for: Callable[[Provider], list[Prerequisite]] = cache(lambda user: [*self._list_all(user)])
        self.find_crds: Callable[[str], tuple[Provider, ...]] = cache(self._find_crds)

    def _list_all(self, user: Provider) -> Iterator[Prerequisite]:
        for use in self._uses[user]:
            if use.reference.target.kind != CRD:
                yield from self._convert_use(user, use)
            elif not use.reference.certain:
                yield self._build_crd_need(use.reference.target.name, is_required=False)
        if isinstance(user, Unit):
            project = get(user.source and user.source.application, "spec", "project")
            yield from self._find_named(str(project), "project", user.object.namespace, {})
            return
        for need in user.installed.needs:
            for option in need.options if need.link is Link.DEPENDS_ON else ():
                if isinstance(other := self._by_step.get(option), Member):
                    target = Target(other.object.kind, other.object.namespace, other.object.name)
                    yield Prerequisite(target, (other,), needs_pods=True)
        if not is_unit_manifest(user):
            yield from self._list_api_needs(user)
            yield from self._list_mentions(user)
            yield from self._list_helpers(user)
            yield from self._list_companions(user)

    def _convert_use(self, user: Provider, use: Use) -> Iterator[Prerequisite]:
        target, is_certain = use.reference.target, use.reference.certain
        if (target.kind, target.name) == ("ServiceAccount", "default"):
            return
        if target.kind == "Service" and not is_certain:
            return  # `_list_mentions` tells a database from a link to a website
        unit = self._layout.get_unit(user.stage) if isinstance(user, Member) else user
        if target.kind == "Namespace" and unit and _creates_namespace(unit, target.name):
            return
        possible = (self._by_step.get(step) for step in use.possible)
        providers = [
            *(member for member in use.providers if member in self._deployed),
            *(provider for provider in possible if provider),
        ] or [*self._guess_creators(target, user)]
        providers.sort(key=lambda provider: not (unit and provider in unit.members))
        needs_pods = target.kind in {"Service", "StorageClass"}
        yield Prerequisite(target, tuple(providers), is_certain, needs_pods, use.exists_before)

    def _guess_creators(self, target: Target, user: Provider) -> Iterator[Member]:
        """Yield the releases and custom resources that a Secret, ConfigMap or PVC is named after, or in."""
        if target.kind not in {"Secret", "ConfigMap", references.PVC, "ServiceAccount"}:
            return
        for member in self._layout.members:
            obj = member.object
            if obj.kind == target.kind:
                may_create = NAME_HASH.sub("", obj.name) == target.name
            elif target.name in self._list_embedded_names(member):
                may_create = True
            elif member.releases:
                # The chart app-template creates only what its values describe.
                may_create = any(
                    release.rendered is None
                    and target.name.startswith(release.release_name)
                    and (
                        known_charts.name_of(release) != "app-template"
                        or _is_in_values(release.values, target)
                    )
                    for release in member.releases
                )
            else:
                is_operated = (
                    crds.needs_crd(obj.group)
                    and member is not user
                    and not _is_descriptive(obj.kind, obj.group)
                )
                may_create = (
                    is_operated
                    and not _READING_KIND.fullmatch(obj.kind)
                    and (target.name.startswith(obj.name) or target.name in _list_strings(obj.get("spec")))
                )
            if may_create and get_namespace(member) in {target.namespace, ""}:
                yield member

    def _list_embedded_names(self, member: Member) -> set[str]:
        """Return the names in and beside the manifests in a release's values, from which a chart may make objects."""
        if member not in self._embedded_names:
            mappings = yaml_files.iter_nested_mappings(
                self._layout.list_contents(member) if member.releases else []
            )
            self._embedded_names[member] = {
                str(name)
                for mapping in mappings
                if "forceRename" in mapping or "apiVersion" in mapping
                for name in (
                    mapping.get("forceRename"),
                    get(mapping, "spec", "target", "name"),
                    get(mapping, "spec", "secretName"),
                )
            }
        return self._embedded_names[member]

    def _list_api_needs(self, user: Member) -> Iterator[Prerequisite]:
        """Yield the CRDs and operators of an object, and of the manifests and routes in the values of a release."""
        kinds: dict[tuple[str, str], None] = {}
        for content in self._layout.list_contents(user):
            for mapping in yaml_files.iter_nested_mappings(content) if user.releases else (content,):
                if isinstance(mapping.get("apiVersion"), str) and {"metadata", "spec"} & mapping.keys():
                    kinds[str(mapping.get("kind")), mapping["apiVersion"].rpartition("/")[0]] = None
            for path, value in walk_values(content) if user.releases else ():
                if path[-1:] == ("parentRefs",) and value and not is_off(content, path):
                    kinds["HTTPRoute", GATEWAY_GROUP] = None
                elif (
                    "serviceMonitor" in path[-2:-1] and get(value, "endpoints") and not is_off(content, path)
                ):
                    kinds["ServiceMonitor", "monitoring.coreos.com"] = None
        for kind, group in kinds:
            if not crds.needs_crd(group) or kind == "AppProject":
                continue
            yield (need := self._build_crd_need(group, is_required=not user.releases))
            if not _is_descriptive(kind, group):
                operators = tuple(self._find_operators(group, need.providers))
                yield Prerequisite(
                    Target("Operator", "", group), operators, need.is_required, needs_pods=True
                )

    def _build_crd_need(self, group: str, *, is_required: bool) -> Prerequisite:
        return Prerequisite(Target(CRD, "", group), self.find_crds(group), is_required)

    def _find_crds(self, group: str) -> tuple[Provider, ...]:
        providers: list[Provider] = [
            member
            for member in self._layout.members
            if group in _list_defined_groups(member)
            or any(
                release.rendered is None and crds.installs_group(release, group)
                for release in member.releases
            )
        ]
        providers += (
            unit for unit in self._layout.units if unit.unread and crds.is_named_after(unit.unread, group)
        )
        if not providers:  # the model may know more
            uses = (
                use
                for uses in self._uses.values()
                for use in uses
                if use.reference.target == Target(CRD, "", group)
            )
            found = (
                provider
                for use in uses
                for provider in (*use.providers, *map(self._by_step.get, use.possible))
                if isinstance(provider, Unit) or provider in self._deployed
            )
            providers += dict.fromkeys(filter(None, found))
        if not providers:  # older versions of a chart may have had other groups
            remote = (m for m in self._layout.members if m.releases and m.releases[0].rendered is None)
            providers += (
                m
                for m in remote
                if group.startswith(f"{known_charts.name_of(m.releases[0])}.")
                and known_charts.list_api_groups(m.releases[0])
            )
        if not providers:
            providers += self._find_charts_named_after_kinds(group)
        if not providers and group == GATEWAY_GROUP:  # Traefik's chart brings them for its own Gateway
            providers += (
                m
                for m in self._layout.members
                if any(get(r.values, "providers", "kubernetesGateway", "enabled") for r in m.releases)
            )
        # A chart with nothing but CRDs is the smallest.
        return tuple(sorted(providers, key=_runs_pods))

    def _find_charts_named_after_kinds(self, group: str) -> Iterator[Member]:
        """A chart may be named after its kind instead of its API group, as "vpa" after VerticalPodAutoscaler."""
        kinds = {member.object.kind for member in self._layout.members if member.object.group == group}
        names = {
            name.lower()
            for kind in kinds
            if len(initials := re.sub("[^A-Z]", "", kind)) > 2  # noqa: PLR2004
            for name in (kind, initials)
        }
        for member in self._layout.members:
            remote = (
                known_charts.name_of(release) for release in member.releases if release.rendered is None
            )
            if any(chart.removesuffix("-crds").replace("-", "") in names for chart in remote):
                yield member

    def _find_operators(self, group: str, installers: Iterable[Provider]) -> Iterator[Provider]:
        for provider in installers:
            if isinstance(provider, Unit) or _runs_pods(provider):
                yield provider
            elif (application := self._layout.get_application(provider)) and not provider.releases:
                yield from filter(_runs_pods, self._layout.list_members(application)[:])
        for member in filter(_runs_pods, self._layout.members):
            names = [*map(known_charts.name_of, member.releases)] or [member.object.name]
            for name in names if member.releases or member.object.group == "apps" else ():
                is_operator = _OPERATOR_NAME.search(name) and crds.is_named_after(name, group)
                if (
                    is_operator
                    or name in group.split(".")[-2:-1]
                    or group in known_charts.API_GROUPS.get(name, ())
                ):
                    yield member

    def _list_mentions(self, user: Member) -> Iterator[Prerequisite]:
        namespace = get_namespace(user)
        for content in self._layout.list_contents(user):
            for path, text in walk_strings(content):
                if (
                    path[:2] == ("metadata", "name")
                    or not _NOT_REFERENCES.isdisjoint(path)
                    or is_off(content, tuple(path))
                ):
                    continue
                parent = get(content, *path[:-1], default={})
                siblings = (
                    ("kind", "type")
                    if path[-1:] == ("name",)
                    else ("name",)
                    if path[-1:] == ("value",)
                    else ()
                )
                keys = " ".join(map(str, (*path[-3:], *(parent.get(key, "") for key in siblings))))
                yield from self._find_named(text, keys, namespace, parent)
                yield from self._find_servers(text, keys, user)
                # A policy sends every request of a route to this Service first, as for forward authentication.
                if user.object.kind.endswith("Policy") and path[-1] == "name" and "backendRef" in keys:
                    address = f"{text}.{parent.get('namespace') or namespace}.svc"
                    yield from self._find_servers(address, keys, user)

    def _find_named(
        self, text: str, keys: str, namespace: str, parent: dict[str, Any]
    ) -> Iterator[Prerequisite]:
        """Yield the objects with this name, if a key around the text says their kind."""
        for entry in text.split(",") if len(text) < 1000 else ():  # noqa: PLR2004
            name, is_traefik, _ = entry.strip().partition("@kubernetescrd")
            # Traefik joins the namespace and the name with a dash.
            names = [name[at + 1 :] for at in range(len(name)) if name[at] == "-"] if is_traefik else []
            for target, member in (
                found for each in names or [name.rpartition("/")[2]] for found in self._named.get(each, ())
            ):
                is_in_scope = target.namespace in {"", parent.get("namespace") or namespace} or name in {
                    f"{target.namespace}/{target.name}",
                    f"{target.namespace}-{target.name}",
                }
                last_word = re.split(r"(?=[A-Z][a-z])", target.kind.removesuffix("Class"))[-1].lower()
                if (is_in_scope or target.kind == "AppProject") and last_word in keys.lower().replace(
                    "certificaterefs", "secret"
                ):
                    yield Prerequisite(target, (member,), needs_pods=target.kind == "StorageClass")

    def _find_servers(self, text: str, keys: str, user: Member) -> Iterator[Prerequisite]:
        """Yield the servers whose address is in a text. A website in another application is only a link."""
        for match in _ADDRESS.finditer(text) if len(text) < 20_000 else ():  # noqa: PLR2004
            is_address = (
                match["scheme"]
                or match["port"]
                or ".svc" in match[0]
                or (match[0] == text and _ADDRESS_KEY.search(keys))
            )
            if not is_address or (
                match["scheme"] in {"http", "https"} and not re.search(r"(?i)auth|s3|oidc", keys)
            ):
                continue
            target = Target("Service", match["namespace"] or get_namespace(user), match["name"])
            servers = [
                server
                for server in self._servers.get(target.namespace, ())
                if _may_serve(server, target.name)
            ]
            servers.sort(key=lambda server: -len(_get_prefix(server)))
            if servers and user not in servers[:1]:
                yield Prerequisite(target, tuple(servers[:1]), needs_pods=True)

    def _list_companions(self, user: Member) -> Iterator[Prerequisite]:
        """Yield the release that holds the CRDs of this one, such as "istio-base" for "istiod"."""
        for name in (release.release_name for release in user.releases[:1]):
            for other in self._servers[get_namespace(user)]:
                stem, _, suffix = (
                    other.releases[0].release_name.rpartition("-") if other.releases else ("", "", "")
                )
                if suffix in {"base", "crd", "crds"} and name.startswith(stem) and other is not user:
                    yield Prerequisite(Target(CRD, "", name), (other,), needs_pods=True)

    def _list_helpers(self, user: Member) -> Iterator[Prerequisite]:
        """Yield the controllers that act on the annotations of a Secret, such as one that copies it."""
        if user.object.kind not in {"Secret", "ConfigMap", "Certificate", "ExternalSecret"}:
            return
        keys = (str(path[-1]) for path, _ in walk_values(user.object.body) if path[-2:-1] == ("annotations",))
        for word in sorted({key.partition(".")[0] for key in keys if "/" in key}):
            helpers = tuple(
                member
                for member in filter(_runs_pods, self._layout.members)
                if get_short_name(member).endswith(word) and word not in {"argocd", "reloader"}
            )
            if helpers:
                yield Prerequisite(Target("Operator", "", word), helpers, needs_pods=True)


def _creates_namespace(unit: Unit, name: str) -> bool:
    options = get(unit.source and unit.source.application, "spec", "syncPolicy", "syncOptions", default=[])
    return bool(unit.source and unit.source.namespace == name and "CreateNamespace=true" in options)


def _is_descriptive(kind: str, group: str) -> bool:
    return group == GATEWAY_GROUP or bool(_DESCRIPTIVE_KIND.fullmatch(kind))


def _runs_pods(provider: Provider) -> bool:
    if isinstance(provider, Unit):
        return False
    return is_workload(provider) and not any(
        "crd" in known_charts.name_of(release) for release in provider.releases
    )


def _list_defined_groups(member: Member) -> set[str]:
    objects = (member.object, *(obj for release in member.releases for obj in release.rendered or ()))
    return {str(obj.get("spec", "group")) for obj in objects if obj.kind == CRD}


def _list_strings(value: Any) -> set[str]:
    return {text for _, text in walk_strings(value)}


def _is_in_values(values: Any, target: Target) -> bool:
    sections = {"Secret": "secrets", "ConfigMap": "configMaps", "ServiceAccount": "serviceAccount"}
    if target.kind in sections:
        return bool(get(values, sections[target.kind]) or get(values, "rawResources"))
    return any(
        "size" in volume for volume in filter_mappings([*get(values, "persistence", default={}).values()])
    )


def _list_named_targets(member: Member) -> Iterator[Target]:
    """Yield the objects that another one may refer to by name."""
    obj = member.object
    if member.releases:
        for release in member.releases:
            yield from references.list_embedded_targets(release.values, release.namespace)
            for rendered in release.rendered or ():
                yield from references.list_written_targets(rendered)
    elif (
        obj.kind not in _UNNAMED_KINDS and not is_unit_manifest(member) and obj.group not in {"apps", "batch"}
    ):
        if not obj.kind.endswith(("ExternalSecret", "Certificate")):  # their users name the Secret
            yield references.build_target(obj.kind, obj.namespace, obj.name)
        yield from references.list_written_targets(obj)


def _get_prefix(server: Member) -> str:
    if not server.releases:
        return server.object.name
    release = server.releases[0]
    return str(get(release.values, "fullnameOverride") or release.release_name)


def _may_serve(server: Member, service: str) -> bool:
    """Charts and operators prefix their Services with the name of the release or custom resource."""
    if server.object.kind == "Service":
        return server.object.name == service
    is_operated = server.releases or server.object.group not in {"", "apps", "batch"}
    return bool(is_operated) and f"{service}-".startswith(f"{_get_prefix(server)}-")
