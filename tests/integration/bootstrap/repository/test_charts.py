"""Charts of the repository, rendered by Helm, and the Applications of Argo CD."""

import pytest

from tests.unit.bootstrap.repository.made import (
    application,
    checked,
    deployment,
    listed,
    resources,
    secret,
    unknown,
    with_flux,
)

PINS, SECRETS = "versions-are-pinned", "secrets-not-literal"
CHART = {
    "charts/web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\nkubeVersion: '>=9.0.0'\n",
    "charts/web/values.yaml": "tag: latest\n",
    "charts/web/templates/web.yaml": deployment(image="example/web:{{ .Values.tag }}"),
}
RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: default}
spec:
  chart: {spec: {chart: ./charts/web, sourceRef: {kind: GitRepository, name: flux-system}}}
"""
FLOATS = f"charts/web/templates/web.yaml:11 {PINS}"
HERE = "repoURL: 'https://git.example/owner/cluster'"
REMOTE = "repoURL: 'https://charts.example', chart: db"


@pytest.mark.parametrize(
    ("files", "found"),
    [
        ({}, [FLOATS]),
        (with_flux({"apps/web.yaml": RELEASE}), [FLOATS]),
        (with_flux({"apps/web.yaml": RELEASE + "  values: {tag: 1.0.0}\n"}), []),
        ({"a.yaml": application(f"{HERE}, path: charts/web")}, [FLOATS]),
        (
            {
                "a.yaml": application(
                    f"{HERE}, path: charts/web, helm: {{parameters: [{{name: tag, value: v1}}]}}"
                )
            },
            [],
        ),
    ],
)
def test_a_chart_is_checked_with_the_values_of_its_release(tmp_path, files, found):
    assert listed(checked(tmp_path, CHART | files)) == found


def test_only_chart_secrets_that_are_stored_in_git_are_findings(tmp_path):
    files = {
        "charts/web/values.yaml": "tag: 1.0.0\nlogin: hunter2-4711\n",
        "charts/web/templates/a.yaml": secret("password: {{ randAlphaNum 20 | quote }}", "a"),
        "charts/web/templates/b.yaml": secret("password: {{ .Values.login }}", "b"),
        "charts/web/templates/c.yaml": secret("password: in-the-template", "c"),
    }
    found = [f"charts/web/templates/c.yaml:7 {SECRETS}", f"charts/web/values.yaml:2 {SECRETS}"]
    assert listed(checked(tmp_path, CHART | files)) == found


def test_chart_dependencies_are_checked_without_being_fetched(tmp_path):
    files = {
        "charts/web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\ndependencies:\n"
        "  - {name: db, version: 1.x, repository: 'https://charts.example'}\n"
        "  - {name: common, version: 1.0.0, repository: 'file://../common'}\n",
        "charts/web/values.yaml": "db:\n  image: {tag: latest}\n",
        "charts/web/templates/web.yaml": deployment(image='example/web:{{ include "tag" . }}'),
        "charts/common/Chart.yaml": "apiVersion: v2\nname: common\nversion: 1.0.0\ntype: library\n",
        "charts/common/templates/_tag.tpl": '{{- define "tag" }}latest{{ end }}',
    }
    found = [f"charts/web/Chart.yaml:5 {PINS}", FLOATS, f"charts/web/values.yaml:2 {PINS}"]
    assert listed(checked(tmp_path, files)) == found
    lock = {"charts/web/Chart.lock": "dependencies: [{name: db, version: 1.2.3}]\n"}
    assert listed(checked(tmp_path, lock)) == found[1:]


def test_a_missing_chart_or_one_that_helm_rejects_is_reported_as_unread(tmp_path):
    audit = checked(tmp_path / "a", CHART | {"charts/web/templates/b.yaml": '{{ fail "no host" }}'})
    assert (listed(audit), unknown(audit)) == (
        ["charts/web/Chart.yaml:1 unread?"],
        {PINS, "charts-render", "bootstrap-has-no-deadlock"},
    )
    assert audit.unread[0].why.endswith("no host")
    assert listed(checked(tmp_path / "b", with_flux({"apps/web.yaml": RELEASE}))) == [
        "apps/web.yaml:5 unread?"
    ]


@pytest.mark.parametrize(
    ("source", "found"),
    [
        (f"{REMOTE}, targetRevision: 1.2.3", []),
        (f"{REMOTE}, targetRevision: '*'", [PINS]),
        (f"{REMOTE}, targetRevision: 1.2.3, helm: {{valuesObject: {{password: hunter2-4711}}}}", [SECRETS]),
        (
            f"{REMOTE}, targetRevision: 1.2.3, helm: {{parameters: [{{name: image.tag, value: latest}}]}}",
            [PINS],
        ),
        (f"{REMOTE}, targetRevision: 1.2.3, helm: {{valueFiles: [$own/gone.yaml]}}", ["unread?"]),
        ("repoURL: 'https://git.example/other', path: deploy, targetRevision: v1.2.3", ["unread?"]),
        ("repoURL: 'https://git.example/other', path: deploy, targetRevision: HEAD", ["unread?", PINS]),
        (f"{HERE}, path: gone", ["unread?"]),
        (f"{HERE}, path: web, plugin: {{name: tanka}}", ["unread?"]),
    ],
)
def test_the_source_of_an_application_is_checked_or_reported_as_unread(tmp_path, source, found):
    files = {
        "a.yaml": application(source),
        "b.yaml": application(f"{HERE}, path: web", "b"),
        "web/a.yaml": deployment(),
    }
    assert listed(checked(tmp_path, files)) == [f"a.yaml:7 {each}" for each in found]


def test_unread_jsonnet_makes_rules_unknown_except_the_flux_ownership_rule(tmp_path):
    audit = checked(tmp_path, {"a.yaml": application(f"{HERE}, path: web"), "web/a.jsonnet": "{}"})
    assert (listed(audit), unknown(audit) & {PINS, "one-owner"}) == (["a.yaml:7 unread?"], {PINS})


def test_applications_rendered_by_a_chart_are_checked(tmp_path):
    files = {"charts/web/templates/web.yaml": application(f"{REMOTE}, targetRevision: {{{{ .Values.tag }}}}")}
    assert listed(checked(tmp_path, CHART | files)) == [f"charts/web/templates/web.yaml:7 {PINS}"]


def test_findings_in_inline_helm_values_have_their_line_numbers(tmp_path):
    text = (
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: db}\nspec:\n  sources:\n"
        "    - {repoURL: 'https://git.example/owner/cluster', ref: own}\n"
        "    - repoURL: https://charts.example\n      chart: db\n      targetRevision: 1.2.3\n      helm:\n"
        "        valueFiles: [$own/db.yaml]\n        values: |\n          auth:\n            password: hunter2-4711\n"
    )
    audit = checked(tmp_path, {"a.yaml": text, "db.yaml": "image:\n  tag: latest\n"})
    assert listed(audit) == [f"a.yaml:14 {SECRETS}", f"db.yaml:2 {PINS}"]


def test_kustomize_overrides_of_an_application_are_applied(tmp_path):
    files = {"web/kustomization.yaml": resources("a.yaml"), "web/a.yaml": deployment(image="web")}
    assert listed(checked(tmp_path, files)) == [f"web/a.yaml:11 {PINS}"]
    pinned = application(f"{HERE}, path: web, kustomize: {{images: ['web=example/web:1.0.0']}}")
    assert listed(checked(tmp_path, {"a.yaml": pinned})) == []


@pytest.mark.parametrize(
    ("generator", "source", "found"),
    [
        (
            "list: {elements: [{v: 1.0.0}, {v: 1.x}]}",
            f"{REMOTE}, targetRevision: '{{{{ .v }}}}'",
            f"a.yaml:6 {PINS}",
        ),
        (
            "git: {directories: [{path: 'apps/*'}]}",
            f"{HERE}, path: '{{{{path}}}}'",
            f"apps/test/a.yaml:11 {PINS}",
        ),
        ("clusters: {}", f"{HERE}, path: 'apps/{{{{name}}}}'", "a.yaml:6 unread?"),
    ],
)
def test_an_application_set_is_expanded_into_its_applications(tmp_path, generator, source, found):
    text = (
        "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {name: all}\nspec:\n"
        f"  generators: [{{{generator}}}]\n  template: {{spec: {{source: {{{source}}}}}}}\n"
    )
    assert listed(checked(tmp_path, {"a.yaml": text, "apps/test/a.yaml": deployment(image="web")})) == [found]


def test_a_chart_that_kustomize_inflates_is_checked_by_its_version_and_values(tmp_path):
    chart = "helmCharts:\n  - {name: db, repo: 'https://charts.example', valuesInline: {password: hunter2-4711}}\n"
    found = listed(checked(tmp_path, {"kustomization.yaml": chart}))
    assert found == [f"kustomization.yaml:2 {each}" for each in (SECRETS, "unread?", PINS)]
