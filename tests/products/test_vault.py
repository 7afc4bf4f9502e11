"""HashiCorp's Vault, in whose place the lab runs OpenBao."""

import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.capacity import credentials
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.oidc.relying_party import Access, Account
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.recovery import unseal
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import KvSecret, Member, State, VaultClient
from clusterspec.probes.secret_stores.vault_reader import open_reader
from clusterspec.probes.settings import platform
from clusterspec.probes.settings.recorded import find_drift
from clusterspec.probes.strangers.vault import find_open_access
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.resources import drills
from clusterspec.target.secret import Secret
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import certificate, running
from tests.unit.probes.browser.places import World
from tests.unit.probes.listings import api_of, named, secret
from tests.unit.probes.servers import Authority

HERE = LocalVantage("here")
HOST = "vault.example"
ONE_KEY = {"type": "shamir", "n": 1, "t": 1}
SOON = Timeouts(within=60.0, every=0.2)
CONFIGURATION = """
disable_mlock = true
api_addr = "https://127.0.0.1:{port}"
cluster_addr = "https://127.0.0.1:{cluster}"
listener "tcp" {{
  address = "127.0.0.1:{port}"
  cluster_address = "127.0.0.1:{cluster}"
  tls_cert_file = "{tls}"
  tls_key_file = "{tls}"
}}
storage "raft" {{
  path = "{folder}"
  node_id = "one"
}}
"""


@dataclass(frozen=True)
class Server:
    """A server with an empty disk."""

    port: int
    folder: Path
    roots: Path

    def client(self, token: str = "") -> VaultClient:
        file = self.folder / "token"
        file.write_text(token)
        return VaultClient(HERE, f"https://127.0.0.1:{self.port}", self.roots, file if token else None, 30.0)

    def becomes(self, state: State) -> Member:
        found = eventually(
            lambda: vault.read_server_state(self.client(), "one"),
            lambda now: isinstance(now, Member) and now.state is state,
            expected=f"the server is {state}",
            timeouts=SOON,
        )
        assert isinstance(found, Member)
        return found

    def call(self, token: str, call: Callable[[Any], Any]) -> Any:
        return vault.try_call(self.client(token), call)

    def run(self, *argv: str, token: str) -> None:
        """Run a command as in the server's container."""
        place = {
            "HOME": str(self.folder),
            "VAULT_ADDR": f"https://127.0.0.1:{self.port}",
            "VAULT_CACERT": str(self.roots),
        }
        path = f"{built.programs('vault')}:{os.environ['PATH']}"
        subprocess.run(argv, env={**place, "PATH": path}, input=f"{token}\n", text=True, check=True)


@pytest.fixture
def start(tmp_path: Path, authority: Authority) -> Iterator[Callable[[str], Server]]:
    """``start("first")``: a new server."""
    with ExitStack() as stack:

        def server(name: str) -> Server:
            port, folder = free_port(), tmp_path / name
            (folder / "data").mkdir(parents=True)
            tls = certificate(authority, HOST, "127.0.0.1")
            text = CONFIGURATION.format(port=port, cluster=free_port(), tls=tls, folder=folder / "data")
            (folder / "vault.hcl").write_text(text)
            argv = (built.programs("vault") / "vault", "server", f"-config={folder / 'vault.hcl'}")
            stack.enter_context(running(folder, *argv, environment={"PATH": os.environ["PATH"]}))
            made = Server(port, folder, authority.file)
            made.becomes(State.UNINITIALIZED)
            return made

        yield server


def test_a_server_reports_its_state_and_its_peers(start: Callable[[str], Server]) -> None:
    server = start("first")
    token = drills.initialize_vault(server.client(), HERE, ONE_KEY).reveal()
    active = server.becomes(State.ACTIVE)
    assert (active.version, active.since is not None) == ("1.21.4", True)
    (peer,) = _some(vault.list_peers(server.client(token)))
    assert (peer.id, peer.voter, peer.leader) == ("one", True, True)
    server.call(token, lambda api: api.sys.seal())
    server.becomes(State.SEALED)


def test_a_restored_snapshot_is_unsealed_with_the_original_keys(start: Callable[[str], Server]) -> None:
    first, second = start("first"), start("second")
    made = first.call("", lambda api: api.sys.initialize(secret_shares=3, secret_threshold=2))
    token, keys = made["root_token"], made["keys_base64"]
    first.call("", lambda api: api.sys.submit_unseal_keys(keys[:2]))
    first.becomes(State.ACTIVE)
    first.call(token, lambda api: api.sys.enable_secrets_engine("kv", "kv", options={"version": "2"}))
    written = _written(first, token, "original")
    snapshot = str(first.folder / "snapshot")
    first.run("vault", "login", "-no-print", "-", token=token)
    first.run("vault", "operator", "raft", "snapshot", "save", snapshot, token=token)

    seal = first.call("", lambda api: api.sys.read_seal_status())
    own = drills.initialize_vault(second.client(), HERE, seal).reveal()
    second.becomes(State.ACTIVE)
    second.run("/bin/sh", "-c", drills._VAULT_RESTORE_SCRIPT, "drill", snapshot, token=own)
    second.becomes(State.SEALED)

    def unseal(api: Any) -> Any:
        return api.sys.submit_unseal_keys(keys[:2])

    # As bank-vaults' side-car does: again and again, since a server that is still sealing ignores the keys.
    eventually(
        lambda: (second.call("", unseal), vault.read_server_state(second.client(), "one"))[1],
        lambda now: isinstance(now, Member) and now.state is State.ACTIVE,
        expected="the server is active with the old keys",
        timeouts=Timeouts(within=60.0, every=2.0),
    )
    assert vault.read_secret(second.client(token), "kv", "note") == written


def _written(server: Server, token: str, text: str) -> KvSecret:
    eventually(
        lambda: server.call(
            token,
            lambda api: api.secrets.kv.v2.create_or_update_secret("note", {"text": text}, mount_point="kv"),
        ),
        lambda said: isinstance(said, dict),
        expected="the engine accepts a secret",
        timeouts=SOON,
    )
    return KvSecret(1, {"text": short_sha256(text)})


def test_an_oidc_account_is_read_with_its_admin_status(start: Callable[[str], Server]) -> None:
    server = start("first")
    token = drills.initialize_vault(server.client(), HERE, ONE_KEY).reveal()
    server.becomes(State.ACTIVE)
    server.call(token, lambda api: api.sys.enable_auth_method("oidc"))
    accessor = server.call(token, lambda api: api.sys.list_auth_methods())["data"]["oidc/"]["accessor"]
    identity = server.call(token, lambda api: api.secrets.identity.create_or_update_entity("anna"))
    entity = identity["data"]["id"]
    server.call(
        token,
        lambda api: api.secrets.identity.create_or_update_entity_alias("anna@example.org", entity, accessor),
    )
    server.call(
        token,
        lambda api: api.secrets.identity.create_or_update_group(
            "admins", policies=["admin"], member_entity_ids=[entity]
        ),
    )
    api, at = APPLICATIONS["vault"].api, World({HOST: server.port})
    root = Access("", Secret("root", token))
    found = api.account(at, HOST, "anna@example.org", root, server.roots)
    assert found == Account("anna@example.org", "", administrator=True, source="oidc/")
    assert api.account(at, HOST, "unknown", root, server.roots) is None


def _some(found: Any) -> tuple[vault.Peer, ...]:
    assert isinstance(found, tuple), str(found)
    return found


@pytest.mark.parametrize(("shares", "threshold"), [(1, 1), (5, 3)])
def test_unseal_keys_are_verified_without_sealing_the_server(
    start: Callable[[str], Server], shares: int, threshold: int
) -> None:
    server = start("first")
    made = server.call("", lambda client: client.sys.initialize(shares, threshold))
    server.call("", lambda client: client.sys.submit_unseal_keys(made["keys"]))
    server.becomes(State.ACTIVE)
    # As bank-vaults stores them.
    stored = {f"vault-unseal-{number}": each.encode() for number, each in enumerate(made["keys"])}
    with open_reader(server.client(made["root_token"])) as reader:
        sealed = unseal.fetch_sealed_checksums(reader)
    assert unseal.check_keys(sealed, Ref("Secret", "", "s"), {**stored, "vault-root": b"no key"}) == []
    (wrong,) = unseal.check_keys(sealed, Ref("Secret", "", "s"), {**stored, "vault-unseal-0": b"ab" * 33})
    assert wrong.message.startswith("vault-unseal-0 would not unseal")
    assert [each.reason for each in unseal.check_keys(sealed, Ref("Secret", "", "s"), None)] == [
        "UnsealKeyMissing"
    ]
    server.becomes(State.ACTIVE)


def test_tokens_roles_and_settings_are_checked(start: Callable[[str], Server]) -> None:
    def built(name: str) -> tuple[Server, str]:
        server = start(name)
        token = drills.initialize_vault(server.client(), HERE, ONE_KEY).reveal()
        server.becomes(State.ACTIVE)
        for kind in ("kubernetes", "oidc", "approle", "userpass"):
            server.call(token, lambda client, kind=kind: client.sys.enable_auth_method(kind))
        server.call(token, lambda client: client.sys.enable_secrets_engine("kv-v2", "kv"))
        eventually(
            lambda: server.call(token, lambda client: client.read("kv/config")),
            lambda found: isinstance(found, dict),
            expected="the engine answers",
            timeouts=SOON,
        )
        return server, token

    (first, token), (second, other) = built("first"), built("second")
    with open_reader(second.client(other)) as reader:
        accepted = platform.read_vault_settings(reader)
    with open_reader(first.client(token)) as reader:
        assert find_drift(accepted, platform.read_vault_settings(reader)) == []
        assert find_open_access(reader) == []
        role = {"bound_service_account_names": "*", "bound_service_account_namespaces": "*"}
        reader.send("POST", "auth/kubernetes/role/all", role).raise_for_status()
        assert named(find_open_access(reader)) == ["Vault role auth/kubernetes/role/all: BoundToEveryAccount"]
        assert named(find_drift(accepted, platform.read_vault_settings(reader))) == [
            "Vault role auth/kubernetes/role/all: SettingAdded"
        ]
        reader.send("POST", "kv/metadata/a/b", {"delete_version_after": "47h"}).raise_for_status()
        reader.send("POST", "kv/data/a/b", {"data": {"k": "v"}}).raise_for_status()
        assert [each.object for each in credentials.list_vault_expiries(reader)] == ["Vault secret kv/a/b"]
        short, revoked = (
            reader.send("POST", "auth/token/create", {"ttl": "47h"}).json()["auth"]["client_token"]
            for _ in range(2)
        )
        reader.send("POST", "auth/token/revoke", {"token": revoked}).raise_for_status()
        cluster = api_of(
            secret("root", token=token), secret("short", token=short), secret("revoked", token=revoked)
        )
        ends, dead = credentials.look_up_vault_tokens(cluster, reader)
        assert ([each.object for each in ends], named(dead)) == (
            ["Secret shop/short"],
            ["Secret shop/revoked: TokenInvalid"],
        )
