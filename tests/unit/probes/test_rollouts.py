"""What only the next pod, rollout or drain meets."""

import json
from typing import Any

import pytest

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.workloads import rollouts
from clusterspec.probes.workloads.rollouts import ApiService, Budget, NextPod, Rollout
from tests.unit.probes.servers import WebServer

APPS = "/apis/apps/v1"
KINDS = ("deployments", "daemonsets", "statefulsets")
NEXT = "/api/v1/namespaces/gitea/pods?dryRun=All"


def named(name: str, **more: Any) -> dict[str, Any]:
    return {"metadata": {"namespace": "gitea", "name": name}, **more}


def has(web: WebServer, path: str, *items: dict[str, Any]) -> None:
    web.replies[f"{path}?limit=500"] = 200, {"kind": "List", "metadata": {}, "items": list(items)}


@pytest.fixture(autouse=True)
def _no_workloads(web: WebServer) -> None:
    for plural in KINDS:
        has(web, f"{APPS}/{plural}")


@pytest.mark.parametrize(
    ("spec", "status", "expected"),
    [
        ({"replicas": 2}, {"replicas": 2, "updatedReplicas": 2}, (2, 0, False)),
        ({"replicas": 1}, {"replicas": 2, "updatedReplicas": 1, "readyReplicas": 1}, (1, 1, False)),
        ({"replicas": 1, "paused": True}, {"replicas": 1}, (1, 1, True)),
        ({"replicas": 0}, {}, (0, 0, False)),
    ],
)
def test_rollout_status_counts_the_pods_of_earlier_revisions(
    api: Api, web: WebServer, spec: dict[str, Any], status: dict[str, Any], expected: tuple[int, int, bool]
) -> None:
    has(web, f"{APPS}/deployments", named("web", spec=spec, status=status))
    (found,) = rollouts.list_rollouts(api)
    assert (found.desired, found.old, found.paused) == expected
    assert found.idle is (expected[0] == 0)


def test_a_daemon_set_that_matches_no_node_is_not_idle(api: Api, web: WebServer) -> None:
    has(web, f"{APPS}/daemonsets", named("of-no-node", spec={}, status={}))
    assert rollouts.list_rollouts(api) == (Rollout("DaemonSet", "gitea", "of-no-node", 0),)
    assert not rollouts.list_rollouts(api)[0].idle


@pytest.mark.parametrize(
    ("status", "message", "expected"),
    [
        (201, "", NextPod("StatefulSet gitea/db")),
        (403, "exceeded quota: outgrown, requested: pods=1", "outgrown"),
        (
            500,
            'Internal error occurred: failed calling webhook "pods.example.org": timeout',
            "pods.example.org",
        ),
        (403, 'admission webhook "pods.example.org" denied the request: no', "pods.example.org"),
        (400, 'admission webhook "pods.example.org" denied the request: no', "pods.example.org"),
        (403, 'violates PodSecurity "restricted:latest"', ""),
    ],
)
def test_a_dry_run_of_the_next_pod_returns_the_quota_or_webhook_that_rejects_it(
    api: Api, web: WebServer, status: int, message: str, expected: NextPod | str
) -> None:
    template = {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": []}}
    spec = {"template": template, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]}
    has(web, f"{APPS}/statefulsets", named("db", spec=spec))
    has(web, "/apis/batch/v1/cronjobs", named("idle", spec={"suspend": True}))
    web.replies[NEXT] = status, {"kind": "Status", "message": message}
    (found,) = rollouts.dry_run_pods(api)
    assert found == expected if isinstance(expected, NextPod) else found.refused == message
    assert expected in {found, found.quota, found.webhook}
    sent = json.loads(web.asked[-1][3])
    assert sent["spec"]["volumes"] == [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}]


@pytest.mark.parametrize(
    "reply", [(403, 'User "x" cannot create resource "pods"'), (400, "no dry run"), (404, "")]
)
def test_a_pod_dry_run_that_is_forbidden_or_unsupported_is_unknown(
    api: Api, web: WebServer, reply: tuple[int, str]
) -> None:
    has(web, f"{APPS}/deployments", named("web", spec={"template": {"spec": {}}}))
    has(
        web,
        "/apis/batch/v1/cronjobs",
        named("job", spec={"jobTemplate": {"spec": {"template": {"spec": {}}}}}),
    )
    web.replies[NEXT] = reply[0], {"kind": "Status", "message": reply[1]}
    with pytest.raises(CannotObserve):
        rollouts.dry_run_pods(api)


@pytest.mark.parametrize(
    ("pods", "needed", "blocks"), [(2, 1, False), (1, 1, True), (0, 1, False), (3, 3, True)]
)
def test_a_pdb_blocks_eviction_if_it_requires_all_pods(
    api: Api, web: WebServer, pods: int, needed: int, *, blocks: bool
) -> None:
    status = {"expectedPods": pods, "desiredHealthy": needed}
    has(web, "/apis/policy/v1/poddisruptionbudgets", named("web", status=status))
    assert rollouts.list_pdbs(api) == (Budget("gitea", "web", pods, needed),)
    assert rollouts.list_pdbs(api)[0].blocks is blocks


def test_only_aggregated_api_services_are_listed(api: Api, web: WebServer) -> None:
    service = {"service": {"namespace": "gitea", "name": "absent"}}
    condition = {"type": "Available", "status": "False", "reason": "ServiceNotFound"}
    has(
        web,
        "/apis/apiregistration.k8s.io/v1/apiservices",
        {"metadata": {"name": "v1.apps"}, "spec": {}},
        {"metadata": {"name": "v1.absent.org"}, "spec": service, "status": {"conditions": [condition]}},
    )
    (found,) = rollouts.list_api_services(api)
    assert found == ApiService("v1.absent.org", "gitea/absent", available=False, reason="ServiceNotFound")
    assert found.group == "absent.org"
