"""Secrets in Vault and zones on the DNS server are created under unique names, and removed."""

import json
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.probes.outcomes import CannotObserve, TimedOut
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import VaultRefused
from clusterspec.probes.waiting import Timeouts
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target.resources import base
from clusterspec.target.resources.kv import KvFolders
from clusterspec.target.resources.zones import Zones
from clusterspec.target.secret import Secret
from tests.unit.target.resources.notes import ALIVE, DEAD, EVERYBODY_S, OLD, RUN


@pytest.fixture(autouse=True)
def _quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(base, "REMOVED", Timeouts(within=0.0))


class Engine:
    """The secrets engine of a Vault; a sealed one refuses every request."""

    def __init__(self) -> None:
        self.kept: dict[str, list[dict[str, str]]] = {}
        self.sealed = False
        self.lost: list[str] = []

    def create_or_update_secret(
        self, path: str, values: dict[str, str], cas: int | None, *, mount_point: str
    ) -> Any:
        assert mount_point == "kv"
        lost = self.lost.pop(0) if self.lost else ""
        if lost == "request":
            return TimedOut(5)
        if cas not in {None, len(self.kept.get(path, ()))}:
            return VaultRefused(400, "check-and-set parameter did not match the current version")
        self.kept.setdefault(path, []).append(values)
        return TimedOut(5) if lost else {"data": {"version": len(self.kept[path])}}

    def list_secrets(self, path: str, *, mount_point: str) -> Any:
        assert mount_point == "kv"
        rest = [each.removeprefix(f"{path}/") for each in self.kept if each.startswith(f"{path}/")]
        keys = sorted({f"{one}/" if more else one for each in rest for one, more, _ in [each.partition("/")]})
        return {"data": {"keys": keys}} if keys else VaultRefused(404)

    def delete_metadata_and_all_versions(self, path: str, *, mount_point: str) -> Any:
        assert mount_point == "kv"
        self.kept.pop(path, None)
        return object()


@pytest.fixture
def engine(monkeypatch: pytest.MonkeyPatch) -> Engine:
    made = Engine()
    client = SimpleNamespace(secrets=SimpleNamespace(kv=SimpleNamespace(v2=made)))

    def ask(_door: Any, question: Any) -> Any:
        return VaultRefused(503, "it is sealed") if made.sealed else question(client)

    monkeypatch.setattr(vault, "try_call", ask)
    return made


@pytest.fixture
def folders(engine: Engine) -> KvFolders:
    del engine
    servers: Any = SimpleNamespace(client=lambda: None, place=SimpleNamespace(name="a node"), engine="kv")
    return KvFolders(servers, RUN)


def test_test_secrets_use_their_own_path_and_are_removed_with_all_versions(
    engine: Engine, folders: KvFolders
) -> None:
    engine.kept["platform/grafana"] = [{}]
    own = folders.make()
    assert (own.write("tea", leaf="green"), own.write("tea", leaf="black")) == (1, 2)
    own.write("a/deeper/one", leaf="white")
    assert own.path("tea") in engine.kept
    assert own.path("tea").startswith("clusterspec/clusterspec-")
    folders.remove()
    assert list(engine.kept) == ["platform/grafana"]
    folders.remove()


@pytest.mark.parametrize("lost", ["request", "answer"])
def test_unanswered_write_is_retried_once_and_creates_one_version(engine, folders, lost) -> None:
    own = folders.make()
    for version, leaf in enumerate(("green", "black"), 1):
        engine.lost = [lost]
        assert own.write("tea", leaf=leaf) == version
    assert engine.kept[own.path("tea")] == [{"leaf": "green"}, {"leaf": "black"}]
    engine.lost = ["request", "request"]
    assert own.write("tea", leaf="white") == TimedOut(5)


def test_cleanup_reports_a_sealed_vault_and_succeeds_after_unsealing(
    engine: Engine, folders: KvFolders
) -> None:
    own = folders.make()
    own.write("tea", leaf="green")
    engine.sealed = True
    assert own.write("tea", leaf="black") == VaultRefused(503)
    with pytest.raises(CannotObserve, match=r"removed from a node: Vault refused \(503\): it is sealed"):
        folders.remove()
    engine.sealed = False
    folders.remove()
    assert engine.kept == {}


def test_a_folder_whose_writes_were_all_refused_needs_no_removal(engine: Engine, folders: KvFolders) -> None:
    engine.sealed = True
    assert folders.make().write("tea", leaf="green") == VaultRefused(503)
    folders.remove()
    assert folders.made == []


def test_only_secrets_of_dead_runs_are_swept(engine: Engine, folders: KvFolders) -> None:
    engine.kept = {f"clusterspec/{name}/tea": [{}] for name in EVERYBODY_S}
    assert sorted(folders.sweep()) == sorted([DEAD, OLD])
    assert sorted(engine.kept) == sorted(
        f"clusterspec/{name}/tea" for name in EVERYBODY_S if name not in {DEAD, OLD}
    )


class Server:
    """The part of PowerDNS' API that concerns zones."""

    def __init__(self) -> None:
        self.zones: dict[str, Any] = {}
        self.away = False

    def request(self, _vantage: Any, method: str, url: str, **how: Any) -> Any:
        assert how["headers"]["X-API-Key"] == "a-key"
        name = url.partition("/zones")[2].strip("/")
        if self.away:
            return TimedOut(60.0)
        if method == "POST":
            zone = json.loads(how["body"])
            self.zones[zone["name"]] = zone
            return Response(201, body=how["body"])
        if method == "DELETE":
            return Response(204 if self.zones.pop(name, None) else 404)
        return Response(200, body=json.dumps([{"name": each} for each in self.zones]).encode())


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch) -> Server:
    made = Server()
    monkeypatch.setattr(http, "request", made.request)
    return made


@pytest.fixture
def zones(server: Server) -> Zones:
    del server
    vantage: Any = SimpleNamespace(name="a node")
    return Zones(vantage, "192.0.2.1", Secret("powerdns-api", "a-key"), RUN)


def test_zone_is_filled_with_two_records_per_name_and_then_removed(server: Server, zones: Zones) -> None:
    server.zones["example.org."] = {}
    zone = zones.make()
    records = zone.fill(5)
    assert len(records) == 5
    assert {(each.rdtype, each.ttl) for each in records} == {("A", 60), ("TXT", 60)}
    assert len({each.name for each in records}) == 3
    sent = server.zones[zone.name]["rrsets"]
    assert {(each["name"], each["records"][0]["content"]) for each in sent} == {
        (each.name, each.data) for each in records
    }
    zones.remove()
    assert list(server.zones) == ["example.org."]


def test_removing_an_unfilled_zone_succeeds(zones: Zones) -> None:
    zones.make()
    zones.remove()


def test_unreachable_dns_server_raises_cannot_observe(server: Server, zones: Zones) -> None:
    zone = zones.make()
    server.away = True
    with pytest.raises(CannotObserve, match="no answer within 60"):
        zone.fill(1)
    with pytest.raises(CannotObserve, match="removed from a node"):
        zones.remove()


def test_only_zones_of_dead_runs_are_swept(server: Server, zones: Zones) -> None:
    server.zones = {f"{name}.invalid.": {} for name in (DEAD, ALIVE)} | {f"{OLD}.example.org.": {}}
    assert list(zones.sweep()) == [DEAD]
    assert f"{DEAD}.invalid." not in server.zones
    assert len(server.zones) == 2
