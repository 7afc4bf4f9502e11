"""External Secrets copies values from their stores into Secrets."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.inventory import Planned
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.secret_stores import external_secrets, secrets, vault
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Source
from clusterspec.probes.secret_stores.secrets import SecretDigests, SecretUse
from clusterspec.probes.secret_stores.vault import KvSecret, VaultClient
from clusterspec.steps.vocabulary.record import Recorder, Some, existing, no_findings
from clusterspec.steps.vocabulary.stores import FromVault
from clusterspec.steps.vocabulary.vault import VaultServers
from clusterspec.steps.wiring import Scratch, Unhealthy, Wait

scenarios("secrets/external_secrets.feature")

Targets = Mapping[str, "SecretDigests | None"]
"""The Secret of each ExternalSecret, by its namespace and name."""
NAME = "absent"
LATE = timedelta(minutes=2)
"""The operator works on one ExternalSecret after another and retries: a refresh this late is overdue."""


def _of_the_platform(api: Api) -> tuple[ExternalSecret, ...]:
    return external_secrets.external_secrets(api, selector=NOT_OURS)


@then("every SecretStore and ClusterSecretStore is Ready")
def stores_are_ready(unhealthy: Unhealthy) -> None:
    no_findings(unhealthy("stores"))


@then("every ExternalSecret is Ready and refreshed on schedule")
def external_secrets_are_synced(api: Api, eventually: Wait, some: Some) -> None:
    some("ExternalSecret", _of_the_platform(api))
    eventually(
        lambda: _of_the_platform(api),
        lambda found: bool(found) and not any(map(_is_behind, found)),
        expected="at least one ExternalSecret exists, all are Ready, and none is overdue",
        timeouts="secret_synced",
    )


def _is_behind(one: ExternalSecret) -> bool:
    # The condition Ready stays True when the operator is down: only the refresh time shows it.
    return not one.ready or one.overdue(datetime.now(UTC), LATE)


@then("each of their Secrets exists", target_fixture="targets")
def targets_exist(api: Api, record: Recorder) -> Targets:
    targets = {_name(one): _target(api, one) for one in existing("ExternalSecret", _of_the_platform(api))}
    assert [name for name, target in record("the Secrets", targets).items() if target is None] == []
    return targets


@then("on the roadmap's platform, none of these has an empty value")
def targets_are_complete(targets: Targets, inventory: Planned) -> None:
    if inventory.conventions:
        assert {name: str(target) for name, target in targets.items() if not _is_complete(target)} == {}


def _name(one: ExternalSecret) -> str:
    return f"{one.namespace}/{one.target}"


def _target(api: Api, one: ExternalSecret) -> SecretDigests | None:
    return secrets.read(api, one.namespace, one.target)


def _is_complete(found: SecretDigests | None) -> bool:
    return found is not None and bool(found.digests) and all(found.digests.values())


@dataclass(frozen=True, slots=True)
class Comparison:
    """Secrets ("NAMESPACE/NAME") compared with Vault.

    from_vault: all that copy values from Vault unchanged. compared: all but those that differ from a later version.
    """

    compared: frozenset[str]
    differing: tuple[str, ...]
    from_vault: frozenset[str]

    def skipped(self, namespaces: set[str]) -> list[str]:
        """Return the Secrets from Vault in these namespaces that were not compared."""
        return sorted(one for one in self.from_vault - self.compared if one.partition("/")[0] in namespaces)

    def __str__(self) -> str:
        skipped = ", ".join(sorted(self.from_vault - self.compared)) or "none"
        return f"{len(self.compared)} compared; skipped: {skipped}; differing: {'; '.join(self.differing) or 'none'}"


@then(
    "every Secret from Vault has the values that Vault had at its last refresh", target_fixture="comparison"
)
def secrets_match_vault(api: Api, administered_vault: VaultServers, eventually: Wait) -> Comparison:
    # Values may change between the requests of one comparison: only a lasting difference counts.
    return eventually(
        lambda: _compare(api, administered_vault.client()),
        lambda found: bool(found.compared) and not found.differing,
        expected="at least one Secret was compared, and none differs from Vault",
        timeouts="secret_synced",
    )


@then("the comparison includes every relying party with a Secret from Vault")
def relying_parties_are_compared(comparison: Comparison, inventory: Planned) -> None:
    parties = inventory.relying_parties.keys() & inventory.services.keys()
    assert comparison.skipped({inventory.services[name].namespace for name in parties}) == []


def _compare(api: Api, client: VaultClient) -> Comparison:
    stores = [one for one in external_secrets.stores(api) if one.provider == "vault"]
    # Another scenario reports an ExternalSecret that was never synced.
    copied = {
        one: store
        for one in _of_the_platform(api)
        for store in stores
        if one.is_from(store) and one.synced and one.sources
    }
    places = {store.place(source.path) for one, store in copied.items() for source in one.sources}
    stored = {place: vault.read_secret(client, *place) for place in places}
    undecided, differing = set[str](), list[str]()
    for one, store in copied.items():
        target = _target(api, one)
        for source in one.sources:
            found = stored[store.place(source.path)]
            differences = [f"{_name(one)}: {each}" for each in _differences(target, found, source, one)]
            # A later version in Vault may differ, and proves nothing then.
            if differences and not _is_comparable(found, one):
                undecided.add(_name(one))
            if _is_comparable(found, one) or not isinstance(found, KvSecret):
                differing += differences
    names = frozenset(map(_name, copied))
    return Comparison(names - undecided, tuple(differing), names)


def _is_comparable(stored: KvSecret | NetworkFailure | None, one: ExternalSecret) -> bool:
    """Tell whether the version in Vault is older than the last refresh."""
    return isinstance(stored, KvSecret) and bool(
        one.synced and stored.created and stored.created < one.synced
    )


def _differences(
    target: SecretDigests | None,
    stored: KvSecret | NetworkFailure | None,
    source: Source,
    one: ExternalSecret,
) -> Iterator[str]:
    """Yield the names of the keys that differ from Vault, never a value."""
    if not isinstance(stored, KvSecret):
        yield f"{source.path} in Vault: {stored or 'does not exist'}"
    elif source.property in stored.digests or "." not in source.property:  # else a path into a nested value
        wanted = {source.key: stored.digests.get(source.property, "")}
        if not source.key:
            named = {each.key for each in one.sources}
            wanted = {key: digest for key, digest in stored.digests.items() if key not in named}
        actual = target.digests if target else {}
        yield from (f"{key} differs from {source.path}" for key in wanted if actual.get(key) != wanted[key])


@given("an ExternalSecret for a path that Vault does not have")
def missing_path(from_vault: FromVault) -> None:
    from_vault.create(NAME)


@then(parsers.parse('it is not Ready, with the reason "{reason}"'))
def is_not_ready(api: Api, scratch: Scratch, eventually: Wait, reason: str) -> None:
    eventually(
        lambda: _reasons(api, scratch.namespace),
        lambda reasons: any(reason in one.lower() for one in reasons),
        expected=f"it is not Ready: {reason}",
        timeouts="secret_synced",
    )


def _reasons(api: Api, namespace: str) -> list[str]:
    """Return why ExternalSecrets are not Ready: the condition is generic, the event has Vault's answer."""
    waiting = [one for one in external_secrets.external_secrets(api, namespace) if not one.ready]
    names = {f"ExternalSecret/{one.name}" for one in waiting}
    events = [one for one in kubernetes.events(api, namespace) if one.subject in names]
    return [*(one.reason for one in waiting), *(one.message for one in events if one.type == "Warning")]


@then("it creates no Secret")
def no_secret_is_created(api: Api, scratch: Scratch) -> None:
    assert secrets.read(api, scratch.namespace, NAME) is None


@then(
    parsers.parse("every ExternalSecret with a generator has a refresh interval of at least {hours:d} hours")
)
def generated_once(api: Api, record: Recorder, hours: int) -> None:
    generated = record(
        "the ExternalSecrets with a generator", [one for one in _of_the_platform(api) if one.generators]
    )
    assert generated, "no ExternalSecret has a generator"
    assert [str(one) for one in generated if one.refresh and one.refresh < timedelta(hours=hours)] == []


@then("no pod is older than a generated Secret that it uses")
def pods_are_younger(api: Api, record: Recorder) -> None:
    found = record("the pods with a generated Secret, and when it was generated", _with_generated(api))
    assert found, "no pod uses a generated Secret"
    assert [str(use) for use, generated in found if use.started and use.started < generated] == []


def _with_generated(api: Api) -> list[tuple[SecretUse, datetime]]:
    generated = {
        (one.namespace, one.target): one.synced
        for one in _of_the_platform(api)
        if one.generators and one.synced
    }
    uses = [(use, generated.get((use.namespace, use.secret))) for use in secrets.uses(api)]
    return [(use, moment) for use, moment in uses if moment]


@then("every ExternalSecret with values from a store has a refresh interval")
def values_are_refreshed(api: Api, record: Recorder) -> None:
    found = [one for one in record("the ExternalSecrets", _of_the_platform(api)) if one.reads_store]
    assert [str(one) for one in existing("ExternalSecret from a store", found) if one.refresh is None] == []
