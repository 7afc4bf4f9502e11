"""Record the RBAC permissions that requests to the API server need.

`kubeapi.Api` records the permissions of each request, and callers of kubectl record kubectl's. The run record stores
them per scenario, so that roles can be derived from the actual requests.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING
from urllib.parse import parse_qs

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

APPLY = "application/apply-patch+yaml"
"""The content type of a server-side apply."""
_VERBS = {"PUT": "update", "PATCH": "patch", "POST": "create"}
_OF_NAMESPACES = frozenset({"status", "finalize"})
"""Subresources of a namespace; anything else after its name is a resource inside it."""
_ACCOUNT = "system:serviceaccount:"


@dataclass(frozen=True, slots=True, order=True)
class Right:
    """An RBAC permission. resource: "pods/exec", "deployments.apps", or a non-resource URL: "/readyz".

    namespace: "" for the whole cluster; name: "" for all objects.
    """

    verb: str
    resource: str
    namespace: str = ""
    name: str = ""

    def without_names(self, credentials: Mapping[tuple[str, str], str]) -> str:
        """Format as text: "list pods", "get deployments.apps in *", "get secrets in credentials.vault-root".

        "*" is some namespace. credentials: the inventory's names of Secrets, by namespace and name.
        """
        credential = credentials.get((self.namespace, self.name)) if self.resource == "secrets" else None
        place = f" in {f'credentials.{credential}' if credential else '*'}" if self.namespace else ""
        return f"{self.verb} {self.resource}{place}"


_needed: set[Right] = set()


def need(*rights: Right) -> None:
    """Record permissions that the next request needs."""
    _needed.update(rights)


def taken() -> frozenset[Right]:
    """Return and clear the permissions that this process has recorded."""
    found = frozenset(_needed)
    _needed.difference_update(found)
    return found


def need_exec(namespace: str) -> None:
    """Record the permissions for `kubectl exec`: it opens a WebSocket (get), or else uses SPDY (create)."""
    need(
        Right("get", "pods", namespace),
        *(Right(verb, "pods/exec", namespace) for verb in ("create", "get")),
    )


def of_request(method: str, path: str, headers: Mapping[str, str]) -> Iterator[Right]:
    """Yield the permissions that a request needs.

    For an impersonated request, the operator only needs permission to impersonate.
    """
    if user := headers.get("Impersonate-User"):
        account = user.startswith(_ACCOUNT)
        yield Right("impersonate", "serviceaccounts" if account else "users")
        if "Impersonate-Group" in headers:
            yield Right("impersonate", "groups")
        return
    place, _, query = path.partition("?")
    found = _resource(place)
    if found is None:
        yield Right(method.lower(), place)
        return
    resource, namespace, name = found
    yield Right(_verb(method, query, has_name=bool(name)), resource, namespace, name)
    if headers.get("Content-Type") == APPLY:
        yield Right("create", resource, namespace, name)  # it creates an object that does not exist


def _resource(path: str) -> tuple[str, str, str] | None:
    """Return the resource, namespace and name in a path, or None for a non-resource URL."""
    words = path.strip("/").split("/")
    group, rest = ("", words[2:]) if words[0] == "api" else (".".join(words[1:2]), words[3:])
    if words[0] not in {"api", "apis"} or not rest:
        return None
    namespace = rest[1] if rest[0] == "namespaces" and len(rest) > 1 else ""
    if namespace and len(rest) > 2 and rest[2] not in _OF_NAMESPACES:  # noqa: PLR2004 - /namespaces/NAME/resource
        rest = rest[2:]
    plural, name, inner, *_ = *rest, "", ""
    return f"{plural}{group and f'.{group}'}{inner and f'/{inner}'}", namespace, name


def _verb(method: str, query: str, *, has_name: bool) -> str:
    if method == "GET":
        watches = parse_qs(query).get("watch", ["false"])[0] in {"1", "true"}
        return "watch" if watches else "get" if has_name else "list"
    if method == "DELETE":
        return "delete" if has_name else "deletecollection"
    return _VERBS[method]
