"""The network plugin is drafted from its workloads and its settings."""

import tomllib

import pytest

from clusterspec.cli.discovery.cni import discover_cni
from clusterspec.cli.discovery.draft import render_draft
from clusterspec.cli.discovery.fact import Fact
from tests.unit.cli.discovery.clusters import known_of
from tests.unit.probes.listings import item

WAY = {"cluster.name": "home", "cluster.kubeconfig": "k", "credentials.k.environment": "KUBECONFIG"}


@pytest.mark.parametrize(
    ("container", "namespace", "settings", "drafted"),
    [
        (
            "cilium-agent",
            "network",
            {"kube-proxy-replacement": "true", "enable-policy": "default"},
            {"enforces_policies": True, "cilium": {"replaces_kube_proxy": True, "namespace": "network"}},
        ),
        (
            "cilium-agent",
            "kube-system",
            {"enable-policy": "never"},
            {"cilium": {"replaces_kube_proxy": False}},
        ),
        ("calico-node", "kube-system", {}, {"enforces_policies": True}),
        ("kube-flannel", "kube-system", {}, None),
    ],
)
def test_cni_plugin_settings_are_drafted(container, namespace, settings, drafted, tmp_path):
    pod = {"spec": {"containers": [{"name": container, "image": "agent:1"}]}}
    objects = {
        "DaemonSet": (item("DaemonSet", "cilium", namespace, spec={"template": pod}),),
        "ConfigMap": (item("ConfigMap", "cilium-config", namespace, data=settings),),
    }
    found = discover_cni(known_of(objects))
    made = render_draft([*(Fact(*each) for each in WAY.items()), *found], tmp_path / "mine.toml")
    assert made.missing == ()
    assert tomllib.loads(made.text).get("cni") == drafted
