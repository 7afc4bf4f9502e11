"""The inventory of ``clusterspec check``: drafted without any credential, and with short timeouts."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.discovery import draft, gitops, networks, platform
from clusterspec.discovery.draft import Sources
from clusterspec.discovery.fact import Fact
from clusterspec.discovery.known import Known
from clusterspec.discovery.reading import read
from clusterspec.inventory import Inventory, Waiting
from clusterspec.inventory.load import checked
from clusterspec.inventory.problem import Problem
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning import kubeconfig

_BRIEFLY = Waiting(within=3.0, every=1.5)
"""A check says how the cluster is now: it waits only for what is about to pass."""
_KINDS = (
    *("nodes", "daemonsets", "deployments", "statefulsets"),
    *("clustersecretstores", "gitrepositories", "helmreleases", "kustomizations", "receivers"),
)
"""What decides which of the scenarios with the tag ``@health`` apply."""


@dataclass(frozen=True, slots=True)
class Survey:
    """namespace: the only one to look at; "" for all. notes: what the user must know of that."""

    inventory: Inventory
    namespace: str = ""
    notes: tuple[str, ...] = ()


def survey(sources: Sources, namespace: str = "", *, network: bool = False) -> Survey:
    """Find out what the cluster has, without a request for any Secret.

    A user who may not see the whole cluster gets the namespace of the context. network: also ask name servers and
    websites, as a draft does.

    Raises:
        Problem: there is no such namespace, or the user may not see its pods.
        CannotObserve: the API does not answer.

    """
    api = Api(sources.kubeconfig, sources.workstation)
    namespace, notes = visible(api, sources.kubeconfig, namespace)
    if namespace:
        found = draft.given(sources, read(api, (), secrets=False))
    elif network:
        found = draft.facts_of(sources, read(api, secrets=False), notes)
    else:
        found = _of_the_api(sources, Known.of(read(api, _KINDS, secrets=False)))
    facts = (one for one in found if not one.key.endswith(".kubernetes_secret"))
    inventory = checked(tomllib.loads(draft.written(facts, sources.path).text), sources.path)
    return Survey(
        replace(inventory, patience=dict.fromkeys(inventory.patience, _BRIEFLY)), namespace, tuple(notes)
    )


def visible(api: Api, config: Path, namespace: str) -> tuple[str, list[str]]:
    """Return the namespace to look at, "" for all, and what the user must know of that. Raises as `survey`."""
    notes = list[str]()
    if not namespace and _refusal(api, "/api/v1/pods"):
        namespace = str(kubeconfig.of(config).names.get("namespace") or "default")
        notes.append(f"the user may not list the pods of all namespaces, so only {namespace} is checked")
    if namespace:
        _enter(api, namespace)
    return namespace, notes


def _refusal(api: Api, pods: str) -> CannotObserve | None:
    """Return why the user may not list these pods."""
    try:
        api.get("the pods", f"{pods}?limit=1", metadata=True)
    except CannotObserve as error:
        if not is_forbidden(error):
            raise
        return error
    return None


def _enter(api: Api, namespace: str) -> None:
    place = f"/api/v1/namespaces/{namespace}"
    if refused := _refusal(api, f"{place}/pods"):
        change = "name a namespace that the user may read by --namespace, or another user by --context"
        raise Problem(f"the namespace {namespace} is {refused.because}", change) from refused
    try:
        exists = api.get(f"the namespace {namespace}", place, optional=True) is not None
    except CannotObserve as error:
        if not is_forbidden(error):
            raise
        return
    if not exists:
        raise Problem(f"the cluster has no namespace {namespace}", "`kubectl get namespaces` lists them")


def _of_the_api(sources: Sources, known: Known) -> Iterator[Fact]:
    yield from draft.given(sources, known.reading)
    # With node.services, the absence of what this platform has would be a failure.
    yield from (one for one in networks.nodes(known) if one.key == "nodes")
    yield from gitops.of_flux(known)
    if "clustersecretstores" in known.reading.objects:
        yield from (
            one for one in platform.of_services(known) if one.key.startswith("services.external-secrets.")
        )
