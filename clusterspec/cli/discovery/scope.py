"""Limit a check to the namespace that the user's RBAC permissions allow."""

from collections.abc import Callable
from pathlib import Path

from clusterspec.core.errors import UserError
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target import kubeconfig


def read_permitted_scope[T](
    take: Callable[[str], T], api: Api, config: Path, namespace: str, *, otherwise: str = ""
) -> tuple[T, list[str]]:
    """Read the cluster as far as the user is permitted to, and return the result with notes for the user.

    `take` reads a namespace ("" for all). It must list pods first, and raise CannotObserve if that is forbidden. If
    cluster-wide access is forbidden, the fallback is `otherwise`, or else the namespace of the context in the
    kubeconfig `config`.

    Raises:
        UserError: there is no such namespace, or the user may not see its pods.
        CannotObserve: the API server does not respond.

    """
    notes = list[str]()
    if not namespace:
        try:
            return take(""), notes
        except CannotObserve as error:
            if not is_forbidden(error):
                raise
        namespace = otherwise or str(kubeconfig.load_context(config).names.get("namespace") or "default")
        if not otherwise:
            notes.append(f"the user may not list the pods of all namespaces, so only {namespace} is checked")
    if _is_namespace_missing(api, namespace):
        raise UserError(
            f"the cluster has no namespace {namespace}", "list the namespaces with `kubectl get namespaces`"
        )
    try:
        return take(namespace), notes
    except CannotObserve as error:
        if not is_forbidden(error):
            raise
        advice = "choose a readable namespace with --namespace, or another user with --context"
        raise UserError(f"the namespace {namespace} is {error.because}", advice) from error


def find_permitted_scope(api: Api, config: Path, namespace: str) -> tuple[str, list[str]]:
    """Return the readable namespace ("" for all) and notes, for commands that take a snapshot later."""

    def probe_access(namespace: str) -> str:
        path_prefix = f"/namespaces/{namespace}" if namespace else ""
        api.get("the pods", f"/api/v1{path_prefix}/pods?limit=1", metadata=True)
        return namespace

    return read_permitted_scope(probe_access, api, config, namespace)


def _is_namespace_missing(api: Api, namespace: str) -> bool:
    try:
        return api.get(f"the namespace {namespace}", f"/api/v1/namespaces/{namespace}", optional=True) is None
    except CannotObserve as error:
        if not is_forbidden(error):
            raise
        return False
