"""The rights that requests to the API server need, as RBAC names them.

`kubeapi.Api` adds those of each request, and what starts kubectl adds those of kubectl. The record of a run has
them for each scenario, so that roles are derived from what scenarios did.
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
    """A right. resource: "pods/exec", "deployments.apps", or a path that is no resource: "/readyz".

    namespace: "" for the whole cluster; name: "" for all objects.
    """

    verb: str
    resource: str
    namespace: str = ""
    name: str = ""

    def without_names(self, credentials: Mapping[tuple[str, str], str]) -> str:
        """Return it as text: "list pods", "get deployments.apps in *", "get secrets in credentials.vault-root".

        "*" is some namespace. credentials: the inventory's names of Secrets, by namespace and name.
        """
        credential = credentials.get((self.namespace, self.name)) if self.resource == "secrets" else None
        place = f" in {f'credentials.{credential}' if credential else '*'}" if self.namespace else ""
        return f"{self.verb} {self.resource}{place}"


_needed: set[Right] = set()


def need(*rights: Right) -> None:
    """Add rights that the following request needs."""
    _needed.update(rights)


def taken() -> frozenset[Right]:
    """Return the rights that this process needed since the last call."""
    found = frozenset(_needed)
    _needed.difference_update(found)
    return found


def need_exec(namespace: str) -> None:
    """Add the rights of `kubectl exec`: it opens a WebSocket (get), or else uses SPDY (create)."""
    need(
        Right("get", "pods", namespace),
        *(Right(verb, "pods/exec", namespace) for verb in ("create", "get")),
    )


def of_request(method: str, path: str, headers: Mapping[str, str]) -> Iterator[Right]:
    """Yield the rights that a request needs.

    As another identity, that identity needs the right, and the operator the one to impersonate it.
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
    yield Right(_verb(method, query, one=bool(name)), resource, namespace, name)
    if headers.get("Content-Type") == APPLY:
        yield Right("create", resource, namespace, name)  # it creates an object that does not exist


def _resource(path: str) -> tuple[str, str, str] | None:
    """Return the resource of a path, its namespace and its name; None if the path is no resource."""
    words = path.strip("/").split("/")
    group, rest = ("", words[2:]) if words[0] == "api" else (".".join(words[1:2]), words[3:])
    if words[0] not in {"api", "apis"} or not rest:
        return None
    namespace = rest[1] if rest[0] == "namespaces" and len(rest) > 1 else ""
    if namespace and len(rest) > 2 and rest[2] not in _OF_NAMESPACES:  # noqa: PLR2004 - /namespaces/NAME/resource
        rest = rest[2:]
    plural, name, inner, *_ = *rest, "", ""
    return f"{plural}{group and f'.{group}'}{inner and f'/{inner}'}", namespace, name


def _verb(method: str, query: str, *, one: bool) -> str:
    if method == "GET":
        watches = parse_qs(query).get("watch", ["false"])[0] in {"1", "true"}
        return "watch" if watches else "get" if one else "list"
    if method == "DELETE":
        return "delete" if one else "deletecollection"
    return _VERBS[method]
