"""From what scenarios needed follow the least roles for a profile, and for nothing else."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from clusterspec.cli import main
from clusterspec.reports import rbac as rights
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Run, Verdict
from tests.unit.reports.made import run, save, scenario

LOOKS = scenario(
    "looks", id="looks", rights=("get /metrics", "get /readyz", "get pods in *", "list nodes", "list pods")
)
RUNS = (
    scenario("outline", id="pods[one]", rights=("get pods/exec in *", "create pods/exec in *")),
    scenario("outline", id="pods[two]", rights=("get nodes/proxy", "get secrets in credentials.vault-root")),
)
MAKES = scenario(
    "makes", id="makes", rights=("create deployments.apps in *", "list secrets", "impersonate users")
)
READS = scenario("reads", id="reads", rights=("get secrets in credentials.powerdns-api",))
FAILS = scenario("fails", Verdict.FAIL, id="fails", rights=("delete nodes",))
BREAKS = scenario("breaks", id="breaks", tags=("disruptive",), rights=("delete pods in *",))
SETTINGS = {
    f"credentials.{name}.kubernetes_secret.{key}": value
    for name, namespace in (("vault-root", "vault"), ("powerdns-api", "dns"))
    for key, value in (("namespace", namespace), ("name", f"{name}-secret"), ("key", "token"))
}
RUN = run(LOOKS, *RUNS, MAKES, READS, FAILS, BREAKS, rights=("get namespaces in *",), settings=SETTINGS)


def documents(text: str) -> list[dict[str, Any]]:
    return list(yaml.safe_load_all(text))


def granted(document: dict[str, Any]) -> Iterator[str]:
    """Each right of a role as "verb resource.group"."""
    for rule in document["rules"]:
        for verb in rule["verbs"]:
            yield from (f"{verb} {path}" for path in rule.get("nonResourceURLs", ()))
            for resource in rule.get("resources", ()):
                plural, slash, inner = resource.partition("/")
                yield from (
                    f"{verb} {plural}{group and f'.{group}'}{slash}{inner}" for group in rule["apiGroups"]
                )


def roles(made: Run, profile: str) -> dict[str, set[str]]:
    text = rights.render_manifest(
        rights.get_profile_permissions(rights.collect_run_permissions(made), profile),
        rights.locate_credential_secrets(made.settings),
    )
    return {
        "/".join(filter(None, (each["metadata"].get("namespace"), each["metadata"]["name"]))): {
            *granted(each)
        }
        for each in documents(text)
        if each["kind"] in {"ClusterRole", "Role"}
    }


def test_each_profile_gets_least_privilege_roles() -> None:
    reading = {"get /metrics", "get namespaces", "get nodes", "get pods", "list nodes", "list pods"}
    assert roles(RUN, "readonly") == {
        "clusterspec-read": reading,
        "dns/clusterspec-secrets": {"get secrets"},
    }
    assert roles(RUN, "conformance") == {
        "clusterspec-read": reading,
        "clusterspec-change": {"create deployments.apps", "impersonate users"},
        "clusterspec-every-secret": {"list secrets"},
        "clusterspec-exec": {"get pods/exec", "create pods/exec"},
        "clusterspec-proxy": {"get nodes/proxy"},
        "dns/clusterspec-secrets": {"get secrets"},
        "vault/clusterspec-secrets": {"get secrets"},
    }
    assert roles(RUN, "disruptive") == {
        "clusterspec-read": {"get namespaces"},
        "clusterspec-change": {"delete pods"},
    }


def test_a_secret_is_granted_by_name_and_optional_roles_are_not_bound() -> None:
    found = documents(
        rights.render_manifest(
            rights.get_profile_permissions(rights.collect_run_permissions(RUN), "conformance"),
            rights.locate_credential_secrets(SETTINGS),
        )
    )
    (role,) = (each for each in found if each["kind"] == "Role" and each["metadata"]["namespace"] == "vault")
    assert role["rules"][0]["resourceNames"] == ["vault-root-secret"]
    bound = {each["roleRef"]["name"] for each in found if each["kind"].endswith("Binding")}
    assert bound == {"clusterspec-read", "clusterspec-change", "clusterspec-secrets"}


def test_recorded_permissions_round_trip_through_text() -> None:
    recorded = rights.collect_run_permissions(run(LOOKS, *RUNS, scenario("none", id="none"), BREAKS))
    assert rights.parse_permissions(rights.format_permissions(recorded)) == recorded
    assert "\nlooks = get /metrics, get pods in *, list nodes, list pods\n" in rights.format_permissions(
        recorded
    )


def test_a_scenario_that_discovers_all_kinds_needs_a_wildcard_list_permission() -> None:
    needed = ("get /apis", "get /apis/apps/v1", "list deployments.apps", "list secrets")
    recorded = rights.collect_run_permissions(run(scenario("searches", id="searches", rights=needed)))
    assert recorded == {"conformance": {"searches": ("list *.*",)}}
    assert not rights.get_profile_permissions(recorded, "readonly")


def test_the_readonly_role_gets_no_admin_credentials() -> None:
    needed = {
        each: (f"get secrets in credentials.{each}",)
        for each in ("identity-admin", "gitea-admin", "gitea-client")
    }
    assert rights.get_profile_permissions({"conformance": needed}, "readonly") == {*needed["gitea-client"]}


def test_the_wildcard_list_permission_counts_as_readonly_only_for_health_scenarios() -> None:
    needed = ("list *.*", "list pods", "create pods in *")
    assert rights.list_beyond_readonly(needed, {"readonly"}) == ["list *.*", "create pods in *"]
    assert rights.list_beyond_readonly(needed, {"readonly", "health"}) == ["create pods in *"]


def test_a_readonly_scenario_that_needs_write_permission_makes_the_run_red() -> None:
    tags = ("conformance", "readonly")
    honest, other = (scenario(one, tags=tags, rights=(one,)) for one in ("list pods", "create pods in *"))
    assert not evaluate_run(run(honest)).red
    (wrong,) = evaluate_run(run(honest, other)).failures
    assert wrong.reason == "It has the tag @readonly, but needed permission to create pods in *."


def test_the_command_prints_a_manifest_or_updates_the_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    save(tmp_path / "out", RUN)
    monkeypatch.setattr(rights, "FOLDER", tmp_path / "rbac")
    assert main(["report", "rights", str(tmp_path / "out"), "--profile=disruptive"]) == 0
    assert "verbs: [delete]" in capsys.readouterr().out
    assert main(["report", "rights", str(tmp_path / "out"), "--save"]) == 0
    later = run(scenario("later", id="later", rights=("list jobs.batch",)), id="20251211T210411Z-0001")
    save(tmp_path / "out", later)
    assert main(["report", "rights", str(tmp_path / "out"), "--save"]) == 0
    assert {"looks", "later"} <= rights.load_recorded_permissions()["conformance"].keys()
    assert "jobs" in (tmp_path / "rbac/readonly.yaml").read_text()


def test_a_role_that_lists_workloads_may_read_their_history() -> None:
    recorded = {"conformance": {"workloads": ("list statefulsets.apps",)}}
    assert "list controllerrevisions.apps" in rights.get_profile_permissions(recorded, "readonly")
