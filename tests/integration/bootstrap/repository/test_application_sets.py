"""The Applications that an ApplicationSet stands for."""

import pytest

from clusterspec.bootstrap.repository.reading.argo_templates import PARTIAL_MARKER, fill_template
from tests.unit.bootstrap.repository.made import (
    application,
    checked,
    config_map,
    deployment,
    listed,
    repository,
    unknown,
)

GIT = "repoURL: 'https://git.example/home.git'"
FILES = f"git: {{{GIT}, files: [{{path: 'apps/*/app.*'}}, {{path: 'apps/old/*', exclude: true}}]}}"
APPS = {
    "apps/shop/app.yaml": "chart: {name: shop, version: '*'}\nstage: live\n",
    "apps/wiki/app.json": '[{"chart": {"name": "wiki", "version": "1.0.0"}}]',
    "apps/old/app.yaml": "chart: {name: old}\n",
}


def application_set(generator, dot="."):
    return f"""\
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {{name: apps, namespace: argocd}}
spec:
  generators: [{{{generator}}}]
  template:
    metadata: {{name: "{{{{ {dot}path.basename }}}}"}}
    spec:
      source:
        repoURL: charts.example
        chart: "{{{{ {dot}chart.name }}}}"
        targetRevision: "{{{{ {dot}chart.version }}}}"
"""


OVERRIDE = "list: {elements: [{stage: live, chart: {version: 2.0.0}}]}"
BY_NAME = f"git: {{{GIT}, files: [{{path: 'apps/{{{{ .app }}}}/app.yaml'}}]}}"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (application_set(FILES), ["shop *", "wiki 1.0.0"]),
        (application_set(FILES, dot=""), ["shop *", "wiki 1.0.0"]),
        (application_set(f"{FILES}, selector: {{matchLabels: {{stage: live}}}}"), ["shop *"]),
        (
            application_set(
                f"matrix: {{generators: [{{list: {{elements: [{{app: shop}}]}}}}, {{{BY_NAME}}}]}}"
            ),
            ["shop *"],
        ),
        (
            application_set(f"merge: {{mergeKeys: [stage], generators: [{{{FILES}}}, {{{OVERRIDE}}}]}}"),
            ["shop 2.0.0", "wiki 1.0.0"],
        ),
    ],
)
def test_git_file_generator_takes_parameters_from_the_files(tmp_path, text, expected):
    read = repository(tmp_path, {"set.yaml": text, **APPS})
    assert [f"{release.release_name} {release.version}" for release in read.releases] == expected
    assert read.unread == ()


def test_a_floating_version_in_a_generator_file_is_found(tmp_path):
    assert listed(checked(tmp_path, {"set.yaml": application_set(FILES), **APPS})) == [
        "set.yaml:12 versions-are-pinned"
    ]


def test_a_generator_that_queries_a_server_leaves_the_versions_unknown(tmp_path):
    assert "versions-are-pinned" in unknown(
        checked(tmp_path, {"set.yaml": application_set("scmProvider: {}")})
    )


@pytest.mark.parametrize(
    ("template", "expected"),
    [
        ("{{path}} {{path[1]}}", "apps/My_shop My_shop"),
        ("{{ index .path.segments 1 | normalize }}", "my-shop"),
        ("{{ .absent | default (index .path.segments 0) }}", "apps"),
        ('{{ dig "a" "b" "none" . }}', "none"),
        (
            "{{ .absent }} {{ sha256sum .path.path }} {{ | }}",
            "{{ .absent }} {{ sha256sum .path.path }} {{ | }}",
        ),
    ],
)
def test_template_expressions_are_filled_from_the_parameters(template, expected):
    assert (
        fill_template(template, {"path": {"path": "apps/My_shop", "segments": ["apps", "My_shop"]}})
        == expected
    )


def test_template_default_is_not_applied_while_the_parameters_are_partial():
    assert (
        fill_template('{{ .version | default "*" }}', {PARTIAL_MARKER: True})
        == '{{ .version | default "*" }}'
    )


def test_directory_source_honors_include_and_exclude(tmp_path):
    source = f"{GIT}, path: shop, directory: {{include: '{{a,b}}.yaml', exclude: b.yaml}}"
    files = {"app.yaml": application(source), **{f"shop/{name}.yaml": config_map(name) for name in "abc"}}
    assert [one.name for one in repository(tmp_path, files).synced[0].objects] == ["a"]


@pytest.mark.parametrize(
    ("action", "tag", "expected"),
    [
        ("toYaml . | nindent 2", "1.0.0", []),
        ("toYaml . | nindent 2", "latest", ["web/templates/a.yaml:11 versions-are-pinned"]),
        ("mustToToml .", "1.0.0", ["set.yaml:12 unread?"]),
    ],
)
def test_a_chart_is_checked_with_the_values_of_its_generator_and_not_its_defaults(
    tmp_path, action, tag, expected
):
    source = f"        {GIT}\n        path: web\n        helm: {{values: '{{{{- {action} }}}}'}}\n"
    files = {
        "set.yaml": application_set(FILES).partition("        repoURL")[0] + source,
        "apps/shop/app.yaml": f"tag: {tag}\n",
        "web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
        "web/values.yaml": "tag: latest\n",
        "web/templates/a.yaml": deployment(image="web:{{ .Values.tag }}"),
    }
    assert listed(checked(tmp_path, files)) == expected
