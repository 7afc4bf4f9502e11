"""The Jobs of restore drills, derived from the platform's objects."""

import copy
import json
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Backups, LeftOut
from clusterspec.target.inventory.services import ASSUMED_BACKUPS
from clusterspec.target.resources import base, drills
from clusterspec.target.resources.drills import EtcdRestoreTest
from tests.recorded import answers
from tests.unit.target.resources.notes import ALIVE, DEAD, RUN, Notes

JOB: dict[str, Any] = {
    "hostNetwork": True,
    "nodeSelector": {"role": "controller"},
    "containers": [
        {
            "name": "snapshot",
            "image": "etcd",
            "command": ["save"],
            "resources": {"requests": {"cpu": "1m"}, "limits": {"memory": "64Mi"}},
            "volumeMounts": [
                {"name": "kept", "mountPath": "/snapshots"},
                {"name": "pki", "mountPath": "/pki"},
            ],
        }
    ],
    "volumes": [
        {"name": "kept", "persistentVolumeClaim": {"claimName": "c"}},
        {"name": "pki", "hostPath": {}},
    ],
}
SERVERS: dict[str, Any] = {
    "spec": {
        "volumeClaimTemplates": [{"metadata": {"name": "raft"}}],
        "template": {
            "metadata": {"labels": {"app": "vault"}},
            "spec": {
                "containers": [
                    {
                        "name": "vault",
                        "command": ["bao", "server"],
                        "env": [{"name": "NODE", "value": "x"}, {"name": "BAO_CACERT", "value": "y"}],
                        "volumeMounts": [{"name": "raft", "mountPath": "/vault/file"}],
                        "readinessProbe": {"httpGet": {}},
                    }
                ],
                "volumes": [{"name": "tls", "secret": {"secretName": "tls"}}],
            },
        },
    }
}


def test_idle_pod_has_the_volumes_of_the_job_and_runs_a_shell() -> None:
    before = copy.deepcopy(JOB)
    made = drills.build_idle_pod_spec(JOB)
    assert before == JOB
    assert "hostNetwork" not in made
    (container,) = made["containers"]
    assert container["command"][0] == "/bin/sh"
    assert "limits" not in container["resources"]
    assert [each["mountPath"] for each in container["volumeMounts"]] == ["/snapshots", "/pki", "/scratch"]
    assert made["nodeSelector"] == {"role": "controller"}


def test_standalone_server_has_an_empty_data_volume_and_read_only_snapshots() -> None:
    made = drills.build_standalone_pod_spec(SERVERS, JOB, {"NODE": "drill"})
    (container,) = made["containers"]
    assert container["command"] == ["bao", "server"]
    assert {each["name"]: each["value"] for each in container["env"]} == {"BAO_CACERT": "y", "NODE": "drill"}
    assert container["volumeMounts"][-1] == {"name": "kept", "mountPath": "/snapshots", "readOnly": True}
    assert [each["name"] for each in made["volumes"]] == ["tls", "kept", "raft"]
    assert made["volumes"][-1] == {"name": "raft", "emptyDir": {}}
    assert "readinessProbe" not in container


def test_standalone_server_unsealer_does_not_join_the_raft_cluster() -> None:
    servers = copy.deepcopy(SERVERS)
    recorded = json.loads(answers("vault_operator")["the containers besides vault"].text)
    servers["spec"]["template"]["spec"]["containers"] += recorded
    _, unsealer = drills.build_standalone_pod_spec(servers, JOB, {})["containers"]
    assert unsealer["command"] == ["bank-vaults", "unseal"]
    assert unsealer["args"] == recorded[0]["args"]


def test_standalone_server_gets_client_variables_unless_it_defines_its_own() -> None:
    def environment(*own: dict[str, str]) -> list[str]:
        servers = copy.deepcopy(SERVERS)
        servers["spec"]["template"]["spec"]["containers"][0]["env"] = list(own)
        return [
            each["name"]
            for each in drills.build_standalone_pod_spec(servers, JOB, {})["containers"][0]["env"]
        ]

    assert {"VAULT_ADDR", "VAULT_CACERT"} <= set(environment())
    assert environment({"name": "BAO_CACERT", "value": "/ca.crt"}) == ["BAO_CACERT"]


CRON_JOB = "/apis/batch/v1/namespaces/kube-system/cronjobs/etcd-snapshot"
JOBS = "/apis/batch/v1/namespaces/kube-system/jobs"


def drilling(api: Any) -> EtcdRestoreTest:
    api.objects[CRON_JOB] = {
        "spec": {"jobTemplate": {"spec": {"template": {"spec": JOB}, "backoffLimit": 3}}}
    }
    target: Any = SimpleNamespace(inventory=SimpleNamespace(backups=Backups()))
    return EtcdRestoreTest(target, api, RUN)


def test_etcd_restore_test_requires_a_backups_section() -> None:
    api: Any = Notes()
    target: Any = SimpleNamespace(inventory=SimpleNamespace(backups=ASSUMED_BACKUPS))
    with pytest.raises(LeftOut, match="backups"):
        EtcdRestoreTest(target, api, RUN).begin()


def test_restore_test_jobs_have_run_labels_a_deadline_and_limited_retries() -> None:
    before, api = copy.deepcopy(JOB), Notes()
    drill = drilling(api)
    taken, begun = drill.take(), drill.begin()
    assert before == JOB
    assert taken != begun
    (method, path, job), (_, _, beside) = api.sent
    assert (method, path, job["metadata"]["name"]) == ("POST", JOBS, taken)
    for each in (job, beside):
        assert each["spec"]["template"]["metadata"]["labels"]["clusterspec/run"] == RUN.id
        assert each["metadata"]["labels"]["clusterspec/run"] == RUN.id
        assert each["spec"]["activeDeadlineSeconds"] == 1200
        assert each["spec"]["template"]["spec"]["restartPolicy"] == "Never"
    assert (job["spec"]["backoffLimit"], beside["spec"]["backoffLimit"]) == (3, 0)


def test_restore_test_job_is_removed_even_if_its_creation_was_not_acknowledged(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(base, "REMOVED", Timeouts(within=0.0))
    api = Notes(status=403)
    own = drilling(api)
    with pytest.raises(CannotObserve, match="forbidden"):
        own.take()
    with pytest.raises(CannotObserve, match=r"clusterspec-.* removed"):
        own.remove()
    api.status = 404
    own.remove()
    own.remove()
    assert [method for method, _ in api.asked] == ["POST", "DELETE", "DELETE"]
    assert api.sent[-1][2] == {"propagationPolicy": "Background"}


def test_restore_test_jobs_of_dead_runs_are_swept() -> None:
    api = Notes()
    api.lists[JOBS] = [{"metadata": {"name": name}} for name in (DEAD, ALIVE, "etcd-snapshot-1")]
    assert tuple(drilling(api).sweep()) == (DEAD,)
    assert api.asked == [("DELETE", f"{JOBS}/{DEAD}")]
