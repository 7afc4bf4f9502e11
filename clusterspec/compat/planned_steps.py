"""Backward compatibility: removed step functions of the scenarios for planned platform features.

Those scenarios now test behaviour with other steps, but users' code may still call these functions.
"""

# ruff: noqa: S101 - steps assert

from collections.abc import Mapping
from pathlib import Path

from clusterspec.compat import automation
from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Acme, Planned
from clusterspec.probes.cluster import resources, storage
from clusterspec.probes.cluster.storage import StorageClass
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.nameservers import dns, powerdns
from clusterspec.probes.nameservers.powerdns import API_PORT
from clusterspec.probes.network import listening, tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes import talos
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.probes.workloads.products import Running
from clusterspec.repository.repository import Repository
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.certificates import PORT
from clusterspec.steps.vocabulary.names import NameServers, has_only_address
from clusterspec.steps.vocabulary.record import Recorder, require_any
from clusterspec.steps.vocabulary.rules import (
    CONDITION_NOT_MET,
    NONE_EXISTS,
    UNEXPECTED_ANSWER,
    UNEXPECTED_CERTIFICATE,
    UNEXPECTED_DNS_ANSWER,
    ZONE_NOT_TRANSFERRED,
)
from clusterspec.steps.vocabulary.subjects import CLUSTER, first_name_ref, first_object_ref
from clusterspec.steps.wiring import GetNodeVantage, GetPodVantage

OK = 200
# The source that the report shows for values read from the Git repository.
FROM = "the repository"
REPOSITORY = Ref("Repository", "", "")
FILE = "/shared/file"


def vps_accepts_updates(pod_on: GetNodeVantage, inventory: Planned, record: Recorder) -> None:
    """Assert that a pod can reach the PowerDNS API of the VPS at its tailnet address."""
    pod, address = pod_on(inventory.workers[0].name), inventory.address_of("vps", "tailnet_address")
    outcome = record("the API of the VPS' name server", tcp.connect(pod, address, API_PORT, timeout=3.0), pod)
    with blaming(NOT_YET_BUILT, Ref("Host", "", address)):
        assert isinstance(outcome, Connected), str(outcome)


def parent_zone_has_the_address(
    internet: Vantage, inventory: Planned, names: NameServers, record: Recorder
) -> None:
    """Assert that the parent zone's name server resolves the test website to the address of the VPS."""
    server, host = _parent(inventory), inventory.services["test-app"].host or names.domain
    response = record(
        f"{host} at the parent zone", dns.query(internet, server, host, "A", recurse=False), internet
    )
    with blaming(UNEXPECTED_DNS_ANSWER, Ref("Host", "", host)):
        assert has_only_address(response, names.vps), str(response)


def refresh_is_short(names: NameServers, record: Recorder, least: int, most: int) -> None:
    """Assert that the SOA refresh interval on the VPS is between `least` and `most` minutes."""
    soa = record("the SOA at the VPS", names.soa(names.at_vps), names.internet)
    with blaming(NOT_YET_BUILT, names.zone):
        assert least * 60 <= soa.refresh <= most * 60, str(soa)


def is_the_primary(api: Api, names: NameServers, record: Recorder, running: tuple[Running, ...]) -> None:
    """Assert that one of the `running` pods is the primary name server behind the DNS VIP."""
    pod = record(
        "the pod behind the DNS VIP", powerdns.find_ready_pod(api, running[0].namespace, names.primary)
    )
    with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
        assert pod.name in {pod.name for pod in running}, str(pod)


def serials_agree(names: NameServers, record: Recorder) -> None:
    """Assert that the VPS and the primary name server report the same SOA serial."""
    serials = record("the serials", [names.soa(names.at_primary).serial, names.soa(names.at_vps).serial])
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        assert serials[0] == serials[1]


def _parent(inventory: Planned) -> str:
    """Return the address of a name server of the parent zone."""
    if inventory.dns.parent_server is None:
        raise CannotObserve(
            "the parent zone", "the public internet", "the inventory has no name server of it"
        )
    return str(inventory.dns.parent_server)


def has_extension(
    workstation: Vantage, inventory: Planned, talosconfig: Path | None, record: Recorder, extension: str
) -> None:
    """Assert that every worker node has the given Talos system extension."""
    with blaming(NOT_YET_BUILT, CLUSTER):
        assert inventory.node.services == "talos", "the nodes do not run Talos"
    extensions_by_node = {
        node.name: talos.extensions(workstation, str(node.address), talosconfig) for node in inventory.workers
    }
    with blaming(
        NOT_YET_BUILT,
        first_name_ref(
            "Node", (name for name in extensions_by_node if extension not in extensions_by_node[name])
        ),
    ):
        assert [
            name
            for name, extensions in record("the extensions", extensions_by_node).items()
            if extension not in extensions
        ] == []


def runs_headscale(vps: Vantage, record: Recorder) -> None:
    """Assert that Headscale is running on the VPS."""
    with blaming(NOT_YET_BUILT, Ref("VPS", "", "")):
        assert record("Headscale runs", "headscale" in listening.list_running_programs(vps), vps), (
            "the VPS runs no Headscale"
        )


def one_tls_port(vps: Vantage, internet: Vantage, inventory: Planned, record: Recorder) -> None:
    """Assert that 443 is the only port on which the VPS offers TLS to the internet."""
    address, ports = inventory.address_of("vps"), record("the listening ports", listening.ports(vps), vps)
    handshakes = {port: tls.handshake(internet, address, port, inventory.dns.parent) for port in ports}
    with blaming(NOT_YET_BUILT, Ref("Host", "", address)):
        assert [
            port
            for port, handshake in record("the handshakes", handshakes, internet).items()
            if isinstance(handshake, Handshake)
        ] == [PORT]


def registry_serves(
    workstation: Vantage, inventory: Planned, acme: Acme, record: Recorder, image: str, project: str
) -> None:
    """Assert that the operator's workstation can list the tags of an image in a Harbor project."""
    url = f"https://{inventory.host_of('harbor')}/v2/{project}/{image}/tags/list"
    response = record(url, http.get(workstation, url, verify=acme.chosen.roots), workstation)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host_of(url))):
        assert _listed(response) == f"{project}/{image}", f"{url}: {response}"


def _listed(answer: Response | NetworkFailure) -> str | None:
    """Return the image name from a registry's tag list response, or None if the request failed."""
    return answer.json().get("name") if isinstance(answer, Response) and answer.status == OK else None


def folders_that_declare(checkout: Repository, record: Recorder, resource: str) -> tuple[str, ...]:
    """Return the directories that declare a Terraform resource of this type. At least one must exist."""
    return require_any(resource, record("the folders", automation.declaring(checkout, resource), FROM))


def folders_are_applied(api: Api, record: Recorder, folders: tuple[str, ...]) -> None:
    """Assert that each directory in `folders` is applied by a Ready Terraform object in the cluster."""
    applied = record("the folders of Terraform objects that are Ready", automation.applied_folders(api))
    unapplied = [folder for folder in folders if folder not in applied]
    with blaming(NOT_YET_BUILT, Ref("Folder", "", next(iter(unapplied), ""))):
        assert unapplied == []


def tls_is_generated(checkout: Repository, record: Recorder) -> None:
    """Assert that rendering the repository adds TLS settings to at least one Ingress."""
    ingresses = record("the Ingresses that get their TLS", automation.given_tls(checkout), FROM)
    with blaming(NOT_YET_BUILT, REPOSITORY):
        assert ingresses, "no Ingress gets its TLS settings when it is rendered"


def ownership_is_checked(checkout: Repository, record: Recorder) -> None:
    """Assert that the repository has a pre-commit hook that checks for objects with two owners."""
    hooks = record("the hooks that check ownership", automation.ownership_hooks(checkout), FROM)
    with blaming(NOT_YET_BUILT, REPOSITORY):
        assert hooks, "no hook is clusterspec-decisions, or has “owner” in its id or name"


def own_website_is_in_cluster(
    workstation: Vantage, internet: Vantage, inventory: Planned, acme: Acme, record: Recorder
) -> None:
    """Assert that the parent domain presents the same certificate publicly as at the ingress VIP."""
    host, roots = inventory.dns.parent, acme.chosen.roots
    handshakes = {
        "at the ingress VIP": tls.handshake(workstation, str(inventory.vips.ingress), PORT, host, roots),
        "in public": tls.handshake(internet, host, PORT, host, roots),
    }
    with blaming(UNEXPECTED_CERTIFICATE, Ref("Host", "", host)):
        assert _same(*record(f"the certificates of {host}", handshakes).values()), "; ".join(
            f"{place}: {handshake}" for place, handshake in handshakes.items()
        )


def _same(inside: object, outside: object) -> bool:
    """Return whether both TLS handshakes returned the same certificate, and `inside` verified it."""
    if not isinstance(inside, Handshake) or not isinstance(outside, Handshake):
        return False
    return inside.verified and inside.fingerprints[0] == outside.fingerprints[0]


def nfs_storage_class(api: Api, record: Recorder) -> StorageClass:
    """Return the first StorageClass with an NFS provisioner, and fail if there is none."""
    storage_classes = record("the StorageClasses", storage.list_storage_classes(api))
    with blaming(
        NONE_EXISTS, Ref("StorageClass", "", ""), "Install an NFS provisioner, with a StorageClass."
    ):
        assert any("nfs" in storage_class.provisioner for storage_class in storage_classes), (
            "no StorageClass has an NFS provisioner"
        )
    return next(storage_class for storage_class in storage_classes if "nfs" in storage_class.provisioner)


def write_file(in_pod: GetPodVantage, inventory: Planned, sharers: Mapping[str, Pod]) -> None:
    """Write a file to the shared volume from the first worker's pod. `sharers` maps node names to pods."""
    pod = sharers[inventory.workers[0].name]
    process = in_pod(pod.namespace, pod.name).run(["sh", "-c", f"echo {pod.namespace} > {FILE}"])
    with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
        assert process.returncode == 0, process


def read_file(
    in_pod: GetPodVantage, inventory: Planned, sharers: Mapping[str, Pod], record: Recorder
) -> None:
    """Assert that the second worker's pod reads the content that `write_file` wrote."""
    pod = sharers[inventory.workers[1].name]
    process = record(
        "the file", in_pod(pod.namespace, pod.name).run(["cat", FILE]), "a pod on the second worker"
    )
    with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
        assert process.stdout.strip() == pod.namespace, process


def has_graphics(running: tuple[Running, ...]) -> None:
    """Assert that each running pod has a GPU."""
    lacking = [pod for pod in running if not pod.graphics]
    with blaming(NOT_YET_BUILT, first_object_ref("Pod", lacking)):
        assert [str(pod) for pod in lacking] == []


def also_runs(running: tuple[Running, ...], product: str) -> None:
    """Assert that each running pod also runs the application `product`."""
    lacking = [pod for pod in running if not pod.runs(product)]
    with blaming(NOT_YET_BUILT, first_object_ref("Pod", lacking)):
        assert [str(pod) for pod in lacking] == []


def objects_are_ready(api: Api, record: Recorder, kind: str) -> None:
    """Assert that at least one object of this kind exists, and that all such objects are Ready."""
    instances = require_any(
        kind, record(f"the objects of the kind {kind}", resources.list_resources(api, kind))
    )
    unready = [resource for resource in instances if not resource.meets("Ready")]
    with blaming(CONDITION_NOT_MET, first_name_ref(kind, (resource.name for resource in unready))):
        assert [str(resource) for resource in unready] == []
