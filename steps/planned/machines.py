"""The nodes, the hypervisor and the VPS get what is planned for them."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, cast

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Planned
from clusterspec.probes import planned
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import listening
from clusterspec.probes.nodes import talos
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.certificates import PORT
from clusterspec.steps.vocabulary.record import Recorder, existing
from clusterspec.steps.vocabulary.subjects import CLUSTER, first_named

if TYPE_CHECKING:
    from clusterspec.inventory.rebuild import Rebuild

scenarios("planned/machines.feature")


@then(parsers.parse("every worker has the extension {extension}"))
def has_extension(
    workstation: Vantage, inventory: Planned, talosconfig: Path | None, record: Recorder, extension: str
) -> None:
    with blaming(NOT_YET_BUILT, CLUSTER):
        assert inventory.node.services == "talos", "the nodes do not run Talos"
    found = {
        node.name: talos.extensions(workstation, str(node.address), talosconfig) for node in inventory.workers
    }
    with blaming(
        NOT_YET_BUILT, first_named("Node", (name for name in found if extension not in found[name]))
    ):
        assert [
            name
            for name, extensions in record("the extensions", found).items()
            if extension not in extensions
        ] == []


@given("the volumes on the hypervisor", target_fixture="disks")
def volumes_on_hypervisor(workstation: Vantage, inventory: Planned, record: Recorder) -> tuple[str, ...]:
    rebuild = cast("Rebuild", inventory.rebuild)  # the scenario needs it
    found = planned.printed(workstation, rebuild.residue["volumes"], rebuild.root)
    return existing("volume on the hypervisor", record("the volumes on the hypervisor", found))


@then("each of them belongs to a PersistentVolume")
def no_orphan(api: Api, record: Recorder, disks: tuple[str, ...]) -> None:
    names = record("the PersistentVolumes", planned.volume_names(api))
    orphans = [disk for disk in disks if not any(name in disk for name in names)]
    with blaming(NOT_YET_BUILT, Ref("Volume", "", next(iter(orphans), ""))):
        assert orphans == []


@given("the VPS runs Headscale")
def runs_headscale(vps: Vantage, record: Recorder) -> None:
    with blaming(NOT_YET_BUILT, Ref("VPS", "", "")):
        assert record("Headscale runs", "headscale" in listening.programs(vps), vps), (
            "the VPS runs no Headscale"
        )


@then("of the ports on which the VPS listens, only 443 offers TLS to the public internet")
def one_tls_port(vps: Vantage, internet: Vantage, inventory: Planned, record: Recorder) -> None:
    address, ports = inventory.address_of("vps"), record("the listening ports", listening.ports(vps), vps)
    shown = {port: tls.handshake(internet, address, port, inventory.dns.parent) for port in ports}
    with blaming(NOT_YET_BUILT, Ref("Host", "", address)):
        assert [
            port
            for port, handshake in record("the handshakes", shown, internet).items()
            if isinstance(handshake, Handshake)
        ] == [PORT]
