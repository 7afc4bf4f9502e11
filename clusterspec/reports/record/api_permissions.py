"""Parses the API permissions recorded for a scenario and maps each to the RBAC role that grants it."""

from collections.abc import Iterable
from dataclasses import dataclass

READ_ROLE, SECRETS_ROLE, CHANGE_ROLE = "clusterspec-read", "clusterspec-secrets", "clusterspec-change"
EVERY_SECRET_ROLE = "clusterspec-every-secret"  # noqa: S105 - the name of a role
ROLES = {
    READ_ROLE: "Reads objects, but no Secret.",
    CHANGE_ROLE: "Creates and changes objects, and impersonates users.",
    EVERY_SECRET_ROLE: "Optional, so not bound: reads all objects, also every Secret.",
    "clusterspec-exec": "Optional, so not bound: runs commands in pods. In a privileged pod, that is root on its node.",
    "clusterspec-proxy": "Optional, so not bound: sends requests to kubelets and pods through the API server.",
}
"""The description of each ClusterRole. ``SECRETS_ROLE`` is not listed because it is a namespaced Role."""
LIST_ALL_PERMISSION = "list *.*"
"""In `deploy/rbac`, stands for all list permissions of a scenario that uses API discovery."""
_READ_VERBS = frozenset({"get", "list", "watch"})


@dataclass(frozen=True, slots=True)
class Permission:
    """One RBAC permission.

    ``resource`` is a resource such as "pods/exec", or a non-resource URL. ``credential`` is the inventory's name for
    a Secret.
    """

    verb: str
    group: str
    resource: str
    credential: str = ""

    @classmethod
    def of(cls, text: str) -> Permission:
        """Parse a permission from a run record, such as ``get deployments.apps in *``."""
        verb, _, rest = text.partition(" ")
        name, _, scope = rest.partition(" in ")
        if name.startswith("/"):
            return cls(verb, "", name)
        qualified_name, slash, subresource = name.partition("/")
        plural, _, group = qualified_name.partition(".")
        return cls(verb, group, f"{plural}{slash}{subresource}", scope.partition("credentials.")[2])

    @property
    def role(self) -> str:
        """The name of the role that grants this permission."""
        subresource = "" if self.resource.startswith("/") else self.resource.partition("/")[2]
        if f"clusterspec-{subresource}" in ROLES:
            return f"clusterspec-{subresource}"
        if self.verb not in _READ_VERBS:
            return CHANGE_ROLE
        if self.resource in {"secrets", "*"}:
            return SECRETS_ROLE if self.credential else EVERY_SECRET_ROLE
        return READ_ROLE


def get_optional_permissions(tags: Iterable[str]) -> frozenset[str]:
    """Return the permissions that a scenario with these tags (without "@") can do without.

    A `health` or `next-node` scenario tries to list every kind, but checks only the kinds that its role allows.
    """
    return frozenset() if {"health", "next-node"}.isdisjoint(tags) else frozenset({LIST_ALL_PERMISSION})


def list_beyond_readonly(rights: Iterable[str], tags: Iterable[str] = ()) -> list[str]:
    """Return the permissions that a scenario requires and the `readonly` profile does not grant."""
    not_required = get_optional_permissions(tags)
    return [
        permission
        for permission in rights
        if permission not in not_required and Permission.of(permission).role not in {READ_ROLE, SECRETS_ROLE}
    ]
