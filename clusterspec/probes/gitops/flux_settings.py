"""Read the Flux settings that a scenario needs to create a test GitRepository that works like the platform's own."""

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.gitops import flux

_AUTHENTICATION_FIELDS = ("secretRef", "proxySecretRef", "provider", "serviceAccountName")
_NO_CROSS_NAMESPACE_FLAGS = frozenset({"--no-cross-namespace-refs", "--no-cross-namespace-refs=true"})


def get_auth_settings(api: Api, source: flux.Source) -> JsonObject:
    """Return a GitRepository's authentication fields, which hold no secrets. Raises CannotObserve."""
    version = flux.get_api_version(api, "source", "gitrepositories")
    path = f"/apis/{version}/namespaces/{source.namespace}/gitrepositories/{source.name}"
    spec = get_mapping(api.get(f"GitRepository {source.key}", path) or {}, "spec")
    return {name: spec[name] for name in _AUTHENTICATION_FIELDS if spec.get(name) not in (None, "generic")}


def isolates_namespaces(api: Api, namespace: str) -> bool:
    """Return whether a Kustomization may use only sources in its own namespace. Raises CannotObserve."""
    deployments = api.list("the Deployments of Flux", f"/apis/apps/v1/namespaces/{namespace}/deployments")
    return any(
        not _NO_CROSS_NAMESPACE_FLAGS.isdisjoint(container.get("args") or ())
        for deployment in deployments
        if deployment["metadata"]["name"] == "kustomize-controller"
        for container in get_list(deployment, "spec", "template", "spec", "containers")
    )
