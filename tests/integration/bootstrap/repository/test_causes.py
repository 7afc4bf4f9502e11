"""One cause, or one habit, is one line."""

import pytest

from clusterspec.bootstrap.repository import listing
from clusterspec.cli import main
from tests.integration.bootstrap.repository.test_against import commit
from tests.integration.bootstrap.repository.test_references import (
    CHARTS,
    DATABASE,
    SOPS,
    manifest,
    reading,
    release,
)
from tests.unit.bootstrap.repository.made import (
    application,
    checked,
    config_map,
    deployment,
    flux,
    listed,
    secret,
    with_flux,
    write,
)


def floating(count):
    return {f"{number}/a.yaml": deployment(f"web-{number}", "a:latest") for number in range(count)}


def with_variable(name, variable, value):
    return deployment(name, more=f"          env: [{{name: {variable}, value: '{value}'}}]\n")


@pytest.mark.parametrize(("count", "lines"), [(4, 4), (5, 1)])
def test_five_or_more_floating_images_are_reported_on_one_line(tmp_path, count, lines):
    audit = checked(tmp_path, floating(count))
    assert (len(listed(audit)), len(listing.list_findings(audit, together=False))) == (lines, count)


def test_grouped_findings_do_not_hide_a_finding_of_another_kind(tmp_path, capsys):
    write(tmp_path, {**floating(6), "chart.yaml": release("wiki").replace("1.0.0", "'*'")})
    assert main(["decisions", str(tmp_path)]) == 1
    said = capsys.readouterr().out
    assert "image a:latest (and 5 more" in said
    assert "chart wiki with version *" in said
    assert "--each lists all 7 findings" in said


def test_a_new_finding_is_listed_separately_from_its_existing_group(tmp_path, capfd):
    commit(tmp_path, floating(6))
    write(tmp_path, floating(7))
    assert main(["decisions", str(tmp_path), "--against=HEAD"]) == 1
    assert capfd.readouterr().out.startswith(f"{tmp_path}/6/a.yaml:11: versions-are-pinned")


def test_a_floating_image_used_twice_in_one_application_is_reported_on_one_line(tmp_path):
    files = {f"shop/{name}.yaml": deployment(name, "shop:latest") for name in ("web", "worker")}
    assert listed(checked(tmp_path, files)) == ["shop/web.yaml:11 versions-are-pinned"]


def test_literal_secrets_in_one_file_are_reported_on_one_line(tmp_path):
    text = release("shop", "{db: {password: hunter2-4711}, mail: {password: hunter2-0815}}")
    audit = checked(tmp_path, {"a.yaml": text})
    assert (len(listed(audit)), len(audit.judgements["secrets-not-literal"].findings)) == (1, 2)


@pytest.mark.parametrize(("password", "lines"), [("hunter2-4711", 1), ("hunter2-0815", 2)])
def test_same_password_in_a_secret_and_in_a_url_is_reported_on_one_line(tmp_path, password, lines):
    client = with_variable("web", "DATABASE_URL", f"postgres://web:{password}@db/web")
    assert len(listed(checked(tmp_path, {"db.yaml": secret(), "web.yaml": client}))) == lines


def test_missing_keys_of_one_secret_are_reported_on_one_line(tmp_path):
    text = SOPS + reading("login", "user") + reading("login", "host").replace("name: web", "name: worker")
    files = with_flux({"apps/a.yaml": text}, "  decryption: {provider: sops}\n")
    assert len(listed(checked(tmp_path, files))) == 1


def test_sops_files_that_argo_cd_cannot_decrypt_are_reported_on_one_line(tmp_path):
    files = {}
    for name in ("shop", "wiki"):
        files[f"{name}.yaml"] = application(f"repoURL: 'https://git.example/a', path: {name}", name)
        files[f"{name}/a.yaml"] = SOPS
    assert listed(checked(tmp_path, files)) == ["shop.yaml:7 secrets-are-decrypted"]


def test_a_kustomization_that_includes_the_folders_of_others_is_reported_on_one_line(tmp_path):
    pool = manifest("metallb.io/v1beta1", "IPAddressPool", "lan", "spec: {addresses: [192.0.2.0/28]}")
    files = {
        "k8s/operator.yaml": flux("operator", "./apps/operator"),
        "k8s/db.yaml": flux("db", "./apps/db", "  dependsOn: [{name: operator}]\n"),
        "apps/operator/a.yaml": CHARTS + release("cloudnative-pg") + release("metallb", name="metallb"),
        "apps/db/a.yaml": DATABASE + pool,
    }
    assert [line.split()[1] for line in listed(checked(tmp_path, with_flux(files)))] == ["one-owner"]


def test_ownership_conflicts_between_different_kustomizations_are_reported_separately(tmp_path):
    files = {"apps/a.yaml": config_map("shop") + "---\n" + config_map("wiki")}
    for name in ("shop", "wiki"):
        files |= {f"k8s/{name}.yaml": flux(name, f"./{name}"), f"{name}/a.yaml": config_map(name)}
    assert len(listed(checked(tmp_path, with_flux(files)))) == 2
