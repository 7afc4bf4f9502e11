"""A wrong repair and lost data keep `clusterspec verify` red on a real API server."""

import json

from tests.apiserver.verify import test_verify
from tests.apiserver.verify.test_verify import kubectl

server, verify = test_verify.server, test_verify.verify


def test_an_incorrect_fix_stays_red_until_the_correct_fix(verify, server):
    server.kubectl("-n", "shop", "create", "service", "clusterip", "maps", "--tcp=8080")
    server.kubectl("-n", "shop", "patch", "service", "maps", "-p", '{"spec":{"selector":null}}')
    server.kubectl("-n", "shop", "create", "ingress", "maps", "--default-backend=maps:8080")
    # The last change resolves the problem, but no request has used the Ingress.
    for port, verdict in ((80, "red"), (8000, "red"), (8080, "unknown")):
        patch = {"spec": {"defaultBackend": {"service": {"port": {"number": port}}}}}
        result = verify(*kubectl("patch", "ingress", "maps", "-p", json.dumps(patch)))
        assert result["verdict"] == verdict, result
    assert result["problems"] == []
    assert verify("--accept-changes")["verdict"] == "green"


def test_a_deleted_pvc_is_red_until_data_loss_is_allowed(verify, server):
    path = "/api/v1/namespaces/shop/persistentvolumeclaims"
    spec = {
        "volumeName": "diary",
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    }
    server.request("POST", path, {"metadata": {"name": "diary"}, "spec": spec})
    server.set_status(f"{path}/diary", {"phase": "Bound"})
    server.kubectl("-n", "shop", "patch", "pvc/diary", "-p", '{"metadata":{"finalizers":null}}')
    result = verify(*kubectl("delete", "pvc/diary"))
    assert (result["exit_status"], result["removed"]) == (1, ["PersistentVolumeClaim shop/diary"])
    assert [problem["reason"] for problem in verify("--", "true")["problems"]] == ["VolumeDeleted"]
    assert verify("--allow-data-loss=shop/diary")["verdict"] == "green"


def test_the_state_of_a_newer_release_is_refused_before_the_command_runs(verify, tmp_path):
    (tmp_path / "verify").mkdir()
    (tmp_path / "verify/cluster.json").write_text('{"schema": 2}')
    assert "upgrade clusterspec" in verify(f"--run-dir={tmp_path}", "--", "touch", "ran")["error"]
    assert not (tmp_path / "ran").exists()
