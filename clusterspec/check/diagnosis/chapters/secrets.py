"""Collects a snapshot of Vault, secret stores, ExternalSecrets, SealedSecrets and their operators."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from clusterspec.check.diagnosis.snapshot import UNRECORDED, Collector, Context, Unavailable
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import certificates
from clusterspec.probes.pki.certificates import Pair
from clusterspec.probes.secret_stores import external_secrets, printed, seal, sealed_secrets
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Store
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.secret_stores.sealed_secrets import Key, SealedSecret
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.workloads import restarts
from clusterspec.probes.workloads.restarts import WaitedFor

EXTERNAL_SECRETS, RELOADER, SEALED_SECRETS = "external-secrets", "reloader", sealed_secrets.CONTROLLER


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of secret management.

    Attributes:
        servers: The seal status of each Vault pod, by pod name.
        external_secrets: The ExternalSecrets, excluding those that scenarios created.
        sealed: The SealedSecrets, excluding those that scenarios created.
        keys: The keys with which the sealed-secrets controller decrypts SealedSecrets.
        pair: The sealing certificate and key that layer 00 keeps across cluster rebuilds.
        operators: The Deployments of External Secrets, sealed-secrets and Reloader.
        at: The time of the snapshot, in UTC.
        lacked: The missing Secrets and ConfigMaps that Vault pods waited for in the last hour.

    """

    servers: Mapping[str, SealStatus | NetworkFailure] | Unavailable
    stores: tuple[Store, ...] | Unavailable
    external_secrets: tuple[ExternalSecret, ...] | Unavailable
    sealed: tuple[SealedSecret, ...] | Unavailable
    keys: tuple[Key, ...] | Unavailable
    pair: Pair | Unavailable
    operators: tuple[Workload, ...] | Unavailable
    at: datetime | Unavailable
    lacked: tuple[WaitedFor, ...] | Unavailable = UNRECORDED


def _read_seal_statuses(context: Context) -> Mapping[str, SealStatus | NetworkFailure]:
    vault_config, namespace = context.inventory.vault, context.inventory.services["vault"].namespace
    names = (f"{vault_config.workload}-{number}" for number in range(vault_config.servers))
    return map_concurrently(partial(seal.read_status, context.api(), namespace), names)


def _list_sealing_keys(context: Context) -> tuple[Key, ...]:
    return sealed_secrets.list_key_pairs(
        context.api(), context.inventory.services["sealed-secrets"].namespace
    )


def _read_sealing_pair(context: Context) -> Pair:
    return certificates.read_key_pair(
        _get_credential_file(context, "sealing_certificate"), _get_credential_file(context, "sealing_key")
    )


def _get_credential_file(context: Context, credential: str) -> Path:
    reference = context.inventory.credentials.get(credential)
    if reference and reference.command:
        return printed.capture_to_file(credential, reference.command)
    if reference is None or reference.file is None:
        raise LookupError(f"the inventory has no file for the credential {credential}")
    return reference.file


COLLECTORS: Mapping[str, Collector] = {
    "servers": _read_seal_statuses,
    "stores": lambda context: context.ask(external_secrets.list_stores),
    "external_secrets": lambda context: external_secrets.list_external_secrets(
        context.api(), selector=NON_TEST_SELECTOR
    ),
    "sealed": lambda context: sealed_secrets.list_sealed_secrets(context.api(), selector=NON_TEST_SELECTOR),
    "keys": _list_sealing_keys,
    "pair": _read_sealing_pair,
    "operators": lambda context: context.workloads_called(EXTERNAL_SECRETS, RELOADER, SEALED_SECRETS),
    "at": lambda _: datetime.now(tz=UTC),
    "lacked": lambda context: restarts.list_startup_waits(
        context.api(), context.inventory.services["vault"].namespace
    ),
}
