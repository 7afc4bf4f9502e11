"""Test whether an identity is authorized for a Kubernetes API request, using impersonation and dry runs.

"The operator" is the user of the kubeconfig, who needs the impersonate permission. A dry run includes authorization
and admission, and changes nothing.
"""

from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from clusterspec.core.jsonobjects import get_mapping, parse_json_object
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

_OK = range(200, 300)
_DENIALS = (401, 403)
_MERGE_PATCH_TYPE = "application/merge-patch+json"
_NODES_GROUP = "system:nodes"
_ANNOTATION = "clusterspec/dry-run"


@dataclass(frozen=True, slots=True)
class Identity:
    """The impersonated user; the API server adds the group system:authenticated."""

    user: str
    group: str | None = None

    @property
    def is_node(self) -> bool:
        """Whether this is the identity of a kubelet."""
        return self.group == _NODES_GROUP

    @classmethod
    def of_node(cls, name: str) -> Identity:
        """Return the identity of a node's kubelet."""
        return cls(f"system:node:{name}", _NODES_GROUP)

    @classmethod
    def of_account(cls, namespace: str, name: str) -> Identity:
        """Return the identity of a service account."""
        return cls(f"system:serviceaccount:{namespace}:{name}")


@dataclass(frozen=True, slots=True)
class Allowed:
    """The request to `path` was allowed. `identity` is None for the kubeconfig's user. All instances are equal."""

    identity: Identity | None = field(default=None, compare=False)
    path: str = field(default="", compare=False)

    def __str__(self) -> str:
        return "allowed"


@dataclass(frozen=True, slots=True)
class Denied:
    """The request was denied with HTTP 401 or 403."""

    status: int
    reason: str = field(default="", compare=False)

    def __str__(self) -> str:
        return self.reason or f"denied ({self.status})"


@dataclass(frozen=True, slots=True)
class BootstrapToken:
    """A bootstrap token for joining nodes.

    Attributes:
        secret: The name of the token's Secret.
        ends: When the token expires, in UTC; None if it never expires.
        groups: The value of `auth-extra-groups`.
        name: The same value as `secret`, for reports, which redact every field that is called "secret".

    """

    secret: str
    ends: datetime | None = None
    groups: str = ""
    name: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"{self.secret}: " + (f"until {self.ends:%Y-%m-%d %H:%M}" if self.ends else "permanent")


def may_read_secrets(api: Api, identity: Identity | None = None) -> Allowed | Denied:
    """Check whether an identity, by default the operator, may list the Secrets of all namespaces."""
    return _request_as(api, identity, "GET", "/api/v1/secrets?limit=1", "the secrets")


def may_annotate_node(api: Api, identity: Identity, node: str) -> Allowed | Denied:
    """Check with a dry run whether an identity may annotate a node."""
    body = {"metadata": {"annotations": {_ANNOTATION: identity.user}}}
    return _request_as(api, identity, "PATCH", f"/api/v1/nodes/{node}?dryRun=All", f"node {node}", body)


def can_perform(api: Api, verb: str, resource: str, group: str = "", namespace: str = "") -> bool:
    """Return whether the kubeconfig's user has a permission, like `kubectl auth can-i create pods/exec`.

    An empty `namespace` means all namespaces. The SelfSubjectAccessReview is not stored by the API server. Raises
    CannotObserve if there is no valid response.
    """
    plural, _, subresource = resource.partition("/")
    attributes = {
        "verb": verb,
        "group": group,
        "resource": plural,
        "subresource": subresource,
        "namespace": namespace,
    }
    kind = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
    body = {
        **kind,
        "spec": {"resourceAttributes": {key: value for key, value in attributes.items() if value}},
    }
    description = f"whether the operator may {verb} {resource}"
    path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    reply = api.request("POST", path, what=description, body=body, kind="application/json")
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(description, api.vantage.name, str(reply))
    if reply.status not in _OK:
        raise CannotObserve(description, api.vantage.name, format_api_error(reply))
    allowed = get_mapping(parse_json_object(reply.data) or {}, "status").get("allowed")
    if not isinstance(allowed, bool):
        raise CannotObserve(description, api.vantage.name, "the response is not a SelfSubjectAccessReview")
    return allowed


def bootstrap_tokens(api: Api) -> tuple[BootstrapToken, ...]:
    """Return the tokens by which nodes join the cluster."""
    description, path = "the bootstrap tokens", "/api/v1/namespaces/kube-system/secrets"
    secrets = api.list(description, path, fieldSelector="type=bootstrap.kubernetes.io/token")
    return tuple(map(_parse_token, secrets))


def find_permanent_tokens(tokens: tuple[BootstrapToken, ...]) -> list[BootstrapToken]:
    """Return the tokens that never expire, except the one that Talos keeps for its machine configuration.

    If several tokens look like the Talos token, all are returned, because at least one is a leftover.
    """
    permanent = [token for token in tokens if token.ends is None]
    talos_tokens = [token for token in permanent if token.groups == "system:bootstrappers:nodes"]
    return [token for token in permanent if [token] != talos_tokens]


def _parse_token(item: dict[str, Any]) -> BootstrapToken:
    data = get_mapping(item, "data")
    expiration, groups = (
        b64decode(data.get(key) or "").decode() for key in ("expiration", "auth-extra-groups")
    )
    name = item["metadata"]["name"]
    return BootstrapToken(name, datetime.fromisoformat(expiration) if expiration else None, groups, name)


def _request_as(
    api: Api,
    identity: Identity | None,
    method: str,
    path: str,
    resource_description: str,
    body: Mapping[str, Any] | None = None,
) -> Allowed | Denied:
    """Send one request as an identity, or else as the operator.

    Raises:
        CannotObserve: The response is missing or is neither a success nor a denial, or impersonation is forbidden.

    """
    headers: dict[str, str] = {}
    if identity is not None:
        headers["Impersonate-User"] = identity.user
        if identity.group:
            headers["Impersonate-Group"] = identity.group
    description = f"what {identity.user if identity else 'the operator'} may do with {resource_description}"
    reply = api.request(method, path, what=description, body=body, kind=_MERGE_PATCH_TYPE, extra=headers)
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(description, api.vantage.name, str(reply))
    if reply.status in _OK and b'"kind"' in reply.data:  # a proxy's page has no kind
        return Allowed(identity, path.partition("?")[0])
    if reply.status in _DENIALS and "impersonate" not in format_api_error(reply):
        return Denied(reply.status, format_api_error(reply))
    raise CannotObserve(description, api.vantage.name, format_api_error(reply))
