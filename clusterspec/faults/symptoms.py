"""Symptoms to wait for after the injection of a fault: each function returns a gate.

Names in braces in namespaces, names, hosts and paths are replaced (`faults.words`).
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime

from clusterspec.diagnosis.chapters import dns, identity, public_path
from clusterspec.faults import context, hosts, reach
from clusterspec.faults.kinds import etcd
from clusterspec.faults.kinds.kubernetes import get, settled
from clusterspec.faults.words import filled
from clusterspec.jsonobjects import part
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.etcd import ETCD_PORT
from clusterspec.probes.gitops import flux, ownership
from clusterspec.probes.nameservers import serials
from clusterspec.probes.network import tcp
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.secret_stores import external_secrets
from clusterspec.probes.web import anonymous, exposure, http
from clusterspec.probes.web.exposure import Visit
from clusterspec.probes.web.http import Response
from clusterspec.probes.workloads import restarts, rollouts
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.target import Target

_DNS, _HTTPS = 53, 443
_ENDINGS = {"Deployment": "-[a-z0-9]+-[a-z0-9]{5}", "DaemonSet": "-[a-z0-9]{5}"}
"""The suffix of the names of a workload's pods."""


def _felt(expected: str, observe: Callable[[Target], bool]) -> Gate[Target]:
    return Gate(observe, expected, bool)


def both(one: Gate[Target], two: Gate[Target]) -> Gate[Target]:
    """Two symptoms at the same time."""
    return _felt(
        f"{one.expected}, and {two.expected}", lambda target: one.holds(target) and two.holds(target)
    )


def not_ready(on: str) -> Gate[Target]:
    """A node is not Ready. on: which nodes, in the words of `faults.hosts`."""

    def observe(target: Target) -> bool:
        ready = {node.name for node in kubernetes.nodes(reach.api(target)) if node.ready}
        return ready.isdisjoint(hosts.select(target, on))

    return _felt(f"the {on} is not Ready", observe)


def unmeasured(on: str) -> Gate[Target]:
    """The Metrics API leaves out a node; until its next scrape it serves the last values."""

    def observe(target: Target) -> bool:
        measured = {each.name for each in kubernetes.node_metrics(reach.api(target))}
        return measured.isdisjoint(hosts.select(target, on))

    return _felt(f"the Metrics API does not list the {on}", observe)


def admits_strangers(on: str, port: int) -> Gate[Target]:
    """A node's server answers a client without a certificate. on: which node, in the words of `faults.hosts`."""

    def observe(target: Target) -> bool:
        place = hosts.address(target, hosts.one(target, on))
        answer = anonymous.get(target.vantages["workstation"], f"https://{place}:{port}/version", timeout=3.0)
        return isinstance(answer, Response)

    return _felt(f"port {port} of the {on} answers without a client certificate", observe)


def alarmed(on: str) -> Gate[Target]:
    """A node's etcd member has started, and etcd has an alarm. on: which node, in the words of `faults.hosts`."""

    def observe(target: Target) -> bool:
        place = hosts.address(target, hosts.one(target, on))
        answer = tcp.connect(target.vantages["workstation"], place, ETCD_PORT)
        return isinstance(answer, Connected) and bool(etcd.alarms(target))

    return _felt(f"the etcd member of the {on} listens, and etcd has an alarm", observe)


def reports(on: str, condition: str) -> Gate[Target]:
    """A node has a condition that is True. on: which node, in the words of `faults.hosts`."""

    def observe(target: Target) -> bool:
        found = {node.name: node.conditions for node in kubernetes.nodes(reach.api(target))}
        return any((each.type, each.status) == (condition, "True") for each in found[hosts.one(target, on)])

    return _felt(f"the {on} reports {condition}", observe)


def public(host: str) -> Gate[Target]:
    """A website answers the public internet with a trusted certificate. host: with names in braces."""

    def observe(target: Target) -> bool:
        acme, vantage = target.inventory.acme, target.vantages["internet"]
        roots = acme.chosen.roots if acme else None
        answer = http.get(vantage, f"https://{filled(target, host)}/", verify=roots, timeout=3.0)
        return isinstance(answer, Response)

    return _felt("the new website answers the public internet", observe)


def served(host: str, path: str) -> Gate[Target]:
    """An anonymous client reads a path of a website at the ingress VIP. host, path: with names in braces."""

    def observe(target: Target) -> bool:
        vip = Pinned(target.vantages["workstation"], str(target.inventory.vips.ingress))
        answer = exposure.visit(vip, filled(target, host), filled(target, path))
        return isinstance(answer, Visit) and answer.served

    return _felt("the path is served without a login", observe)


def _answers(target: Target, address: str) -> bool:
    workstation = target.vantages["workstation"]
    return kubernetes.api_health(workstation, target.kubeconfig, address, timeout=3.0).answering


API_SILENT: Gate[Target] = _felt(
    "the API does not answer at its VIP", lambda target: not _answers(target, str(target.inventory.vips.api))
)
"""The API does not answer at its VIP."""


def silent(on: str) -> Gate[Target]:
    """API servers do not answer, but the VIP does. on: which control-plane nodes."""

    def observe(target: Target) -> bool:
        which = [hosts.address(target, name) for name in hosts.select(target, on)]
        # The VIP must have moved before scenarios use the API.
        vip = str(target.inventory.vips.api)
        return not any(_answers(target, each) for each in which) and _answers(target, vip)

    return _felt(f"the API of the {on} does not answer", observe)


def _alive(target: Target, namespace: str) -> list[kubernetes.Pod]:
    """Return the pods that have not ended. An evicted pod stays beside its replacement."""
    found = kubernetes.pods(reach.api(target), filled(target, namespace))
    return [pod for pod in found if pod.phase not in {"Succeeded", "Failed"}]


def pods(kind: str, namespace: str, name: str, number: int) -> Gate[Target]:
    """A workload has exactly so many pods, and all are ready. kind: "Deployment" or "DaemonSet"."""

    def observe(target: Target) -> bool:
        api = reach.api(target)
        look = kubernetes.deployment if kind == "Deployment" else kubernetes.daemonset
        space, own_name = filled(target, namespace), filled(target, name)
        found = look(api, space, own_name)
        # Exclude workloads whose names begin with this one's.
        own = re.compile(rf"{re.escape(own_name)}{_ENDINGS[kind]}")
        there = [pod for pod in _alive(target, namespace) if own.fullmatch(pod.name)]
        return found is not None and found.complete and found.desired == number == len(there)

    return _felt(f"the {kind} has {number} ready pods", observe)


def gone(service: str, kind: str = "Deployment") -> Gate[Target]:
    """The workload of an inventory's service has no pod. kind: as in ``pods``."""
    namespace, name = (f"{{services.{service}.{key}}}" for key in ("namespace", "workload"))
    return replace(pods(kind, namespace, name, 0), expected=f"the {kind} of {service} has no pod")


def chain(service: str, by: str) -> Gate[Target]:
    """A website presents, at the ingress VIP, a certificate chain of this ACME environment.

    service: the website's, in the inventory. by: "production", "staging", or "" for another authority.
    """

    def observe(target: Target) -> bool:
        acme, host = target.inventory.acme, target.inventory.services[service].host
        if acme is None or host is None:
            return False
        workstation, vip = target.vantages["workstation"], str(target.inventory.vips.ingress)
        shown = {
            environment: tls.handshake(workstation, vip, _HTTPS, host, roots)
            for environment, roots in (("production", acme.production.roots), ("staging", acme.staging.roots))
        }
        made = {environment: each for environment, each in shown.items() if isinstance(each, Handshake)}
        known = {environment for environment, each in made.items() if each.verified}
        return bool(made) and known == ({by} if by else set())

    return _felt(f"the website of {service} presents a chain of {by or 'an unknown authority'}", observe)


def setting(key: str, value: str) -> Gate[Target]:
    """PowerDNS runs with this value of a setting. key: one of `probes.nameservers.powerdns.SETTINGS`."""
    return _felt(
        f"PowerDNS has {key} = {value!r}", lambda target: dns.settings(context.of(target)).get(key) == value
    )


def unprobed() -> Gate[Target]:
    """The kernel of PowerDNS' pod has TCP MTU probing switched off."""
    return _felt(
        "TCP MTU probing is off in PowerDNS' pod", lambda target: dns.probing(context.of(target)) == "0"
    )


def open_to_proxies() -> Gate[Target]:
    """PowerDNS' pod lacks the annotation against proxies."""
    return _felt(
        "PowerDNS' pod lacks the annotation against proxies",
        lambda target: not dns.pod(context.of(target)).kept_from_proxies,
    )


def unanswered(which: str) -> Gate[Target]:
    """A DNS server does not answer the query for the zone's SOA. which: a field of `chapters.dns.Snapshot`."""
    return _felt(
        f"the {which} does not answer",
        lambda target: serials.soa(dns.soa(context.of(target), which)) is None,
    )


def dns_vip_unreachable() -> Gate[Target]:
    """The DNS VIP accepts no connection, from any place."""

    def observe(target: Target) -> bool:
        places = (target.vantages["workstation"], target.vantages["vps"])
        vip = str(target.inventory.vips.dns)
        # Each connection confirms the ARP entry of the node that announced it, which then would never expire.
        for host in ("workstation", "gateway") if reach.lab_of(target) else ():
            reach.within(target, host, "ip", "neighbour", "flush", "to", vip)
        return not any(isinstance(tcp.connect(each, vip, _DNS, 2.0), Connected) for each in places)

    return _felt("nothing reaches the DNS VIP", observe)


def passed_on() -> Gate[Target]:
    """The VPS presents the cluster's certificate for an unknown name."""
    return _felt(
        "the VPS shows for an unknown name what the cluster shows",
        lambda target: public_path.forwarded(public_path.unknown_sni(context.of(target))),
    )


def provider_fails(status: int) -> Gate[Target]:
    """The identity provider answers with this status at its public name."""

    def observe(target: Target) -> bool:
        found = identity.described(context.of(target)).values()
        return any(isinstance(each, Response) and each.status == status for each in found)

    return _felt(f"the identity provider answers with HTTP {status}", observe)


def provider_calls_itself(host: str) -> Gate[Target]:
    """At its public name, the identity provider's issuer is this one."""

    def observe(target: Target) -> bool:
        found = identity.described(context.of(target)).values()
        named = filled(target, host)
        return any(isinstance(each, identity.Described) and host_of(each.issuer) == named for each in found)

    return _felt("the identity provider's issuer is its name inside the cluster", observe)


def unsynced(name: str, *, ready: bool, version: str = "v2") -> Gate[Target]:
    """ExternalSecrets of a ClusterSecretStore have failed, which each does only at its next refresh.

    ready, version: the state of the store, and the version of the secrets engine that it reads. A store that is
    Ready is the cause only if all of them have failed.
    """

    def observe(target: Target) -> bool:
        api, wanted = reach.api(target), (filled(target, name), ready, version)
        stores = [one for one in external_secrets.stores(api) if (one.name, one.ready, one.version) == wanted]
        found = external_secrets.external_secrets(api)
        failed = [not one.ready for store in stores for one in found if one.is_from(store)]
        return any(failed) and (all(failed) or not ready)

    return _felt("ExternalSecrets cannot read their ClusterSecretStore", observe)


def drawn(namespace: str, name: str, *, seconds: int) -> Gate[Target]:
    """A Secret is generated again, so many seconds after a requested refresh. name: of the ExternalSecret."""
    path = f"/apis/external-secrets.io/v1beta1/namespaces/{namespace}/externalsecrets/{name}"

    def observe(target: Target) -> bool:
        found = get(target, filled(target, path)) or {}
        made = part(found, "metadata").get("creationTimestamp")
        again = part(found, "status").get("refreshTime")
        if not made or not again:
            return False
        return (datetime.fromisoformat(again) - datetime.fromisoformat(made)).total_seconds() > seconds

    return _felt(f"{name} is generated again {seconds} s after a refresh was requested", observe)


def rolling(name: str) -> Gate[Target]:
    """The status of a workload counts a pod of an earlier version; a busy controller writes it late."""

    def observe(target: Target) -> bool:
        return any(one.name == name and one.old for one in rollouts.rollouts(reach.api(target)))

    return _felt(f"{name} has a pod of an earlier version", observe)


def unscheduled(namespace: str, name: str) -> Gate[Target]:
    """A pod of a workload is Pending while another one runs."""

    def observe(target: Target) -> bool:
        found = _alive(target, namespace)
        return {pod.phase for pod in found if pod.name.startswith(f"{name}-")} == {"Pending", "Running"}

    return _felt(f"a pod of {name} is Pending while another one runs", observe)


def waits(namespace: str, reason: str) -> Gate[Target]:
    """A container of a namespace is waiting. reason: as in the API."""

    def observe(target: Target) -> bool:
        found, wanted = identity.waiting(context.of(target)), (filled(target, namespace), reason)
        return any((each.namespace, each.reason) == wanted for each in found)

    return _felt(f"a container is waiting with reason {reason}", observe)


def out_of_memory(pod: str) -> Gate[Target]:
    """A container of a pod was restarted after OOMKilled."""
    return _felt(
        "a container was OOMKilled",
        lambda target: any(
            one.pod == pod and one.out_of_memory for one in restarts.containers(reach.api(target))
        ),
    )


def runs(path: str, words: str) -> Gate[Target]:
    """All pods of a Deployment have these words in their template. path: the Deployment's, in the API."""

    def observe(target: Target) -> bool:
        found = get(target, filled(target, path)) or {}
        return words in json.dumps(part(found, "spec", "template")) and settled(found)

    return _felt(f"the pods run with {words}", observe)


def troubled(kind: str, name: str, trouble: str) -> Gate[Target]:
    """A source or Kustomization of Flux is not Ready for this reason (`probes.gitops.flux_troubles`)."""
    look = flux.kustomizations if kind == "Kustomization" else flux.sources

    def observe(target: Target) -> bool:
        wanted = (filled(target, "{gitops.namespace}"), filled(target, name), trouble)
        return any((one.namespace, one.name, one.trouble) == wanted for one in look(reach.api(target)))

    return _felt(f"a {kind} is not Ready, because {trouble}", observe)


def upgraded(name: str, status: str) -> Gate[Target]:
    """A HelmRelease has more than one revision, and the latest has this status of Helm."""

    def observe(target: Target) -> bool:
        found = (one.upgrades for one in flux.helm_releases(reach.api(target)) if one.name == name)
        return any(len(upgrades) > 1 and upgrades[0].status == status for upgrades in found)

    return _felt(f"the upgrade of a HelmRelease is {status}", observe)


def shared(key: str) -> Gate[Target]:
    """Several Kustomizations have applied an object. key: as of `flux.object_key`, with names in braces."""

    def observe(target: Target) -> bool:
        found = ownership.twice(flux.kustomizations(reach.api(target)))
        return any(one.key == filled(target, key) for one in found)

    return _felt("two Kustomizations have applied the same object", observe)


def undelivered(name: str) -> Gate[Target]:
    """An Alert did not reach its provider."""

    def observe(target: Target) -> bool:
        return any(one.failed and one.name == name for one in flux.alerts(reach.api(target)))

    return _felt("an Alert did not reach its provider", observe)
