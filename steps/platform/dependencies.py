"""Steps that check that workloads have no circular startup dependencies."""

from pytest_bdd import given, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.platform import DEPENDENCY_CYCLE, VAULT_DEPENDENCY_MISSING
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.shared.services import NamespacesOf
from clusterspec.journeys.subjects import CLUSTER, first_name_ref
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.workloads import dependencies
from clusterspec.probes.workloads.dependencies import Needs
from clusterspec.target.inventory import Inventory

scenarios("platform/dependencies.feature")


@given("the Secrets that each workload needs to start, and their sources", target_fixture="needs")
def start_dependencies(api: Api, inventory: Inventory, record: Recorder) -> Needs:
    namespaces = {name: service.namespace for name, service in inventory.services.items()}
    return record("the dependencies", dependencies.build_graph(api, namespaces))


@then("every application with single sign-on depends on Vault")
def applications_need_vault(
    needs: Needs, inventory: Inventory, namespaces_of: NamespacesOf, record: Recorder
) -> None:
    """Each application receives its OIDC client secret from Vault when it starts."""
    vault, applications = namespaces_of("vault"), namespaces_of(*inventory.relying_parties.keys() - {"vault"})
    vault_dependencies = record(
        "what each application needs of Vault",
        {
            name: _list_dependencies(needs, namespace, *vault.values())
            for name, namespace in sorted(applications.items())
        },
    )
    with blaming(
        VAULT_DEPENDENCY_MISSING,
        first_name_ref(
            "Namespace", (applications[name] for name in vault_dependencies if not vault_dependencies[name])
        ),
    ):
        assert (independent := [name for name, needed in vault_dependencies.items() if not needed]) == [], (
            f"applications read no Secret from Vault at startup: {format_value(independent)}"
        )


def _list_dependencies(needs: Needs, namespace: str, source_namespace: str) -> list[str]:
    """Return the objects in `source_namespace` that workloads in `namespace` need, directly or indirectly."""
    reachable = {needed for name in needs.workloads(namespace) for needed in needs.reach(name)}
    return sorted(needed for needed in reachable if f" {source_namespace}/" in needed)


@then("the dependencies form no cycle")
def dependencies_have_no_cycle(needs: Needs) -> None:
    require_any("workload with a dependency", needs.of)
    with blaming(DEPENDENCY_CYCLE, next(map(Ref.read, needs.cycle), CLUSTER)):
        assert needs.cycle == (), f"the startup dependencies form a cycle: {format_value(needs.cycle)}"
