"""Steps that check that the cluster's internal certificates and CAs do not expire soon.

Each must stay valid for `cluster.days_left` days, as set in the inventory.
"""

from collections.abc import Callable

import pytest
from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.ports import API_PORT, KUBELET_PORT
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.certificates import CLUSTER_CERTIFICATE_NOT_VALID
from clusterspec.journeys.shared.record import Recorder, RequireSome
from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.cluster.etcd import ETCD_PORT
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import expiry
from clusterspec.probes.pki.expiry import Validity
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("certificates/cluster.feature")

CertificatesOf = Callable[[str], "tuple[Validity | NetworkFailure, ...]"]


@pytest.fixture
def certificates_of(
    api: Api, workstation: Vantage, inventory: Inventory, unsupported: StopAsUnsupported
) -> CertificatesOf:
    """Return a function that reads a component's certificate expiry dates: ``certificates_of("etcd")``."""
    control_planes = {node.name: str(node.address) for node in inventory.controlplanes}
    nodes = {node.name: str(node.address) for node in inventory.nodes}
    readers: dict[str, Callable[[], tuple[Validity | NetworkFailure, ...]]] = {
        "the API servers": lambda: expiry.read_server_validity(workstation, control_planes, API_PORT),
        "the kubelets": lambda: expiry.read_server_validity(workstation, nodes, KUBELET_PORT),
        "etcd": lambda: expiry.read_server_validity(workstation, control_planes, ETCD_PORT),
        "the operator's kubeconfig": lambda: (
            expiry.read_kubeconfig_validity(api) or unsupported("the kubeconfig has no client certificate")
        ),
        "the client and front-proxy authorities": lambda: expiry.read_ca_validity(api),
        "the webhooks' authorities": lambda: expiry.read_webhook_validity(api),
    }
    return lambda owner: readers[owner]()


@then(parsers.parse("the certificates of {owner} are valid for the number of days in the inventory"))
def certificates_are_valid(
    certificates_of: CertificatesOf, inventory: Inventory, record: Recorder, some: RequireSome, owner: str
) -> None:
    validities = some(
        f"certificate of {owner}", record(f"the certificates of {owner}", certificates_of(owner))
    )
    min_days = inventory.cluster.days_left
    with blaming(CLUSTER_CERTIFICATE_NOT_VALID, Ref("Certificates", "", f"of {owner}")):
        assert (
            invalid := [
                str(validity)
                for validity in validities
                if not isinstance(validity, Validity) or validity.days < min_days
            ]
        ) == [], (
            f"certificates of {owner} are unreadable or expire within {min_days} days: {format_value(invalid)}"
        )
