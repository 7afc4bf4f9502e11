"""Steps that check Vault's Raft cluster, volumes, secret versioning, auth methods and UI."""

from collections.abc import Mapping
from functools import partial

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.secrets import (
    RAFT_DEGRADED,
    VAULT_LOGIN_FAILS,
    VAULT_READ_NOT_REFUSED,
    VAULT_UI_NOT_SERVED,
    VAULT_VOLUME_WRONG,
    VAULT_WRITE_FAILS,
)
from clusterspec.journeys.shared.certificates import get_roots
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.vault import (
    VAULT,
    ScratchKv,
    VaultServers,
    read_raft_cluster,
    retry_on_timeout,
)
from clusterspec.journeys.wiring import StopAsUnsupported, Wait
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.storage import Claim
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.secret_stores import external_secrets, vault
from clusterspec.probes.secret_stores.vault import KvSecret, VaultRefused
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Acme, Inventory

scenarios("secrets/vault.feature")

NAME, KEY = "note", "text"
OLD, NEW = "the first value", "the second value"
TITLES = ("<title>OpenBao", "<title>Vault")
"""The HTML titles of the UIs of Vault and of its fork OpenBao."""
OK = 200
UNKNOWN_ROLE = "clusterspec-unknown-role"
RWO = {"ReadWriteOnce", "ReadWriteOncePod"}


@then("each Vault server is a voter with its own address")
def all_are_voters(administered_vault: VaultServers, inventory: Inventory, eventually: Wait) -> None:
    count = inventory.vault.servers
    with blaming(RAFT_DEGRADED, VAULT):
        eventually(
            lambda: read_raft_cluster(administered_vault),
            lambda raft: len(raft.voters) == count == len({voter.address for voter in raft.voters}),
            expected=f"Vault has {count} Raft voters with different addresses",
            timeouts="vault",
        )


@then("the voters follow the one active server")
def one_leader(administered_vault: VaultServers, eventually: Wait) -> None:
    # Poll, because the servers respond at different moments and may disagree during an election.
    with blaming(RAFT_DEGRADED, VAULT):
        eventually(
            lambda: read_raft_cluster(administered_vault),
            lambda raft: raft.leader is not None,
            expected="one Vault server is active, and the other Raft voters follow it",
            timeouts="vault",
        )


@then("each server has its own volume with access mode RWO")
def own_volumes(administered_vault: VaultServers, api: Api, record: Recorder) -> None:
    server_pvcs = record("the volumes of the servers", _list_server_pvcs(administered_vault, api))
    with blaming(VAULT_VOLUME_WRONG, Ref("Namespace", "", administered_vault.namespace)):
        assert (
            invalid := {
                name: list(map(str, pvcs)) for name, pvcs in server_pvcs.items() if not _is_one_rwo(pvcs)
            }
        ) == {}, f"Vault servers do not have exactly one bound ReadWriteOnce PVC: {format_value(invalid)}"
        assert len({pvc.volume for pvcs in server_pvcs.values() for pvc in pvcs}) == len(server_pvcs), (
            f"some of the {len(server_pvcs)} Vault servers share a volume"
        )


def _list_server_pvcs(servers: VaultServers, api: Api) -> Mapping[str, list[Claim]]:
    """Return the PersistentVolumeClaims that each server's pod mounts, by the pod's name."""
    pvcs = storage.list_pvcs(api, servers.namespace)
    mounted = storage.list_mounted_pvcs(api, servers.namespace)
    return {name: [pvc for pvc in pvcs if pvc.name in mounted.get(name, ())] for name in servers.names}


def _is_one_rwo(pvcs: list[Claim]) -> bool:
    return [pvc.phase for pvc in pvcs] == ["Bound"] and all(
        pvc.volume and set(pvc.access_modes) <= RWO for pvc in pvcs
    )


@given("a secret in Vault")
def secret_in_vault(scratch_kv: ScratchKv) -> None:
    with blaming(VAULT_WRITE_FAILS, VAULT):
        version = scratch_kv.write(NAME, **{KEY: OLD})
        assert version == 1, f"Vault stored the secret as version {version}, not version 1"


@when("a new value is written")
def write_new_value(scratch_kv: ScratchKv) -> None:
    with blaming(VAULT_WRITE_FAILS, VAULT):
        version = scratch_kv.write(NAME, **{KEY: NEW})
        assert version == 2, f"Vault stored the secret as version {version}, not version 2"  # noqa: PLR2004 - the second version


@then("version 2 has the new value and version 1 the old value")
def both_versions_exist(administered_vault: VaultServers, scratch_kv: ScratchKv, eventually: Wait) -> None:
    client, path = administered_vault.client(), scratch_kv.path(NAME)
    # A standby server may answer, some milliseconds behind the leader.
    with blaming(VAULT_WRITE_FAILS, VAULT):
        eventually(
            lambda: [vault.read_secret(client, scratch_kv.mount, path, version) for version in (None, 1)],
            lambda versions: (
                versions == [KvSecret(2, {KEY: short_sha256(NEW)}), KvSecret(1, {KEY: short_sha256(OLD)})]
            ),
            expected="the latest version, 2, has the new value, and version 1 the old value",
            timeouts="vault",
        )


@then(parsers.parse("every server answers a read without a token with {status:d}"))
def token_is_required(
    administered_vault: VaultServers, scratch_kv: ScratchKv, record: Recorder, status: int
) -> None:
    answers = record(
        "the answers to a read without a token", _read_anonymously(administered_vault, scratch_kv)
    )
    with blaming(VAULT_READ_NOT_REFUSED, VAULT):
        assert answers == dict.fromkeys(answers, VaultRefused(status)), describe_mismatch(
            "responses to a read without a token", answers, dict.fromkeys(answers, VaultRefused(status))
        )


def _read_anonymously(servers: VaultServers, scratch_kv: ScratchKv) -> Mapping[str, object]:
    path = scratch_kv.path(NAME)
    return {
        name: retry_on_timeout(
            partial(vault.read_secret, servers.client(name, anonymous=True), scratch_kv.mount, path)
        )
        for name in servers.names
    }


@then(parsers.parse("the auth method {method} is enabled"))
def auth_method_is_enabled(
    administered_vault: VaultServers, api: Api, unsupported: StopAsUnsupported, record: Recorder, method: str
) -> None:
    require_use(api, method, unsupported)
    enabled = record(
        "the auth methods", retry_on_timeout(partial(vault.list_auth_methods, administered_vault.client()))
    )
    with blaming(VAULT_LOGIN_FAILS, VAULT):
        assert not isinstance(enabled, NetworkFailure) and enabled.kinds.get(f"{method}/") == method, (  # noqa: PT018 - one check
            f"the auth method {method} was not found: {enabled}"
        )


def require_use(api: Api, method: str, unsupported: StopAsUnsupported) -> None:
    """Mark the scenario unsupported if the stores use another auth method, such as a token or an AppRole."""
    stores = external_secrets.list_stores(api) if method == "kubernetes" else ()
    logins = {store.login for store in stores if store.provider == "vault"}
    if logins and method not in logins:
        unsupported(f"the secret stores do not use auth/{method} to sign in to Vault")


@then(parsers.parse("{method} accepts the platform's role and rejects an unknown role"))
def role_is_accepted(
    administered_vault: VaultServers,
    api: Api,
    inventory: Inventory,
    unsupported: StopAsUnsupported,
    eventually: Wait,
    method: str,
) -> None:
    roles = _list_roles(api, inventory, method, unsupported)
    # For OIDC, Vault may first request the identity provider's configuration.
    with blaming(VAULT_LOGIN_FAILS, VAULT):
        eventually(
            lambda: _try_roles(administered_vault, method, (*roles, UNKNOWN_ROLE)),
            lambda answers: answers == {**dict.fromkeys(roles, "accepted"), UNKNOWN_ROLE: "rejected"},
            expected=f"{method} accepts {', '.join(roles)} and rejects {UNKNOWN_ROLE}",
            timeouts="vault",
        )


def _try_roles(
    servers: VaultServers, method: str, roles: tuple[str, ...]
) -> Mapping[str, str | NetworkFailure]:
    client = servers.client(anonymous=True)
    results = {role: vault.accepts_role(client, method, method, role) for role in roles}
    return {
        role: accepted if isinstance(accepted, NetworkFailure) else "accepted" if accepted else "rejected"
        for role, accepted in results.items()
    }


def _list_roles(api: Api, inventory: Inventory, method: str, unsupported: StopAsUnsupported) -> list[str]:
    """Return the Vault roles to test: the inventory's role for OIDC, otherwise the roles that secret stores use."""
    if method == "oidc":
        party = inventory.relying_parties["vault"]
        return [party.role or unsupported("[relying_parties.vault] has no role")]
    roles = sorted(
        {store.role for store in external_secrets.list_stores(api) if store.login == method and store.role}
    )
    with blaming(VAULT_LOGIN_FAILS, VAULT):
        assert roles, f"no secret store authenticates to Vault with the {method} auth method"
    return roles


@when("a client on the public internet opens the Vault UI", target_fixture="page")
def open_page(
    internet: Vantage, inventory: Inventory, acme: Acme, unsupported: StopAsUnsupported, record: Recorder
) -> Response | NetworkFailure:
    host = inventory.host_of("vault")
    roots = get_roots(acme, acme.chosen, unsupported)
    return record("the Vault UI", http.get(internet, f"https://{host}/ui/", verify=roots), internet)


@then("the page loads with a certificate of the chosen ACME environment")
def page_loads(page: Response | NetworkFailure) -> None:
    # The client trusts only the CAs of the configured ACME environment, so any other certificate fails the request.
    with blaming(VAULT_UI_NOT_SERVED, VAULT):
        assert isinstance(page, Response), f"the Vault UI did not load: {page}"
        assert page.status == OK, f"the Vault UI returned {page}; expected HTTP {OK}"
        assert any(title in page.text for title in TITLES), (
            f"the page does not have the title of Vault or OpenBao: {page}"
        )
