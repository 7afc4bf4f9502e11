"""Steps that check for common misconfigurations that allow anonymous or excessive access."""

from collections.abc import Callable, Iterable
from functools import partial

from pytest_bdd import scenarios, then

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, require_any
from clusterspec.journeys.shared.risks import AdminApis
from clusterspec.journeys.wiring import RunHealthCheck, StopAsUnsupported
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.strangers import providers, vault, visitor
from clusterspec.probes.strangers.visitor import Visitor
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.applications import get_application

scenarios("risks/exposure.feature")


@then("no application lets a visitor sign up, read its data, or sign in with a default password")
def applications_are_closed(
    inventory: Inventory,
    internet: Vantage,
    products: AdminApis,
    record: Recorder,
    unaccepted: DropAccepted,
    unsupported: StopAsUnsupported,
) -> None:
    hosts = _list_audited_hosts(inventory) or unsupported(
        "no application in [relying_parties] has an adapter"
    )
    record("the applications", hosts, internet)
    no_findings(unaccepted(_check_applications(hosts, inventory, internet, products)))


def _list_audited_hosts(inventory: Inventory) -> dict[str, str]:
    parties = inventory.relying_parties.items()
    return {
        name: host_of(party.login_start)
        for name, party in parties
        if get_application(inventory, name).open_to
    }


def _check_applications(
    hosts: dict[str, str], inventory: Inventory, internet: Vantage, admin_apis: AdminApis
) -> list[Finding]:
    def check(name: str) -> Iterable[Finding]:
        ref, get_password = Ref("Application", "", name), partial(admin_apis.password_of, name)
        audit = get_application(inventory, name).open_to
        return (
            audit(Visitor(ref, hosts[name], internet, inventory.public_roots, get_password)) if audit else ()
        )

    return _collect_findings(check, hosts)


def _collect_findings(check: Callable[[str], Iterable[Finding]], names: Iterable[str]) -> list[Finding]:
    return [
        finding
        for findings in map_concurrently(lambda name: list(check(name)), names, most=4).values()
        for finding in findings
    ]


@then("the identity provider lets no visitor sign up, or sign in with a default password")
def provider_is_closed(
    inventory: Inventory, internet: Vantage, products: AdminApis, unaccepted: DropAccepted
) -> None:
    identity = inventory.identity
    guest = Visitor(
        Ref("Application", "", identity.kind),
        host_of(identity.issuer),
        internet,
        inventory.public_roots,
        products.password_at_provider,
    )
    no_findings(
        unaccepted(
            providers.check_keycloak(guest, identity.issuer.rstrip("/").rpartition("/")[2])
            if identity.kind == "keycloak"
            else providers.check_authentik(guest, products.enrollments())
        )
    )


@then("no website shows a visitor its metrics, profiles, environment or Git folder")
def internals_are_private(
    inventory: Inventory, internet: Vantage, record: Recorder, some: RequireSome, unaccepted: DropAccepted
) -> None:
    hosts = some("website", sorted({service.host for service in inventory.services.values() if service.host}))
    no_findings(
        unaccepted(
            _collect_findings(
                lambda host: visitor.find_exposed_internals(
                    Visitor(Ref("Host", "", host), host, internet, inventory.public_roots)
                ),
                record("the websites", hosts, internet),
            )
        )
    )


@then("no RBAC binding lets an anonymous client read objects, or any pod change objects or read Secrets")
def nothing_is_granted_to_all(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("grants"))


@then("only Flux and kube-system pods have cluster-admin permissions")
def no_pod_administers(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("administrators"))


@then("no Vault role admits every account, and the default policy grants access to no secret")
def vault_roles_are_bound(products: AdminApis, record: Recorder, unaccepted: DropAccepted) -> None:
    reader = products.vault()
    require_any("auth method", record("the auth methods", list(reader.mounts("sys/auth"))))
    no_findings(unaccepted(vault.find_open_access(reader)))
