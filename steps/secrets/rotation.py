"""Steps that check that Reloader restarts a workload's pods when its Secret changes.

A consumer is a workload that uses a Secret. The test Deployment named "bystander" uses a different Secret and must
not restart.
"""

from collections.abc import Mapping
from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.secrets import (
    EXTERNAL_SECRET_NOT_SYNCED,
    NOT_ANNOTATED_FOR_RELOADER,
    POD_NOT_RELOADED,
    VAULT_WRITE_FAILS,
)
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.shared.stores import VaultExternalSecrets
from clusterspec.journeys.shared.vault import VAULT, ScratchKv
from clusterspec.journeys.wiring import GetPodVantage, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.secret_stores import external_secrets, secrets
from clusterspec.probes.secret_stores.secrets import Consumer

scenarios("secrets/rotation.feature")

NAME, OTHER, KEY = "consumer", "bystander", "value"
OLD, NEW = "old", "new"
_RELOADER = Ref("Reloader", "", "")


@dataclass(frozen=True, slots=True)
class Deployments:
    """Creates test Deployments annotated for Reloader. Each uses a Secret with the same name as the Deployment."""

    api: Api
    scratch: Scratch
    image: str
    eventually: Wait

    def write(self, value: str, name: str = NAME) -> None:
        """Write the Secret."""
        self.scratch.apply("secret.yaml", name=name, value=value)

    def start(self, name: str = NAME) -> tuple[Pod, ...]:
        """Create the Deployment, and return its only pod once it is ready."""
        self.scratch.apply("reloaded.yaml", name=name, image=self.image)
        with blaming(TEST_POD_NOT_READY, Ref("Deployment", self.scratch.namespace, name)):
            return self.eventually(
                lambda: self.ready(name),
                lambda pods: len(pods) == 1,
                expected=f"one pod of {name} is ready",
                timeouts="pod_ready",
            )

    def ready(self, name: str = NAME) -> tuple[Pod, ...]:
        """Return a Deployment's ready pods, without terminating ones."""
        pods = kubernetes.pods(self.api, self.scratch.namespace, f"app={name}")
        return tuple(pod for pod in pods if pod.ready and not pod.terminating)


@pytest.fixture
def deployments(api: Api, scratch: Scratch, pod_image: str, eventually: Wait) -> Deployments:
    """Deployments in the scenario's namespace."""
    return Deployments(api, scratch, pod_image, eventually)


@given("a Deployment annotated for Reloader", target_fixture="old_pods")
def deployment(deployments: Deployments) -> tuple[Pod, ...]:
    deployments.write(OLD)
    return deployments.start()


@given("another such Deployment with its own Secret", target_fixture="other_pods")
def other_deployment(deployments: Deployments) -> tuple[Pod, ...]:
    deployments.write(OLD, OTHER)
    return deployments.start(OTHER)


@given("a Deployment annotated for Reloader, with a Secret from Vault", target_fixture="old_pods")
def deployment_with_secret_from_vault(
    scratch_kv: ScratchKv, from_vault: VaultExternalSecrets, deployments: Deployments
) -> tuple[Pod, ...]:
    _write_to_vault(scratch_kv, OLD)
    from_vault.create(NAME)
    return deployments.start()


@when("its Secret changes")
@when("the Secret of the first Deployment changes")
def change_secret(deployments: Deployments) -> None:
    deployments.write(NEW)


@when("the value changes in Vault")
def change_in_vault(scratch_kv: ScratchKv) -> None:
    _write_to_vault(scratch_kv, NEW)


def _write_to_vault(scratch_kv: ScratchKv, value: str) -> None:
    version = scratch_kv.write(NAME, **{KEY: value})
    with blaming(VAULT_WRITE_FAILS, VAULT):
        assert not isinstance(version, NetworkFailure), f"the write to Vault failed: {version}"


@then("the Secret has the new value")
def secret_follows(api: Api, scratch: Scratch, eventually: Wait) -> None:
    with blaming(EXTERNAL_SECRET_NOT_SYNCED, Ref("ExternalSecret", scratch.namespace, NAME)):
        eventually(
            lambda: secrets.read(api, scratch.namespace, NAME),
            lambda secret: secret is not None and secret.digests == {KEY: short_sha256(NEW)},
            expected="the Secret has the new value",
            timeouts="secret_synced",
        )


@then("its pods are replaced and have the new value")
def pods_are_replaced(
    eventually: Wait, deployments: Deployments, old_pods: tuple[Pod, ...], in_pod: GetPodVantage
) -> None:
    # Read the ready pods and their values in one poll, because a pod may be replaced between polls.
    with blaming(POD_NOT_RELOADED, _RELOADER):
        eventually(
            lambda: _read_values(deployments.ready(), in_pod),
            lambda values: set(values.values()) == {NEW} and not values.keys() & _get_names(old_pods),
            expected="new pods are ready, and each has the new value",
            timeouts="reload",
        )


def _read_values(pods: tuple[Pod, ...], in_pod: GetPodVantage) -> Mapping[str, str]:
    """Return each pod's $VALUE, by pod name."""
    return {
        pod.name: in_pod(pod.namespace, pod.name).run(["sh", "-c", 'echo "$VALUE"']).stdout.strip()
        for pod in pods
    }


def _get_names(pods: tuple[Pod, ...]) -> set[str]:
    return {pod.name for pod in pods}


@then("every workload with a Secret from Vault is annotated for Reloader")
def workloads_are_annotated(api: Api, record: Recorder) -> None:
    consumers = record("the workloads with a Secret from Vault", _list_vault_consumers(api))
    unannotated = [
        workload
        for workload in require_any("workload with a Secret from Vault", consumers)
        if workload.not_reloaded
    ]
    with blaming(NOT_ANNOTATED_FOR_RELOADER, subjects.first_object_ref("Deployment", unannotated)):
        assert [str(workload) for workload in unannotated] == [], (
            f"workloads with a Secret from Vault have no Reloader annotation: {format_value(unannotated)}"
        )


def _list_vault_consumers(api: Api) -> tuple[Consumer, ...]:
    """Return the workloads that use a Secret from Vault, with their other Secrets filtered out."""
    stores = [store for store in external_secrets.list_stores(api) if store.provider == "vault"]
    from_vault = {
        (secret.namespace, secret.target)
        for secret in external_secrets.list_external_secrets(api, selector=NON_TEST_SELECTOR)
        if secret.reads_store and any(map(secret.is_from, stores))
    }
    return tuple(
        workload
        for consumer in secrets.list_consumers(api)
        if (workload := consumer.only(from_vault)).secrets
    )


@then("the other Deployment keeps its pods")
def other_pods_stay(deployments: Deployments, other_pods: tuple[Pod, ...], holds: Wait) -> None:
    with blaming(POD_NOT_RELOADED, _RELOADER):
        holds(
            lambda: _get_names(deployments.ready(OTHER)),
            lambda names: names == _get_names(other_pods),
            expected="the unrelated Deployment has the same pods as before",
            timeouts="stays_ready",
        )
