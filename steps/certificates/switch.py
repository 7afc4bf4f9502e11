"""Steps that check that the ClusterIssuer can be switched between ACME staging and production.

The steps switch a temporary copy of the ClusterIssuer, so real websites are unaffected.
"""

from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.journeys import subjects
from clusterspec.journeys.rules.certificates import ISSUER_NOT_READY
from clusterspec.journeys.rules.shared import UNEXPECTED_CERTIFICATE
from clusterspec.journeys.shared.certificates import PORT, get_roots, is_verified
from clusterspec.journeys.shared.record import nothing_found
from clusterspec.journeys.shared.websites import MakeWebsites
from clusterspec.journeys.wiring import Scratch, StopAsUnsupported, Wait
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.pki import accounts, tls
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Acme, AcmeEnvironment, Inventory

scenarios("certificates/switch.feature")


@dataclass(frozen=True, slots=True)
class IssuerCopy:
    """A copy of the inventory's ClusterIssuer (`planned`), named after and owned by the scenario's namespace."""

    scratch: Scratch
    api: Api
    planned: str

    def use(self, environment: AcmeEnvironment) -> None:
        """Create or update the copy so that it uses this ACME environment."""
        name = self.scratch.namespace
        owner = get_mapping(
            self.api.get(f"the namespace {name}", f"/api/v1/namespaces/{name}") or {}, "metadata"
        )
        # Reusing the original's account key avoids a leftover Secret and a new ACME account in each run.
        overrides = {"server": environment.directory, "disableAccountKeyGeneration": True}
        spec = {"acme": {**accounts.read_acme_settings(self.api, self.planned), **overrides}}
        self.scratch.apply("issuer_copy.yaml", name=name, owner=owner["uid"], spec=spec)


def _wait_for_account(
    copy: IssuerCopy, environment: AcmeEnvironment, eventually: Wait
) -> tuple[Finding, ...]:
    return eventually(
        lambda: accounts.check_registration(
            copy.api, copy.scratch.namespace, environment.directory, copy.planned
        ),
        nothing_found,
        expected=f"a test copy of {copy.planned} has an ACME account at {environment.host}",
        timeouts="secret_synced",
    )


@pytest.fixture
def issuer_copy(scratch: Scratch, api: Api, acme: Acme) -> IssuerCopy:
    """The scenario's temporary copy of the inventory's ClusterIssuer."""
    return IssuerCopy(scratch, api, acme.issuer)


@given("the other environment is staging, or has no rate limits")
def other_can_be_asked(acme: Acme, unsupported: StopAsUnsupported) -> None:
    if acme.other is acme.production and acme.other.is_limited:
        unsupported(
            "the cluster uses ACME staging, and this test would count against the production rate limits"
        )
    get_roots(acme, acme.other, unsupported)


@given("a Ready copy of the issuer in the inventory")
def ready_copy(issuer_copy: IssuerCopy, acme: Acme, eventually: Wait) -> None:
    issuer_copy.use(acme.chosen)
    _wait_for_account(issuer_copy, acme.chosen, eventually)


@when("the copy is switched to the other environment")
def copy_is_switched(issuer_copy: IssuerCopy, acme: Acme) -> None:
    issuer_copy.use(acme.other)


@then("the copy is Ready, with an ACME account in that environment")
def copy_has_account(issuer_copy: IssuerCopy, acme: Acme, eventually: Wait) -> None:
    with blaming(ISSUER_NOT_READY, Ref("ClusterIssuer", "", issuer_copy.scratch.namespace)):
        assert _wait_for_account(issuer_copy, acme.other, eventually) == ()


@then("a website that uses the copy as its issuer serves a certificate from that environment")
def website_has_other_chain(
    scratch: Scratch,
    make_website: MakeWebsites,
    workstation: Vantage,
    inventory: Inventory,
    eventually: Wait,
    within_issuance: Timeouts,
) -> None:
    site, other = make_website("other", secret="other"), inventory.acme.other  # noqa: S106 - a Secret's name
    scratch.apply(
        "certificate.yaml", name=site.secret, host=site.host, issuer=scratch.namespace, renew_before=""
    )
    with blaming(UNEXPECTED_CERTIFICATE, subjects.host_ref(site.host)):
        eventually(
            lambda: tls.handshake(workstation, str(inventory.vips.ingress), PORT, site.host, other.roots),
            is_verified,
            expected=f"{site.host} presents a certificate of the CA at {other.host}",
            timeouts=within_issuance,
            vantage=workstation.name,
        )
