"""Rendering as Flux does, with nothing fetched and nothing of the repository run."""

import socket

import pytest

from clusterspec.bootstrap.repository.reading import programs, sourceignore
from clusterspec.bootstrap.repository.reading.files import discover
from clusterspec.bootstrap.repository.reading.substitution import BadSubstitution, Variables
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda
from tests.unit.bootstrap.repository.made import (
    SYNC,
    checked,
    config_map,
    deployment,
    flux,
    listed,
    repository,
    resources,
    with_flux,
    write,
)

KNOWN = {"a": "one.two.three", "empty": "", "b": "B", "path": "x/y/z"}


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("${a} $a $$a $${a}", "one.two.three $a $a ${a}"),
        ("${gone}|${gone:=d}|${empty:-d}|${b=d}|${b:+d}", "|d|d|B|B"),
        ("${gone:=${empty:=<${b}>}-x}", "<B>-x"),
        ("${#a} ${a^} ${a^^} ${b,} ${b,,}", "13 One.two.three ONE.TWO.THREE b b"),
        ("${a:4} ${a:4:3} ${a:99}|${a:x}", "two.three two |one.two.three"),
        ("${a#*.} ${a##*.} ${a%.*} ${a%%.*}", "two.three three one.two one"),
        ("${a/./-} ${a//./} ${a/#one/1} ${a/%three/3}", "one-two.three onetwothree 1.two.three one.two.3"),
        (r"${path//\//-}", "x-y-z"),
    ],
)
def test_each_substitution_syntax_is_expanded(text, value):
    assert Variables(KNOWN).substitute(text, strict=True) == value


def test_a_variable_that_only_the_cluster_knows_is_not_substituted():
    assert Variables(KNOWN, complete=False).substitute("${b:=${x}} ${x:=${b}}") == "B ${x:=${b}}"
    assert Variables(KNOWN, hidden=frozenset("x")).substitute("${x:=1} ${y:=2}") == "${x:=1} 2"


@pytest.mark.parametrize("text", ["${a.b}", "${}", "${a", "${a-b}", "${a/b}", "${a:=" * 200 + "}" * 200])
def test_substitution_syntax_that_flux_rejects_raises_an_error(text):
    with pytest.raises(BadSubstitution):
        Variables(KNOWN).substitute(text, strict=True)


def values(read):
    return {each.name: each.get("data", "key") for each in read.kinds("ConfigMap")}


def test_variables_come_from_applied_config_maps_and_secrets_in_any_order(tmp_path):
    sources = "[{kind: ConfigMap, name: settings}, {kind: Secret, name: plain}, {kind: Secret, name: sops}]"
    secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: %s, namespace: flux-system}\ndata: {%s}\n---\n"
    kept = "  annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}\ndata"
    files = {
        "k8s/settings.yaml": flux("settings", "./settings"),
        "another/settings.yaml": config_map("settings", "flux-system", "A: wrong"),
        "settings/a.yaml": config_map("settings", "flux-system", "A: a"),
        "settings/b.yaml": secret % ("plain", "B: Yg==") + secret % ("sops", "C: 'ENC[x]'"),
        "apps/one.yaml": config_map("one", data="key: x ${A} ${B} ${C} ${D:=d}"),
        "apps/two.yaml": config_map("two", data="key: ${A}").replace("\ndata", f"\n{kept}"),
    }
    read = repository(tmp_path, with_flux(files, f"  postBuild: {{substituteFrom: {sources}}}\n"))
    assert values(read) == {"settings": None, "one": "x a b ${C} d", "two": "${A}"}


def test_flux_overrides_are_merged_into_the_folders_own_kustomization(tmp_path):
    patch = "- {op: replace, path: /data/key, value: patched}"
    files = {
        "apps/kustomization.yaml": resources("web.yaml")
        + f"namespace: own\nnamePrefix: own-\npatches: [{{target: {{kind: ConfigMap}}, patch: '{patch}'}}]\n"
        + "images: [{name: example/web, newName: mirror/web}]\n",
        "apps/web.yaml": deployment(),
        "part/kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n"
        + resources("one.yaml"),
        "part/one.yaml": config_map("one"),
    }
    spec = (
        "  components: [../part, ../gone]\n  ignoreMissingComponents: true\n  namePrefix: flux-\n"
        "  images: [{name: example/web, newTag: 2.0.0}]\n"
    )
    read = repository(tmp_path, with_flux(files, spec))
    (one,), (web,) = read.kinds("ConfigMap"), read.kinds("Deployment")
    assert (str(one), one.get("data", "key"), one.file) == (
        "ConfigMap own/flux-one",
        "patched",
        "part/one.yaml",
    )
    assert (web.get("spec", "template", "spec", "containers", 0, "image"), web.file) == (
        "mirror/web:2.0.0",
        "apps/web.yaml",
    )


@pytest.mark.parametrize(
    ("files", "kept"),
    [
        ({}, "a/b/c.yaml a/d.yaml e.yaml"),
        ({".sourceignore": "/*\n!/a\n"}, "a/b/c.yaml a/d.yaml"),
        ({".sourceignore": "# a\r\na/\r\n!a/b/c.yaml\r\n"}, ".sops.yaml a/b/c.yaml e.yaml"),
        ({"a/.sourceignore": "/d.yaml\ne.yaml\n[\n"}, ".sops.yaml a/b/c.yaml e.yaml"),
    ],
)
def test_sourceignore_patterns_exclude_the_expected_files(tmp_path, files, kept):
    ignored = sourceignore.build_ignore_filter(discover(write(tmp_path, files)))
    assert [
        each for each in (".sops.yaml", "a/b/c.yaml", "a/d.yaml", "e.yaml") if not ignored(each)
    ] == kept.split()


def test_files_ignored_by_the_flux_source_are_not_rendered(tmp_path):
    files = with_flux({"apps/one.yaml": config_map("one"), "apps/notes.yaml": "no: manifest\n"})
    files["k8s/flux-system/gotk-sync.yaml"] = SYNC.replace("  interval: 1m\n", "  ignore: notes.yaml\n")
    read = repository(tmp_path, files)
    assert (values(read), read.unread) == ({"one": "value"}, ())
    (unread,) = repository(tmp_path, {"apps/kustomization.yaml": resources("notes.yaml")}).unread
    assert unread.why == "Flux cannot read apps/notes.yaml: its source ignores it"


def test_without_a_bootstrap_file_a_cluster_folder_includes_its_subfolders(tmp_path):
    files = {
        "clusters/home/infra.yaml": flux("infra", "./infra"),
        "clusters/home/more/apps.yaml": flux("apps", "./apps", "  dependsOn: [{name: infra}]\n"),
        "infra/one.yaml": config_map("one"),
        "apps/two.yaml": config_map("two"),
    }
    audit = checked(tmp_path, files)
    assert ([each.name for each in audit.repository.clusters], listed(audit)) == (["clusters/home"], [])


def test_patches_for_a_remote_base_do_not_stop_the_render(tmp_path):
    files = {
        "kustomization.yaml": resources("one.yaml", "git.example.org/owner/base?ref=main")
        + "patches: [{path: theirs.yaml}, {path: ours.yaml}]\n",
        "one.yaml": config_map("one"),
        "ours.yaml": config_map("one", data="key: patched"),
        "theirs.yaml": deployment(image="example/web:latest"),
    }
    audit = checked(tmp_path, files)
    assert [each.get("data", "key") for each in audit.repository.renders[0].objects] == ["patched"]
    assert listed(audit) == [
        "kustomization.yaml:3 unread?",
        "kustomization.yaml:3 versions-are-pinned",
        "theirs.yaml:11 versions-are-pinned",
    ]


def test_rendering_fetches_nothing_reads_no_outside_file_and_runs_no_plugin(tmp_path):
    outside = write(tmp_path, {"outside.yaml": config_map("outside")}) / "outside.yaml"
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"http://owner:hunter2@127.0.0.1:{server.getsockname()[1]}/a.yaml"
        builtin = f"apiVersion: builtin\nkind: PatchTransformer\nmetadata: {{name: a}}\npath: {url}\n"
        function = "  annotations: {config.kubernetes.io/function: 'exec: {path: ./run.sh}'}\ndata"
        files = {
            "kustomization.yaml": resources("one.yaml", url, str(outside), "../outside.yaml")
            + f"patches: [{{path: '{url}'}}]\nCrds: ['{url}']\nopenapi: {{path: '{url}'}}\n"
            + f"configMapGenerator: [{{name: a, envs: ['{url}']}}]\n"
            + "transformers: [builtin.yaml]\ngenerators: [function.yaml]\n",
            "one.yaml": config_map("one"),
            "builtin.yaml": builtin,
            "function.yaml": config_map("function").replace("\ndata", f"\n{function}"),
            "run.sh": f"#!/bin/sh\ntouch '{tmp_path}/ran'\n",
        }
        (write(tmp_path / "repository", files) / "run.sh").chmod(0o755)
        read = repository(tmp_path / "repository", {})
        server.setblocking(False)  # noqa: FBT003
        with pytest.raises(BlockingIOError):
            server.accept()
    assert {each.name.partition("-")[0] for each in read.renders[0].objects} == {"one", "a"}
    assert [each.place.line for each in read.unread] == [3, 4, 5, 6, 7, 8, 9, 10, 11]
    assert "hunter2" not in str(read.unread)
    assert not (tmp_path / "ran").exists()


def test_nothing_is_downloaded_unasked(tmp_path, monkeypatch):
    monkeypatch.setattr(programs.shutil, "which", lambda name, **_: "/bin/kubectl" * (name == "kubectl"))
    monkeypatch.setattr(conda, "programs", pytest.fail)
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path / "cache"))
    monkeypatch.delenv("CLUSTERSPEC_DOWNLOAD_PROGRAMS", raising=False)
    assert programs.render_command("kustomize") == ("/bin/kubectl", "kustomize")
    with pytest.raises(programs.Missing, match="install it, or set CLUSTERSPEC_DOWNLOAD_PROGRAMS=1"):
        programs.render_command("helm")
    assert not (tmp_path / "cache").exists()
    monkeypatch.setattr(conda, "find_downloaded", lambda name: tmp_path / name)
    assert programs.render_command("helm") == (f"{tmp_path}/helm/helm", "template")


def test_a_missing_renderer_is_named_with_how_to_provide_it(tmp_path, monkeypatch):
    def offline(_):
        raise UserError("no connection", "try again")

    monkeypatch.setattr(programs.shutil, "which", lambda *_, **__: None)
    monkeypatch.setattr(conda, "programs", offline)
    monkeypatch.setenv("CLUSTERSPEC_DOWNLOAD_PROGRAMS", "1")
    (unread,) = repository(
        tmp_path, {"kustomization.yaml": resources("a.yaml"), "a.yaml": config_map("a")}
    ).unread
    assert unread.why.startswith(
        "kustomize must be on the PATH, as its pinned build could not be installed (no conn"
    )
    monkeypatch.setattr(conda, "programs", lambda name: tmp_path / name)
    assert programs.render_command("helm") == (f"{tmp_path}/helm/helm", "template")


@pytest.mark.parametrize(("depth", "is_read"), [(100, True), (101, False)])
def test_a_folder_beyond_the_depth_limit_is_reported_as_unread(tmp_path, depth, is_read):
    folder = tmp_path.joinpath(*["a"] * depth)
    folder.mkdir(parents=True)
    (folder / "map.yaml").touch()
    files = discover(tmp_path)
    assert (len(files.names), len(files.refused)) == (is_read, not is_read)
