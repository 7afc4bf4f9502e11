"""The library step for the keys of a Vault secret."""

from http import HTTPStatus

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.shared.vault import VAULT
from clusterspec.journeys.steps.declaration import Effect, capture_quoted, library_step
from clusterspec.journeys.steps.infrastructure_rules import VAULT_KEYS_UNAVAILABLE
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.polling import Evaluation, get_timeouts
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import VaultClient, VaultRefused


def _parse_path(path: str) -> str:
    if {"", ".", ".."} & set(path.split("/")):
        raise ValueError(f'write the path of a Vault secret as "MOUNT/PATH", not "{path}"')
    return path


def _split_keys(text: str) -> list[str]:
    keys = [key.strip() for key in text.split(",")]
    if not all(keys):
        raise ValueError(f'write the keys as "KEY, KEY", not "{text}"')
    return keys


@library_step(
    rf"the Vault secret {capture_quoted('path')} has the keys? {capture_quoted('keys')}{WITHIN_SUFFIX}",
    area="Vault and metrics",
    effect=Effect.READS,
    validate=lambda arguments: (_parse_path(arguments["path"]), _split_keys(arguments["keys"])),
    examples=['Then the Vault secret "kv/wiki/database" has the keys "username, password"'],
)
def check_vault_keys(
    journey: Journey,
    eventually: Wait,
    vault_connection: VaultClient,
    path: str,
    keys: str,
    within: str | None,
) -> None:
    """Require keys that are not empty in a KV secret, named as for `vault kv get`. Values are never shown."""
    path = _parse_path(journey.expand_text(path))
    required_keys = [journey.expand_text(key) for key in _split_keys(keys)]

    def observe() -> Evaluation:
        present_keys = vault.read_filled_keys(vault_connection, path)
        if isinstance(present_keys, VaultRefused) and present_keys.status == HTTPStatus.FORBIDDEN:
            raise CannotObserve(f"the Vault secret {path}", vault_connection.vantage.name, str(present_keys))
        if present_keys is None or isinstance(present_keys, NetworkFailure):
            return Evaluation(is_met=False, description=str(present_keys or "the secret does not exist"))
        missing = ", ".join(key for key in required_keys if key not in present_keys)
        description = f"the secret has {', '.join(present_keys) or 'no value'}"
        return Evaluation(
            not missing, f"{description}; missing or empty: {missing}" if missing else description
        )

    with blaming(VAULT_KEYS_UNAVAILABLE, VAULT):
        eventually(
            observe,
            bool,
            expected=f"the Vault secret {path} has the keys {', '.join(required_keys)}",
            timeouts=get_timeouts(journey, within),
            vantage=vault_connection.vantage.name,
        )
