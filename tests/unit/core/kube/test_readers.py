"""What the readers make of objects, where the products' rules are easy to get wrong."""

from datetime import UTC, datetime

import pytest

from clusterspec.check.health.gitops.appliers import list_status_inventory
from clusterspec.check.health.ingress.routes import find_routes_for_host as routes_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import routes
from clusterspec.core.kube.gitops import Revision, commit_of
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.verify.gitops import delivery
from clusterspec.verify.settling import rollouts

COMMIT, DIGEST = "a" * 40, "b" * 64


def made(kind, name, metadata=(), **parts):
    return {"kind": kind, "metadata": {"name": name, "namespace": "shop", **dict(metadata)}, **parts}


def snapshot(*items):
    return Snapshot(items, datetime.now(UTC), {})


@pytest.mark.parametrize(
    ("written", "reference", "digest", "commit"),
    [
        (f"main@sha1:{COMMIT}", "main", COMMIT, COMMIT),
        (f"refs/heads/fix/a@b@sha1:{COMMIT}", "fix/a@b", COMMIT, COMMIT),
        (f"sha1:{COMMIT}", "", COMMIT, COMMIT),
        (f"fix/a/{COMMIT}", "fix/a", COMMIT, COMMIT),
        (COMMIT, "", COMMIT, COMMIT),
        (f"latest@sha256:{DIGEST}", "latest", DIGEST, ""),
        ("1.2.3", "", "", ""),
        (None, "", "", ""),
    ],
)
def test_revision_is_parsed_into_reference_digest_and_commit(written, reference, digest, commit):
    found = Revision.read(written)
    assert (found.reference, found.digest, commit_of(written)) == (reference, digest, commit)


@pytest.mark.parametrize(
    ("kind", "ref", "branch"),
    [
        ("GitRepository", None, "master"),
        ("GitRepository", {"branch": "main", "tag": "v1"}, ""),
        ("GitRepository", {"branch": "main", "name": "refs/heads/next"}, "next"),
        ("OCIRepository", None, ""),
    ],
)
def test_source_branch_is_the_branch_that_flux_follows(kind, ref, branch):
    kustomization = made("Kustomization", "apps", spec={"sourceRef": {"kind": kind, "name": "git"}})
    (source,) = delivery.list_sources(snapshot(kustomization, made(kind, "git", spec={"ref": ref})))
    assert source.branch == branch


def test_flux_inventory_ids_with_a_colon_or_another_api_group_are_parsed():
    ids = [
        "_system__metrics_rbac.authorization.k8s.io_ClusterRole",
        "shop_web_serving.knative.dev_Service",
        "shop_web__Service",
        "damaged",
    ]
    assert list_status_inventory(
        {"status": {"inventory": {"entries": [{"id": written} for written in ids]}}}
    ) == [
        "ClusterRole system:metrics",
        "Service.serving.knative.dev shop/web",
        "Service shop/web",
    ]


@pytest.mark.parametrize(
    ("spec", "old", "remaining"),
    [
        ({}, 2, 2),
        ({"replicas": 5}, 2, 4),
        ({"updateStrategy": {"rollingUpdate": {"partition": 2}}}, 2, 0),
        ({"updateStrategy": {"type": "OnDelete"}}, 2, 0),
    ],
)
def test_partition_and_on_delete_strategies_leave_no_pods_remaining_in_a_rollout(spec, old, remaining):
    item = {"spec": {"replicas": 3, **spec}, "status": {"replicas": 3, "updatedReplicas": 1}}
    rollout = RolloutStatus("StatefulSet", item)
    assert (rollout.old, rollout.remaining) == (old, remaining)


@pytest.mark.parametrize(("template", "is_former"), [("2", False), ("1", True)])
def test_daemon_set_pod_is_outdated_only_by_its_template_generation(template, is_former):
    metadata = {"generation": 3, "annotations": {"deprecated.daemonset.template.generation": "2"}}
    objects = snapshot(
        made("DaemonSet", "agent", metadata),
        made("Pod", "agent-x", {"labels": {"pod-template-generation": template}}),
    )
    crash = Finding(
        Ref("DaemonSet", "shop", "agent"), "CrashLoopBackOff", related=(Ref("Pod", "shop", "agent-x"),)
    )
    assert rollouts.is_about_outdated_pods(objects, crash) is is_former


@pytest.mark.parametrize(
    ("tls", "secrets"),
    [
        ([], {}),
        ([{"hosts": ["a.example.org"], "secretName": "a"}], {"a.example.org": "a"}),
        ([{"secretName": "all"}], {"a.example.org": "all", "b.example.net": "all"}),
        (
            [{"secretName": "rest"}, {"hosts": ["*.example.org"], "secretName": "org"}],
            {"*.example.org": "org", "b.example.net": "rest"},
        ),
    ],
)
def test_tls_entry_without_hosts_covers_the_remaining_ingress_hosts(tls, secrets):
    rules = [{"host": "a.example.org"}, {"host": "b.example.net"}]
    assert routes.tls_secrets(made("Ingress", "web", spec={"rules": rules, "tls": tls})) == secrets


@pytest.mark.parametrize(
    ("parent", "hosts"),
    [
        ({}, ["a.example.org", "b.example.org"]),
        ({"port": 8443}, ["b.example.org"]),
        ({"kind": "ListenerSet"}, ["c.example.org"]),
        ({"kind": "Service"}, []),
    ],
)
def test_route_without_hostnames_inherits_them_from_its_parent_listeners(parent, hosts):
    a, b, c = ({"hostname": f"{name}.example.org", "port": 8443 if name == "b" else 443} for name in "abc")
    spec = {"parentRefs": [{"name": "front", **parent}], "rules": [{"backendRefs": [{"name": "web"}]}]}
    objects = snapshot(
        made("Gateway", "front", spec={"listeners": [a, b]}),
        made("ListenerSet", "front", spec={"listeners": [c]}),
        made("HTTPRoute", "web", spec=spec),
    )
    assert [found["hostname"] for found in (a, b, c) if routes_of(objects, found["hostname"])] == hosts
