"""Secrets, workloads and nodes as Talos, Cilium and real charts have them."""

from datetime import UTC, datetime

import pytest

from clusterspec.probes.cluster import access, rights
from clusterspec.probes.network.pod_ranges import read_pod_cidrs
from clusterspec.probes.secret_stores import external_secrets, literals, vault
from clusterspec.probes.workloads import dependencies, rollouts
from clusterspec.reports import rbac
from clusterspec.runner.verdicts import Unsupported
from clusterspec.steps.secrets import external_secrets as sentences
from clusterspec.steps.secrets.vault import require_use
from tests.apiserver.objects import RBAC

GROUP = "system:bootstrappers:nodes"
SYNCED = {"refreshTime": "2026-01-02T00:00:00Z"}
STORE = {"secretStoreRef": {"name": "vault"}}


def store(space):
    provider = {"vault": {"path": "kv", "auth": {"tokenSecretRef": {"name": "root", "key": "token"}}}}
    space.custom("SecretStore", "vault", {"provider": provider})


def external(space, name, template, values, **spec):
    space.custom("ExternalSecret", name, {**STORE, "target": {"template": template}, **spec}, **SYNCED)
    space.create("secrets", {"metadata": {"name": name}, "stringData": values})


def entry(name, key, **remote):
    return {"secretKey": name, "remoteRef": {"key": key, "property": name, **remote}}


def test_templated_external_secret_values_are_compared_with_vault(api, space, monkeypatch):
    stored = {"id": "gitea", "secret": "new", "on": True, "none": None, "list": [{"b": 1, "a": "<é"}]}
    digests = {key: vault._digest(value) for key, value in stored.items()}
    in_vault = {("kv", "sso/app"): vault.KvSecret(1, digests, datetime(2026, 1, 1, tzinfo=UTC))}
    monkeypatch.setattr(vault, "read_secret", lambda _client, *place: in_vault.get(place))
    store(space)
    texts = {"data": {"key": "{{ .id }}", "password": '{{ index . "secret" }}', "url": "a://{{ .id }}"}}
    data = [entry("id", "sso/app"), entry("secret", "kv/sso/app")]
    whole = [{"extract": {"key": "kv/data/sso/app"}}]
    written = {"id": "gitea", "secret": "new", "on": "true", "none": "", "list": '[{"a":"\\u003cé","b":1}]'}
    external(space, "fresh", texts, {"key": "gitea", "password": "new", "url": "a://gitea"}, data=data)
    external(space, "stale", texts, {"key": "gitea", "password": "old"}, dataFrom=whole)
    external(space, "typed", {}, written, dataFrom=whole)
    external(space, "embedded", {"data": {"values": "a: {{ .list }}"}}, {"values": "a: []"}, dataFrom=whole)
    external(space, "decoded", {}, {"id": "other"}, data=[entry("id", "sso/app", decodingStrategy="Base64")])
    external(
        space, "generated", texts, {"key": "a"}, dataFrom=[{"sourceRef": {"generatorRef": {"name": "g"}}}]
    )

    found = sentences._compare_with_vault(api, None)
    assert found.compared == {f"{space.name}/{name}" for name in ("fresh", "stale", "typed")}
    assert found.differing == (f"{space.name}/stale: password differs from kv/data/sso/app",)
    every = external_secrets.list_external_secrets(api, space.name)
    assert [one.name for one in every if not one.reads_store] == ["generated"]


def test_secret_store_with_a_token_does_not_require_kubernetes_auth(api, space):
    def unsupported(why):
        raise Unsupported(why)

    store(space)
    require_use(api, "oidc", unsupported)
    with pytest.raises(Unsupported, match="do not use auth/kubernetes"):
        require_use(api, "kubernetes", unsupported)


def workload(space, name, plural="deployments", labels=None, volumes=(), **spec):
    pod = {"containers": [space.container], "volumes": list(volumes)}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template, **spec}
    space.create(
        plural, {"metadata": {"name": name, "labels": labels or {}}, "spec": spec}, group="/apis/apps/v1"
    )


def test_dependency_graph_separates_add_ons_from_operators_and_includes_helm_values(api, space):
    workload(space, "cert-manager")
    workload(space, "cert-manager-webhook")
    workload(space, "cert-manager-webhook-pdns", volumes=[{"name": "tls", "secret": {"secretName": "tls"}}])
    space.custom("Certificate", "webhook", {"secretName": "tls"})
    space.custom("HelmRelease", "synapse", {"valuesFrom": [{"kind": "Secret", "name": "oidc"}]})
    helm = {"helm.toolkit.fluxcd.io/name": "synapse", "helm.toolkit.fluxcd.io/namespace": space.name}
    workload(space, "synapse", labels=helm)
    found, at = dependencies.build_graph(api, {"cert-manager": space.name}), space.name
    assert found.cycle == ()
    operators = {f"Deployment {at}/cert-manager", f"Deployment {at}/cert-manager-webhook"}
    assert found.of[f"Certificate {at}/webhook"] == operators
    assert found.reach(f"Deployment {at}/synapse") == {f"HelmRelease {at}/synapse", f"Secret {at}/oidc"}


def test_volume_claim_template_replaces_the_pod_volume_of_the_same_name(api, space):
    space.create("serviceaccounts", {"metadata": {"name": "default"}})
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    claims = [{"metadata": {"name": "data"}, "spec": claim}]
    volumes = [{"name": "data", "emptyDir": {}}]
    workload(space, "db", "statefulsets", {"of": space.name}, volumes, volumeClaimTemplates=claims)
    assert rollouts.dry_run_pods(api, f"of={space.name}") == (
        rollouts.NextPod(f"StatefulSet {space.name}/db"),
    )


def test_sole_talos_bootstrap_token_may_be_permanent_and_its_group_is_not_a_secret(api, server, space):
    def token(name, **more):
        data = {"token-id": name, "token-secret": f"{name}0123456789", **more}
        body = {"metadata": {"name": f"bootstrap-token-{name}"}, "type": "bootstrap.kubernetes.io/token"}
        server.request("POST", "/api/v1/namespaces/kube-system/secrets", {**body, "stringData": data})
        return [one.secret[-6:] for one in access.find_permanent_tokens(access.bootstrap_tokens(api))]

    assert token("talos1", **{"auth-extra-groups": GROUP}) == []
    assert token("byhand") == ["byhand"]
    assert token("talos2", **{"auth-extra-groups": GROUP}) == ["byhand", "talos1", "talos2"]
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "system:node-bootstrapper"}
    binding = {"metadata": {"name": "join"}, "roleRef": role, "subjects": [{"kind": "Group", "name": GROUP}]}
    server.request("POST", f"/apis/{RBAC}/v1/clusterrolebindings", binding)
    space.create("configmaps", {"metadata": {"name": "leak"}, "data": {"join": "talos1.talos10123456789"}})
    assert [one.where for one in literals.find_secret_values(api).found] == [
        f"configmaps {space.name}/leak: data.join"
    ]


def test_pod_cidrs_of_a_cilium_node_override_the_node_spec(api, server):
    for name, cidr in (("one", "10.244.1.0/24"), ("two", "10.244.2.0/24")):
        server.request("POST", "/api/v1/nodes", {"metadata": {"name": name}, "spec": {"podCIDR": cidr}})
    node = {"apiVersion": "cilium.io/v2", "kind": "CiliumNode", "metadata": {"name": "one"}}
    ranges = {"ipam": {"podCIDRs": ["10.0.0.0/24", "fd00::/120"]}}
    server.request("POST", "/apis/cilium.io/v2/ciliumnodes", {**node, "spec": ranges})
    rights.take_recorded_permissions()
    assert read_pod_cidrs(api) == {"one": ("10.0.0.0/24",), "two": ("10.244.2.0/24",)}
    needed = {each.without_names({}) for each in rights.take_recorded_permissions()}
    assert needed == {
        "get /apis/cilium.io",
        *rbac.load_recorded_permissions()["conformance"]["nodes-have-pod-network"],
    }
