"""Few false alarms: what was not read is no violation, and one cause is one finding."""

import pytest

from clusterspec.bootstrap.repository import listing
from clusterspec.bootstrap.repository.decision import discover
from tests.unit.bootstrap.repository.made import (
    checked,
    config_map,
    deployment,
    flux,
    listed,
    resources,
    secret,
    unknown,
    with_flux,
)

ONE = {"apps/one.yaml": config_map("one")}
EXTERNAL = """\
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: NAME, namespace: default}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
"""
STORE = "apiVersion: external-secrets.io/v1\nkind: ClusterSecretStore\nmetadata: {name: vault}\n"
ROOK = "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: a}\nprovisioner: rook-ceph.rbd\n"
SETTINGS = "clusterspec-decisions.toml"


@pytest.mark.parametrize(
    "hiding",
    [
        {"store.yaml.j2": STORE},
        {"kustomization.yaml": resources("git.example.org/owner/stores?ref=v1.0.0")},
        {"up.sh": f"kubectl apply -f - <<EOF\n{STORE}EOF\n"},
    ],
)
def test_a_missing_object_is_unknown_if_an_unread_file_may_define_it(tmp_path, hiding):
    assert "stores-resolve" in unknown(checked(tmp_path, {"a.yaml": EXTERNAL, **hiding}))


def test_unrelated_unread_file_does_not_excuse_a_missing_object(tmp_path):
    audit = checked(tmp_path, {"a.yaml": EXTERNAL, "b.yaml.j2": config_map("b")})
    assert listed(audit) == ["a.yaml:5 stores-resolve", "b.yaml.j2:1 unread?"]


def test_objects_behind_a_failed_render_are_not_reported_as_missing_or_unreachable(tmp_path):
    files = {
        "apps/kustomization.yaml": resources("db.yaml", "web.yaml", "gone.yaml"),
        "apps/db.yaml": flux("db", "./db"),
        "apps/web.yaml": deployment(image="set-by-an-overlay"),
        "k8s/wiki.yaml": flux("wiki", "./wiki", "  dependsOn: [{name: db}]\n"),
        "wiki/one.yaml": config_map("one"),
    }
    audit = checked(tmp_path, with_flux(files))
    assert [each for each in listed(audit) if not each.endswith("?")] == []
    assert {"dependencies-lead-somewhere", "kustomizations-are-rooted", "versions-are-pinned"} <= unknown(
        audit
    )


def test_findings_with_the_same_cause_are_merged_and_counted(tmp_path):
    audit = checked(tmp_path, {f"{name}.yaml": EXTERNAL.replace("NAME", name) for name in "abcde"})
    (found,) = listing.list_findings(audit)
    assert found.found.endswith("(and 4 more: b.yaml:5, c.yaml:5, d.yaml:5, …)")
    assert len(listing.list_findings(audit, together=False)) == 5


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.yaml", secret("type: git\n  project: home\n  url: https://git.example/a\n  enableOCI: 'true'")),
        ("a.yaml", secret('config: \'{"tlsClientConfig": {"insecure": false}}\'')),
        ("a.yaml", secret("password: <your password>")),
        ("a.yaml", secret("password: ENC[AES256_GCM,data:abcd]")),
        ("examples/a.yaml", secret("password: changeme")),
        ("examples/a.yaml", deployment(image="nginx")),
        ("values.yaml", "envFromSecret: {DB_PASSWORD: db/password}\nexisting: {secretKey: secret_key}\n"),
        ("patch.yaml", flux("apps", "./other").partition("  sourceRef")[0]),
    ],
)
def test_harmless_patterns_are_not_violations(tmp_path, name, text):
    assert listed(checked(tmp_path, with_flux(ONE | {name: text}))) == []


def test_a_finding_does_not_repeat_a_password(tmp_path):
    enabled = {SETTINGS: 'enable = ["tls-is-verified"]\n'}
    audit = checked(tmp_path, ONE | enabled | {"up.sh": "curl -u admin:hunter2-4711 -k https://vault\n"})
    assert [each.found for each in listing.list_findings(audit)] == ["curl -k"]


@pytest.mark.parametrize(
    ("setting", "is_reported"),
    [
        ("NODE_TLS_REJECT_UNAUTHORIZED: 0", True),
        ("NODE_TLS_REJECT_UNAUTHORIZED: 1", False),
        ("GIT_SSL_NO_VERIFY: 1", True),
        ("GIT_SSL_NO_VERIFY: 0", False),
    ],
)
def test_a_variable_in_a_mapping_is_reported_if_it_disables_tls_verification(tmp_path, setting, is_reported):
    enabled = {SETTINGS: 'enable = ["tls-is-verified"]\n'}
    audit = checked(tmp_path, ONE | enabled | {"apps/values.yaml": f"env:\n  {setting}\n"})
    assert [each.found for each in listing.list_findings(audit)] == ([setting] if is_reported else [])


WAIVER = '[[waiver]]\nrule = "no-rejected-storage"\nobject = "StorageClass a"\nreason = "a"\nexpires = 2999-01-01\n'


@pytest.mark.parametrize(
    ("files", "verdict"),
    [
        ({}, "unsupported"),
        ({SETTINGS: 'enable = ["no-rejected-storage"]'}, "fail"),
        ({SETTINGS: '\ufeffschema = 1\r\nenable = ["all"]\r\n'}, "fail"),
        ({SETTINGS: 'enable = ["all"]\ndisable = ["no-rejected-storage"]'}, "unsupported"),
        ({SETTINGS: 'enable = ["all"]\nexclude = ["vendor"]'}, "pass"),
        ({"clusterspec-waivers.toml": WAIVER}, "pass"),
    ],
)
def test_repository_settings_enable_optional_rules(tmp_path, files, verdict):
    audit = checked(tmp_path, {"vendor/rook.yaml": ROOK, **files})
    assert (audit.judgements["no-rejected-storage"].verdict.value, audit.problems) == (verdict, ())


def test_version_and_secret_rules_are_default_and_platform_rules_are_optional():
    optional = {slug for slug, each in discover().items() if each.optional}
    assert {"cni-not-by-flux", "no-rejected-storage", "only-dns01"} <= optional
    assert not {"secrets-not-literal", "versions-are-pinned"} & optional
