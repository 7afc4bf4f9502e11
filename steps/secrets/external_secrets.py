"""Steps that check that the External Secrets Operator copies values from its stores into Secrets.

Values are compared by digest, so they never appear in a report. A "target" is the Secret that an ExternalSecret
writes.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.secrets import (
    EXTERNAL_SECRET_NOT_SYNCED,
    MISSING_PATH_NOT_REPORTED,
    POD_OLDER_THAN_SECRET,
    REFRESH_INTERVAL_WRONG,
    SECRET_NOT_COMPARED,
    SECRET_VALUE_EMPTY,
)
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, require_any
from clusterspec.journeys.shared.stores import VaultExternalSecrets
from clusterspec.journeys.shared.vault import VaultServers
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import RunHealthCheck, Scratch, StopAsUnsupported, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.secret_stores import external_secrets, secrets, vault
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Source
from clusterspec.probes.secret_stores.secrets import SecretDigests, SecretUse
from clusterspec.probes.secret_stores.vault import KvSecret, VaultClient
from clusterspec.target.inventory import Inventory

scenarios("secrets/external_secrets.feature")

Targets = Mapping[str, "SecretDigests | None"]
"""The target Secret of each ExternalSecret, keyed by "NAMESPACE/NAME", or None if the Secret is missing."""
NAME = "absent"
_EXTERNAL_SECRETS = Ref("external-secrets", "", "")
REFRESH_GRACE_PERIOD = timedelta(minutes=2)
"""How late a refresh may be before it is overdue. The operator processes ExternalSecrets in turn and retries."""


def _list_platform_secrets(api: Api) -> tuple[ExternalSecret, ...]:
    return external_secrets.list_external_secrets(api, selector=NON_TEST_SELECTOR)


@then("every SecretStore and ClusterSecretStore is Ready")
def stores_are_ready(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("stores"))


@then("every ExternalSecret is Ready and refreshed on schedule")
def external_secrets_are_synced(api: Api, eventually: Wait, some: RequireSome) -> None:
    some("ExternalSecret", _list_platform_secrets(api))
    with blaming_last_poll(
        EXTERNAL_SECRET_NOT_SYNCED,
        lambda resources: subjects.first_object_ref("ExternalSecret", filter(_is_behind, resources)),
    ):
        eventually(
            lambda: _list_platform_secrets(api),
            lambda resources: bool(resources) and not any(map(_is_behind, resources)),
            expected="at least one ExternalSecret exists, all are Ready, and none is overdue for a refresh",
            timeouts="secret_synced",
        )


def _is_behind(secret: ExternalSecret) -> bool:
    # Ready stays True while the operator is down, so check the refresh time too.
    return not secret.ready or secret.overdue(datetime.now(UTC), REFRESH_GRACE_PERIOD)


@then("each of their Secrets exists", target_fixture="targets")
def targets_exist(api: Api, record: Recorder) -> Targets:
    targets = {
        _get_target_name(secret): _read_target(api, secret)
        for secret in require_any("ExternalSecret", _list_platform_secrets(api))
    }
    with blaming(
        EXTERNAL_SECRET_NOT_SYNCED,
        subjects.first_name_ref("Secret", (name for name in targets if targets[name] is None)),
    ):
        assert (
            missing := [name for name, target in record("the Secrets", targets).items() if target is None]
        ) == [], f"the target Secrets of ExternalSecrets do not exist: {format_value(missing)}"
    return targets


@then("on the reference platform, none of these Secrets has an empty value")
def targets_are_complete(targets: Targets, inventory: Inventory) -> None:
    if inventory.conventions:
        incomplete = {name: str(target) for name, target in targets.items() if not _is_complete(target)}
        with blaming(SECRET_VALUE_EMPTY, subjects.first_name_ref("Secret", incomplete)):
            assert incomplete == {}, f"Secrets have no keys or an empty value: {format_value(incomplete)}"


def _get_target_name(secret: ExternalSecret) -> str:
    return f"{secret.namespace}/{secret.target}"


def _read_target(api: Api, secret: ExternalSecret) -> SecretDigests | None:
    return secrets.read(api, secret.namespace, secret.target)


def _is_complete(secret: SecretDigests | None) -> bool:
    return secret is not None and bool(secret.digests) and all(secret.digests.values())


@dataclass(frozen=True, slots=True)
class Comparison:
    """The result of comparing Secrets with Vault. Secrets are identified as "NAMESPACE/NAME".

    `from_vault` has all Secrets that copy values from Vault unchanged, and `compared` those with a conclusive result.
    A difference is inconclusive if the value in Vault was written after the Secret's last refresh.
    """

    compared: frozenset[str]
    differing: tuple[str, ...]
    from_vault: frozenset[str]

    def skipped(self, namespaces: set[str]) -> list[str]:
        """Return the Secrets from Vault in these namespaces that were not compared."""
        return sorted(
            name for name in self.from_vault - self.compared if name.partition("/")[0] in namespaces
        )

    def __str__(self) -> str:
        skipped = ", ".join(sorted(self.from_vault - self.compared)) or "none"
        return f"{len(self.compared)} compared; skipped: {skipped}; differing: {'; '.join(self.differing) or 'none'}"


@then(
    "every Secret from Vault has the values that Vault had at its last refresh", target_fixture="comparison"
)
def secrets_match_vault(api: Api, administered_vault: VaultServers, eventually: Wait) -> Comparison:
    # Values may change between the requests of one comparison: only a lasting difference counts.
    with blaming(EXTERNAL_SECRET_NOT_SYNCED, _EXTERNAL_SECRETS):
        return eventually(
            lambda: _compare_with_vault(api, administered_vault.client()),
            lambda comparison: bool(comparison.compared) and not comparison.differing,
            expected="at least one Secret was compared, and none differs from Vault",
            timeouts="secret_synced",
        )


@then("no Secret of a relying party was skipped because Vault changed after its last refresh")
def relying_parties_are_compared(comparison: Comparison, inventory: Inventory) -> None:
    parties = inventory.relying_parties.keys() & inventory.services.keys()
    skipped = comparison.skipped({inventory.services[name].namespace for name in parties})
    with blaming(SECRET_NOT_COMPARED, subjects.first_name_ref("Secret", skipped)):
        assert skipped == [], (
            f"Secrets could not be compared because Vault changed after their last refresh: {format_value(skipped)}"
        )


def _compare_with_vault(api: Api, client: VaultClient) -> Comparison:
    """Compare each Secret with the Vault secrets that its ExternalSecret copies.

    A difference counts only if Vault's value predates the last refresh. Otherwise the Secret may merely be waiting
    for its next refresh, so it is left out of `compared`.
    """
    stores = [store for store in external_secrets.list_stores(api) if store.provider == "vault"]
    # Another scenario reports an ExternalSecret that was never synced.
    store_by_secret = {
        secret: store
        for secret in _list_platform_secrets(api)
        for store in stores
        if secret.is_from(store) and secret.synced and secret.sources
    }
    locations = {
        store.place(source.path) for secret, store in store_by_secret.items() for source in secret.sources
    }
    stored = {location: vault.read_secret(client, *location) for location in locations}
    inconclusive, differing = set[str](), list[str]()
    for secret, store in store_by_secret.items():
        target = _read_target(api, secret)
        for source in secret.sources:
            vault_secret = stored[store.place(source.path)]
            differences = [
                f"{_get_target_name(secret)}: {difference}"
                for difference in _find_differences(target, vault_secret, source, secret)
            ]
            is_conclusive = _predates_last_refresh(vault_secret, secret)
            if differences and not is_conclusive:
                inconclusive.add(_get_target_name(secret))
            # A secret that Vault does not return always counts as a difference.
            if is_conclusive or not isinstance(vault_secret, KvSecret):
                differing += differences
    names = frozenset(map(_get_target_name, store_by_secret))
    return Comparison(names - inconclusive, tuple(differing), names)


def _predates_last_refresh(stored: KvSecret | NetworkFailure | None, secret: ExternalSecret) -> bool:
    return isinstance(stored, KvSecret) and bool(
        secret.synced and stored.created and stored.created < secret.synced
    )


def _find_differences(
    target: SecretDigests | None,
    stored: KvSecret | NetworkFailure | None,
    source: Source,
    secret: ExternalSecret,
) -> Iterator[str]:
    """Yield the names of the keys that differ from Vault, never a value."""
    if not isinstance(stored, KvSecret):
        yield f"{source.path} in Vault: {stored or 'does not exist'}"
        return
    if "." in source.property and source.property not in stored.digests:  # a path into a nested value
        return
    if source.key:
        expected = {source.key: stored.digests.get(source.property, "")}
    else:  # All properties are copied, except those that another source sets by key.
        explicit_keys = {other.key for other in secret.sources}
        expected = {key: digest for key, digest in stored.digests.items() if key not in explicit_keys}
    actual = target.digests if target else {}
    yield from (f"{key} differs from {source.path}" for key in expected if actual.get(key) != expected[key])


@given("an ExternalSecret for a path that Vault does not have")
def missing_path(from_vault: VaultExternalSecrets) -> None:
    from_vault.create(NAME)


@then(parsers.parse('it is not Ready, with the reason "{reason}"'))
def is_not_ready(api: Api, scratch: Scratch, eventually: Wait, reason: str) -> None:
    with blaming(MISSING_PATH_NOT_REPORTED, _EXTERNAL_SECRETS):
        eventually(
            lambda: _list_unready_reasons(api, scratch.namespace),
            lambda reasons: any(reason in message.lower() for message in reasons),
            expected=f"the ExternalSecret is not Ready: {reason}",
            timeouts="secret_synced",
        )


def _list_unready_reasons(api: Api, namespace: str) -> list[str]:
    """Return why ExternalSecrets are not Ready. Events are included because only they contain Vault's error."""
    unready = [
        secret for secret in external_secrets.list_external_secrets(api, namespace) if not secret.ready
    ]
    names = {f"ExternalSecret/{secret.name}" for secret in unready}
    events = [event for event in kubernetes.events(api, namespace) if event.subject in names]
    return [
        *(secret.reason for secret in unready),
        *(event.message for event in events if event.type == "Warning"),
    ]


@then("it creates no Secret")
def no_secret_is_created(api: Api, scratch: Scratch) -> None:
    with blaming(MISSING_PATH_NOT_REPORTED, _EXTERNAL_SECRETS):
        assert secrets.read(api, scratch.namespace, NAME) is None, (
            "a Secret was created for a path that does not exist in Vault"
        )


@then(
    parsers.parse("every ExternalSecret with a generator has a refresh interval of at least {hours:d} hours")
)
def generated_once(api: Api, record: Recorder, hours: int, unsupported: StopAsUnsupported) -> None:
    resources = record("the ExternalSecrets with a generator", _list_generated(api, unsupported))
    regenerated = [
        secret for secret in resources if secret.refresh and secret.refresh < timedelta(hours=hours)
    ]
    with blaming(REFRESH_INTERVAL_WRONG, subjects.first_object_ref("ExternalSecret", regenerated)):
        assert [str(secret) for secret in regenerated] == [], (
            f"generated values are refreshed more often than every {hours} hours: {format_value(regenerated)}"
        )


@then("no pod is older than a generated Secret that it uses")
def pods_are_younger(api: Api, record: Recorder, unsupported: StopAsUnsupported) -> None:
    uses = record(
        "the pods with a generated Secret, and when it was generated", _list_generated_uses(api, unsupported)
    )
    older = [
        use
        for use, generated in require_any("pod with a generated Secret", uses)
        if use.started and use.started < generated
    ]
    with blaming(
        POD_OLDER_THAN_SECRET, subjects.first_name_ref("Pod", (f"{use.namespace}/{use.pod}" for use in older))
    ):
        assert [str(use) for use in older] == [], (
            f"pods started before their Secret was last generated: {format_value(older)}"
        )


def _list_generated(api: Api, unsupported: StopAsUnsupported) -> list[ExternalSecret]:
    """Return the ExternalSecrets with a generator. Having none is no failure: the roadmap plans to remove them."""
    resources = [
        secret for secret in require_any("ExternalSecret", _list_platform_secrets(api)) if secret.generators
    ]
    return resources or unsupported("there is no ExternalSecret with a generator")


def _list_generated_uses(api: Api, unsupported: StopAsUnsupported) -> list[tuple[SecretUse, datetime]]:
    generated = {
        (secret.namespace, secret.target): secret.synced
        for secret in _list_generated(api, unsupported)
        if secret.synced
    }
    uses = [(use, generated.get((use.namespace, use.secret))) for use in secrets.list_pod_uses(api)]
    return [(use, moment) for use, moment in uses if moment]


@then("every ExternalSecret with values from a store has a refresh interval")
def values_are_refreshed(api: Api, record: Recorder) -> None:
    resources = [
        secret for secret in record("the ExternalSecrets", _list_platform_secrets(api)) if secret.reads_store
    ]
    never_refreshed = [
        secret for secret in require_any("ExternalSecret from a store", resources) if secret.refresh is None
    ]
    with blaming(REFRESH_INTERVAL_WRONG, subjects.first_object_ref("ExternalSecret", never_refreshed)):
        assert [str(secret) for secret in never_refreshed] == [], (
            f"ExternalSecrets are never refreshed: {format_value(never_refreshed)}"
        )
