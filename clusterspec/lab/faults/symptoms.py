"""Symptoms that a fault-injection test waits for, to know that an injected fault has taken effect.

Namespaces, names, hosts and paths may contain placeholders (see `faults.placeholders`). The `on` arguments are host
selectors (see `faults.hosts`).
"""

import json
import re
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime

from clusterspec.check.diagnosis.chapters import dns, identity, public_path
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.faults import context, hosts, target_access
from clusterspec.lab.faults.kinds import etcd
from clusterspec.lab.faults.kinds.kubernetes import get_object, has_rolled_out
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.etcd import ETCD_PORT
from clusterspec.probes.gitops import flux, ownership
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
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target

_DNS_PORT, _HTTPS_PORT = 53, 443
_POD_NAME_SUFFIXES = {"Deployment": "-[a-z0-9]+-[a-z0-9]{5}", "DaemonSet": "-[a-z0-9]{5}"}
"""The pattern of the pod name suffix for each workload kind."""


def _make_gate(expected: str, observe: Callable[[Target], bool]) -> Gate[Target]:
    return Gate(observe, expected, bool)


def detect_both(first: Gate[Target], second: Gate[Target]) -> Gate[Target]:
    """Detect that two symptoms are present at the same time."""
    return _make_gate(
        f"{first.expected}, and {second.expected}",
        lambda target: first.holds(target) and second.holds(target),
    )


def detect_unready_nodes(on: str) -> Gate[Target]:
    """Detect that none of the selected nodes is Ready."""

    def observe(target: Target) -> bool:
        ready = {node.name for node in kubernetes.nodes(target_access.connect_api(target)) if node.ready}
        return ready.isdisjoint(hosts.select(target, on))

    return _make_gate(f"the {on} is not Ready", observe)


def detect_missing_node_metrics(on: str) -> Gate[Target]:
    """Detect that the Metrics API omits a node. The API serves stale values until its next scrape."""

    def observe(target: Target) -> bool:
        nodes_with_metrics = {
            metrics.name for metrics in kubernetes.node_metrics(target_access.connect_api(target))
        }
        return nodes_with_metrics.isdisjoint(hosts.select(target, on))

    return _make_gate(f"the Metrics API does not list the {on}", observe)


def detect_anonymous_access(on: str, port: int) -> Gate[Target]:
    """Detect that a server on a node responds without a client certificate."""

    def observe(target: Target) -> bool:
        address = hosts.get_node_address(target, hosts.select_one(target, on))
        response = anonymous.get(
            target.vantages["workstation"], f"https://{address}:{port}/version", timeout=3.0
        )
        return isinstance(response, Response)

    return _make_gate(f"port {port} of the {on} responds without a client certificate", observe)


def detect_etcd_alarm(on: str) -> Gate[Target]:
    """Detect that a node's etcd member is listening and etcd has an active alarm."""

    def observe(target: Target) -> bool:
        address = hosts.get_node_address(target, hosts.select_one(target, on))
        response = tcp.connect(target.vantages["workstation"], address, ETCD_PORT)
        return isinstance(response, Connected) and bool(etcd.list_alarms(target))

    return _make_gate(f"the etcd member of the {on} listens, and etcd has an alarm", observe)


def detect_node_condition(on: str, condition: str) -> Gate[Target]:
    """Detect that a node condition is True."""

    def observe(target: Target) -> bool:
        conditions_by_node = {
            node.name: node.conditions for node in kubernetes.nodes(target_access.connect_api(target))
        }
        return any(
            (node_condition.type, node_condition.status) == (condition, "True")
            for node_condition in conditions_by_node[hosts.select_one(target, on)]
        )

    return _make_gate(f"the {on} reports {condition}", observe)


def detect_public_website(host: str) -> Gate[Target]:
    """Detect that a website is reachable from the internet with a trusted certificate."""

    def observe(target: Target) -> bool:
        acme, vantage = target.inventory.acme, target.vantages["internet"]
        roots = acme.chosen.roots if acme else None
        response = http.get(vantage, f"https://{expand_text(target, host)}/", verify=roots, timeout=3.0)
        return isinstance(response, Response)

    return _make_gate("the new website is reachable from the internet", observe)


def detect_unprotected_path(host: str, path: str) -> Gate[Target]:
    """Detect that an anonymous client can read a website path through the ingress VIP."""

    def observe(target: Target) -> bool:
        vip = Pinned(target.vantages["workstation"], str(target.inventory.vips.ingress))
        response = exposure.visit(vip, expand_text(target, host), expand_text(target, path))
        return isinstance(response, Visit) and response.served

    return _make_gate("the path is served without a login", observe)


def _is_api_responding(target: Target, address: str) -> bool:
    workstation = target.vantages["workstation"]
    return kubernetes.api_health(workstation, target.kubeconfig, address, timeout=3.0).answering


API_UNREACHABLE: Gate[Target] = _make_gate(
    "the API does not respond at its VIP",
    lambda target: not _is_api_responding(target, str(target.inventory.vips.api)),
)


def detect_api_server_down(on: str) -> Gate[Target]:
    """Detect that the selected API servers are down while the API VIP still responds."""

    def observe(target: Target) -> bool:
        addresses = [hosts.get_node_address(target, name) for name in hosts.select(target, on)]
        # The VIP must have moved before scenarios use the API.
        vip = str(target.inventory.vips.api)
        return not any(_is_api_responding(target, address) for address in addresses) and _is_api_responding(
            target, vip
        )

    return _make_gate(f"the API server on the {on} does not respond", observe)


def _list_active_pods(target: Target, namespace: str) -> list[kubernetes.Pod]:
    """Return the pods that have not terminated. Evicted pods remain listed next to their replacements."""
    all_pods = kubernetes.pods(target_access.connect_api(target), expand_text(target, namespace))
    return [pod for pod in all_pods if pod.phase not in {"Succeeded", "Failed"}]


def detect_ready_pods(kind: str, namespace: str, name: str, number: int) -> Gate[Target]:
    """Detect that a Deployment or DaemonSet has exactly ``number`` pods, all of them ready."""

    def observe(target: Target) -> bool:
        api = target_access.connect_api(target)
        get_workload = kubernetes.deployment if kind == "Deployment" else kubernetes.daemonset
        workload_namespace, workload_name = expand_text(target, namespace), expand_text(target, name)
        workload = get_workload(api, workload_namespace, workload_name)
        # Exclude the pods of other workloads whose names have the same prefix.
        name_pattern = re.compile(rf"{re.escape(workload_name)}{_POD_NAME_SUFFIXES[kind]}")
        workload_pods = [
            pod for pod in _list_active_pods(target, namespace) if name_pattern.fullmatch(pod.name)
        ]
        return workload is not None and workload.complete and workload.desired == number == len(workload_pods)

    return _make_gate(f"the {kind} has {number} ready pods", observe)


def detect_no_pods(service: str, kind: str = "Deployment") -> Gate[Target]:
    """Detect that the Deployment or DaemonSet of an inventory service has no pods."""
    namespace, name = (f"{{services.{service}.{key}}}" for key in ("namespace", "workload"))
    return replace(
        detect_ready_pods(kind, namespace, name, 0), expected=f"the {kind} of {service} has no pod"
    )


def detect_certificate_chain(service: str, by: str) -> Gate[Target]:
    """Detect that the website of the inventory's `service` serves a chain from the given CA at the ingress VIP.

    `by` is the ACME environment that issued the chain, "production" or "staging"; "" for any other CA.
    """

    def observe(target: Target) -> bool:
        acme, host = target.inventory.acme, target.inventory.services[service].host
        if acme is None or host is None:
            return False
        workstation, vip = target.vantages["workstation"], str(target.inventory.vips.ingress)
        attempts = {
            environment: tls.handshake(workstation, vip, _HTTPS_PORT, host, roots)
            for environment, roots in (("production", acme.production.roots), ("staging", acme.staging.roots))
        }
        handshakes = {
            environment: handshake
            for environment, handshake in attempts.items()
            if isinstance(handshake, Handshake)
        }
        trusted_environments = {
            environment for environment, handshake in handshakes.items() if handshake.verified
        }
        return bool(handshakes) and trusted_environments == ({by} if by else set())

    return _make_gate(
        f"the website of {service} presents a certificate chain from {by or 'an unknown CA'}", observe
    )


def detect_powerdns_setting(key: str, value: str) -> Gate[Target]:
    """Detect that PowerDNS runs with a setting value. `key` is in `probes.nameservers.powerdns.SETTINGS`."""
    return _make_gate(
        f"PowerDNS has {key} = {value!r}",
        lambda target: dns.read_powerdns_settings(context.build_context(target)).get(key) == value,
    )


def detect_mtu_probing_disabled() -> Gate[Target]:
    """Detect that TCP MTU probing is disabled in the PowerDNS pod."""
    return _make_gate(
        "TCP MTU probing is off in PowerDNS' pod",
        lambda target: dns.read_mtu_probing(context.build_context(target)) == "0",
    )


def detect_missing_proxy_exemption() -> Gate[Target]:
    """Detect that the PowerDNS pod lacks the annotation that exempts it from DNS proxies."""
    return _make_gate(
        "the PowerDNS pod lacks the proxy exemption annotation",
        lambda target: not dns.find_powerdns_pod(context.build_context(target)).kept_from_proxies,
    )


def detect_unreachable_dns_vip() -> Gate[Target]:
    """Detect that neither the workstation nor the VPS can connect to the DNS VIP."""

    def observe(target: Target) -> bool:
        vantages = (target.vantages["workstation"], target.vantages["vps"])
        vip = str(target.inventory.vips.dns)
        # Each connection refreshes the ARP entry for the VIP, so without a flush the entry would never expire.
        for host in ("workstation", "gateway") if target_access.find_lab(target) else ():
            target_access.run_in_netns(target, host, "ip", "neighbour", "flush", "to", vip)
        return not any(
            isinstance(tcp.connect(vantage, vip, _DNS_PORT, 2.0), Connected) for vantage in vantages
        )

    return _make_gate("the DNS VIP is unreachable", observe)


def detect_unknown_sni_forwarded() -> Gate[Target]:
    """Detect that the VPS serves the cluster's certificate for an unknown hostname."""
    return _make_gate(
        "the VPS serves the cluster's certificate for an unknown hostname",
        lambda target: public_path.is_forwarded_to_ingress(
            public_path.probe_unknown_sni(context.build_context(target))
        ),
    )


def detect_provider_status(status: int) -> Gate[Target]:
    """Detect that the identity provider returns an HTTP status at its public hostname."""

    def observe(target: Target) -> bool:
        responses = identity.fetch_discovery_documents(context.build_context(target)).values()
        return any(isinstance(response, Response) and response.status == status for response in responses)

    return _make_gate(f"the identity provider returns HTTP {status}", observe)


def detect_provider_issuer(host: str) -> Gate[Target]:
    """Detect that the identity provider's public discovery document names ``host`` as the issuer."""

    def observe(target: Target) -> bool:
        documents = identity.fetch_discovery_documents(context.build_context(target)).values()
        issuer_host = expand_text(target, host)
        return any(
            isinstance(document, identity.Described) and host_of(document.issuer) == issuer_host
            for document in documents
        )

    return _make_gate("the identity provider's issuer is its cluster-internal hostname", observe)


def detect_unsynced_secrets(name: str, *, ready: bool, version: str = "v2") -> Gate[Target]:
    """Detect that the ExternalSecrets of the ClusterSecretStore `name` have failed, as they do at their next refresh.

    `ready` is the store's expected readiness. A Ready store counts as the cause only if all its ExternalSecrets have
    failed. `version` is the version of Vault's KV secrets engine that the store reads.
    """

    def observe(target: Target) -> bool:
        api, expected = target_access.connect_api(target), (expand_text(target, name), ready, version)
        stores = [
            store
            for store in external_secrets.list_stores(api)
            if (store.name, store.ready, store.version) == expected
        ]
        secrets = external_secrets.list_external_secrets(api)
        failed = [not secret.ready for store in stores for secret in secrets if secret.is_from(store)]
        return any(failed) and (all(failed) or not ready)

    return _make_gate("ExternalSecrets cannot read their ClusterSecretStore", observe)


def detect_regenerated_secret(namespace: str, name: str, *, seconds: int) -> Gate[Target]:
    """Detect that an ExternalSecret was refreshed more than ``seconds`` after its creation."""
    path = f"/apis/external-secrets.io/v1beta1/namespaces/{namespace}/externalsecrets/{name}"

    def observe(target: Target) -> bool:
        external_secret = get_object(target, expand_text(target, path)) or {}
        created_at = get_mapping(external_secret, "metadata").get("creationTimestamp")
        refreshed_at = get_mapping(external_secret, "status").get("refreshTime")
        if not created_at or not refreshed_at:
            return False
        return (
            datetime.fromisoformat(refreshed_at) - datetime.fromisoformat(created_at)
        ).total_seconds() > seconds

    return _make_gate(f"ExternalSecret {name} is refreshed more than {seconds} s after its creation", observe)


def detect_outdated_pod(name: str) -> Gate[Target]:
    """Detect that a workload's status counts an outdated pod. A busy controller updates the status late."""

    def observe(target: Target) -> bool:
        return any(
            rollout.name == name and rollout.old
            for rollout in rollouts.list_rollouts(target_access.connect_api(target))
        )

    return _make_gate(f"{name} has a pod of an earlier version", observe)


def detect_pending_pod(namespace: str, name: str) -> Gate[Target]:
    """Detect that one pod of a workload is Pending while another is Running."""

    def observe(target: Target) -> bool:
        active_pods = _list_active_pods(target, namespace)
        return {pod.phase for pod in active_pods if pod.name.startswith(f"{name}-")} == {"Pending", "Running"}

    return _make_gate(f"a pod of {name} is Pending while another one runs", observe)


def detect_waiting_container(namespace: str, reason: str) -> Gate[Target]:
    """Detect that a container in a namespace is waiting with the given reason."""

    def observe(target: Target) -> bool:
        containers = identity.list_waiting_pods(context.build_context(target))
        expected = (expand_text(target, namespace), reason)
        return any((container.namespace, container.reason) == expected for container in containers)

    return _make_gate(f"a container is waiting with reason {reason}", observe)


def detect_oom_kill(pod: str) -> Gate[Target]:
    """Detect that a container in the pod was OOMKilled and restarted."""
    return _make_gate(
        "a container was OOMKilled",
        lambda target: any(
            container.pod == pod and container.out_of_memory
            for container in restarts.list_containers(target_access.connect_api(target))
        ),
    )


def detect_rollout(path: str, words: str) -> Gate[Target]:
    """Detect that the Deployment at an API path has rolled out a pod template that contains the given text."""

    def observe(target: Target) -> bool:
        deployment = get_object(target, expand_text(target, path)) or {}
        return words in json.dumps(get_mapping(deployment, "spec", "template")) and has_rolled_out(deployment)

    return _make_gate(f"the pods run with {words}", observe)


def detect_flux_failure(kind: str, name: str, trouble: str) -> Gate[Target]:
    """Detect that a Flux source or Kustomization is not Ready.

    `trouble` is the expected type of failure, one of the constants in `probes.gitops.flux_troubles`.
    """
    list_resources = flux.list_kustomizations if kind == "Kustomization" else flux.list_sources

    def observe(target: Target) -> bool:
        expected = (expand_text(target, "{gitops.namespace}"), expand_text(target, name), trouble)
        return any(
            (resource.namespace, resource.name, resource.trouble) == expected
            for resource in list_resources(target_access.connect_api(target))
        )

    return _make_gate(f"a {kind} is not Ready, because {trouble}", observe)


def detect_helm_upgrade(name: str, status: str) -> Gate[Target]:
    """Detect that a HelmRelease has several revisions and the latest has the given Helm status."""

    def observe(target: Target) -> bool:
        histories = (
            release.upgrades
            for release in flux.list_helm_releases(target_access.connect_api(target))
            if release.name == name
        )
        return any(len(upgrades) > 1 and upgrades[0].status == status for upgrades in histories)

    return _make_gate(f"the upgrade of a HelmRelease is {status}", observe)


def detect_ownership_conflict(key: str) -> Gate[Target]:
    """Detect that several Kustomizations have applied the object `key`, as returned by `flux.object_key`."""

    def observe(target: Target) -> bool:
        conflicts = ownership.find_shared_objects(flux.list_kustomizations(target_access.connect_api(target)))
        return any(conflict.key == expand_text(target, key) for conflict in conflicts)

    return _make_gate("two Kustomizations have applied the same object", observe)


def detect_undelivered_alert(name: str) -> Gate[Target]:
    """Detect that a Flux Alert was not delivered to its provider."""

    def observe(target: Target) -> bool:
        return any(
            alert.failed and alert.name == name
            for alert in flux.list_alerts(target_access.connect_api(target))
        )

    return _make_gate("a Flux Alert was not delivered to its Provider", observe)
