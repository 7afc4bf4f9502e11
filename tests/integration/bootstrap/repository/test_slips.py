"""A misspelt name is a violation, also where a chart, an operator or a person may make other objects."""

import pytest

from clusterspec.cli import main
from tests.integration.bootstrap.repository.test_against import commit
from tests.integration.bootstrap.repository.test_references import (
    CHARTS,
    GATEWAY,
    SEALED,
    manifest,
    reading,
    release,
    route,
    verdict,
)
from tests.unit.bootstrap.repository.made import (
    application,
    checked,
    config_map,
    flux,
    listed,
    resources,
    with_flux,
    write,
)

CHART = CHARTS + release("wiki", name="wiki")


def service(name):
    return manifest("v1", "Service", name, "spec: {ports: [{port: 80}]}")


def routed(name):
    return GATEWAY + CHART + route(backend=f"name: {name}, port: 80")


@pytest.mark.parametrize(
    ("defined", "named", "expected"),
    [
        ("wiki-search", "wiki-serach", "fail"),
        ("wiki-search", "wiki-seach", "fail"),
        ("wiki-search", "wiki-searcch", "fail"),
        ("wiki-search", "wiki-searsh", "fail"),
        ("wiki-search", "wiki-server", "outside"),
        ("wiki-rw", "wiki-ro", "outside"),
        ("wiki-node1", "wiki-node2", "outside"),
    ],
)
def test_a_misspelled_reference_is_not_assumed_to_come_from_a_chart(tmp_path, defined, named, expected):
    assert verdict(tmp_path, routed(named) + service(defined)) == expected


@pytest.mark.parametrize(("readme", "expected"), [("It sends mail.", "outside"), ("A wiki.", "fail")])
def test_a_word_that_appears_in_another_file_is_not_a_typo(tmp_path, readme, expected):
    text = routed("wiki-mail") + service("wiki-main")
    assert verdict(tmp_path, text, files={"README.md": readme}) == expected


def test_a_typo_is_detected_from_the_name_that_other_references_use(tmp_path):
    files = {f"apps/{name}.yaml": reading("registry").replace("name: web", f"name: {name}") for name in "ab"}
    audit = checked(tmp_path, with_flux({**files, "apps/c.yaml": reading("registyr")}))
    (finding,) = audit.judgements["targets-exist"].findings
    assert finding.place.file == "apps/c.yaml"
    assert finding.found.endswith("similar name: a reference to Secret default/registry")


@pytest.mark.parametrize(("name", "mark"), [("datbaase", ""), ("queue", "?")])
def test_a_remote_base_does_not_hide_a_misspelt_dependency(tmp_path, name, mark):
    files = {
        "apps/kustomization.yaml": resources("git.example.org/owner/base?ref=v1.0.0"),
        "k8s/database.yaml": flux("database", "./apps"),
        "k8s/shop.yaml": flux("shop", "./apps", f"  dependsOn: [{{name: {name}}}]\n"),
    }
    assert f"k8s/shop.yaml:13 dependencies-lead-somewhere{mark}" in listed(
        checked(tmp_path, with_flux(files))
    )


@pytest.mark.parametrize(
    ("before", "after", "is_red"),
    [
        (routed("wiki-server"), routed("wiki-serevr"), True),
        (routed("wiki-serevr"), routed("wiki-server"), False),
        (routed("wiki-server"), routed("wiki-proxy"), False),
        (CHART + SEALED + reading("login"), CHART + SEALED + reading("account"), True),
        (CHART + SEALED + reading("login"), CHART + SEALED + reading("wiki-admin"), False),
    ],
)
def test_a_change_that_breaks_a_reference_is_red(tmp_path, capfd, before, after, is_red):
    commit(tmp_path, with_flux({"apps/a.yaml": before, "README.md": "The server.", "docs/a.md": "A server."}))
    write(tmp_path, {"apps/a.yaml": after})
    status = main(["decisions", str(tmp_path), "--against=HEAD"])
    assert (status, "targets-exist" in capfd.readouterr().out.partition("Compared")[0]) == (is_red, is_red)


@pytest.mark.parametrize(("path", "line"), [("shpo", "targets-exist"), ("wiki", "unread?")])
def test_a_misspelt_path_is_a_violation_and_an_absent_one_is_unread(tmp_path, path, line):
    files = {"apps/a.yaml": config_map("a"), "shop/a.yaml": config_map("b")}
    of_flux = with_flux({**files, "k8s/shop.yaml": flux("shop", f"./{path}")})
    assert listed(checked(tmp_path / "flux", of_flux)) == [f"k8s/shop.yaml:8 {line}"]
    for name in ("apps", path):
        files[f"{name}.yaml"] = application(f"repoURL: 'https://git.example/a', path: {name}", name)
    assert listed(checked(tmp_path / "argo", files)) == [f"{path}.yaml:7 {line}"]


def test_moving_a_folder_without_updating_the_path_is_red(tmp_path, capfd):
    commit(tmp_path, with_flux({"apps/a.yaml": config_map("a")}))
    commit(tmp_path, {"apps/a.yaml": None, "services/a.yaml": config_map("a")})
    assert main(["decisions", str(tmp_path), "--against=HEAD~"]) == 1
    assert "its path apps is not a folder" in capfd.readouterr().out
