"""Whatever a manifest names exists: red where all was read, not judged where something else may make it."""

import pytest

from clusterspec.bootstrap.repository import listing
from tests.unit.bootstrap.repository.made import (
    application,
    checked,
    config_map,
    deployment,
    flux,
    resources,
    with_flux,
)

RULE = "targets-exist"
GATEWAY_API = "gateway.networking.k8s.io/v1"
SETTINGS = "clusterspec-decisions.toml"
ENCRYPTED = "ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]"


def manifest(api, kind, name, rest="", namespace="default"):
    return (
        f"---\napiVersion: {api}\nkind: {kind}\nmetadata: {{name: {name}, namespace: {namespace}}}\n{rest}\n"
    )


def route(parent="name: internal", backend="name: shop, port: 80", more=""):
    spec = f"spec:\n  parentRefs: [{{{parent}}}]\n  rules: [{{backendRefs: [{{{backend}}}]}}]\n{more}"
    return manifest(GATEWAY_API, "HTTPRoute", "shop", spec)


def reading(name, key="password", more=""):
    variable = f"{{name: A, valueFrom: {{secretKeyRef: {{name: {name}, key: {key}{more}}}}}}}"
    return "---\n" + deployment(more=f"          env: [{variable}]\n")


def release(chart, values="{}", name="other"):
    source = "sourceRef: {kind: HelmRepository, name: charts}"
    spec = f"spec:\n  chart: {{spec: {{chart: {chart}, version: 1.0.0, {source}}}}}\n"
    return manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", name, f"{spec}  values: {values}")


GATEWAY = manifest(
    GATEWAY_API, "Gateway", "internal", "spec: {gatewayClassName: envoy, listeners: [{name: https}]}"
)
SERVICE = manifest("v1", "Service", "shop", "spec: {ports: [{port: 80}]}")
FRONT = GATEWAY + SERVICE
CHARTS = manifest(
    "source.toolkit.fluxcd.io/v1", "HelmRepository", "charts", "spec: {url: 'https://charts.example'}"
)
SEALED = manifest("bitnami.com/v1alpha1", "SealedSecret", "login", "spec: {encryptedData: {password: AgAA}}")
SOPS = manifest(
    "v1", "Secret", "login", f"stringData: {{password: '{ENCRYPTED}'}}\nsops: {{mac: '{ENCRYPTED}'}}"
)
EXTERNAL = manifest("external-secrets.io/v1", "ExternalSecret", "login", "spec: {%s}")
DATABASE = manifest("postgresql.cnpg.io/v1", "Cluster", "db", "spec: {instances: 1}")
LOGIN_POLICY = manifest(
    "gateway.envoyproxy.io/v1alpha1",
    "SecurityPolicy",
    "login",
    "spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %s}]}",
)
ISSUER = manifest(
    "cert-manager.io/v1",
    "ClusterIssuer",
    "acme",
    "spec: {acme: {privateKeySecretRef: {name: made}, solvers: [{dns01: {apiKeySecretRef: {name: login, key: %s}}}]}}",
)
INGRESS = """---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: default, annotations: {%s}}
spec: {tls: [{secretName: shop-tsl}]}
""" + manifest("cert-manager.io/v1", "Certificate", "shop", "spec: {secretName: shop-tls}")


def verdict(tmp_path, text, rule=RULE, files=(), spec=""):
    audit = checked(tmp_path, with_flux({"apps/all.yaml": text, **dict(files)}, spec))
    judged = audit.judgements[rule]
    assert judged.why == ""
    if judged.warns and judged.findings:
        return "warning"
    return "outside" if judged.outside and judged.verdict.value == "pass" else judged.verdict.value


CASES = {
    "a route that resolves": (FRONT + route(), "pass"),
    "its Gateway is misspelt": (FRONT + route("name: intrenal"), "fail"),
    "its Gateway is in another namespace": (FRONT + route("name: internal, namespace: kube-public"), "fail"),
    "its listener is misspelt": (FRONT + route("name: internal, sectionName: http"), "fail"),
    "its Service is absent": (GATEWAY + route(), "fail"),
    "its port is absent": (FRONT + route(backend="name: shop, port: 81"), "fail"),
    "a chart may make the Service": (GATEWAY + route() + CHARTS + release("wiki"), "outside"),
    "app-template makes nothing of another name": (
        GATEWAY + route() + CHARTS + release("app-template"),
        "fail",
    ),
    "a chart does not hide a Gateway's name": (FRONT + route("name: x") + CHARTS + release("wiki"), "fail"),
    "values name an absent Gateway": (
        GATEWAY + CHARTS + release("app-template", "{route: {a: {parentRefs: [{name: intrenal}]}}}"),
        "fail",
    ),
    "values that are off name one": (
        GATEWAY + CHARTS + release("app-template", "{route: {enabled: false, parentRefs: [{name: x}]}}"),
        "pass",
    ),
    "values name an absent claim": (
        CHARTS + release("app-template", "{data: {existingClaim: data}}"),
        "fail",
    ),
    "a route to what is installed otherwise": (
        GATEWAY + route(backend="name: ui, namespace: longhorn"),
        "outside",
    ),
    "a release without its source": (release("wiki"), "fail"),
    "a policy for an absent route": (FRONT + route() + LOGIN_POLICY % "shpo", "fail"),
    "a policy for its route": (FRONT + route() + LOGIN_POLICY % "shop", "pass"),
    "a sealed key": (SEALED + reading("login"), "pass"),
    "a key that is not sealed": (SEALED + reading("login", "pass"), "fail"),
    "an optional key": (SEALED + reading("login", "pass", ", optional: true"), "pass"),
    "a misspelt Secret": (SEALED + reading("logn"), "fail"),
    "a Secret where Git has none": (reading("login"), "outside"),
    "a Secret of an operator": (SEALED + DATABASE + reading("db-app"), "outside"),
    "an issuer's key that is written": (EXTERNAL % "data: [{secretKey: key}]" + ISSUER % "key", "pass"),
    "an issuer's key that is not": (EXTERNAL % "data: [{secretKey: KEY}]" + ISSUER % "key", "fail"),
    "keys that only the store knows": (EXTERNAL % "dataFrom: [{extract: {key: a}}]" + ISSUER % "key", "pass"),
    "a certificate that is misspelt": (INGRESS % "", "fail"),
    "a certificate that cert-manager makes": (INGRESS % "cert-manager.io/cluster-issuer: acme", "pass"),
    "an absent claim": (
        deployment(more="      volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]\n"),
        "fail",
    ),
    "an absent namespace": (manifest("v1", "Namespace", "shop") + "---\n" + config_map("a", "shpo"), "fail"),
    "settings of an operator that is installed otherwise": (
        manifest("v1", "Namespace", "shop")
        + manifest("longhorn.io/v1beta2", "BackupTarget", "a", namespace="longhorn"),
        "outside",
    ),
    "an absent ConfigMap": (deployment(more="      volumes: [{configMap: {name: a}}]\n"), "fail"),
    "several, which are made by hand": (
        deployment(more="      volumes: [{configMap: {name: a}}, {configMap: {name: b}}]\n"),
        "outside",
    ),
    "a binding without its role": (manifest("rbac.authorization.k8s.io/v1", "RoleBinding", "a"), "outside"),
}


@pytest.mark.parametrize(("text", "expected"), CASES.values(), ids=CASES)
def test_each_reference_case_gets_the_expected_verdict(tmp_path, text, expected):
    assert verdict(tmp_path, text) == expected


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"README.md": "Run `kubectl create secret generic token`.\n"}, "outside"),
        ({SETTINGS: 'schema = 1\nprovided = ["Secret default/*"]\n'}, "pass"),
        ({}, "fail"),
    ],
)
def test_documented_or_provided_secret_is_not_reported_as_missing(tmp_path, files, expected):
    assert verdict(tmp_path, SEALED + reading("token"), files=files) == expected


def test_references_to_one_missing_object_are_reported_on_one_line(tmp_path):
    text = (
        FRONT
        + route("name: intrenal")
        + route("name: intrenal").replace("name: shop, names", "name: b, names")
    )
    (found,) = (
        finding
        for finding in listing.list_findings(checked(tmp_path, with_flux({"apps/all.yaml": text})))
        if finding.rule == RULE
    )
    assert "intrenal" in text.splitlines()[found.line - 1]
    assert "similar name: Gateway default/internal (and 1 more" in found.found


def test_an_object_in_a_file_that_its_kustomization_does_not_list_counts_as_missing(tmp_path):
    files = {"apps/kustomization.yaml": resources("all.yaml"), "apps/service.yaml": SERVICE}
    assert verdict(tmp_path, GATEWAY + route(), files=files) == "fail"


@pytest.mark.parametrize(("spec", "expected"), [("", "fail"), ("  decryption: {provider: sops}\n", "pass")])
def test_a_sops_file_passes_only_if_its_kustomization_enables_decryption(tmp_path, spec, expected):
    assert verdict(tmp_path, SOPS, "secrets-are-decrypted", spec=spec) == expected


def test_decryption_added_to_the_root_kustomization_by_a_patch_is_recognized(tmp_path):
    change = '[{"op": "add", "path": "/spec/decryption", "value": {"provider": "sops"}}]'
    patch = f"patches: [{{target: {{kind: Kustomization}}, patch: '{change}'}}]\n"
    files = {
        "k8s/secret.yaml": SOPS,
        "k8s/flux-system/kustomization.yaml": resources("gotk-sync.yaml") + patch,
    }
    assert verdict(tmp_path, SERVICE, "secrets-are-decrypted", files) == "pass"


def test_sops_file_applied_by_argo_cd_fails_the_decryption_rule(tmp_path):
    files = {"app.yaml": application("repoURL: 'https://git.example/a', path: shop"), "shop/a.yaml": SOPS}
    assert checked(tmp_path, files).judgements["secrets-are-decrypted"].verdict.value == "fail"


LITERAL = "  postBuild: {substitute: {DOMAIN: home.example}}\n"
FROM_SECRET = "  postBuild: {substituteFrom: [{kind: Secret, name: login}]}\n"
VARIABLES = {"k8s/login.yaml": SEALED.replace("default", "flux-system")}


@pytest.mark.parametrize(
    ("host", "spec", "files", "expected"),
    [
        ("${DOMAIN}", LITERAL, {}, "pass"),
        ("${DOMAINS}", LITERAL, {}, "fail"),
        ("${DOMAINS:=a.example}", LITERAL, {}, "pass"),
        ("$${DOMAINS}", LITERAL, {}, "pass"),
        ("${DOMAIN}", "", {}, "fail"),
        ("${DOMAIN}", FROM_SECRET, {}, "outside"),
        ("${DOMAIN}", FROM_SECRET, VARIABLES, "fail"),
        ("${password}", FROM_SECRET, VARIABLES, "pass"),
    ],
)
def test_undefined_substitution_variables_are_violations(tmp_path, host, spec, files, expected):
    text = route(more=f"  hostnames: ['shop.{host}']")
    assert verdict(tmp_path, text, "variables-are-defined", files, spec) == expected


def test_shell_variables_are_not_reported_as_undefined_without_post_build(tmp_path):
    assert verdict(tmp_path, config_map("a", data="run: echo ${HOME}"), "variables-are-defined") == "pass"


@pytest.mark.parametrize(
    ("api", "kind", "rest", "expected"),
    [
        ("cilium.io/v2", "CiliumNetworkPolicy", "spec: {endpointSelector: {}, ingress: []}", "fail"),
        ("cilium.io/v2", "CiliumNetworkPolicy", "specs: [{egress: [{}]}, {endpointSelector: {}}]", "fail"),
        ("cilium.io/v2", "CiliumNetworkPolicy", "spec: {endpointSelector: {}, ingress: [{}]}", "pass"),
        ("networking.k8s.io/v1", "NetworkPolicy", "spec: {podSelector: {}}", "pass"),
    ],
)
def test_network_policy_without_effective_rules_is_a_violation(tmp_path, api, kind, rest, expected):
    assert verdict(tmp_path, manifest(api, kind, "deny", rest), "policies-have-rules") == expected


@pytest.mark.parametrize(("more", "expected"), [("  dependsOn: [{name: apps}]\n", "warning"), ("", "pass")])
def test_a_namespace_created_only_by_a_dependant_is_a_warning(tmp_path, more, expected):
    files = {
        "k8s/shop.yaml": flux("shop", "./shop", more),
        "shop/a.yaml": manifest("v1", "Namespace", "shop"),
    }
    assert verdict(tmp_path, config_map("a", "shop"), "namespaces-come-first", files) == expected


def test_a_namespace_with_a_documented_create_command_is_not_reported(tmp_path):
    files = {
        "k8s/shop.yaml": flux("shop", "./shop", "  dependsOn: [{name: apps}]\n"),
        "shop/a.yaml": manifest("v1", "Namespace", "shop"),
        "README.md": "Run `kubectl create namespace shop`.\n",
    }
    assert verdict(tmp_path, config_map("a", "shop"), "namespaces-come-first", files) == "outside"


def test_sops_file_is_not_reported_if_an_argo_cd_plugin_may_decrypt_it(tmp_path):
    files = {
        "app.yaml": application("repoURL: 'https://git.example/a', path: shop"),
        "shop/a.yaml": SOPS,
        "argocd.yaml": config_map("plugins", data="a: helm-secrets"),
    }
    judged = checked(tmp_path, files).judgements["secrets-are-decrypted"]
    assert (judged.verdict.value, len(judged.outside)) == ("pass", 1)


def test_an_unread_file_that_may_contain_a_reference_makes_the_rule_unknown(tmp_path):
    assert verdict(tmp_path, SERVICE, files={"apps/broken.yaml": "secretRef: [\n"}) == "unknown"


def chart(template, more=""):
    return {
        "app.yaml": application("repoURL: 'https://git.example/a', path: shop"),
        "shop/Chart.yaml": f"apiVersion: v2\nname: shop\nversion: 1.0.0\n{more}",
        "shop/templates/a.yaml": template,
    }


LIBRARY = "dependencies: [{name: common, version: 1.0.0, repository: 'https://charts.example'}]\n"


@pytest.mark.parametrize(
    ("files", "levels"),
    [
        (chart("a: {{ .Values.a-b }}\n"), ["violation"]),
        (chart("a: {{ .Values.a.b }}\n"), ["violation"]),
        (chart("a: b: {{ .Release.Name }}\n"), ["violation"]),
        (chart('{{ include "common.all" . }}\n', LIBRARY), ["unknown"]),
        (chart('a: {{ (lookup "v1" "Secret" "a" "b").data.c }}\n'), ["unknown"]),
    ],
)
def test_a_chart_that_helm_rejects_is_reported_on_one_line(tmp_path, files, levels):
    assert [finding.level for finding in listing.list_findings(checked(tmp_path, files))] == levels


def test_references_outside_the_paths_of_argo_cd_applications_are_not_checked(tmp_path):
    files = {"app.yaml": application("repoURL: 'https://git.example/a', path: shop"), "shop/a.yaml": FRONT}
    for folder, expected in (("old", "pass"), ("shop", "fail")):
        audit = checked(tmp_path / folder, {**files, f"{folder}/route.yaml": route("name: intrenal")})
        assert audit.judgements[RULE].verdict.value == expected
