"""A runtime Secret that no ExternalSecret provides is found."""

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.secret_stores.origins import find_unmanaged_secrets

USES = {"containers": [{"name": "wiki", "envFrom": [{"secretRef": {"name": "login"}}]}]}
WORKLOADS = {
    "pods": {"spec": USES},
    "deployments": {"spec": {"template": {"spec": USES}}},
    "statefulsets": {"spec": {"template": {"spec": {"imagePullSecrets": [{"name": "login"}]}}}},
    "daemonsets": {"spec": {"template": {"spec": USES}}},
    "cronjobs": {"spec": {"jobTemplate": {"spec": {"template": {"spec": USES}}}}},
}


class Cluster:
    def __init__(self, secret, user="deployments"):
        self.objects = {"secrets": [secret]}
        if user:
            self.objects[user] = [{"metadata": {"namespace": "wiki"}, **WORKLOADS[user]}]

    def list(self, _what, path, **_selectors):
        return self.objects.get(path.rpartition("/")[2], [])


def secret(*writers, keys=("password",), kind="Opaque", **metadata):
    fields = [{"manager": writer, "fieldsV1": {"f:data": {}}} for writer in writers]
    fields.append({"manager": "kubectl-label", "fieldsV1": {"f:metadata": {}}})
    metadata = {"namespace": "wiki", "name": "login", "managedFields": fields, **metadata}
    return {"metadata": metadata, "type": kind, "data": dict.fromkeys(keys, "dmFsdWU=")}


def find(cluster, exempt=()):
    return list(map(str, find_unmanaged_secrets(cluster, exempt)))


@pytest.mark.parametrize("user", WORKLOADS)
@pytest.mark.parametrize("writer", ["kubectl-create", "kustomize-controller", "helm-controller", "my-script"])
def test_a_used_secret_without_an_owner_is_reported_with_its_writer(writer, user):
    assert find(Cluster(secret(writer), user)) == [f"wiki/login (written by {writer})"]


def test_a_used_secret_without_a_recorded_writer_is_reported():
    assert find(Cluster(secret())) == ["wiki/login"]


def test_an_unused_secret_is_reported_only_if_a_person_wrote_it():
    assert find(Cluster(secret("kubectl-create"), user="")) == ["wiki/login (written by kubectl-create)"]
    assert find(Cluster(secret("cert-manager-clusterissuers"), user="")) == []


def test_a_bootstrap_secret_that_a_person_edited_is_reported():
    edited = secret("bootstrap", "kubectl-edit")
    assert find(Cluster(edited)) == ["wiki/login (written by bootstrap, kubectl-edit)"]


@pytest.mark.parametrize(
    "managed",
    [
        secret("controller", ownerReferences=[{"kind": "SealedSecret", "name": "login"}]),
        secret("bootstrap"),
        secret("terraform-provider-kubernetes_v2.38.0_x5"),
        secret("kubectl-create", keys=("tls.crt", "tls.key"), kind="kubernetes.io/tls"),
        secret("webhook", keys=("ca.crt", "ca.key", "tls.crt", "tls.key")),
        secret("kubectl-create", keys=("token",), kind="kubernetes.io/service-account-token"),
        secret("helm", keys=("release",), kind="helm.sh/release.v1"),
    ],
)
def test_sealed_bootstrap_and_cluster_secrets_and_certificates_are_not_reported(managed):
    assert find(Cluster(managed)) == []


def test_an_exemption_applies_only_to_the_secret_in_the_same_namespace():
    cluster = Cluster(secret("my-script"))
    assert find(cluster, {Ref("Secret", "wiki", "login")}) == []
    assert find(cluster, {Ref("Secret", "blog", "login")}) == ["wiki/login (written by my-script)"]
