"""Record the RBAC permissions that requests to the API server need.

`kubeapi.Api` records the permissions of each request, and callers of kubectl record kubectl's. The run record stores
them per scenario, so that roles can be derived from the actual requests.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import parse_qs

APPLY_CONTENT_TYPE = "application/apply-patch+yaml"
"""The content type of a server-side apply."""
_VERBS = {"PUT": "update", "PATCH": "patch", "POST": "create"}
_NAMESPACE_SUBRESOURCES = frozenset({"status", "finalize"})
"""Subresources of a namespace; anything else after its name is a resource inside it."""
_SERVICE_ACCOUNT_PREFIX = "system:serviceaccount:"


@dataclass(frozen=True, slots=True, order=True)
class Right:
    """An RBAC permission.

    `resource` is a resource such as "pods/exec" or "deployments.apps", or a non-resource URL such as "/readyz". An
    empty `namespace` means the whole cluster, and an empty `name` means all objects.
    """

    verb: str
    resource: str
    namespace: str = ""
    name: str = ""

    def without_names(self, credentials: Mapping[tuple[str, str], str]) -> str:
        """Format the permission without cluster-specific namespace and object names.

        Examples are "list pods", "get deployments.apps in *" and "get secrets in credentials.vault-root", where "*"
        replaces the namespace. `credentials` maps a Secret's namespace and name to its name in the inventory.
        """
        if not self.namespace:
            return f"{self.verb} {self.resource}"
        credential = credentials.get((self.namespace, self.name)) if self.resource == "secrets" else None
        scope = f"credentials.{credential}" if credential else "*"
        return f"{self.verb} {self.resource} in {scope}"


_recorded_permissions: set[Right] = set()


def record_permissions(*rights: Right) -> None:
    """Record permissions that the next request needs."""
    _recorded_permissions.update(rights)


def take_recorded_permissions() -> frozenset[Right]:
    """Return and clear the permissions that this process has recorded."""
    permissions = frozenset(_recorded_permissions)
    _recorded_permissions.difference_update(permissions)
    return permissions


def record_exec_permissions(namespace: str) -> None:
    """Record the permissions for `kubectl exec`: it opens a WebSocket (get), or else uses SPDY (create)."""
    record_permissions(
        Right("get", "pods", namespace),
        *(Right(verb, "pods/exec", namespace) for verb in ("create", "get")),
    )


def list_request_permissions(method: str, path: str, headers: Mapping[str, str]) -> Iterator[Right]:
    """Yield the permissions that a request needs.

    For an impersonated request, the operator only needs permission to impersonate.
    """
    if user := headers.get("Impersonate-User"):
        is_service_account = user.startswith(_SERVICE_ACCOUNT_PREFIX)
        yield Right("impersonate", "serviceaccounts" if is_service_account else "users")
        if "Impersonate-Group" in headers:
            yield Right("impersonate", "groups")
        return
    url_path, _, query = path.partition("?")
    target = _parse_resource_path(url_path)
    if target is None:
        yield Right(method.lower(), url_path)
        return
    resource, namespace, name = target
    yield Right(_get_rbac_verb(method, query, has_name=bool(name)), resource, namespace, name)
    if headers.get("Content-Type") == APPLY_CONTENT_TYPE:
        yield Right("create", resource, namespace, name)  # it creates an object that does not exist


def _parse_resource_path(path: str) -> tuple[str, str, str] | None:
    """Return the resource, namespace and name in a path, or None for a non-resource URL."""
    match path.strip("/").split("/"):
        case ["api", _version, *rest] if rest:
            group = ""
        case ["apis", group, _version, *rest] if rest:
            pass
        case _:
            return None
    namespace = rest[1] if rest[0] == "namespaces" and len(rest) > 1 else ""
    if namespace and len(rest) > 2 and rest[2] not in _NAMESPACE_SUBRESOURCES:  # noqa: PLR2004 - /namespaces/NAME/resource
        rest = rest[2:]
    plural, name, subresource, *_ = *rest, "", ""
    return f"{plural}{group and f'.{group}'}{subresource and f'/{subresource}'}", namespace, name


def _get_rbac_verb(method: str, query: str, *, has_name: bool) -> str:
    if method == "GET":
        if parse_qs(query).get("watch", ["false"])[0] in {"1", "true"}:
            return "watch"
        return "get" if has_name else "list"
    if method == "DELETE":
        return "delete" if has_name else "deletecollection"
    return _VERBS[method]
