"""Healthy objects in shapes that the lab lacks."""

import secrets

import pytest

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from tests.apiserver.objects import Namespace, define

_SOURCE, _SECRETS = "source.toolkit.fluxcd.io/v1", "external-secrets.io/v1"
KINDS = {
    "Bucket": (_SOURCE, "buckets"),
    "Certificate": ("cert-manager.io/v1", "certificates"),
    "CiliumNode": ("cilium.io/v2", "ciliumnodes"),
    "ClusterIssuer": ("cert-manager.io/v1", "clusterissuers"),
    "ClusterSecretStore": (_SECRETS, "clustersecretstores"),
    "ExternalSecret": (_SECRETS, "externalsecrets"),
    "GitRepository": (_SOURCE, "gitrepositories"),
    "HelmChart": (_SOURCE, "helmcharts"),
    "HelmRelease": ("helm.toolkit.fluxcd.io/v2", "helmreleases"),
    "HelmRepository": (_SOURCE, "helmrepositories"),
    "Kustomization": ("kustomize.toolkit.fluxcd.io/v1", "kustomizations"),
    "OCIRepository": (_SOURCE, "ocirepositories"),
    "SecretStore": (_SECRETS, "secretstores"),
    "Terraform": ("infra.contrib.fluxcd.io/v1alpha2", "terraforms"),
    "Zone": ("dns.example.org/v1", "zones"),
}


class Space(Namespace):
    def custom(self, kind, name, spec=None, **status):
        version, plural = KINDS[kind]
        about = {"apiVersion": version, "kind": kind, "metadata": {"name": name}}
        return self.create(plural, {**about, "spec": spec or {}, "status": status}, group=f"/apis/{version}")


@pytest.fixture(scope="module")
def server(apiserver):
    for kind, (version, plural) in KINDS.items():
        scope = "Cluster" if kind.startswith(("Cluster", "Cilium")) else "Namespaced"
        define(apiserver, *version.split("/"), kind, plural, scope)
    return apiserver


@pytest.fixture
def api(server):
    return Api(server.kubeconfig, LocalVantage("here"))


@pytest.fixture
def space(server):
    return Space(server, f"a-{secrets.token_hex(4)}")
