"""Never silently green: each file is judged, or listed as unread."""

import os
import subprocess

import pytest

from clusterspec.bootstrap.repository.reading import limits
from tests.unit.bootstrap.repository.made import (
    SYNC,
    checked,
    config_map,
    deployment,
    flux,
    listed,
    resources,
    secret,
    unknown,
    with_flux,
    write,
)

LATEST = deployment(image="example/web:latest")
PINS, SECRETS = "versions-are-pinned", "secrets-not-literal"
ONE = {"apps/one.yaml": config_map("one")}


def test_a_manifest_of_five_mebibytes_is_checked(tmp_path):
    audit = checked(tmp_path, with_flux({"apps/web.yaml": LATEST + f"# {'x' * 1021}\n" * 5120}))
    assert listed(audit) == [f"apps/web.yaml:11 {PINS}"]


@pytest.mark.parametrize(
    ("name", "limit", "rule"),
    [
        ("apps/web.yaml", limits.MAX_MANIFEST_BYTES, PINS),
        ("main.tf", limits.MAX_SOURCE_BYTES, SECRETS),
        ("up.sh", limits.MAX_SOURCE_BYTES, "tls-is-verified"),
    ],
)
def test_a_file_above_its_limit_is_unread(tmp_path, name, limit, rule):
    write(tmp_path, {name: '# curl -k, token = "abc"\n'})
    os.truncate(tmp_path / name, limit + 1)
    audit = checked(tmp_path, with_flux(ONE | {"clusterspec-decisions.toml": f'enable = ["{rule}"]\n'}))
    assert "above the limit" in next(each.why for each in audit.unread if each.place.file == name)
    assert rule in unknown(audit)


@pytest.mark.parametrize(
    ("files", "place", "why"),
    [
        ({}, ".:1", "nothing to check"),
        ({"README.md": "# A", "ci.yaml": "a: 1"}, ".:1", "nothing to check"),
        (with_flux({}), "k8s/apps.yaml:8", "is not a folder in the repository"),
        (with_flux({"apps/.gitkeep": ""}), "k8s/apps.yaml:8", "has no manifest"),
        (with_flux({"apps": config_map("a")}), "k8s/apps.yaml:8", "is not a folder"),
        (
            {"flux/gotk-sync.yaml": SYNC},
            "flux/gotk-sync.yaml:17",
            "k8s of Kustomization flux-system/flux-system",
        ),
        (with_flux(ONE | {"k8s/b.yaml": flux("b", "../..")}), "k8s/b.yaml:8", "outside of the repository"),
        (with_flux(ONE, "  components: [../gone]\n"), "k8s/apps.yaml:8", "gone does not exist"),
        (
            with_flux(ONE | {".sourceignore": "apps/"}),
            "k8s/apps.yaml:8",
            "no manifests in the source artifact",
        ),
        (
            with_flux(ONE, "  dependsOn: infra\n"),
            "k8s/apps.yaml:13",
            "is a text, but this field must be a list",
        ),
        (
            {"a.yaml": deployment(more="          env: 5\n")},
            "a.yaml:12",
            "is a number, but this field must be a list",
        ),
        (
            {"a/kustomization.yaml": resources("../b"), "b/kustomization.yaml": resources("../a")},
            "a/kustomization.yaml:1",
            "cycle",
        ),
    ],
)
def test_input_that_cannot_be_checked_is_listed_as_unread(tmp_path, files, place, why):
    (unread,) = checked(tmp_path, files).unread
    assert (str(unread.place), why in unread.why) == (place, True), unread


def test_external_symlinks_and_pipes_are_listed_and_not_opened(tmp_path):
    root = write(tmp_path / "repository", ONE)
    (root / "link.yaml").symlink_to(write(tmp_path, {"outside.yaml": secret()}) / "outside.yaml")
    (root / "loop.yaml").symlink_to("loop.yaml")
    os.mkfifo(root / "pipe.yaml")
    assert listed(checked(root, {})) == ["link.yaml:1 unread?", "loop.yaml:1 unread?", "pipe.yaml:1 unread?"]


def test_links_within_the_repository_are_rendered(tmp_path):
    write(tmp_path, {"shared/web.yaml": LATEST, "base/kustomization.yaml": resources("one.yaml")})
    write(
        tmp_path,
        {"base/one.yaml": config_map("one"), "apps/kustomization.yaml": resources("web.yaml", "base")},
    )
    (tmp_path / "apps/web.yaml").symlink_to("../shared/web.yaml")
    (tmp_path / "apps/base").symlink_to("../base")
    audit = checked(tmp_path, with_flux({}))
    assert listed(audit) == [f"shared/web.yaml:11 {PINS}"]
    assert {"web", "one"} <= {each.name for each in audit.repository.objects}


def test_a_nested_repository_is_listed_as_unread(tmp_path):
    write(tmp_path, ONE | {"inner/a.yaml": LATEST})
    for folder in (tmp_path / "inner", tmp_path):
        subprocess.run(["git", "init", "-q", folder], check=True)
    assert listed(checked(tmp_path, {})) == ["inner:1 unread?"]


RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: db, namespace: default}
spec:
  values: {auth: {password: hunter2-4711}}
"""
PASSWORD = "          env: [{name: DB_PASSWORD, value: hunter2-4711}]\n"


@pytest.mark.parametrize(
    ("name", "text", "found"),
    [
        ("old/web.yaml", LATEST, f"11 {PINS}"),
        ("old/web.yaml", deployment(more=PASSWORD), f"12 {SECRETS}"),
        ("old/db.yaml", RELEASE, f"5 {SECRETS}"),
        ("old/values.yaml", "auth:\n  password: hunter2-4711\n", f"2 {SECRETS}"),
        ("docs/login.yaml", secret(), f"7 {SECRETS}"),
        (".private/login.yaml", secret(), f"7 {SECRETS}"),
        ("old/login.yaml", secret() + "sops: {version: 3.9.0}\n", f"7 {SECRETS}"),
        ("old/login.yaml", secret("url: postgres://wiki:hunter2-4711@db/wiki"), f"7 {SECRETS}"),
        (
            "old/a.json",
            '{"apiVersion": "v1", "kind": "Secret", "stringData": {"token": "a4711"}}',
            f"1 {SECRETS}",
        ),
        ("old/kustomization.yaml", "secretGenerator: [{name: a, literals: [token=a4711]}]", f"1 {SECRETS}"),
    ],
)
def test_files_that_no_kustomization_includes_are_checked(tmp_path, name, text, found):
    assert listed(checked(tmp_path, with_flux(ONE | {name: text}))) == [f"{name}:{found}"]


@pytest.mark.parametrize(
    ("files", "spec", "found"),
    [
        (
            {
                "apps/a.yaml": secret("password: ${P}"),
                "k8s/p.yaml": config_map("p", "flux-system", "P: a4711"),
            },
            "  postBuild: {substituteFrom: [{kind: ConfigMap, name: p}]}\n",
            "apps/a.yaml:7",
        ),
        (
            {"apps/a.yaml": secret("user: wiki")},
            "  patches: [{target: {kind: Secret}, patch: '- {op: add, path: /stringData/token, value: a4711}'}]\n",
            "apps/a.yaml:6",
        ),
        (
            ONE | {"docs/kustomization.yaml": "secretGenerator: [{name: a, literals: [token=a4711]}]"},
            "",
            "docs/kustomization.yaml:1",
        ),
    ],
)
def test_a_literal_secret_that_appears_only_after_rendering_is_found(tmp_path, files, spec, found):
    assert listed(checked(tmp_path, with_flux(files, spec))) == [f"{found} {SECRETS}"]


def test_manifests_that_flux_applies_are_checked_in_test_and_hidden_folders(tmp_path):
    files = {"apps/tests/web.yaml": LATEST, "apps/.hidden/web.yaml": LATEST.replace("name: web", "name: b")}
    assert listed(checked(tmp_path, with_flux(files))) == [f"{name}:11 {PINS}" for name in sorted(files)]


def test_values_from_a_generated_config_map_are_reported_in_their_source_file(tmp_path):
    files = {
        "apps/kustomization.yaml": resources("db.yaml")
        + "namespace: default\ngeneratorOptions: {disableNameSuffixHash: true}\n"
        + "configMapGenerator: [{name: db, files: [values.yaml=db.yml]}]\n",
        "apps/db.yaml": RELEASE.partition("  values")[0] + "  valuesFrom: [{kind: ConfigMap, name: db}]\n",
        "apps/db.yml": "image:\n  tag: latest\npassword: hunter2-4711\n",
    }
    assert listed(checked(tmp_path, with_flux(files))) == [
        f"apps/db.yml:2 {PINS}",
        f"apps/db.yml:3 {SECRETS}",
    ]


@pytest.mark.parametrize(
    ("text", "rules"),
    [
        ("notes: [\n", set()),
        ("machine:\n  hostname: {{ name }}\n", set()),
        (secret("a: [\n"), {SECRETS}),
        (deployment(image="{{ image }}"), {PINS}),
    ],
)
def test_an_unread_file_makes_only_the_affected_rules_unknown(tmp_path, text, rules):
    audit = checked(tmp_path, with_flux(ONE | {"other.yaml": text}))
    assert ([each.object for each in audit.unread], unknown(audit)) == (["other.yaml"], rules)


def test_unread_file_with_a_templated_kind_makes_several_rules_unknown(tmp_path):
    audit = checked(tmp_path, with_flux(ONE | {"other.yaml.j2": "apiVersion: v1\nkind: {{ kind }}\n"}))
    assert {PINS, SECRETS, "one-owner"} <= unknown(audit)
