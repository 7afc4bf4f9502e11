"""Steps that destroy and rebuild the platform, and check that only layer 00 survives.

Layer 00 is the persistent Terraform layer. It holds the key pair with which the new cluster decrypts SealedSecrets.
"""

from collections.abc import Callable, Generator, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.bootstrap import (
    DESTROY_INCOMPLETE,
    SEALED_SECRET_NOT_OPENED,
    TEST_OBJECT_NOT_CREATED,
    UNIT_NOT_READY,
)
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared import sealed
from clusterspec.journeys.shared.bootstraps import BOOTSTRAP
from clusterspec.journeys.shared.persistent_auth import Layer00
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import CLUSTER, blaming_last_poll, first_mismatch_ref, first_name_ref
from clusterspec.journeys.wiring import Provider, Target, Wait
from clusterspec.probes import kubernetes, refusals
from clusterspec.probes.cluster.api_discovery import discover_listable_kinds
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.leftovers import Leftovers
from clusterspec.probes.pki.certificates import Pair
from clusterspec.probes.secret_stores.secrets import SecretDigests
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.problem import UserError

scenarios("bootstrap/destroy.feature")

NAMESPACE = "default"


@dataclass(frozen=True, slots=True)
class OldCluster:
    """The cluster's state before it is destroyed.

    Attributes:
        identity: The UID of the kube-system namespace.
        config_map: The name of a marker ConfigMap that must not exist after the rebuild.
        opened: Maps each SealedSecret to the digests of its decrypted Secret, or to None if it has no Secret.

    """

    identity: str
    config_map: str
    sealing_pair: Pair | None
    opened: Mapping[str, SecretDigests | None]

    def __str__(self) -> str:
        secrets = ", ".join(self.opened) or "none"
        pair = self.sealing_pair or "no key pair"
        return f"cluster {self.identity} with {self.config_map}; {pair}; SealedSecrets: {secrets}"


@pytest.fixture
def built_again(provider: Provider) -> Iterator[None]:
    """Bootstrap the platform for the next scenario, unless a phase of the rebuild has failed."""
    yield
    if not (
        provider.generation() or provider.failed_phase
    ):  # the scenario ended while the cluster was destroyed
        with refusals.suspend_and_reset():
            provider.build()


@contextmanager
def _failing_with_the_phase(provider: Provider) -> Generator[None]:
    """Turn the error of a phase into a failure: a platform that cannot be rebuilt is what this scenario looks for."""
    try:
        yield
    except UserError as problem:
        phase = Ref("Unit", "", provider.failed_phase) if provider.failed_phase else BOOTSTRAP
        with blaming(UNIT_NOT_READY, phase, problem.change):
            raise AssertionError(problem.says) from problem


@given("a ConfigMap that the operator created", target_fixture="before")
def operator_creates_config_map(
    target: Target,
    workstation: Vantage,
    api: Api,
    nonce: str,
    layer_00_before: Layer00,
    record: Recorder,
    inventory: Inventory,
) -> OldCluster:
    process = workstation.run(_build_create_command(target, f"note-{nonce}"))
    with blaming(TEST_OBJECT_NOT_CREATED, Ref("ConfigMap", NAMESPACE, f"note-{nonce}")):
        assert process.returncode == 0, f"kubectl could not create the ConfigMap: {process}"
    return record(
        "the cluster",
        OldCluster(
            target.identity, f"note-{nonce}", layer_00_before.pair, _read_unsealed_secrets(api, inventory)
        ),
    )


def _read_unsealed_secrets(api: Api, inventory: Inventory) -> Mapping[str, SecretDigests | None]:
    uses_sealed_secrets = _must_have_sealed_secrets(inventory) or any(
        served.kind == "SealedSecret" for served in discover_listable_kinds(api)[0]
    )
    return sealed.read_unsealed(api) if uses_sealed_secrets else {}


def _must_have_sealed_secrets(inventory: Inventory) -> bool:
    """Return whether the inventory says that the cluster uses Sealed Secrets."""
    return "sealed-secrets" in inventory.services


def _build_create_command(target: Target, name: str) -> tuple[str, ...]:
    kubectl = ("kubectl", f"--kubeconfig={target.kubeconfig}", f"--namespace={NAMESPACE}")
    return (*kubectl, "create", "configmap", name)


@when("the platform is destroyed")
def destroy(provider: Provider, built_again: None) -> None:  # noqa: ARG001 - for its clean-up
    with _failing_with_the_phase(provider):
        provider.destroy()


@then("nothing of the platform is left on this machine, except layer 00")
def nothing_is_left(leftovers: Callable[[], Leftovers], record: Recorder) -> None:
    remaining = record("what is left", leftovers(), "this machine")
    with blaming(DESTROY_INCOMPLETE, CLUSTER):
        assert remaining.nothing, f"resources remain after the destroy: {remaining}"


@when("the platform is bootstrapped from scratch", target_fixture="rebuilt")
def bootstrap_from_scratch(provider: Provider) -> Api:
    """Return the API of the new cluster, which has other certificates than the old one."""
    with refusals.suspend_and_reset(), _failing_with_the_phase(provider):
        new_target = provider.build()
    return Api(new_target.kubeconfig, new_target.vantages["workstation"])


@then("the cluster has a new ID, and does not have the ConfigMap")
def another_cluster(rebuilt: Api, before: OldCluster, record: Recorder) -> None:
    identity, names = record("the new cluster", (kubernetes.identity(rebuilt), _list_config_maps(rebuilt)))
    # Every namespace has kube-root-ca.crt, so an empty list means that ConfigMaps cannot be read.
    with blaming(
        NONE_EXISTS,
        Ref("ConfigMap", NAMESPACE, "kube-root-ca.crt"),
        "Read the log of kube-controller-manager, which creates this ConfigMap.",
    ):
        assert names != [], f"the new cluster has no ConfigMaps in the {NAMESPACE} namespace"
    with blaming(DESTROY_INCOMPLETE, CLUSTER):
        assert (identity == before.identity, before.config_map in names) == (False, False), (
            f"the old cluster was not replaced: its ID was {before.identity} and is now {identity}, and "
            f"the ConfigMaps are {format_value(names)}; expected a new ID and no {before.config_map}"
        )


def _list_config_maps(api: Api) -> list[str]:
    config_maps = api.list("the ConfigMaps", f"/api/v1/namespaces/{NAMESPACE}/configmaps")
    return [config_map["metadata"]["name"] for config_map in config_maps]


@then("every SealedSecret of the old cluster is decrypted to the same values")
def sealed_secrets_open(rebuilt: Api, before: OldCluster, eventually: Wait, inventory: Inventory) -> None:
    with blaming(NONE_EXISTS, Ref("SealedSecret", "", "")):
        assert before.opened or not _must_have_sealed_secrets(inventory), (
            "the old cluster had no SealedSecret"
        )
    with blaming(
        SEALED_SECRET_NOT_OPENED,
        first_name_ref("SealedSecret", (name for name, secret in before.opened.items() if secret is None)),
    ):
        assert None not in before.opened.values(), (
            f"a SealedSecret had no Secret in the old cluster: {format_value(before.opened)}"
        )
    with blaming_last_poll(
        SEALED_SECRET_NOT_OPENED, lambda secrets: first_mismatch_ref("SealedSecret", secrets, before.opened)
    ):
        eventually(
            lambda: _read_unsealed_secrets(rebuilt, inventory),
            lambda secrets: secrets == before.opened,
            expected="every SealedSecret has a Secret with the same values as in the old cluster",
            timeouts="sealed_secret",
        )
