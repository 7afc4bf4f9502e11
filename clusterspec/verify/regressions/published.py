"""Observes the URLs that objects publish in their status: Flux webhooks, artifacts and other in-cluster addresses."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from http import HTTPStatus

from clusterspec.check.health.causes.graph import iter_ready_endpoints
from clusterspec.check.health.fields import is_scratch
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.network.services import Service
from clusterspec.check.websites.browser import describe_response
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.pages import Page
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.rules import WEBHOOK_MOVED
from clusterspec.verify.regressions.signals import Signal, Signals, SignalState, hash_text

_ORIGIN = re.compile(r"(https?)://([a-z0-9.-]+)(?::(\d{1,5}))?(?=/|$)")
_UNUSED_WEBHOOK = f"/hook/{'0' * 64}"
"""Any request to a generic Receiver's real path starts a reconciliation, and that path is a credential."""


def observe_status_urls(context: SignalContext, _before: Signals) -> Iterator[Signal]:
    """Check that each in-cluster URL in an object's status leads to a ready pod."""
    snapshot, check_port = context.snapshot, cache(partial(_check_service_port, context))
    for ref, item in snapshot.objects.items():
        status = mapping_or_empty(item, "status")
        artifact_url = mapping_or_empty(status, "artifact").get("url")
        url = artifact_url or mapping_or_empty(status, "address").get("url") or status.get("url")
        origin = _ORIGIN.match(str(url))
        if not origin or is_scratch(snapshot, ref):
            continue
        scheme, host, explicit_port = origin.groups()
        name = f"the URL in the status of {ref}"
        port = int(explicit_port or (443 if scheme == "https" else 80))
        if service := resolve_service(snapshot, host, ref.namespace):
            state, detail = check_port(service, port, connect=bool(artifact_url))
            advice = "Change the controller's advertised address or its Service so that they match."
            yield Signal(name, (service, ref), state, f"{origin[0]} {detail}", advice=advice)
        else:
            yield Signal(name, (ref,), "suspect", f"{origin[0]} is not the address of a Service")


def _check_service_port(
    context: SignalContext, ref: Ref, port: int, *, connect: bool
) -> tuple[SignalState, str]:
    service, in_pod = Service(context.snapshot, ref), context.survey.visitor.in_pod
    if context.snapshot.lacks(ref):
        return "broken", f"points to {ref}, which does not exist"
    if not (service.spec.get("selector") and service.pods()):
        return "unknown", "has no known pods"
    backend = next(iter_ready_endpoints(service, port), None)
    if backend is None:
        return "broken", f"points to port {port} of {ref}, which leads to no ready pod"
    pod, _, target_port = backend
    if connect and in_pod:
        # Port forwarding is optional. Without it, the Service's endpoints are the only evidence.
        with suppress(CannotObserve):
            endpoint = Endpoint(in_pod(pod), ref.name, "127.0.0.1", target_port, tls=False)
            response = exchange.send_request(endpoint, "/")
            if isinstance(response, NetworkFailure):
                state = "unknown" if isinstance(response, TimedOut) else "broken"
                return state, f"leads to port {target_port} of {pod}: {response}"
    return "works", "leads to a ready pod"


def observe_webhooks(context: SignalContext, before: Signals) -> Iterator[Signal]:
    """Check that each Flux Receiver keeps its path, and that requests to that path reach the controller."""
    if reason := context.snapshot.unread.get("Receiver"):
        raise CannotObserve("the Receivers", context.api.vantage.name, reason)
    receivers = dict(_fetch_receivers(context))
    yield from _compare_paths(receivers, before)
    if paths := [path for item in receivers.values() if (path := _get_path(item))]:
        yield from context.keep_unreachable(before)
        yield from _observe_routes(context, paths, before)


def _fetch_receivers(context: SignalContext) -> Iterator[tuple[Ref, JsonObject]]:
    """Fetch the active Receivers again, because a snapshot does not keep their paths."""
    for ref, item in context.snapshot.of("Receiver").items():
        is_active = not (mapping_or_empty(item, "spec").get("suspend") or is_scratch(context.snapshot, ref))
        if is_active and str(item.get("apiVersion")).startswith("notification.toolkit.fluxcd.io/"):
            path = f"/apis/{item['apiVersion']}/namespaces/{ref.namespace}/receivers/{ref.name}"
            yield ref, context.api.get(str(ref), path, optional=True) or {}


def _get_path(receiver: JsonObject) -> str:
    status = mapping_or_empty(receiver, "status")
    return str(status.get("webhookPath") or status.get("url") or "")


def _compare_paths(receivers: dict[Ref, JsonObject], before: Signals) -> Iterator[Signal]:
    """Yield a signal for each Receiver. Only hashes of its secret path and of its type and resources are stored."""
    current = dict[str, Signal]()
    for ref, item in receivers.items():
        name, spec = f"the webhook URL of {ref}", mapping_or_empty(item, "spec")
        targets = sorted(
            f"{target.get('kind')}/{target.get('name')}" for target in filter_mappings(spec.get("resources"))
        )
        memory = {"path": hash_text(_get_path(item)), "purpose": hash_text(f"{spec.get('type')} {targets}")}
        current[name] = Signal(name, (ref,), "works", "it is published", memory, rule=WEBHOOK_MOVED)
        if not _get_path(item):
            yield replace(current[name], state="unknown", detail="the Receiver has no status.webhookPath yet")
        elif name in before and before[name].memory.get("path") != memory["path"]:
            # Whoever rotates a token expects to update the sender.
            yield replace(
                current[name], state="suspect", detail="the URL changed because the Receiver's token changed"
            )
        else:
            yield current[name]
    if not any(name in before and before[name].lost for name in current):  # no lost Receiver was restored
        yield from _find_replaced_receivers(current, before)


def _find_replaced_receivers(current: Signals, before: Signals) -> Iterator[Signal]:
    """A deleted Receiver is a regression if a new one has the same type and resources: senders use the old path."""
    for name in sorted(before.keys() - current.keys()):
        for successor in current.values():
            is_replacement = successor.name not in before or before[name].lost
            if is_replacement and successor.memory["purpose"] == before[name].memory.get("purpose"):
                detail = (
                    f"the Receiver no longer exists, and its replacement {successor.objects[0]} has a "
                    "different path"
                )
                yield Signal(name, successor.objects, "broken", detail, rule=WEBHOOK_MOVED)


def _observe_routes(context: SignalContext, paths: list[str], before: Signals) -> Iterator[Signal]:
    """Check that each host still routes the Receivers' `paths` to the controller, by requesting an unused path."""

    def is_controller(service: Ref) -> bool:
        workloads = Service(context.snapshot, service).workloads()
        return any("notification-controller" in {ref.name, *context.list_images(ref)} for ref in workloads)

    for hostname, endpoint in context.endpoints.items():
        host, name = context.survey.hosts[hostname], f"the Flux webhooks at {hostname}/hook/"
        rules = [
            rule
            for rule in map(host.path_for, paths)
            if rule and any(is_controller(backend.service) for backend in rule.backends)
        ]
        earlier_routes = before[name].objects if name in before else ()
        routes = tuple(dict.fromkeys((*earlier_routes, *(rule.route for rule in rules))))
        advice = "Route the prefix /hook/ to the webhook port of notification-controller, without a rewrite or login."
        if not rules:
            if any(map(is_controller, host.services)):
                yield Signal(name, routes, "broken", "no route matches a Receiver's path", advice=advice)
        elif host.path_for(_UNUSED_WEBHOOK) not in rules:  # the route cannot be tested without the real path
            yield Signal(name, routes, "works", "a route has a Receiver's exact path", {"host": hostname})
        else:
            page = context.survey.page(endpoint, _UNUSED_WEBHOOK)
            status = page.response.status if isinstance(page, Page) else 0
            # The controller rejects an unknown path with an empty body, unlike its other ports and most proxies.
            if isinstance(page, Page) and status in {404, 405} and not page.response.body:
                yield Signal(name, routes, "works", "notification-controller responds", {"host": hostname})
            else:
                detail = f"the response is {describe_response(page)}, and not from the webhook server"
                is_filtered = status in {HTTPStatus.FORBIDDEN, HTTPStatus.TOO_MANY_REQUESTS}
                yield Signal(name, routes, "suspect" if is_filtered else "broken", detail, advice=advice)
