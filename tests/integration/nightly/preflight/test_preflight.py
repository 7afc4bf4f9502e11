"""What a run needs is tried, and what is missing is named with the scenarios that it costs."""

import json
import tomllib
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import tomli_w

from clusterspec.cli import main
from clusterspec.nightly.preflight import checks, table
from clusterspec.nightly.preflight.required_programs import REQUIRED_PROGRAMS
from clusterspec.nightly.preflight.specification import Needs, ScenarioCollector, Specification
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports import rbac as rights
from clusterspec.reports.record.api_permissions import LIST_ALL_PERMISSION
from clusterspec.reports.text.console import Style
from clusterspec.target.inventory import load
from clusterspec.target.inventory.services import Acme
from tests.unit.cli.discovery import paper
from tests.unit.cli.discovery.measure import LAB

SCENARIOS = {
    "nodes-ready": Needs("nodes", ("nodes",), (), frozenset({"api", "probes.kubeobjects.nodes"})),
    "node-off": Needs("nodes", (), ("power",), frozenset({"api"})),
    "seen-from-outside": Needs("dns", ("vantages.internet",), (), frozenset({"internet"})),
    "vps-answers": Needs("dns", ("vantages.vps",), (), frozenset({"vps"})),
    "vault-has-peers": Needs(
        "secrets", ("credentials.vault-root",), (), frozenset({"probes.kubeobjects.pods"})
    ),
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Path, paper.Objects]]:
    """The lab on paper as an existing cluster, and its inventory."""
    folder = tmp_path_factory.mktemp("cluster")
    objects = paper.built(load(LAB), folder)
    document: dict[str, Any] = tomllib.loads(LAB.read_text())
    document["cluster"] |= {"provider": "existing", "kubeconfig": "kubeconfig", "identity": paper.IDENTITY}
    document["credentials"]["kubeconfig"] = {"file": "kubeconfig"}
    document["vantages"] = {"workstation": {"kind": "local"}}
    document["capabilities"] = {}
    (folder / "mine.toml").write_text(tomli_w.dumps(document))
    with paper.served(objects, folder):
        yield folder / "mine.toml", objects


@pytest.fixture(autouse=True)
def recorded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """What the scenarios needed in a run."""
    monkeypatch.setattr(rights, "FOLDER", tmp_path)
    needed = {
        "nodes-ready": ("list nodes",),
        "node-off": ("list nodes", "delete pods in *"),
        "vps-answers": (),
    }
    (tmp_path / rights.RECORDED_FILE).write_text(rights.format_permissions({"conformance": needed}))


@pytest.fixture
def denied(cluster: tuple[Path, paper.Objects]) -> Iterator[None]:
    cluster[1].denied = frozenset({("list", "nodes")})
    yield
    cluster[1].denied = frozenset()


def test_specification_lists_unsupported_scenarios_with_their_reasons(
    cluster: tuple[Path, paper.Objects],
) -> None:
    inventory = load(cluster[0])
    specification = Specification(inventory, SCENARIOS)
    assert specification.unsupported == {
        "node-off": "this target does not allow: power",
        "seen-from-outside": "the inventory has no [vantages.internet]",
        "vps-answers": "the inventory has no [vantages.vps]",
    }
    assert specification.find_newly_unsupported(replace(inventory, credentials={})) == {"vault-has-peers"}
    assert specification.find_users({"api"}) == {"nodes-ready"}
    assert (
        specification.chapters(["seen-from-outside", "nodes-ready", "node-off"])
        == "dns (1 of 2), nodes (all 2)"
    )


def test_all_preflight_checks_pass_on_a_complete_cluster(cluster: tuple[Path, paper.Objects]) -> None:
    inventory = load(cluster[0])
    results = table.filter_relevant(checks.run(inventory), Specification(inventory, SCENARIOS))
    assert [f"{one.check.name}: {one.wrong}" for one in results if one.wrong] == []
    assert {
        "the Kubernetes API",
        "the credential vault-root",
        "the permissions of clusterspec-read for -m readonly",
        "the probe pods",
    } <= {one.check.name for one in results}


@pytest.mark.usefixtures("denied")
def test_missing_prerequisites_are_listed_with_affected_scenarios_and_a_fix(
    cluster: tuple[Path, paper.Objects],
) -> None:
    document = tomllib.loads(cluster[0].read_text())
    # Nothing listens on port 1 of loopback, to which this ssh client connects.
    document["vantages"]["vps"] = {"kind": "ssh", "host": "127.0.0.1", "user": "root"}
    document["credentials"]["vault-root"] = {"environment": "NO_SUCH_VARIABLE"}
    file = cluster[0].with_name("broken.toml")
    file.write_text(tomli_w.dumps(document))
    specification = Specification(load(file), SCENARIOS)
    results = table.filter_relevant(checks.run(specification.inventory), specification)
    rows = {
        what.partition(":")[0]: (state, cost, change)
        for state, what, cost, change in table.build_rows(results, specification)
    }
    assert rows["the VPS"] == ("MISSING", "dns (1 of 2)", "correct [vantages.vps], or the ssh server there")
    assert rows["the credential vault-root"] == ("MISSING", "secrets (all 1)", "set NO_SUCH_VARIABLE")
    assert rows["the permissions of clusterspec-read for -m readonly"] == (
        "MISSING",
        "nodes (1 of 2)",
        "bind this role to the kubeconfig's user: `clusterspec report rights --profile=readonly` prints it",
    )
    assert rows["the inventory has no [vantages.internet]"][0] == "left out"
    shown = table.format_table(table.build_rows(results, specification), ["kubectl"], Style(width=80))
    assert shown[0] == "works: kubectl"
    assert max(map(len, shown)) <= 80


def test_unreachable_cluster_fails_only_the_api_check(cluster: tuple[Path, paper.Objects]) -> None:
    kubeconfig = json.loads(cluster[0].with_name("kubeconfig").read_text())
    kubeconfig["clusters"][0]["cluster"]["server"] = "http://127.0.0.1:1"
    other = cluster[0].with_name("elsewhere")
    other.write_text(json.dumps(kubeconfig))
    document = tomllib.loads(cluster[0].read_text())
    document["credentials"]["kubeconfig"] = {"file": "elsewhere"}
    file = cluster[0].with_name("elsewhere.toml")
    file.write_text(tomli_w.dumps(document))
    wrong = [one for one in checks.run(load(file)) if one.wrong]
    assert [one.check.name for one in wrong] == ["the Kubernetes API"]
    assert "refused" in wrong[0].wrong


def test_preflight_command_collects_the_scenarios_and_their_prerequisites(
    cluster: tuple[Path, paper.Objects], monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    found: list[Specification] = []

    class Kept(ScenarioCollector):
        def result(self) -> Specification:
            found.append(super().result())
            return found[0]

    monkeypatch.setattr("clusterspec.cli.commands.preflight.ScenarioCollector", Kept)
    assert main(["run", "--preflight", f"--inventory={cluster[0]}"]) == 0
    said = capsys.readouterr().out
    first, *_, last = said.splitlines()
    assert first.startswith("0 missing; the inventory supports")
    assert last.startswith("left out: ")
    assert said.count("the inventory has no") == 1
    used = {use for one in found[0].scenarios.values() for use in (*one.uses, *one.needs)}
    assert {use for one in REQUIRED_PROGRAMS for use in one.uses} - used == set()


def test_minimal_roles_are_printed_with_the_secret_names_from_the_inventory(
    cluster: tuple[Path, paper.Objects], capsys: pytest.CaptureFixture[str]
) -> None:
    needed = ("get secrets in credentials.vault-root", "list nodes")
    (rights.FOLDER / rights.RECORDED_FILE).write_text(
        rights.format_permissions({"conformance": {"vault-has-peers": needed}})
    )
    assert main(["report", "rights", f"--inventory={cluster[0]}"]) == 0
    said = capsys.readouterr().out
    assert "resourceNames: [instance-unseal-keys]" in said
    assert "resources: [nodes]" in said


def test_an_invalid_inventory_is_reported_with_all_its_errors(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "mine.toml").write_text("schema = 2\n")
    assert main(["run", "--preflight", f"--inventory={tmp_path / 'mine.toml'}"]) == 4
    assert "mine.toml: schema: found 2; allowed: 1" in capsys.readouterr().err


@pytest.mark.parametrize("roots", [None, Path("staging.pem")])
def test_acme_staging_environment_requires_its_root_certificates(
    cluster: tuple[Path, paper.Objects], roots: Path | None
) -> None:
    acme = Acme("letsencrypt", "staging")
    acme = replace(acme, staging=replace(acme.staging, roots=roots))
    inventory = replace(load(cluster[0]), acme=acme)
    specification = Specification(inventory, {"verified": Needs("certificates", ("acme",), (), frozenset())})
    rows = table.build_rows(table.filter_relevant(checks.run(inventory), specification), specification)
    assert [(cost, "acme.staging.roots" in change) for _, _, cost, change in rows] == (
        [] if roots else [("certificates (all 1)", True)]
    )


def test_a_scenario_that_checks_only_listable_kinds_does_not_need_every_kind(tmp_path: Path) -> None:
    needed = {
        "objects-ready": (LIST_ALL_PERMISSION, "get nodes"),
        "no-object-holds-secret": (LIST_ALL_PERMISSION,),
    }
    (tmp_path / rights.RECORDED_FILE).write_text(rights.format_permissions({"conformance": needed}))
    specification = ScenarioCollector(load(LAB), LAB, *(f"--scenario={name}" for name in needed)).result()
    assert specification.find_by_permissions({LIST_ALL_PERMISSION}) == {"no-object-holds-secret"}
    assert specification.find_by_permissions({"get nodes"}) == {"objects-ready"}


def test_a_permission_query_that_times_out_is_unknown_and_not_missing(
    cluster: tuple[Path, paper.Objects], monkeypatch: pytest.MonkeyPatch
) -> None:
    def time_out(*_arguments: object) -> bool:
        raise CannotObserve("a permission", "the workstation", "no answer within 4.0 s")

    monkeypatch.setattr(checks, "can_perform", time_out)
    inventory = load(cluster[0])
    results = [result for result in checks.run(inventory) if result.check.rights]
    rows = table.build_missing_rows(results, Specification(inventory, SCENARIOS))
    assert {(row[0], row[3]) for row in rows} == {("UNKNOWN", "check the Kubernetes API, and try again")}
