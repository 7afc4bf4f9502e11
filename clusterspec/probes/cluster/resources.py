"""Read the conditions of any Kubernetes object, including custom resources."""

from dataclasses import dataclass
from urllib.parse import quote

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_list, get_mapping
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.kubeobjects import Condition
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently


@dataclass(frozen=True, slots=True)
class Served:
    """A kind that the API serves. `path` is the path of its API group and version, such as "/apis/apps/v1"."""

    kind: str
    group: str
    path: str
    plural: str
    namespaced: bool

    @property
    def version(self) -> str:
        """The apiVersion of the kind's objects, such as "apps/v1"."""
        return self.path.split("/", 2)[2]

    @property
    def name(self) -> str:
        """The kind's name in object references. A kind that shadows a well-known one has its group appended."""
        return qualify_kind(self.kind, self.version)

    def collection(self, namespace: str = "") -> str:
        """Return the API path that lists this kind in one namespace, or by default in all namespaces."""
        namespace_path = f"/namespaces/{namespace}" if namespace and self.namespaced else ""
        return f"{self.path}{namespace_path}/{self.plural}"


@dataclass(frozen=True, slots=True)
class Resource:
    """An object and its status conditions.

    `outdated` holds the types of the conditions that describe an earlier generation of the object.
    """

    kind: str
    name: str
    conditions: tuple[Condition, ...]
    outdated: frozenset[str] = frozenset()

    def meets(self, condition: str) -> bool:
        """Return whether a condition is True for the current generation and, for a route, for every parent."""
        statuses = {
            reported_condition.status
            for reported_condition in self.conditions
            if reported_condition.type == condition
        }
        return statuses == {"True"} and condition not in self.outdated

    def __str__(self) -> str:
        descriptions = (
            f"{condition}{', of an older specification' * (condition.type in self.outdated)}"
            for condition in self.conditions
        )
        return f"{self.kind} {self.name}: {'; '.join(descriptions) or 'no conditions'}"


def find_served_kinds(api: Api, name: str) -> tuple[Served, ...]:
    """Return the kinds that match a name such as "Certificate" or "Certificate.cert-manager.io".

    The result has at most one kind for each API group.

    Raises:
        CannotObserve: The API does not respond, or the kind was not found and discovery failed for some group.

    """
    kind, _, group_filter = name.partition(".")
    groups = {
        path: group
        for group, paths in objects.discover_group_versions(api).items()
        for path in paths
        if group_filter in {"", group}
    }

    def fetch_resources(path: str) -> list[JsonObject] | CannotObserve:
        try:
            return get_list(api.get(f"the kinds of {path}", path) or {}, "resources")
        except CannotObserve as error:
            return error

    responses = map_concurrently(fetch_resources, list(groups), most=objects.MAX_CONCURRENT_REQUESTS)
    kinds_by_group: dict[str, Served] = {}
    errors: list[CannotObserve] = []
    for path, group in groups.items():
        if isinstance(response := responses[path], CannotObserve):
            errors.append(response)
            continue
        for entry in response:
            if entry.get("kind") == kind and "/" not in entry["name"]:
                served = Served(kind, group, path, entry["name"], bool(entry.get("namespaced")))
                kinds_by_group.setdefault(group, served)
    if errors and not kinds_by_group:
        raise errors[0]
    # As in kubectl, the core group takes precedence: "Service" never means another group's kind.
    return (kinds_by_group[""],) if "" in kinds_by_group else tuple(kinds_by_group.values())


def resource(api: Api, kind: Served, namespace: str, name: str) -> Resource | None:
    """Return an object; None if there is none. Raises CannotObserve."""
    namespace_path = f"/namespaces/{quote(namespace, safe='')}" if kind.namespaced else ""
    qualified_name = f"{namespace}/{name}" if kind.namespaced else name
    path = f"{kind.path}{namespace_path}/{kind.plural}/{quote(name, safe='')}"
    item = api.get(f"{kind.kind} {qualified_name}", path, optional=True)
    return None if item is None else _parse_resource(kind, qualified_name, item)


def list_resources(api: Api, name: str) -> tuple[Resource, ...]:
    """Return all objects of the kind `name`, which may include the API group. Raises CannotObserve.

    The result is empty if the cluster does not have the kind.
    """
    return tuple(
        _parse_resource(
            kind, f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}".lstrip("/"), item
        )
        for kind in find_served_kinds(api, name)
        for item in api.list(f"the {kind.plural}", f"{kind.path}/{kind.plural}")
    )


def _parse_resource(kind: Served, qualified_name: str, item: JsonObject) -> Resource:
    generation, status = get_mapping(item, "metadata").get("generation", 0), get_mapping(item, "status")
    # A route has its conditions for each Gateway, and a policy for each ancestor.
    statuses = [status, *filter_mappings(status.get("parents")), *filter_mappings(status.get("ancestors"))]
    raw_conditions = [condition for holder in statuses for condition in get_list(holder, "conditions")]
    conditions = tuple(
        Condition(
            str(condition.get("type")),
            str(condition.get("status")),
            condition.get("reason") or "",
            condition.get("message") or "",
        )
        for condition in raw_conditions
    )
    observed_generations = [
        (str(entry.get("type")), entry.get("observedGeneration", status.get("observedGeneration")))
        for entry in raw_conditions
    ]
    outdated = frozenset(
        name for name, number in observed_generations if isinstance(number, int) and number < generation
    )
    return Resource(kind.kind, qualified_name, conditions, outdated)
