"""List the complete objects of selected Kubernetes kinds as a snapshot.

Scenarios use this when they need fresh data, or fields that are redacted in the snapshot of the `health` package.
"""

from collections.abc import Collection, Mapping
from datetime import UTC, datetime
from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.fields import is_ours
from clusterspec.core.kube.objects import ALL_NAMESPACES, Objects
from clusterspec.probes.cluster import objects, rights
from clusterspec.probes.cluster.api_discovery import discover_listable_kinds
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.resources import Served
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_RBAC = "/apis/rbac.authorization.k8s.io/v1"
_ADMISSION = "/apis/admissionregistration.k8s.io/v1"
_PATHS = {
    "APIService": "/apis/apiregistration.k8s.io/v1/apiservices",
    "Certificate": "/apis/cert-manager.io/v1/certificates",
    "CiliumNode": "/apis/cilium.io/v2/ciliumnodes",
    "ClusterIssuer": "/apis/cert-manager.io/v1/clusterissuers",
    "ClusterRole": f"{_RBAC}/clusterroles",
    "ClusterRoleBinding": f"{_RBAC}/clusterrolebindings",
    "ClusterSecretStore": "/apis/external-secrets.io/v1/clustersecretstores",
    "ConfigMap": "/api/v1/configmaps",
    "CronJob": "/apis/batch/v1/cronjobs",
    "CSINode": "/apis/storage.k8s.io/v1/csinodes",
    "DaemonSet": "/apis/apps/v1/daemonsets",
    "Deployment": "/apis/apps/v1/deployments",
    "Ingress": "/apis/networking.k8s.io/v1/ingresses",
    "IPAddressPool": "/apis/metallb.io/v1beta1/ipaddresspools",
    "Issuer": "/apis/cert-manager.io/v1/issuers",
    "Job": "/apis/batch/v1/jobs",
    "MutatingWebhookConfiguration": f"{_ADMISSION}/mutatingwebhookconfigurations",
    "Namespace": "/api/v1/namespaces",
    "Node": "/api/v1/nodes",
    "PersistentVolume": "/api/v1/persistentvolumes",
    "PersistentVolumeClaim": "/api/v1/persistentvolumeclaims",
    "Pod": "/api/v1/pods",
    "PodDisruptionBudget": "/apis/policy/v1/poddisruptionbudgets",
    "PriorityClass": "/apis/scheduling.k8s.io/v1/priorityclasses",
    "ResourceQuota": "/api/v1/resourcequotas",
    "Role": f"{_RBAC}/roles",
    "RoleBinding": f"{_RBAC}/rolebindings",
    "RuntimeClass": "/apis/node.k8s.io/v1/runtimeclasses",
    "Secret": "/api/v1/secrets",
    "SecretStore": "/apis/external-secrets.io/v1/secretstores",
    "Service": "/api/v1/services",
    "ServiceAccount": "/api/v1/serviceaccounts",
    "StatefulSet": "/apis/apps/v1/statefulsets",
    "StorageClass": "/apis/storage.k8s.io/v1/storageclasses",
    "ValidatingWebhookConfiguration": f"{_ADMISSION}/validatingwebhookconfigurations",
}
_CUSTOM_RESOURCE_KINDS = frozenset(
    {
        "Certificate",
        "CiliumNode",
        "ClusterIssuer",
        "ClusterSecretStore",
        "IPAddressPool",
        "Issuer",
        "SecretStore",
    }
)
_SELECTORS = {"Secret": {"fieldSelector": "type!=helm.sh/release.v1"}}
"""Excludes Helm's release Secrets, which are large and which no other object refers to."""


def take_snapshot(api: Api, *kinds: str) -> Objects:
    """List each kind once and return its objects, excluding objects that scenarios created.

    A custom kind whose CRD is not installed has no objects. Raises CannotObserve.
    """
    items = [item for kind in kinds for item in _list_kind(api, kind) if not is_ours(item)]
    return Objects(items, datetime.now(UTC), dict.fromkeys(kinds, (ALL_NAMESPACES,)))


def _list_kind(api: Api, kind: str) -> list[JsonObject]:
    try:
        manifests = api.list(f"every {kind}", _PATHS[kind], **cast("Any", _SELECTORS.get(kind, {})))
    except CannotObserve as error:
        # Built-in kinds always exist, so a 404 for one did not come from an API server.
        if kind not in _CUSTOM_RESOURCE_KINDS or not error.because.startswith("not found"):
            raise
        return []
    return [{**item, "kind": kind, "apiVersion": api_version(kind)} for item in manifests]


def snapshot_served_kinds(api: Api, kinds: Mapping[str, Collection[str]]) -> Objects:
    """Take a snapshot in whichever API versions the cluster serves. Failed lists are recorded in `unread`.

    `kinds` maps each API group to the kinds to list. Raises CannotObserve if the API does not respond.
    """

    def try_list(kind: Served) -> list[JsonObject] | CannotObserve:
        try:
            manifests = api.list(f"the {kind.plural}", kind.collection())
        except CannotObserve as error:
            return error
        return [{**item, "kind": kind.kind, "apiVersion": kind.version} for item in manifests]

    served, now = discover_listable_kinds(api)
    wanted = [kind for kind in served if kind.kind in kinds.get(kind.group, ())]
    responses = map_concurrently(try_list, wanted, most=objects.MAX_CONCURRENT_REQUESTS).items()
    lists = {kind.name: response for kind, response in responses if isinstance(response, list)}
    unread = {
        kind.name: response.because for kind, response in responses if isinstance(response, CannotObserve)
    }
    items = (item for manifests in lists.values() for item in manifests)
    return Objects(items, now, dict.fromkeys(lists, (ALL_NAMESPACES,)), unread=unread)


def get_list_permissions(*kinds: str) -> list[rights.Right]:
    """Return the permissions needed to list all objects of these kinds."""
    return [right for kind in kinds for right in rights.list_request_permissions("GET", _PATHS[kind], {})]


def api_version(kind: str) -> str:
    """Return the version in which a kind is listed: "apps/v1"."""
    return "/".join(_PATHS[kind].split("/")[2:-1])
