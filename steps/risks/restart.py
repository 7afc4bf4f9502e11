"""Steps that check that pods could restart, Vault could be unsealed and certificates could be renewed.

These problems stay hidden while the current pods keep running, for example a deleted image or Secret.
"""

from collections.abc import Callable
from functools import cache, partial
from pathlib import Path

import pytest
from pytest_bdd import scenarios, then

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.fields import decode_data
from clusterspec.journeys.shared import vault
from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, require_any
from clusterspec.journeys.shared.risks import ScenarioStateStore
from clusterspec.journeys.shared.vault import VaultServers
from clusterspec.journeys.wiring import (
    GetNodeVantage,
    GetPodVantage,
    RunHealthCheck,
    StopAsUnsupported,
    Target,
)
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.nameservers import dns
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.recovery import changes, databases, images, renewal, unseal
from clusterspec.probes.recovery.templates import WORKLOAD_KINDS, Template, list_pod_templates
from clusterspec.probes.secret_stores.vault_reader import open_reader
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.needs import explain_first_unmet

scenarios("risks/restart.feature")
Templates = tuple[Template, ...]
SelectPulls = Callable[[images.RegistryResponses], images.RegistryResponses]


@pytest.fixture
def next_pods(api: Api, record: Recorder, some: RequireSome) -> Templates:
    """The pod templates of all workloads that will start a pod again."""
    pod_templates = list_pod_templates(snapshots.take_snapshot(api, *WORKLOAD_KINDS))
    record("the number of workloads", len(pod_templates))
    return some("workload", pod_templates)


@then("every object other than a Secret that a pod template refers to exists")
def objects_exist(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("next-pods"))


@then("every Secret and Secret key that a pod template refers to exists")
def secrets_exist(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("next-secrets"))


@then("the pods of every workload would be scheduled again, also in a rolling update")
def pods_find_nodes(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("scheduling"))


@then("no fail-closed admission webhook intercepts the creation of its own pods")
def webhooks_can_restart(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("webhooks"))


@then("no node has all or a majority of a workload's replicas, and the other nodes have room for its pods")
def one_node_is_dispensable(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("spreading"))


@then("every pod that is meant to keep running has a controller")
def pods_have_controllers(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("controllers"))


@pytest.fixture
def registries(
    target: Target, inventory: Inventory, workstation: Vantage, at_node: GetNodeVantage
) -> images.Registries:
    """Registry clients that query from the workstation and fall back to a node."""
    can_use_node = not explain_first_unmet(inventory, ["probe", "pod-nodes=1"])
    fallback_nodes = inventory.pod_nodes[:1] if can_use_node else ()
    vantages = (workstation, *(at_node(node.name) for node in fallback_nodes))
    domain_suffix = f".{target.inventory.cluster.domain}"
    return images.Registries(
        vantages, lambda host: inventory.public_roots if f".{host}".endswith(domain_suffix) else None
    )


@pytest.fixture
def judged_pulls(
    inventory: Inventory, remembered: ScenarioStateStore, record: Recorder, some: RequireSome
) -> SelectPulls:
    """Return a function that selects which registry responses are evaluated.

    Nodes may have network access or credentials that the workstation lacks, so a failed request does not always
    mean that an image is unavailable. Such a failure is ignored unless this run or an earlier run could read the
    image's repository. On the reference platform (`inventory.conventions`), every response is evaluated.
    """

    def select_pulls(responses: images.RegistryResponses) -> images.RegistryResponses:
        if inventory.conventions or not responses:
            return responses
        served_before = remembered(
            bool, lambda before: before | dict.fromkeys(images.list_served_repositories(responses), True)
        )
        unverifiable_pulls = {
            pull for pull in images.find_node_only_pulls(responses) if pull.image.name not in served_before
        }
        record(
            "images not checked because the workstation has never been able to pull them",
            sorted({pull.image.name for pull in unverifiable_pulls}),
        )
        evaluated_pulls = {pull: reply for pull, reply in responses.items() if pull not in unverifiable_pulls}
        return some("registry that serves the workstation", evaluated_pulls)

    return select_pulls


@then("every image in a pod template is available from its registry, with the workload's pull secrets")
def images_are_pullable(
    api: Api,
    next_pods: Templates,
    registries: images.Registries,
    inventory: Inventory,
    judged_pulls: SelectPulls,
) -> None:
    preloaded = inventory.cluster.preloaded_images
    no_findings(images.find_unpullable(api, next_pods, registries, preloaded, judged_pulls))


@then("every image of a ready pod that a drain would evict is available from its registry")
def moved_images_are_pullable(
    api: Api,
    next_pods: Templates,
    registries: images.Registries,
    inventory: Inventory,
    judged_pulls: SelectPulls,
) -> None:
    moved, preloaded = filter(_has_ready_pods, next_pods), inventory.cluster.preloaded_images
    no_findings(images.find_unpullable(api, moved, registries, preloaded, judged_pulls))


def _has_ready_pods(template: Template) -> bool:
    """Return whether a workload has ready replicas. DaemonSets and CronJobs have none that a drain would move."""
    return bool(get_mapping(template.item, "status").get("readyReplicas"))


@then("every container has the current values of its Secrets and ConfigMaps")
def values_are_tried(
    api: Api,
    next_pods: Templates,
    at_node: GetNodeVantage,
    remembered: ScenarioStateStore,
    some: RequireSome,
    unaccepted: DropAccepted,
) -> None:
    values = some("value that a container reads", list(changes.read_startup_values(api, next_pods)))
    fingerprints = remembered(str, partial(changes.get_startup_fingerprints, values))
    no_findings(unaccepted(changes.find_untested_changes(values, fingerprints, at_node)))


@then("every database accepts the password in its Secret")
def passwords_open(
    api: Api,
    in_pod: GetPodVantage,
    record: Recorder,
    unsupported: StopAsUnsupported,
    unaccepted: DropAccepted,
) -> None:
    logins = databases.list_logins(api) or unsupported("no database reads its password from a Secret")
    record("the logins", list(map(str, logins)))
    no_findings(
        unaccepted(
            databases.find_rejected_passwords(
                logins, lambda login: in_pod(login.namespace, login.pod, login.container)
            )
        )
    )


@then("the stored unseal keys decrypt a sample that Vault's seal has encrypted")
def keys_unseal(
    administered_vault: VaultServers,
    api: Api,
    inventory: Inventory,
    record: Recorder,
    unsupported: StopAsUnsupported,
    unaccepted: DropAccepted,
) -> None:
    sealed = _read_sealed_sample(administered_vault)
    if not record(f"the keys that the {sealed.kind} seal needs", sealed.threshold):
        unsupported(
            f"the unseal keys cannot be checked: Vault's {sealed.kind} seal needs none, or Vault has no Raft storage"
        )
    no_findings(
        unaccepted(_check_unseal_keys(api, sealed, administered_vault.namespace, inventory.vault.unseal_keys))
    )


def _read_sealed_sample(servers: VaultServers) -> unseal.Sealed:
    """Read a sample of data encrypted by Vault's seal, against which the stored unseal keys can be tested."""
    active = require_any("active server of Vault", vault.active_servers(servers))
    with open_reader(servers.client(active[0].name)) as reader:
        return unseal.fetch_sealed_checksums(reader)


def _check_unseal_keys(api: Api, sealed: unseal.Sealed, namespace: str, name: str) -> list[Finding]:
    secret = snapshots.take_snapshot(api, "Secret").get(Ref("Secret", namespace, name))
    return unseal.check_keys(sealed, Ref("Secret", namespace, name), decode_data(secret) if secret else None)


@pytest.fixture
def surroundings(
    target: Target, inventory: Inventory, workstation: Vantage, at_node: GetNodeVantage, tmp_path: Path
) -> renewal.Surroundings:
    """The clients and DNS lookup function that the certificate renewal checks use.

    Names in the cluster's domain are queried at the cluster's own name server to avoid cached responses.
    """
    outside, plain_inventory = target.vantages.get("internet", workstation), target.inventory

    @cache
    def query_dns(name: str, rdtype: str) -> dns.Answer | NetworkFailure:
        if plain_inventory.vips.dns and f".{name}".endswith(f".{plain_inventory.cluster.domain}"):
            return dns.query(workstation, str(plain_inventory.vips.dns), name, rdtype)
        return dns.query(outside, str(inventory.node.resolvers[0]), name, rdtype)

    node, namespace = at_node(inventory.pod_nodes[0].name), inventory.services["cert-manager"].namespace
    return renewal.Surroundings(namespace, outside, node, query_dns, tmp_path)


@then(
    "every issuer has its Secrets, a valid ACME account, a solver that may write records, and CAA records that allow it"
)
def renewals_are_possible(
    api: Api,
    surroundings: renewal.Surroundings,
    record: Recorder,
    some: RequireSome,
    unaccepted: DropAccepted,
) -> None:
    objects = snapshots.take_snapshot(api, *renewal.KINDS)
    some("Certificate", record("the number of Certificates", len(objects.all("Certificate"))))
    no_findings(unaccepted(renewal.find_blockers(objects, surroundings)))


@then("every certificate of cert-manager that is in use belongs to exactly one Certificate resource")
def certificates_are_renewed(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("renewal"))
