"""Attaching to a running cluster, against a small API server on loopback."""

import http.server
import json
import sys
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import ModuleType
from typing import Any, cast

import pytest

from clusterspec.probes.cluster import rights as needed
from clusterspec.reports import rbac as rights
from clusterspec.reports.record.model import Run
from clusterspec.target import consent
from clusterspec.target import kubeconfig as kubeconfigs
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import Capabilities, ParsedInventory, PowerCommands, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions, provider_for
from clusterspec.target.target import Target

MINIMAL = Path(__file__).parent / "inventory/good/minimal.toml"
IDENTITY = "0c5a2f5e-6a2f-4a8e-9a4e-3c2f6d1b7e90"
OTHER = "ffffffff-6a2f-4a8e-9a4e-3c2f6d1b7e90"


@dataclass
class Cluster:
    """The responses; tests change them."""

    port: int = 0
    kubeconfig: Path = Path()
    replies: dict[str, tuple[int, dict[str, Any]]] = field(default_factory=dict)

    def says(self, *, identity: str = IDENTITY, version: str = "v1.36.3") -> None:
        self.replies["/version"] = (200, {"gitVersion": version})
        self.replies["/api/v1/namespaces/kube-system"] = (200, {"metadata": {"uid": identity}})

    def forbids(self) -> None:
        refusal = {"kind": "Status", "message": "Unauthorized"}
        self.replies = dict.fromkeys(self.replies, (403, refusal))


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    made = Cluster()
    made.says()

    class Page(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, body = made.replies.get(self.path, (404, {}))
            data = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page) as server:
        made.port = server.server_address[1]
        thread = threading.Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        made.kubeconfig = tmp_path / "kubeconfig"
        made.kubeconfig.write_text(kubeconfig(made.port))
        monkeypatch.setenv("KUBECONFIG", str(made.kubeconfig))
        yield made
        server.shutdown()
        thread.join()


def kubeconfig(port: int) -> str:
    return json.dumps(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "it",
            "clusters": [{"name": "it", "cluster": {"server": f"http://127.0.0.1:{port}"}}],
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "me"}}],
            "users": [{"name": "me", "user": {}}],
        }
    )


def inventory(identity: str | None = None, **more: Any) -> ParsedInventory:
    read = load(MINIMAL)
    return replace(read, cluster=replace(read.cluster, identity=identity), **more)


def problem(cluster_inventory: ParsedInventory) -> UserError:
    with pytest.raises(UserError) as raised:
        ExistingProvider(cluster_inventory).check()
    return raised.value


@pytest.mark.usefixtures("cluster")
def test_an_inventory_for_an_existing_cluster_selects_the_existing_provider() -> None:
    provider = provider_for(inventory(), ProviderOptions())
    assert isinstance(provider, ExistingProvider)
    provider.check()


def test_attach_returns_a_target_with_identity_and_vantage_points(cluster: Cluster) -> None:
    target = ExistingProvider(inventory(IDENTITY)).attach()
    assert (target.name, target.provider, target.identity) == ("small", "existing", IDENTITY)
    assert kubeconfigs.load_context(target.kubeconfig).files == (cluster.kubeconfig,)
    assert {name: vantage.name for name, vantage in target.vantages.items()} == {
        "workstation": "the operator's workstation"
    }
    assert (target.capabilities, target.power, target.processes) == (frozenset(), None, None)


@pytest.mark.usefixtures("cluster")
def test_attach_needs_exactly_the_recorded_startup_permissions() -> None:
    needed.take_recorded_permissions()
    ExistingProvider(inventory(IDENTITY)).attach()
    run = Run(
        "", "", "", "", rights=tuple(each.without_names({}) for each in needed.take_recorded_permissions())
    )
    assert (
        rights.collect_run_permissions(run)[rights.STARTUP_SECTION]
        == rights.load_recorded_permissions()[rights.STARTUP_SECTION]
    )


@pytest.mark.usefixtures("cluster")
def test_power_capability_gives_the_target_a_power_switch() -> None:
    commands = PowerCommands(("off", "{node}"), ("on", "{node}"), ("status", "{node}"))
    allowed = inventory(IDENTITY, capabilities=Capabilities(power=True), power=commands)
    target = ExistingProvider(allowed).attach()
    assert target.capabilities == {"power"}
    assert target.power is not None
    assert target.power.hosts() == ("controlplane0", "worker0")


def test_any_cluster_is_accepted_without_a_pinned_identity(cluster: Cluster) -> None:
    cluster.says(identity=OTHER)
    assert ExistingProvider(inventory()).attach().identity == OTHER


def test_already_verified_identity_needs_no_api_request(cluster: Cluster) -> None:
    cluster.forbids()
    assert (
        ExistingProvider(inventory(IDENTITY), ProviderOptions(identity=IDENTITY)).attach().identity
        == IDENTITY
    )


def test_cluster_with_a_different_identity_than_pinned_is_refused(cluster: Cluster) -> None:
    cluster.says(identity=OTHER)
    error = problem(inventory(IDENTITY))
    assert (
        error.says == f"{cluster.kubeconfig} leads to the cluster {OTHER}, but the inventory pins {IDENTITY}"
    )
    assert "update cluster.identity" in error.change


def test_kubernetes_version_that_differs_from_the_inventory_is_refused(cluster: Cluster) -> None:
    cluster.says(version="v1.35.0")
    assert problem(inventory()).says == "small runs Kubernetes v1.35.0, but the inventory says v1.36.3"


def test_authorization_error_quotes_the_api_response(cluster: Cluster) -> None:
    cluster.forbids()
    error = problem(inventory())
    assert "from the operator's workstation" in error.says
    assert "Unauthorized" in error.says


def test_unreachable_cluster_is_reported_with_the_kubeconfig_path(cluster: Cluster) -> None:
    cluster.kubeconfig.write_text(kubeconfig(1))
    error = problem(inventory())
    assert "refused" in error.says
    assert str(cluster.kubeconfig) in error.change


def test_invalid_kubeconfig_is_reported(cluster: Cluster) -> None:
    for text in ("what is this?", "", "a: [", "clusters: []"):
        cluster.kubeconfig.write_text(text)
        assert problem(inventory()).says == f"{cluster.kubeconfig} is not a kubeconfig", text


def test_missing_kubeconfig_is_reported(cluster: Cluster) -> None:
    cluster.kubeconfig.unlink()
    assert (
        problem(inventory()).says
        == f"$KUBECONFIG names the kubeconfig {cluster.kubeconfig}, which is not a file"
    )


@pytest.mark.parametrize("verb", ["build", "destroy"])
def test_existing_cluster_is_never_built_or_destroyed(verb: str) -> None:
    with pytest.raises(UserError, match=f"small is an existing cluster, which the suite does not {verb}"):
        getattr(ExistingProvider(inventory(IDENTITY)), verb)()


def target_of(read: ParsedInventory, *, provider: str = "existing", identity: str = IDENTITY) -> Target:
    return Target(read.cluster.name, provider, read, Path("/kubeconfig"), identity, {})


def never(_target: Target) -> str:
    raise AssertionError("asked although there is no consent")


def refusal(target: Target, name: str | None, identify: Any = never) -> UserError:
    with pytest.raises(UserError) as raised:
        consent.require_consent(target, name, identify=identify)
    return raised.value


def test_local_lab_needs_no_consent_for_disruption() -> None:
    consent.require_consent(target_of(inventory(), provider="lab"), None, identify=never)


def test_other_target_needs_confirm_target_for_disruption() -> None:
    error = refusal(target_of(inventory(IDENTITY)), None)
    assert (error.says, error.change) == (
        "this would disrupt small, which is not the lab",
        "to allow it, add --confirm-target=small",
    )


def test_lab_attached_as_an_existing_cluster_needs_consent() -> None:
    assert "is not the lab" in refusal(target_of(inventory(IDENTITY)), None).says


@pytest.mark.parametrize("name", ["smalls", "Small", "", "small "], ids=repr)
def test_confirm_target_must_match_the_cluster_name_exactly(name: str) -> None:
    assert f"--confirm-target names {name}, but" in refusal(target_of(inventory(IDENTITY)), name).says


def test_consent_is_refused_without_a_pinned_cluster_identity() -> None:
    error = refusal(target_of(inventory()), "small")
    assert "does not pin the identity of" in error.says
    assert f'set identity = "{IDENTITY}" in [cluster]' in error.change


def test_consent_is_valid_only_while_the_cluster_identity_is_unchanged(cluster: Cluster) -> None:
    target = ExistingProvider(inventory(IDENTITY)).attach()
    consent.require_consent(target, "small")
    cluster.says(identity=OTHER)
    error = refusal(target, "small", consent.read_current_identity)
    assert (
        error.says
        == f"{cluster.kubeconfig} now leads to the cluster {OTHER}, but consent was given for {IDENTITY}"
    )


def test_disruption_is_refused_if_the_cluster_identity_cannot_be_read(cluster: Cluster) -> None:
    target = ExistingProvider(inventory(IDENTITY)).attach()
    cluster.forbids()
    assert (
        "the identity of small cannot be read" in refusal(target, "small", consent.read_current_identity).says
    )


def test_lab_inventory_selects_the_lab_provider(monkeypatch: pytest.MonkeyPatch) -> None:
    class Lab:
        def __init__(self, *given: object) -> None:
            self.given = given

    module = cast("Any", ModuleType("clusterspec.lab.provider"))
    module.create_for_run = Lab
    monkeypatch.setitem(sys.modules, "clusterspec.lab.provider", module)
    lab = load(MINIMAL.parents[5] / "inventories" / "lab.toml")
    options = ProviderOptions(keep=True)
    chosen: Any = provider_for(lab, options)
    assert chosen.given == (lab, options)
