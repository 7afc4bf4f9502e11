"""By default a run lists what an owner would act on."""

import pytest

from clusterspec.bootstrap.repository import baseline
from clusterspec.bootstrap.repository.decision import Undetermined
from clusterspec.bootstrap.repository.values import FileLocation
from tests.integration.bootstrap.repository.test_references import (
    CHARTS,
    DATABASE,
    SETTINGS,
    manifest,
    release,
)
from tests.unit.bootstrap.repository.made import (
    checked,
    config_map,
    deployment,
    flux,
    listed,
    resources,
    with_flux,
)

OPERATOR = {"k8s/db.yaml": flux("db", "./db"), "db/a.yaml": CHARTS + release("cloudnative-pg")}
BY_NAME = {SETTINGS: 'schema = 1\nenable = ["rwo-means-recreate", "secrets-not-literal"]\n'}


@pytest.mark.parametrize(
    ("values", "is_secret"),
    [
        ("{existingSecret: db, secretKey: password}", False),
        ("{secretName: buckets, secretKey: buckets.yml}", False),
        ("{configSecret: mail, configSecretKey: email.yaml}", False),
        ("{credentials: 'pullsecret:argocd/registry'}", False),
        ("{accessKey: backups}", False),
        ("{api_key: os.environ/MODEL_API_KEY}", False),
        ("{password: 'env:DB_PASSWORD'}", False),
        ("{password: '$__env{DB_PASSWORD}'}", False),
        ("{token: 'vault:secret/data/shop#token'}", False),
        (f"{{password: Ag{'B0' * 340}}}", False),
        ("{secretKey: hunter2}", True),
        ("{existingSecret: '', secretKey: hunter2}", True),
        ("{existingSecret: db, secretKey: 9f8e7d6c5b4a39281706}", True),
        ("{existingSecret: db, password: hunter2}", True),
        ("{secretAccessKey: hunter2}", True),
    ],
)
def test_a_secret_name_or_reference_is_not_a_literal_secret(tmp_path, values, is_secret):
    audit = checked(tmp_path, {**BY_NAME, "a.yaml": release("shop", f"{{db: {values}}}")})
    assert bool(audit.judgements["secrets-not-literal"].findings) is is_secret


@pytest.mark.parametrize(
    ("values", "by_default"),
    [
        ("{secret: jwtSigner}", False),
        ("{token: s3Writer}", False),
        ("{token: 9f8e7d6c5b4a}", True),
        ("{password: jwtSigner}", True),
        ("{env: {API_TOKEN: jwtSigner}}", True),
        ("{env: [{name: apiToken, value: jwtSigner}]}", True),
    ],
)
def test_chart_value_that_may_be_a_name_is_reported_only_if_the_rule_is_enabled(tmp_path, values, by_default):
    files = {"a.yaml": release("shop", values)}
    assert bool(checked(tmp_path, files).judgements["secrets-not-literal"].findings) is by_default
    assert checked(tmp_path, {**BY_NAME, **files}).judgements["secrets-not-literal"].findings


def test_a_value_that_a_local_chart_puts_into_a_secret_is_a_literal_secret(tmp_path):
    files = {
        "a/Chart.yaml": "apiVersion: v2\nname: a\nversion: 1.0.0\n",
        "a/values.yaml": "token: jwtSigner\n",
        "a/templates/a.yaml": manifest("v1", "Secret", "a", "stringData:\n  token: {{ .Values.token }}"),
    }
    assert listed(checked(tmp_path, files)) == ["a/values.yaml:1 secrets-not-literal"]


@pytest.mark.parametrize(("settings", "is_red"), [({}, False), (BY_NAME, True)])
def test_rolling_update_of_a_remote_chart_is_reported_only_if_the_rule_is_enabled(tmp_path, settings, is_red):
    audit = checked(tmp_path, {**settings, "a.yaml": release("gitea")})
    assert bool(audit.judgements["rwo-means-recreate"].findings) is is_red


@pytest.mark.parametrize(
    ("comment", "expected"),
    [
        ("  # - old.yaml\n", []),
        ("", ["apps/old.yaml:4 kustomizations-are-rooted", "old/a.yaml:11 versions-are-pinned"]),
    ],
)
def test_commented_out_kustomization_entry_is_not_reported(tmp_path, comment, expected):
    files = {
        "apps/kustomization.yaml": resources("a.yaml") + comment,
        "apps/a.yaml": config_map("a"),
        "apps/old.yaml": flux("old", "./old"),
        "old/a.yaml": deployment(image="a:latest"),
    }
    assert listed(checked(tmp_path, with_flux(files))) == expected


@pytest.mark.parametrize(
    ("files", "is_red"),
    [
        (OPERATOR, False),
        ({**OPERATOR, SETTINGS: 'schema = 1\nenable = ["crds-come-first"]\n'}, True),
        ({**OPERATOR, "k8s/db.yaml": flux("db", "./db", "  dependsOn: [{name: apps}]\n")}, True),
    ],
)
def test_order_that_flux_fixes_by_retrying_is_reported_only_if_enabled_or_deadlocked(tmp_path, files, is_red):
    audit = checked(tmp_path, with_flux({"apps/a.yaml": DATABASE, **files}))
    assert bool(audit.judgements["crds-come-first"].findings) is is_red


def test_unpinned_urls_of_one_repository_are_reported_on_one_line(tmp_path):
    addresses = (f"https://raw.githubusercontent.com/owner/crds/main/{name}.yaml" for name in "abc")
    found = listed(checked(tmp_path, {"kustomization.yaml": resources(*addresses)}))
    assert [line for line in found if "versions" in line] == ["kustomization.yaml:2 versions-are-pinned"]


def test_a_child_module_and_an_archived_chart_are_not_checked(tmp_path):
    required = 'terraform {\n  required_providers {\n    dns = { source = "a/dns"%s }\n  }\n}\n'
    files = {
        "tofu/main.tf": required % ', version = "1.0.0"' + 'module "zone" {\n  source = "./zone"\n}\n',
        "tofu/zone/main.tf": required % "",
        ".archive/old/Chart.yaml": "apiVersion: v2\nname: old\nversion: 1.0.0\n",
        ".archive/old/templates/a.yaml": deployment(image="a:latest"),
    }
    assert listed(checked(tmp_path, files)) == []


def test_baseline_entry_of_a_disabled_rule_is_not_counted_as_fixed(tmp_path):
    baseline.write(tmp_path / baseline.FILE_NAME, [baseline.Entry("only-dns01", "a.yaml", "a", "0")])
    assert checked(tmp_path, {"a.yaml": config_map("a")}).mended == 0


def test_a_chart_accepted_as_unread_in_the_baseline_is_not_reported_as_a_render_failure(tmp_path):
    files = {"a/Chart.yaml": "apiVersion: v2\nname: a\nversion: 1.0.0\n", "a/templates/a.yaml": "{{ if }}"}
    audit = checked(tmp_path, files)
    assert listed(audit) == ["a/Chart.yaml:1 charts-render"]
    baseline.write(
        tmp_path / baseline.FILE_NAME, [baseline.build_entry("unread", unread) for unread in audit.unread]
    )
    assert listed(checked(tmp_path, files)) == []


@pytest.mark.parametrize(("storage_class", "is_red"), [("longhorn", True), ("local-path", False)])
def test_a_rolling_update_is_reported_only_if_its_storage_class_would_block_it(
    tmp_path, storage_class, is_red
):
    text = deployment(more="      volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]\n")
    text += manifest("v1", "PersistentVolumeClaim", "a", f"spec: {{storageClassName: {storage_class}}}")
    assert bool(checked(tmp_path, {"a.yaml": text}).judgements["rwo-means-recreate"].findings) is is_red


@pytest.mark.parametrize(("kind", "is_red"), [("pvc", True), ("sts", False)])
def test_chart_configured_as_a_stateful_set_has_no_rolling_update_finding(tmp_path, kind, is_red):
    audit = checked(
        tmp_path,
        {**BY_NAME, "a.yaml": release("grafana", f"{{persistence: {{enabled: true, type: {kind}}}}}")},
    )
    assert bool(audit.judgements["rwo-means-recreate"].findings) is is_red


@pytest.mark.parametrize(("count", "verdict", "outside"), [(1, "fail", 0), (5, "pass", 5)])
def test_a_storage_class_used_by_many_files_is_assumed_to_exist_in_the_cluster(
    tmp_path, count, verdict, outside
):
    claim = manifest("v1", "PersistentVolumeClaim", "a", "spec: {storageClassName: ceph}")
    files = {f"{number}.yaml": claim for number in range(count)}
    files["class.yaml"] = manifest("storage.k8s.io/v1", "StorageClass", "smb")
    judged = checked(tmp_path, files).judgements["storage-classes-exist"]
    assert (judged.verdict.value, len(judged.outside)) == (verdict, outside)


def test_baseline_entry_ignores_memory_addresses_in_messages():
    def entry(said):
        return baseline.build_entry(
            "unread", Undetermined(FileLocation("a.yaml"), "a.yaml", f"merging from generator {said}")
        )

    assert entry("&{0xc00022a820}") == entry("&{0xc000312d00}") != entry("b")


def test_an_application_that_is_commented_out_has_no_floating_version(tmp_path):
    old = "# apiVersion: argoproj.io/v1alpha1\n# spec:\n#   source:\n#     path: old\n"
    floating = {f"{folder}/a.yaml": deployment(image="a:latest") for folder in ("disabled", "new", "old")}
    assert listed(checked(tmp_path, {"apps.yaml": old, **floating})) == ["new/a.yaml:11 versions-are-pinned"]


@pytest.mark.parametrize(("image", "lines"), [("a:latest", 1), ("b:latest", 2)])
def test_a_floating_image_used_twice_in_one_file_is_reported_on_one_line(tmp_path, image, lines):
    text = deployment(image="a:latest", more=f"        - {{name: second, image: '{image}'}}\n")
    assert len(listed(checked(tmp_path, {"a.yaml": text}))) == lines


@pytest.mark.parametrize(("password", "lines"), [("hunter2-4711", 1), ("hunter2-0815", 2)])
def test_same_password_in_server_and_client_is_reported_on_one_line(tmp_path, password, lines):
    files = {
        f"{name}.yaml": deployment(name, more=f"          env: [{{name: DB_PASSWORD, value: {value}}}]\n")
        for name, value in (("db", "hunter2-4711"), ("web", password))
    }
    assert len(listed(checked(tmp_path, files))) == lines


def test_namespaces_created_by_one_dependent_kustomization_are_reported_on_one_line(tmp_path):
    files = {"k8s/shop.yaml": flux("shop", "./shop", "  dependsOn: [{name: apps}]\n")}
    for name in ("shop", "wiki"):
        files[f"shop/{name}.yaml"] = manifest("v1", "Namespace", name)
        files[f"apps/{name}.yaml"] = config_map("a", name)
    lines = listed(checked(tmp_path, with_flux(files)))
    assert [line for line in lines if "namespaces-come-first" in line] == [
        "apps/shop.yaml:5 namespaces-come-first"
    ]


@pytest.mark.parametrize(("unavailable", "replicas", "is_red"), [(1, 1, False), (0, 1, True), (1, 2, True)])
def test_rolling_update_that_may_stop_all_old_pods_is_not_reported(tmp_path, unavailable, replicas, is_red):
    main = f"{{strategy: RollingUpdate, replicas: {replicas}, rollingUpdate: {{unavailable: {unavailable}}}}}"
    values = f"{{controllers: {{main: {main}}}, persistence: {{data: {{size: 1Gi}}}}}}"
    plain = deployment(more="      volumes: [{persistentVolumeClaim: {claimName: data}}]\n")
    plain += f"  replicas: {replicas}\n  strategy: {{rollingUpdate: {{maxUnavailable: {unavailable}}}}}\n"
    claim = manifest("v1", "PersistentVolumeClaim", "data", "spec: {accessModes: [ReadWriteOnce]}")
    audit = checked(tmp_path, {**BY_NAME, "a.yaml": release("app-template", values), "b.yaml": plain + claim})
    assert len(audit.judgements["rwo-means-recreate"].findings) == 2 * is_red


@pytest.mark.parametrize(("limits", "is_red"), [("{maxSurge: 0}", False), ("{maxSurge: 1}", True)])
def test_chart_with_zero_max_surge_has_no_rolling_update_finding(tmp_path, limits, is_red):
    files = {**BY_NAME, "a.yaml": release("gitea", f"{{strategy: {{rollingUpdate: {limits}}}}}")}
    assert bool(checked(tmp_path, files).judgements["rwo-means-recreate"].findings) is is_red
