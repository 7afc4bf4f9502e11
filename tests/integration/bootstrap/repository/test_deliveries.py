"""Flux renders what a source delivers, which may be less than the checkout, and in other places."""

import json
import subprocess

import pytest

from clusterspec.bootstrap.repository.reading import copying
from clusterspec.cli import main
from tests.unit.bootstrap.repository.made import (
    SYNC,
    checked,
    config_map,
    flux,
    listed,
    resources,
    secret,
    with_flux,
    write,
)

WIKI = {
    "apps/wiki/kustomization.yaml": resources("own.yaml", "../base"),
    "apps/wiki/own.yaml": config_map("own"),
    "apps/base/kustomization.yaml": resources("shared.yaml"),
    "apps/base/shared.yaml": config_map("shared"),
}
IN_PLACE = [("@repo/apps/wiki/**", "@artifact/apps/wiki/"), ("@repo/apps/base/**", "@artifact/apps/base/")]


def manifest(version, kind, name, **spec):
    metadata = {"name": name, "namespace": "flux-system"}
    return json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}) + "\n"


def git_repository(name, url="ssh://git@git.example/owner/cluster.git", **spec):
    return manifest("source.toolkit.fluxcd.io/v1", "GitRepository", name, url=url, **spec)


def user(path, kind, name, more=""):
    return flux("wiki", path, more).replace(
        "GitRepository\n    name: flux-system", f"{kind}\n    name: {name}"
    )


def generated(copies, path="./apps/wiki", asked="wiki", name="wiki", **spec):
    copy = [dict(zip(("from", "to", "exclude"), each, strict=False)) for each in copies]
    sources = [
        {"alias": "repo", "kind": "GitRepository", "name": "flux-system"},
        {"alias": "other", "kind": "GitRepository", "name": "other"},
    ]
    spec = {"sources": sources, "artifacts": [{"name": name, "copy": copy}], **spec}
    return {
        "k8s/flux-system/gotk-sync.yaml": SYNC,
        "k8s/other.yaml": git_repository("other", "https://git.example/stranger/parts"),
        "k8s/parts.yaml": manifest(
            "source.extensions.fluxcd.io/v1beta1", "ArtifactGenerator", "parts", **spec
        ),
        "k8s/wiki.yaml": user(path, "ExternalArtifact", asked),
        **WIKI,
    }


def sourced(more="", path="./apps/wiki", **spec):
    return {
        "k8s/flux-system/gotk-sync.yaml": SYNC,
        "k8s/part.yaml": git_repository("part", **spec),
        "k8s/wiki.yaml": user(path, "GitRepository", "part", more),
        **WIKI,
    }


def terraform(path, name="flux-system"):
    source = {"kind": "GitRepository", "name": name}
    return {
        "k8s/tofu.yaml": manifest(
            "infra.contrib.fluxcd.io/v1alpha2", "Terraform", "dns", path=path, sourceRef=source
        ),
        "tofu/dns/main.tf": 'module "zone" {\n  source = "../modules/zone"\n}\n',
        "tofu/modules/zone/main.tf": "locals {}\n",
    }


def included(**include):
    files = sourced(path="./site", include=[{"repository": {"name": "flux-system"}, **include}])
    return files | {"site/kustomization.yaml": resources("lib/wiki")}


WHOLE = {
    "copies in their places": generated(IN_PLACE),
    "copies in other places": generated(
        [("@repo/apps/wiki/**", "@artifact/"), ("@repo/apps/base", "@artifact/")], "./"
    )
    | {"apps/wiki/kustomization.yaml": resources("own.yaml", "base")},
    "a pattern of paths": generated(
        [("@repo/apps/{app}/**", "@artifact/{app}/"), ("@repo/apps/base/", "@artifact/")],
        "./wiki",
        name="{app}",
        pathPattern="@repo/apps/{app}",
    ),
    "a sparse checkout with the base": sourced(sparseCheckout=["./apps/wiki", "apps/base/"]),
    "an optional component that is left out": sourced(
        "  components: [../../extra]\n  ignoreMissingComponents: true\n", sparseCheckout=["apps"]
    )
    | {
        "extra/kustomization.yaml": "kind: Component\napiVersion: kustomize.config.k8s.io/v1alpha1\nnamePrefix: x\n"
    },
    "an include": included(fromPath="apps", toPath="site/lib"),
    "Terraform": sourced() | terraform("./tofu/dns"),
    "Terraform of a tag": sourced(ref={"tag": "v1.0.0"}) | terraform("./tofu/former", "part"),
    "a Component at the path": sourced("  targetNamespace: default\n")
    | {
        "apps/wiki/kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n"
        + resources("own.yaml", "../base")
    },
}


@pytest.mark.parametrize("case", WHOLE)
def test_flux_artifact_is_rendered_with_the_files_that_it_contains(tmp_path, case):
    audit = checked(tmp_path, WHOLE[case])
    assert [line for line in listed(audit) if "versions-are-pinned" not in line] == []
    rendered = {one.name: one.file for one in audit.repository.kinds("ConfigMap")}
    assert rendered == {"own": "apps/wiki/own.yaml", "shared": "apps/base/shared.yaml"}
    assert audit.repository.unused == ()


@pytest.mark.parametrize(
    ("files", "place", "said"),
    [
        (generated(IN_PLACE[:1]), "apps/wiki/kustomization.yaml:3", "cannot read apps/base"),
        (
            generated([("@repo/apps/wiki/**", "@artifact/")], "./"),
            "apps/wiki/kustomization.yaml:3",
            "read ../base",
        ),
        (
            generated([("@repo/apps/**", "@artifact/apps/", ["own.*"])]),
            "apps/wiki/kustomization.yaml:2",
            "own.yaml",
        ),
        (
            generated([("@repo/apps/**", "@artifact/")]),
            "k8s/wiki.yaml:8",
            "does not deliver the path apps/wiki",
        ),
        (generated([("@repo/app/**", "@artifact/apps/")]), "k8s/parts.yaml:1", "copies @repo/app/**"),
        (generated([*IN_PLACE, ("@repo/gone", "@artifact/")]), "k8s/parts.yaml:1", "copies @repo/gone"),
        (
            generated(IN_PLACE, asked="wkii"),
            "k8s/wiki.yaml:10",
            "produces its source wkii; similar name: wiki",
        ),
        (sourced(sparseCheckout=["k8s"]), "k8s/wiki.yaml:8", "does not deliver the path apps/wiki"),
        (
            sourced(sparseCheckout=["apps/wiki"]),
            "apps/wiki/kustomization.yaml:3",
            "apps/base/kustomization.yaml",
        ),
        (sourced(sparseCheckout=["apps", "gone"]), "k8s/part.yaml:1", "sparseCheckout lists gone"),
        (sourced(ignore="/*\n!/k8s"), "k8s/wiki.yaml:8", "does not deliver the path apps/wiki"),
        (sourced() | {"apps/.sourceignore": "shared.yaml"}, "apps/base/kustomization.yaml:2", "ignores it"),
        (
            included(fromPath="apps/wiki", toPath="site/lib/wiki"),
            "apps/wiki/kustomization.yaml:3",
            "site/lib/base",
        ),
        (included(fromPath="gone", toPath="site/lib"), "k8s/part.yaml:1", "it includes gone"),
        (sourced() | terraform("./tofu/names"), "k8s/tofu.yaml:1", "the path tofu/names"),
        (
            sourced(sparseCheckout=["apps", "tofu/dns"]) | terraform("./tofu/dns", "part"),
            "k8s/tofu.yaml:1",
            "the module tofu/modules/zone",
        ),
    ],
)
def test_file_missing_from_a_flux_artifact_is_one_violation(tmp_path, files, place, said):
    audit = checked(tmp_path, files)
    assert [line for line in listed(audit) if "versions-are-pinned" not in line] == [f"{place} targets-exist"]
    assert said in audit.judgements["targets-exist"].findings[0].found


@pytest.mark.parametrize(
    "files",
    [
        generated([IN_PLACE[0], ("@other/base/**", "@artifact/apps/base/")]),
        generated(IN_PLACE, asked="of-another-controller"),
        sourced(sparseCheckout=["apps/wiki"], ref={"tag": "v1.0.0"}),
    ],
)
def test_artifact_that_cannot_be_derived_from_the_checkout_is_unread(tmp_path, files):
    assert {line.split()[1] for line in listed(checked(tmp_path, files))} - {"versions-are-pinned"} == {
        "unread?"
    }


@pytest.mark.parametrize(
    ("pattern", "to", "excluded", "paths"),
    [
        ("a/**", "x/", [], "x/b/c.md x/b/d.yaml x/e.yaml"),
        ("a", "x", [], "x/a/b/c.md x/a/b/d.yaml x/a/e.yaml"),
        ("a/*.yaml", "x/", [], "x/a/e.yaml"),
        ("a/e.yaml", "x/f.yaml", [], "x/f.yaml"),
        ("a/e.yaml", "x/", [], "x/e.yaml"),
        ("**", "", ["*.md"], "a/b/d.yaml a/e.yaml"),
        ("a/**", "", ["b/**"], "e.yaml"),
        ("a/**", "", ["**/{c,e}.*"], "b/d.yaml"),
    ],
)
def test_copy_patterns_follow_the_artifact_generator_semantics(pattern, to, excluded, paths):
    found = copying.plan_copy({"a/b/c.md", "a/b/d.yaml", "a/e.yaml"}, pattern, to, excluded, ())
    assert sorted(found) == paths.split()


def test_a_run_in_a_subfolder_suggests_the_repository_root(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(write(tmp_path, with_flux({"apps/one.yaml": config_map("one")})))
    assert main(["decisions", "k8s"]) == 2
    assert "run `clusterspec decisions .`" in capsys.readouterr().out


def test_an_imprecise_rule_only_warns_unless_enabled_or_the_finding_is_new(tmp_path, capsys):
    def status(*options):
        return main(["decisions", str(tmp_path), *options])

    def commit():
        identity = ("-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false")
        for words in (("init", "-q"), ("add", "."), (*identity, "commit", "-qm", "a")):
            subprocess.run(["git", *words], cwd=tmp_path, check=True)

    write(tmp_path, with_flux({"apps/one.yaml": config_map("one")}))
    commit()
    write(tmp_path, {"apps/login.yaml": secret()})
    assert status() == 0
    assert "secrets-not-literal warning: Secret default/login" in capsys.readouterr().out
    assert (status("--enable=secrets-not-literal"), status("--against=HEAD")) == (1, 1)
    commit()
    assert status("--against=HEAD") == 0


@pytest.mark.parametrize(
    "reference", ["text", [1], {"kind": [], "name": {}}, {"kind": "ExternalArtifact", "name": []}]
)
def test_a_malformed_source_ref_crashes_no_rule(tmp_path, reference):
    wrong = manifest(
        "kustomize.toolkit.fluxcd.io/v1", "Kustomization", "wiki", path="./apps/wiki", sourceRef=reference
    )
    audit = checked(tmp_path, generated(IN_PLACE) | {"k8s/wiki.yaml": wrong})
    assert [each.why for each in audit.judgements.values() if "broke" in each.why] == []
