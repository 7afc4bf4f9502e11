"""Vault, secret stores, ExternalSecrets, SealedSecrets, the sealing keys and their operators."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from clusterspec.diagnosis.look import UNRECORDED, Sight, Subject, Unseen
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import certificates
from clusterspec.probes.pki.certificates import Pair
from clusterspec.probes.secret_stores import external_secrets, seal, sealed_secrets
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Store
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.secret_stores.sealed_secrets import Key, SealedSecret
from clusterspec.probes.together import at_once
from clusterspec.probes.workloads import restarts
from clusterspec.probes.workloads.restarts import WaitedFor

EXTERNAL_SECRETS, RELOADER, SEALED_SECRETS = "external-secrets", "reloader", sealed_secrets.CONTROLLER


@dataclass(frozen=True, slots=True)
class Look:
    """The state of all secrets. at: UTC.

    servers: of Vault, by pod. external_secrets, sealed: without those of scenarios. keys: of the sealed-secrets
    controller. pair: of layer 00. operators: the Deployments of External Secrets, sealed-secrets and Reloader.
    lacked: the Secrets and ConfigMaps that Vault's pods have lacked within the last hour.
    """

    servers: Mapping[str, SealStatus | NetworkFailure] | Unseen
    stores: tuple[Store, ...] | Unseen
    external_secrets: tuple[ExternalSecret, ...] | Unseen
    sealed: tuple[SealedSecret, ...] | Unseen
    keys: tuple[Key, ...] | Unseen
    pair: Pair | Unseen
    operators: tuple[Workload, ...] | Unseen
    at: datetime | Unseen
    lacked: tuple[WaitedFor, ...] | Unseen = UNRECORDED


def _servers(subject: Subject) -> Mapping[str, SealStatus | NetworkFailure]:
    planned, namespace = subject.inventory.vault, subject.inventory.services["vault"].namespace
    names = (f"{planned.workload}-{number}" for number in range(planned.servers))
    return at_once(partial(seal.status, subject.api(), namespace), names)


def _keys(subject: Subject) -> tuple[Key, ...]:
    return sealed_secrets.keys(subject.api(), subject.inventory.services["sealed-secrets"].namespace)


def _pair(subject: Subject) -> Pair:
    return certificates.pair(_file(subject, "sealing_certificate"), _file(subject, "sealing_key"))


def _file(subject: Subject, credential: str) -> Path:
    reference = subject.inventory.credentials.get(credential)
    if reference is None or reference.file is None:
        raise LookupError(f"the inventory has no file of the credential {credential}")
    return reference.file


SIGHTS: Mapping[str, Sight] = {
    "servers": _servers,
    "stores": lambda subject: subject.ask(external_secrets.stores),
    "external_secrets": lambda subject: external_secrets.external_secrets(subject.api(), selector=NOT_OURS),
    "sealed": lambda subject: sealed_secrets.sealed_secrets(subject.api(), selector=NOT_OURS),
    "keys": _keys,
    "pair": _pair,
    "operators": lambda subject: subject.workloads_called(EXTERNAL_SECRETS, RELOADER, SEALED_SECRETS),
    "at": lambda _: datetime.now(tz=UTC),
    "lacked": lambda subject: restarts.waited_for(
        subject.api(), subject.inventory.services["vault"].namespace
    ),
}
