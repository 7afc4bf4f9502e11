"""What looks like a violation, and is meant or does no harm; each beside the violation that it resembles."""

import pytest

from clusterspec.cli import main
from tests.integration.bootstrap.repository.test_against import commit, git
from tests.integration.bootstrap.repository.test_causes import with_variable
from tests.integration.bootstrap.repository.test_references import (
    CHARTS,
    DATABASE,
    EXTERNAL,
    SETTINGS,
    manifest,
    release,
)
from tests.unit.bootstrap.repository.made import (
    application,
    checked,
    config_map,
    deployment,
    flux,
    listed,
    resources,
    secret,
    with_flux,
    write,
)

ARGO = {
    "app.yaml": application("repoURL: 'https://git.example/owner/cluster', path: shop"),
    "shop/settings.yaml": config_map("settings"),
}
EMPTY_DEFAULTS = ", ".join(f"part{number}: {{}}" for number in range(20))


def is_red(tmp_path, files, rule):
    judged = checked(tmp_path, files).judgements[rule]
    assert judged.why == ""
    return bool(judged.findings)


def pem(body):
    return secret(f'key: "-----BEGIN PRIVATE KEY-----\\n{body}\\n-----END PRIVATE KEY-----"')


def parameters(*names):
    listed = ", ".join(f"{{name: {name}, value: master42}}" for name in names)
    return application(
        f"repoURL: 'https://charts.example', chart: a, targetRevision: 1.0.0, helm: {{parameters: [{listed}]}}"
    )


SECRETS = {
    "the frame of a key": ({"a.yaml": pem("your key")}, False),
    "a key": ({"a.yaml": pem("MIIE" * 16)}, True),
    "only a comment": ({"a.yaml": secret("keys.txt: '# put the key here'")}, False),
    "a password with a hash": ({"a.yaml": secret("password: '#hunter2'")}, True),
    "one that its owner allows": ({"a.yaml": secret("password: hunter2 # gitleaks:allow")}, False),
    "one with another comment": ({"a.yaml": secret("password: hunter2 # of the shop")}, True),
    "a filler": ({"a.yaml": with_variable("a", "BOT_TOKEN", "unused")}, False),
    "a switch": ({"a.yaml": with_variable("a", "ALLOW_EMPTY_PASSWORD", "yes")}, False),
    "a mail address": ({"a.yaml": with_variable("a", "RELAY", "static:ann@mail.test:")}, False),
    "a login": ({"a.yaml": with_variable("a", "RELAY", "ann:hunter2@mail.test:25")}, True),
    "a setting in a Secret": ({"a.yaml": secret("LOG_LEVEL: debug")}, False),
    "a word as a password": ({"a.yaml": secret("DB_PW: debug")}, True),
    "a token by any name": ({"a.yaml": secret("CLOUDFLARE: 9f8e7d6c5b4a39281706")}, True),
    "a sample by its name": ({"a.sample.yaml": secret("password: my-password")}, False),
    "a real one in a sample": ({"a.sample.yaml": secret()}, True),
    "a pattern beside what is applied": ({**ARGO, "by-hand/a.yaml": secret("password: changeme")}, False),
    "the same, applied": ({**ARGO, "shop/a.yaml": secret("password: changeme")}, True),
    "values to fill in": ({"values.yaml": "password: changeme\n"}, False),
    "values that are filled in": ({"values.yaml": "password: admin\n"}, True),
    "a word in a part that is off": ({"a.yaml": release("a", "{dev: {enabled: false, pass: root}}")}, False),
    "a token there": ({"a.yaml": release("a", "{dev: {enabled: false, token: 9f8e7d6c5b4a}}")}, True),
    "a default in a copy": ({"a.yaml": release("a", f"{{password: redis, {EMPTY_DEFAULTS}}}")}, False),
    "one's own in a copy": ({"a.yaml": release("a", f"{{password: x7Kq2mVp, {EMPTY_DEFAULTS}}}")}, True),
    "a key of a Secret without a name": ({"a.yaml": release("a", "{secretName: '', secretKey: k42}")}, False),
    "a pair of parameters": ({"a.yaml": parameters("adminSecretName", "adminSecretKey")}, False),
    "a mapping of keys": (
        {"a.yaml": release("a", "{secretRef: db, secretRefKey: {password: dbPass}}")},
        False,
    ),
    "keys without a Secret": ({"a.yaml": release("a", "{apiKeys: {password: dbPass}}")}, True),
    "the key of a Secret in Git": (
        {"a.yaml": release("a", "{password: dbPass}") + EXTERNAL % "data: [{secretKey: dbPass}]"},
        False,
    ),
    "a setting about a key": ({"a.yaml": secret("CRYPTO_KEY_PROVIDER: secret")}, False),
    "an identifier": ({"a.yaml": secret("ALEXA_SKILL_ID: amzn1.ask.skill.7f3a91c2-55d0")}, False),
    "a volume handle": ({"a.yaml": secret("volumeHandle: 0001-0009-pool-7f3a91c2")}, False),
    "an identifier that grants access": ({"a.yaml": secret("secret_id: 7f3a91c2-55d0-4b1e")}, True),
    "a default to override": ({"a.tf": 'variable "api_password" {\n  default = "password"\n}\n'}, False),
    "a default that is real": ({"a.tf": 'variable "api_password" {\n  default = "hunter2"\n}\n'}, True),
    "one parameter": ({"a.yaml": parameters("adminSecretKey")}, True),
}


@pytest.mark.parametrize(("files", "expected"), SECRETS.values(), ids=SECRETS)
def test_secret_rule_distinguishes_literal_secrets_from_lookalikes(tmp_path, files, expected):
    assert is_red(tmp_path, files, "secrets-not-literal") is expected


def test_a_rule_that_is_enabled_by_name_also_reports_weak_defaults(tmp_path):
    files = {**SECRETS["a default in a copy"][0], SETTINGS: 'enable = ["secrets-not-literal"]\n'}
    assert is_red(tmp_path, files, "secrets-not-literal")


def following(url, rest="path: a"):
    return {**ARGO, "other.yaml": application(f"repoURL: '{url}', targetRevision: main, {rest}", "other")}


POD = manifest("v1", "Pod", "a", "spec: {containers: [{name: a, image: busybox}]}")
LEAVING_OUT = manifest(
    "argoproj.io/v1alpha1",
    "ApplicationSet",
    "apps",
    "spec:\n  generators: [{git: {directories: [{path: apps/*}, {path: apps/new, exclude: true}]}}]\n"
    "  template: {spec: {source: {repoURL: 'https://git.example/a', path: '{{path}}'}}}",
)
PROVIDER = 'terraform {\n  required_providers {\n    dns = { source = "a/dns" }\n  }\n}\n'
VERSIONS = {
    "a module that is called from elsewhere": ({"tofu/_modules/dns/main.tf": PROVIDER}, False),
    "a root module": ({"tofu/dns/main.tf": PROVIDER}, True),
    "another repository of the owner": (following("https://git.example/owner/private"), False),
    "a stranger's": (following("https://git.example/stranger/chart"), True),
    "only values": (following("https://git.example/team/values", "ref: values"), False),
    "a pod to run by hand": ({**ARGO, "tools/a.yaml": POD}, False),
    "a pod that is applied": ({**ARGO, "shop/a.yaml": POD}, True),
    "the test of a chart": (
        {**ARGO, "shop/a.yaml": POD.replace("default}", "default, annotations: {helm.sh/hook: test}}")},
        False,
    ),
    "a mark for a script": ({"a.yaml": deployment(image="__IMAGE__")}, False),
    "a folder that a generator leaves out": (
        {"set.yaml": LEAVING_OUT, "apps/new/a.yaml": deployment(image="a:latest")},
        False,
    ),
    "one that it takes": ({"set.yaml": LEAVING_OUT, "apps/shop/a.yaml": deployment(image="a:latest")}, True),
    "a trial by its name": ({"nfs/test-web.yaml": deployment(image="a:latest")}, False),
    "one that is applied": ({**ARGO, "shop/test-web.yaml": deployment(image="a:latest")}, True),
}


@pytest.mark.parametrize(("files", "expected"), VERSIONS.values(), ids=VERSIONS)
def test_version_rule_distinguishes_floating_versions_from_lookalikes(tmp_path, files, expected):
    assert is_red(tmp_path, files, "versions-are-pinned") is expected


def rolling(storage_class="null"):
    text = deployment(more="      volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]\n")
    return text + manifest("v1", "PersistentVolumeClaim", "a", f"spec: {{storageClassName: {storage_class}}}")


def default_class(provisioner):
    text = manifest("storage.k8s.io/v1", "StorageClass", "tank", f"provisioner: {provisioner}")
    return text.replace(
        "namespace: default", "annotations: {storageclass.kubernetes.io/is-default-class: 'true'}"
    )


K3S = {"README.md": "Three nodes of k3s.\n"}
VOLUMES = {
    "the default class is of one node": ({"a.yaml": rolling() + default_class("zfs.csi.openebs.io")}, False),
    "it is attached": ({"a.yaml": rolling() + default_class("rbd.csi.ceph.com")}, True),
    "the distribution brings folders": ({"a.yaml": rolling(), **K3S}, False),
    "a platform without storage": (
        {"a.yaml": rolling() + "".join(release(name, name=name) for name in "abc")},
        False,
    ),
    "Longhorn is there too": ({"a.yaml": rolling() + release("longhorn"), **K3S}, True),
    "a chart makes the class": (
        {"a.yaml": rolling("nas") + release("csi-driver-nfs", "{storageClass: {name: nas}}")},
        False,
    ),
    "one node": ({"a.yaml": rolling("longhorn"), "README.md": "A single-node cluster.\n"}, False),
    "nothing applies it": ({**ARGO, "old/a.yaml": rolling("longhorn")}, False),
    "an Application does": ({**ARGO, "shop/a.yaml": rolling("longhorn")}, True),
}


@pytest.mark.parametrize(("files", "expected"), VOLUMES.values(), ids=VOLUMES)
def test_rolling_update_rule_distinguishes_blocked_volumes_from_lookalikes(tmp_path, files, expected):
    assert is_red(tmp_path, files, "rwo-means-recreate") is expected


UNREAD_DRIVER = {"b.yaml": release("democratic-csi")}


@pytest.mark.parametrize(
    ("name", "files", "expected"),
    [
        ("iscsi", {}, True),
        ("iscsi", UNREAD_DRIVER, False),
        ("longhron", UNREAD_DRIVER, True),
        ("iscsi", {"up.sh": "helm upgrade --install nas \\\n  charts/democratic-csi\n"}, False),
        ("openebs-jiva-default", {"b.yaml": release("openebs")}, False),
        ("nfs-client", {"helmfile.yaml": "releases: [{name: nfs-subdir-external-provisioner}]\n"}, False),
    ],
)
def test_unread_csi_driver_excuses_an_unknown_storage_class_but_not_a_typo(tmp_path, name, files, expected):
    text = rolling(name) + release("longhorn", name="longhorn")
    assert is_red(tmp_path, {"a.yaml": text, **files}, "storage-classes-exist") is expected


FLUX_OPERATOR = {"apps/flux.yaml": release("flux-operator", name="flux")}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, True),
        ({"README.md": "helm install db cnpg/cloudnative-pg\n"}, False),
        ({"ansible/all.yaml": "url: https://git.example/postgresql.cnpg.io_clusters.yaml\n"}, False),
        (FLUX_OPERATOR, False),
        ({**FLUX_OPERATOR, "helmfile.yaml": "releases: [{name: flux-operator}]\n"}, True),
    ],
)
def test_crds_installed_before_flux_are_not_an_order_violation(tmp_path, files, expected):
    together = {"apps/a.yaml": DATABASE + CHARTS + release("cloudnative-pg")}
    assert is_red(tmp_path, with_flux(together | files), "crds-come-first") is expected


LISTED = with_flux({"apps/kustomization.yaml": resources("a.yaml"), "apps/a.yaml": config_map("a")})
UNLISTED = {"apps/old.yaml": flux("old", "./old"), "old/a.yaml": deployment(image="a:latest")}


@pytest.mark.parametrize(("later_commits", "lines"), [(9, 2), (10, 0)])
def test_an_application_unlisted_for_ten_commits_is_no_longer_reported(tmp_path, later_commits, lines):
    commit(tmp_path, LISTED | UNLISTED)
    for _ in range(later_commits):
        git(tmp_path, "commit", "--allow-empty", "-m", "other work")
    assert len(listed(checked(tmp_path, {}))) == lines


def test_in_a_shallow_clone_an_unlisted_file_is_reported_only_with_the_against_option(tmp_path, capfd):
    commit(write(tmp_path / "origin", LISTED), {})
    commit(tmp_path / "origin", {})
    commit(tmp_path / "origin", UNLISTED)
    git(tmp_path, "clone", "--depth=2", (tmp_path / "origin").as_uri(), "clone")
    assert main(["decisions", str(tmp_path / "clone")]) == 0
    assert main(["decisions", str(tmp_path / "clone"), "--against=HEAD~"]) == 1
    assert "apps/old.yaml:4: kustomizations-are-rooted" in capfd.readouterr().out


def test_references_of_a_manifest_outside_argo_cd_charts_are_not_checked(tmp_path):
    chart = application("repoURL: 'https://charts.example', chart: a, targetRevision: 1.0.0")
    job = deployment(more="      volumes: [{name: a, persistentVolumeClaim: {claimName: old}}]\n")
    assert not is_red(tmp_path, {"app.yaml": chart, "tools/a.yaml": job}, "targets-exist")


def test_advice_for_objects_beside_their_crd_chart_is_a_new_kustomization(tmp_path):
    audit = checked(tmp_path, with_flux({"apps/a.yaml": DATABASE + CHARTS + release("cloudnative-pg")}))
    (finding,) = audit.judgements["crds-come-first"].findings
    assert finding.would_satisfy.endswith(
        "in a new Kustomization that depends on Kustomization flux-system/apps"
    )


@pytest.mark.parametrize(("more", "expected"), [("", False), ("  dependsOn: [{name: apps}]\n", True)])
def test_health_check_on_an_object_of_a_dependent_kustomization_is_reported(tmp_path, more, expected):
    check = "  healthChecks: [{apiVersion: apps/v1, kind: Deployment, name: web, namespace: default}]\n"
    files = {
        "apps/a.yaml": config_map("a"),
        "k8s/web.yaml": flux("web", "./web", more),
        "web/a.yaml": deployment(),
    }
    assert is_red(tmp_path, with_flux(files, check), "health-checks-name-what-exists") is expected
