"""What later steps need of single kinds passes the scrubbing, and no secret with it."""

import json

import pytest

from clusterspec.check import health
from clusterspec.core.kube import argocd

TOKEN = "x7Kq9ZpL2mVb8RtY4wNc"


def scrubbed(version, kind, name="one", **body):
    item = {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, **body}
    (found,) = health.snapshot_from_objects([item]).objects.values()
    return found


@pytest.mark.parametrize(
    ("written", "kept"),
    [
        (f"https://bot:{TOKEN}@git.example.org/ops/cluster.git", "https://git.example.org/ops/cluster.git"),
        ("https://short@git.example.org/ops?token=abc#def", "https://git.example.org/ops"),
        (f"https://git.example.org/{TOKEN}/ops", "https://git.example.org/[redacted]/ops"),
        ("git@git.example.org:ops/cluster.git", "git@git.example.org:ops/cluster.git"),
    ],
)
def test_a_repository_url_is_kept_without_credentials(written, kept):
    source = {"repoURL": written, "targetRevision": "release/1"}
    item = scrubbed(
        "argoproj.io/v1alpha1",
        "Application",
        spec={"source": source},
        status={"history": [{"source": {**source}}]},
    )
    application = argocd.Application(item)
    assert {(one.url, one.target) for one in (*application.compared, *application.history)} == {
        (kept, "release/1")
    }
    assert (
        scrubbed("source.toolkit.fluxcd.io/v1", "GitRepository", spec={"url": written})["spec"]["url"] == kept
    )


def test_helm_values_are_dropped_but_equal_sources_remain_recognizable():
    def source(value):
        return {"source": {"repoURL": "https://a.example", "helm": {"valuesObject": {"include": value}}}}

    status = {"sync": {"comparedTo": source(TOKEN)}, "history": [source(0), source(TOKEN), source(None)]}
    item = scrubbed("argoproj.io/v1alpha1", "Application", spec=source(TOKEN), status=status)
    application = argocd.Application(item)
    assert [application.settings(entry) for entry in (application.compared_to, *application.syncs)] == [
        0,
        3,
        0,
        5,
    ]
    assert TOKEN not in json.dumps(item)


@pytest.mark.parametrize(
    ("name", "value", "kept"),
    [
        ("node-drain-policy", "always-allow", "always-allow"),
        ("node-drain-policy", TOKEN, "[redacted]"),
        ("another", "always-allow", "[redacted]"),
    ],
)
def test_only_the_longhorn_drain_policy_setting_keeps_its_value(name, value, kept):
    assert scrubbed("longhorn.io/v1beta2", "Setting", name, value=value)["value"] == kept
