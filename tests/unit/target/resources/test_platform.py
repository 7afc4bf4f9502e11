"""Temporary changes of the platform (sealed servers, machines without power, killed pods), and small makers."""

from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Self

import pytest
from cryptography import x509

from clusterspec.probes.cluster import stale_status
from clusterspec.probes.outcomes import CannotObserve, Refused
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import Member, State
from clusterspec.probes.waiting import Timeouts
from clusterspec.target import credential_files
from clusterspec.target import credentials as provisioned
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.resources import base, browsers, certificates, pods, process_locks
from clusterspec.target.resources.browsers import Browsers
from clusterspec.target.resources.pods import IdlePods
from clusterspec.target.resources.power import RestoringPower
from clusterspec.target.resources.vault import VaultSealer
from clusterspec.target.secret import Secret
from tests.unit.target.resources.notes import RUN, Notes


@pytest.fixture(autouse=True)
def _quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(base, "REMOVED", Timeouts(within=0.0))


def test_pod_is_killed_with_a_zero_grace_period() -> None:
    api: Any = Notes()
    pods.kill(api, "vault", "instance-0")
    ((method, path, options),) = api.sent
    assert (method, path) == ("DELETE", "/api/v1/namespaces/vault/pods/instance-0")
    assert options["gracePeriodSeconds"] == 0


def test_killing_a_missing_pod_raises_cannot_observe() -> None:
    api: Any = Notes(status=404)
    with pytest.raises(CannotObserve, match=r"killing the pod vault/instance-0 .*\(404\)"):
        pods.kill(api, "vault", "instance-0")


def test_idle_pod_is_created_on_demand_and_awaited(monkeypatch: pytest.MonkeyPatch) -> None:
    made: list[dict[str, Any]] = []
    ready = {"idle-worker0": True, "idle-worker1": False}
    monkeypatch.setattr(pods, "image_of", lambda *_: "an-image")
    found = [SimpleNamespace(name=name, ready=well) for name, well in ready.items()]
    monkeypatch.setattr(pods.kubernetes, "pods", lambda *_: found)
    inventory = SimpleNamespace(
        timeouts={pods.READY_TIMEOUT_KEY: Timeouts(within=0.0)},
        vantages={"workstation": SimpleNamespace(kind="local")},
    )
    target: Any = SimpleNamespace(inventory=inventory, kubeconfig="kubeconfig")
    scratch: Any = SimpleNamespace(namespace="clusterspec-x", create=made.append)
    probe: Any = SimpleNamespace(namespace="p", daemonset="d")
    api: Any = Notes()
    idle = IdlePods(target, probe, api, scratch)
    assert made == []
    assert idle.on("worker0").name == "a pod on worker0"
    with pytest.raises(CannotObserve, match="a pod on the node of idle-worker1"):
        idle.on("worker1")
    assert [(each["metadata"]["name"], each["spec"]["nodeSelector"]) for each in made] == [
        ("idle-worker0", {"kubernetes.io/hostname": "worker0"}),
        ("idle-worker1", {"kubernetes.io/hostname": "worker1"}),
    ]


@pytest.fixture
def sealed(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """The names of Vault's sealed servers."""
    found = set[str]()

    def ask(door: str, _question: Any) -> Any:
        found.add(door)
        return Refused() if door == "instance-2" else None

    def member(_door: Any, name: str) -> Any:
        return Member(name, State.SEALED if name in found else State.STANDBY)

    monkeypatch.setattr(vault, "try_call", ask)
    monkeypatch.setattr(vault, "read_server_state", member)
    return found


def test_cleanup_restarts_only_vault_pods_that_are_still_sealed(sealed: set[str]) -> None:
    killed: list[tuple[str, str]] = []
    servers: Any = SimpleNamespace(namespace="vault", place=Notes().vantage, client=lambda name: name)
    seals = VaultSealer(servers, lambda namespace, pod: killed.append((namespace, pod)), RUN)
    seals.make("instance-0")
    seals.make("instance-1")
    with pytest.raises(CannotObserve, match="the sealing of instance-2"):
        seals.make("instance-2")
    sealed.remove("instance-0")
    seals.remove()
    seals.remove()
    assert killed == [("vault", "instance-1"), ("vault", "instance-2")]
    assert list(seals.sweep()) == []


class Switch:
    """Machines that are on or off."""

    def __init__(self) -> None:
        self.done: list[str] = []

    def off(self, node: str) -> None:
        self.done.append(f"{node} off")

    def on(self, node: str) -> None:
        self.done.append(f"{node} on")

    def is_on(self, node: str) -> bool:
        return self.done[-1] == f"{node} on"


def test_cleanup_powers_nodes_on_and_waits_for_fresh_status(monkeypatch: pytest.MonkeyPatch) -> None:
    looks: list[str] = []

    def stale(_api: Any, node: str, cut: datetime) -> tuple[str, ...]:
        assert cut <= datetime.now(UTC)
        looks.append(node)
        return (f"{node}, not heard of",) if looks.count(node) < 3 else ()

    monkeypatch.setattr(stale_status, "find_stale_status", stale)
    switch: Any = Switch()
    api: Any = Notes()
    power = RestoringPower(switch, api, Timeouts(within=5.0, every=0.001), RUN)
    power.off("worker0")
    power.off("worker1")
    power.on("worker0")
    power.off("worker0")
    assert power.outdated() == ("worker0, not heard of", "worker1, not heard of")
    power.remove()
    assert switch.done[4:] == ["worker0 on", "worker1 on"], "each once, before any is waited for"
    assert power.made == []


def test_node_with_stale_status_after_power_on_raises_cannot_observe(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        stale_status, "find_stale_status", lambda _api, node, _cut: (f"{node}, not heard of",)
    )
    switch: Any = Switch()
    api: Any = Notes()
    power = RestoringPower(switch, api, Timeouts(within=0.0), RUN)
    power.off("worker0")
    with pytest.raises(CannotObserve, match="worker0, not heard of"):
        power.remove()
    assert power.is_on("worker0")


def test_keyless_certificate_is_self_signed_valid_and_unique() -> None:
    one, other = (
        x509.load_pem_x509_certificate(certificates.generate_keyless_certificate()) for _ in range(2)
    )
    assert one.issuer == one.subject
    assert one.not_valid_before_utc < datetime.now(UTC) < one.not_valid_after_utc
    assert one.public_key() != other.public_key()


def test_unreadable_credential_raises_cannot_observe(monkeypatch: pytest.MonkeyPatch) -> None:
    def missing(*_: Any) -> Secret:
        raise UserError("the credential 'c' is empty", "add the value")

    monkeypatch.setattr(provisioned, "load_secret_value", missing)
    inventory: Any = SimpleNamespace(credentials={"c": SimpleNamespace(file=None)})
    api: Any = Notes()
    with pytest.raises(CannotObserve, match="anything that needs the credential c"):
        credential_files.provide_file(inventory, api, "c", ExitStack())


class Opened:
    """A double of a browser."""

    open_now = 0

    def __init__(self, folder: Path, roots: Path | None, **_: object) -> None:
        self.folder, self.roots = folder, roots

    def __enter__(self) -> Self:
        Opened.open_now += 1
        return self

    def __exit__(self, *_: object) -> None:
        Opened.open_now -= 1


def test_one_browser_is_open_at_a_time_and_orphaned_folders_are_swept(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(process_locks.tempfile, "tempdir", str(tmp_path))
    monkeypatch.setattr(browsers, "Browser", Opened)
    left = process_locks.get_parent_directory(browsers.KIND) / "dead01-1"
    left.mkdir(parents=True)
    (tmp_path / "roots.pem").write_text("authorities")
    own = Browsers(RUN)
    assert list(own.sweep()) == [str(left)]
    first = own.make(None)
    assert own.make(None) is first
    assert own.make(tmp_path / "roots.pem") is not first
    assert Opened.open_now == 1
    assert list(own.sweep()) == []
    own.remove()
    own.remove()
    assert Opened.open_now == 0
    assert list(process_locks.get_parent_directory(browsers.KIND).iterdir()) == []
