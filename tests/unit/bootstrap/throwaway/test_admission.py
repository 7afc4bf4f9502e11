"""What the webhook takes from pods and volumes.

tests/products/throwaway/test_throwaway_isolation.py has the effect on a disk.
"""

import base64
import copy
import json

import pytest

from clusterspec.bootstrap.throwaway.cluster import admission
from clusterspec.bootstrap.throwaway.cluster.admission import ANNOTATION, Policy

PRIVILEGED = {"securityContext": {"privileged": True}}
AGENT = "DaemonSet ops/agent"


def build_pod(container=(), owner=("DaemonSet", "agent"), **spec):
    owners = [{"kind": owner[0], "name": owner[1], "controller": True}] if owner else []
    containers = [{"name": "app", "image": "app:1", **copy.deepcopy(dict(container))}]
    return {
        "kind": "Pod",
        "metadata": {"name": "pod", "ownerReferences": owners},
        "spec": {"restartPolicy": "Always", "containers": containers, **spec},
    }


def build_mounting_pod(path, source=(), **mount):
    mounts = [{"name": "other", "mountPath": "/other"}, {"name": "host", "mountPath": "/host", **mount}]
    volumes = [{"name": "other", "secret": {}}, {"name": "host", "hostPath": {"path": path, **dict(source)}}]
    return build_pod({"volumeMounts": mounts}, volumes=volumes)


def build_request(item, **fields):
    request = {"uid": "1", "operation": "CREATE", "namespace": "ops", "userInfo": {"username": "flux"}}
    return {**request, "object": item, **fields}


@pytest.fixture
def admit(tmp_path):
    """Return a function that returns the admitted object, and what the log says that it has lost."""

    def admit_object(item, **fields):
        log = tmp_path / admission.LOG_FILE
        log.write_text('["earlier", []]\n')
        response = admission.review(build_request(item, **fields), tmp_path, may_change=True)
        admitted = copy.deepcopy(item)
        if "patch" in response:
            assert response.pop("patchType") == "JSONPatch"
            for operation in json.loads(base64.b64decode(response.pop("patch"))):
                assert operation["op"] == "replace"
                admitted[operation["path"].removeprefix("/")] = operation["value"]
        assert response == {"uid": "1", "allowed": True}
        validated = admission.review(build_request(admitted, **fields), tmp_path, may_change=False)
        assert validated == response
        _, *lines = log.read_text().splitlines(keepends=True)
        assert all(line.endswith("\n") for line in lines)
        return admitted, dict(map(json.loads, lines))

    return admit_object


@pytest.mark.parametrize(
    ("context", "remaining", "lost"),
    [
        ({"privileged": True}, {"privileged": False}, ["privileged mode"]),
        ({"procMount": "Unmasked"}, {}, ["an unmasked /proc"]),
        (
            {"capabilities": {"add": ["SYS_ADMIN", "ALL", "cap_net_admin", "CHOWN"], "drop": ["ALL"]}},
            {"capabilities": {"add": ["cap_net_admin", "CHOWN"], "drop": ["ALL"]}},
            ["the capability SYS_ADMIN", "the capability ALL"],
        ),
    ],
)
@pytest.mark.parametrize("key", ["containers", "initContainers", "ephemeralContainers"])
def test_privileges_are_removed_from_every_kind_of_container(admit, key, context, remaining, lost):
    pod = build_pod()
    pod["spec"].setdefault(key, []).extend(
        {"name": name, "securityContext": copy.deepcopy(context)} for name in "ab"
    )
    pod["metadata"]["annotations"] = {"own": "kept"}
    admitted, log = admit(pod)
    assert admitted["spec"][key][-1] == {"name": "b", "securityContext": remaining}
    assert admitted["metadata"]["annotations"] == {"own": "kept", ANNOTATION: "a,b"}
    assert log == {AGENT: lost}


def test_host_namespaces_are_removed_and_listed_beside_privileges(admit):
    admitted, log = admit(build_pod(PRIVILEGED, hostPID=True, hostIPC=True, hostNetwork=True))
    assert admitted["spec"].keys() == {"restartPolicy", "containers"}
    assert log == {AGENT: ["hostPID", "hostIPC", "hostNetwork", "privileged mode"]}


@pytest.mark.parametrize(
    "path",
    [
        "/",
        "/dev",
        "/dev/sda",
        "/proc",
        "/sys/fs",
        "/run/containerd/containerd.sock",
        "/var",
        "/var/lib/kubelet/x",
    ],
)
def test_host_path_with_devices_or_sockets_becomes_empty_even_if_read_only(admit, path):
    admitted, log = admit(build_mounting_pod(path, readOnly=True, mountPropagation="Bidirectional"))
    assert admitted["spec"]["volumes"] == [{"name": "other", "secret": {}}, {"name": "host", "emptyDir": {}}]
    assert admitted["spec"]["containers"][0]["volumeMounts"][1] == {
        "name": "host",
        "mountPath": "/host",
        "readOnly": True,
    }
    assert log == {AGENT: [f"the hostPath {path}"]}


@pytest.mark.parametrize("path", ["//dev/", "dev", "/mnt/../dev", "/./dev"])
def test_another_spelling_of_a_host_path_is_recognized(admit, path):
    assert admit(build_mounting_pod(path))[1] == {AGENT: ["the hostPath /dev"]}


def test_empty_volume_is_not_mounted_over_the_containers_own_dev(admit):
    admitted, _ = admit(build_mounting_pod("/dev", mountPath="/dev"))
    assert [mount["name"] for mount in admitted["spec"]["containers"][0]["volumeMounts"]] == ["other"]


@pytest.mark.parametrize(
    ("path", "lost"),
    [
        ("/etc/kubernetes/manifests", True),
        ("/opt", True),
        ("/usr/local/bin", True),
        ("/etc/localtime", False),
    ],
)
def test_system_folder_of_the_node_is_mounted_read_only(admit, path, lost):
    admitted, log = admit(build_mounting_pod(path))
    assert admitted["spec"]["volumes"][1]["hostPath"] == {"path": path}
    assert admitted["spec"]["containers"][0]["volumeMounts"][1]["readOnly"] is True
    assert log == ({AGENT: [f"write access to the hostPath {path}"]} if lost else {})
    assert admission.is_restricted(admitted) is lost


def test_read_only_system_folder_is_not_listed_as_lost(admit):
    pod = build_mounting_pod("/lib/modules", readOnly=True)
    pod["spec"]["hostPID"] = True
    assert admit(pod)[1] == {AGENT: ["hostPID"]}


def test_applications_own_folder_below_etc_stays_writable_but_is_empty(admit):
    admitted, _ = admit(build_mounting_pod("/etc/pihole", {"type": "DirectoryOrCreate"}))
    assert admitted["spec"]["volumes"][1] == {"name": "host", "emptyDir": {}}


@pytest.mark.parametrize(
    "pod",
    [
        build_pod({"securityContext": {"privileged": False, "procMount": "Default"}}),
        build_mounting_pod("/var/log", mountPropagation="HostToContainer"),
        build_mounting_pod("/var/local-path-provisioner", {"type": "DirectoryOrCreate"}),
        build_mounting_pod("/devices"),
        build_mounting_pod("/lib/modules", {"type": "DirectoryOrCreate"}, readOnly=True),
    ],
)
def test_harmless_pod_is_unchanged(admit, pod):
    assert admit(pod) == (pod, {})


def test_raw_block_volume_is_removed(admit):
    volumes = [{"name": "disk", "persistentVolumeClaim": {}}, {"name": "other", "secret": {}}]
    admitted, log = admit(
        build_pod({"volumeDevices": [{"name": "disk", "devicePath": "/disk"}]}, volumes=volumes)
    )
    assert admitted["spec"] == build_pod(volumes=volumes[1:])["spec"]
    assert log == {AGENT: ["the block device /disk"]}


def build_volume(key, path):
    return {"kind": "PersistentVolume", "metadata": {"name": "data"}, "spec": {key: {"path": path}}}


@pytest.mark.parametrize(("key", "path"), [("local", "/dev/disk/by-id/x"), ("hostPath", "/etc")])
def test_persistent_volume_on_a_device_or_system_folder_is_moved(admit, key, path):
    admitted, log = admit(build_volume(key, path))
    assert admitted["spec"] == {
        "hostPath": {"path": "/var/clusterspec-volumes/data", "type": "DirectoryOrCreate"}
    }
    assert log == {"PersistentVolume data": [f"the path {path}"]}


def test_persistent_volume_in_an_ordinary_folder_is_unchanged(admit):
    assert admit(build_volume("local", "/mnt/data")) == (build_volume("local", "/mnt/data"), {})


@pytest.mark.parametrize(
    ("policy", "item", "is_exempt"),
    [
        (Policy(accepted=[AGENT]), build_pod(PRIVILEGED), True),
        (Policy(accepted=["DaemonSet other/agent", "DaemonSet ops/*"]), build_pod(PRIVILEGED), False),
        (Policy(accepted=["PersistentVolume data"]), build_volume("local", "/dev/x"), True),
        (Policy(built_in={AGENT: ["app:1"]}), build_pod(PRIVILEGED), True),
        (Policy(built_in={AGENT: ["kube-proxy:1"]}), build_pod(PRIVILEGED), False),
    ],
)
def test_only_accepted_names_and_unchanged_built_in_workloads_are_exempt(
    admit, tmp_path, policy, item, is_exempt
):
    policy.save(tmp_path)
    assert (admit(item) == (item, {})) is is_exempt


def test_mirror_pod_of_a_kubelet_is_unchanged(admit):
    pod = build_pod(hostNetwork=True)
    assert admit(pod, userInfo={"username": "system:node:a"}) == (pod, {})


def test_update_restricts_only_a_pod_that_was_restricted_and_keeps_its_containers(admit, tmp_path):
    pod = build_pod(PRIVILEGED)
    created, _ = admit(pod)
    Policy(replaced={AGENT: ["app"]}).save(tmp_path)
    assert admit(pod, operation="UPDATE", oldObject=pod)[0] == pod
    assert admit(pod, operation="UPDATE", oldObject=created)[0] == created
    assert admit(pod, operation="UPDATE", oldObject=pod, subResource="ephemeralcontainers")[0] == created


@pytest.mark.parametrize("fields", [{"dryRun": True}, {"namespace": "local-path-storage"}])
def test_dry_run_and_kinds_helper_pod_are_restricted_but_not_reported(admit, fields):
    admitted, log = admit(build_pod(PRIVILEGED), **fields)
    assert (admission.is_restricted(admitted), log) == (True, {})


def test_access_that_a_later_webhook_adds_is_denied(tmp_path):
    assert admission.review(build_request(build_pod(PRIVILEGED)), tmp_path, may_change=False) == {
        "uid": "1",
        "allowed": False,
        "status": {
            "message": f'{AGENT} may not have access to this machine; add "{AGENT}" to throwaway.host_access'
        },
    }


@pytest.mark.parametrize(
    ("key", "own_policy", "pod_policy", "args"),
    [
        ("containers", {}, "Always", []),
        ("containers", {}, "Never", ["-V"]),
        ("initContainers", {}, "Always", ["-V"]),
        ("initContainers", {"restartPolicy": "Always"}, "Never", []),
    ],
)
def test_placeholder_of_a_server_sleeps_and_that_of_a_task_exits(
    admit, tmp_path, key, own_policy, pod_policy, args
):
    Policy(replaced={AGENT: ["failing"]}, pause_image="pause:1").save(tmp_path)
    kept = {"name": "failing", "ports": [{"containerPort": 80}], "resources": {"limits": {}}, **own_policy}
    pod = build_pod(restartPolicy=pod_policy)
    pod["spec"].setdefault(key, []).append({**kept, "command": ["x"], "readinessProbe": {}, **PRIVILEGED})
    spec = admit(pod)[0]["spec"]
    assert spec["containers"][0] == {"name": "app", "image": "app:1"}
    assert spec[key][-1] == kept | {
        "image": "pause:1",
        "imagePullPolicy": "IfNotPresent",
        "securityContext": {"runAsUser": 65535},
        "args": args,
    }


def test_workload_that_no_longer_needs_access_gets_no_placeholder(admit, tmp_path):
    Policy(replaced={AGENT: ["app"]}).save(tmp_path)
    assert admit(build_pod()) == (build_pod(), {})


@pytest.mark.parametrize(
    ("owner", "metadata", "name"),
    [
        (("ReplicaSet", "wiki-5d8f"), {"labels": {"pod-template-hash": "5d8f"}}, "Deployment ops/wiki"),
        (("ReplicaSet", "wiki"), {}, "ReplicaSet ops/wiki"),
        (("Job", "prune-29381760"), {}, "CronJob ops/prune"),
        (("Job", "migrate-2"), {"labels": {"pod-template-hash": "2"}}, "Job ops/migrate-2"),
        (("Cluster", "db-29381760"), {}, "Cluster ops/db-29381760"),
        (None, {"ownerReferences": [{"kind": "Secret", "name": "a"}]}, "Pod ops/pod"),
        (None, {"generateName": "debug-"}, "Pod ops/debug-*"),
        (None, {"name": "init-pvc-0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f"}, "Pod ops/init-pvc-*"),
    ],
)
def test_workload_has_the_same_name_in_every_run(owner, metadata, name):
    pod = build_pod(owner=owner)
    pod["metadata"] |= {"namespace": "ops", **metadata}
    assert admission.name_workload(pod) == name
