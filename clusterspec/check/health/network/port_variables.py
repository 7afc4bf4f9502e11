"""Find environment variables that point to a port that a Service does not expose.

Cluster snapshots are scrubbed of Secret values. Secrets are therefore checked during scrubbing, and only the result
is stored.
"""

import re
from collections.abc import Iterator, Mapping

from clusterspec.check.health.fields import PodIndex, get_containers
from clusterspec.check.health.logs import origins
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.missing import SERVICE_PORT_NOT_FOUND, lacks_port
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

WRONG_PORTS_FIELD = "wrongPorts"
"""Field added to a scrubbed Secret: maps each key with a wrong port to the Service."""
_PORT_NAME = re.compile(r"(?i)(.*)port")
_HOST_ENDINGS = ("host", "hostname", "server", "addr", "address")
# 192.0.2.1    example.org:25
_ANY_ADDRESS = re.compile(r"\d+\.\d+\.\d+\.\d+|[a-z\]](?<!\.go)(?<!\.java)(?<!\.js)(?<!\.py):\d{2,5}\b")


def find_wrong_ports(snapshot: Snapshot, namespace: str, settings: Mapping[str, str]) -> dict[str, Ref]:
    """Map each setting with a wrong port to its Service.

    The port is either part of an address, or a separate setting such as DB_PORT next to DB_HOST.
    """
    service_names = snapshot.derived(_index_service_names).get(namespace, ())
    by_name = {name.lower(): value for name, value in settings.items()}
    wrong: dict[str, Ref] = {}
    for name, value in ((name, value.strip()) for name, value in settings.items()):
        endpoints = extract_addresses(value, service_names) if "\n" not in value and ":" in value else ()
        if (prefix := _PORT_NAME.fullmatch(name)) and re.fullmatch(r"[0-9]{1,5}", value):
            hosts = (by_name.get(prefix[1].lower() + ending, "").strip() for ending in _HOST_ENDINGS)
            endpoints = [
                (host, port or int(value))
                for text in hosts
                for host, port in extract_addresses(text, service_names)
            ]
        for host, port in endpoints:
            target = resolve_service(snapshot, host, namespace)
            if target and _is_port_missing(snapshot.get(target), target, port):
                wrong[name] = target
    return wrong


def _index_service_names(snapshot: Snapshot) -> dict[str, set[str]]:
    """Return the short names by which the pods of each namespace reach Services."""
    qualified = {f"{service.name}.{service.namespace}" for service in snapshot.of("Service")}
    namespaces = {ref.namespace for ref in snapshot.objects}
    return {
        namespace: qualified | {service.name for service in snapshot.of("Service", namespace)}
        for namespace in namespaces
    }


def _is_port_missing(service: JsonObject, ref: Ref, port: int) -> bool:
    is_external_name = mapping_or_empty(service, "spec").get("type") == "ExternalName"
    return not is_external_name and lacks_port(service, Reference(ref, "", "perhaps", port=port))


def _find_container_wrong_ports(
    snapshot: Snapshot, pod: Ref, spec: JsonObject
) -> Iterator[tuple[Ref, str, Ref]]:
    """Yield the object that holds a wrong port, a description of the setting, and the Service."""
    plain_values: dict[str, str] = {}
    keys: list[tuple[Ref, str]] = []
    for source in filter_mappings(spec.get("envFrom")):
        secret = Ref("Secret", pod.namespace, mapping_or_empty(source, "secretRef").get("name", ""))
        keys += ((secret, key) for key in mapping_or_empty(snapshot.get(secret), WRONG_PORTS_FIELD))
        config = Ref("ConfigMap", pod.namespace, mapping_or_empty(source, "configMapRef").get("name", ""))
        plain_values |= {
            source.get("prefix", "") + key: value
            for key, value in mapping_or_empty(snapshot.get(config), "data").items()
        }
    for variable in filter_mappings(spec.get("env")):
        if source := mapping_or_empty(variable, "valueFrom", "secretKeyRef"):
            keys.append((Ref("Secret", pod.namespace, source.get("name", "")), source["key"]))
        source = mapping_or_empty(variable, "valueFrom", "configMapKeyRef")
        data = mapping_or_empty(snapshot.get(Ref("ConfigMap", pod.namespace, source.get("name", ""))), "data")
        plain_values[variable["name"]] = str(variable.get("value") or data.get(source.get("key", "")) or "")
    for secret, key in keys:
        if service := mapping_or_empty(snapshot.get(secret), WRONG_PORTS_FIELD).get(key):
            yield secret, f"its key {key}", Ref.parse(service)
    for name, target in find_wrong_ports(snapshot, pod.namespace, plain_values).items():
        yield snapshot.derived(PodIndex).top(pod), f"the variable {name} of container {spec['name']}", target


def _check_container(
    snapshot: Snapshot, pod: Ref, spec: JsonObject, log: Evidence | None
) -> Iterator[Finding]:
    workload = snapshot.derived(PodIndex).top(pod)
    for config_object, setting, service in _find_container_wrong_ports(snapshot, pod, spec):
        # A server's settings often pair its own Service name with its container port.
        if pod in Service(snapshot, service).pods() or (
            log and not _has_connection_error(snapshot, pod, service, log)
        ):
            continue
        exposed_ports = ", ".join(
            str(port["port"])
            for port in filter_mappings(mapping_or_empty(snapshot.get(service), "spec").get("ports"))
        )
        yield Finding.of(
            SERVICE_PORT_NOT_FOUND,
            config_object,
            f"{setting} points to the wrong port: {service} only exposes {exposed_ports}"
            + (f", and {workload} cannot connect" if log else ""),
            *filter(None, (log,)),
            remediation=f"Use a port that {service} exposes, or add this port to the Service.",
            check="workloads" if log and config_object == workload else "references",
            level="problem" if log else "warning",
            related=(service,),
            needed_by=() if config_object == workload else (workload,),
            aside=not log,
        )


def _has_connection_error(snapshot: Snapshot, pod: Ref, service: Ref, log: Evidence) -> bool:
    """Whether a log reports a failed connection to the Service, or to an unnamed server."""
    return any(
        service in messages.find_unreachable_services(snapshot, text, pod.namespace)
        or not _ANY_ADDRESS.search(text)
        for text in log.text.splitlines()
        if origins.is_connection_failure(text) and not messages.DNS_FAILURE.search(text)
    )


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield each wrong port as a warning: the variable may be unused."""
    pods = snapshot.derived(PodIndex)
    for workload in pods.of:
        for ref, pod in [*pods.alive(workload)][:1]:
            for spec in get_containers(pod):
                yield from _check_container(snapshot, ref, spec, None)


def confirm_wrong_ports(snapshot: Snapshot, pod: Ref, container: str, log: Evidence) -> Iterator[Finding]:
    """Yield the wrong ports of a container whose log says that it cannot connect, as problems."""
    for spec in (spec for spec in get_containers(snapshot.get(pod)) if spec["name"] == container):
        yield from _check_container(snapshot, pod, spec, log)
