"""The layout of each collector, after its source. Each has one crash, whose cause is only in its log."""

import gzip
import json

import pytest

from clusterspec.check import health
from clusterspec.check.health.snapshots import archives
from clusterspec.check.health.snapshots.omissions import Omitted
from clusterspec.cli import main
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago
from tests.unit.check.health.recordings import (
    CAUSE,
    CRASH,
    as_json,
    as_yaml,
    bare,
    cluster,
    colour,
    dumped,
    left_out,
    listed,
    loaded,
    of_kind,
    stored,
    tarred,
    typed,
    zipped,
)

KINDS = {"Pod": "pods", "Deployment": "deployments", "Service": "services", "ConfigMap": "configmaps"}
MANIFESTS = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: app}]}}
---
apiVersion: v1
kind: Service
metadata: {name: network, namespace: shop}
spec: {selector: {app: network}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: network, namespace: shop, creationTimestamp: null}
spec: {selector: {matchLabels: {app: network}}}
status: {desiredNumberScheduled: 0, numberReady: 0}
"""


def sosreport(items):
    """sos/report/plugins/kubernetes.py: a file is named after its command."""
    folder = "sosreport-nuc/sos_commands/kubernetes/cluster-info"
    files = {
        f"{folder}/shop/kubectl_get_-o_json_--namespace_shop_{plural}": as_json(listed(of_kind(items, kind)))
        for kind, plural in {**KINDS, "Secret": "secrets"}.items()
    }
    files |= {
        f"{folder}/kubectl_get_-o_json_nodes": as_json(listed(of_kind(items, "Node"))),
        f"{folder}/shop/podlogs/web-0/kubectl_--namespace_shop_logs_web-0_-c_app": CRASH,
        f"{folder}/shop/pods/kubectl_--namespace_shop_describe_pods_web-0": "Name:         web-0\n",
        "sosreport-nuc/var/log/syslog.2.gz": gzip.compress(b"an old line\n"),
    }
    return tarred(files, "xz"), {Omitted.NO_OBJECTS: 1, Omitted.STRAY_LOG: 1}


def sos_collect(items):
    """sos/collector: the report of each node is an archive in the archive."""
    report, omitted = sosreport(items)
    return tarred({"sos-collector/sosreport-nuc.tar.xz": report}, "xz"), omitted


def must_gather(items):
    """oc, pkg/cli/admin/inspect: a pod is in the list of its namespace, and again beside its logs."""
    folder, logs = "must-gather/image/namespaces/shop", "pods/web-0/app/app/logs"
    audit = json.dumps({"kind": "Event", "apiVersion": "audit.k8s.io/v1"}, separators=(",", ":"))
    files = {
        f"{folder}/core/{plural}.yaml": "---\n"
        + as_yaml({**listed(of_kind(items, kind)), "kind": f"{kind}List"})
        for kind, plural in KINDS.items()
    }
    files |= {
        "must-gather/image/cluster-scoped-resources/core/nodes/nuc.yaml": as_yaml(of_kind(items, "Node")[0]),
        "must-gather/image/audit_logs/kube-apiserver/nuc-audit.log.gz": gzip.compress(audit.encode()),
        f"{folder}/pods/web-0/web-0.yaml": as_yaml(of_kind(items, "Pod")[1]),
        f"{folder}/{logs}/current.log": "",
        f"{folder}/{logs}/previous.log": "".join(f"{ago(20)} {line}\n" for line in CRASH.splitlines()),
        f"{folder}/{logs}/previous.insecure.log": "",
        f"{folder}/{logs}/rotated/0.log.20300101-000000.gz": gzip.compress(b"FATAL: long ago\n"),
    }
    return tarred(files), {Omitted.STRAY_LOG: 2}


def insights(items):
    """insights-operator, docs/gathered-data.md: single objects without their kind, and only some pods."""
    node, pod = bare(of_kind(items, "Node")[0]), bare(of_kind(items, "Pod")[1])
    files = {
        "config/node/nuc.json": json.dumps(node),
        "config/pod/shop/web-0.json": json.dumps(pod),
        "config/pod/shop/logs/web-0/app_previous.log": CRASH,
        "config/pod/shop/logs/web-0/errors.log": "ERROR only the lines that match\n",
        "config/ingress.json": json.dumps({"metadata": {"name": "cluster", "uid": "1"}, "spec": {}}),
        "config/id": "1",
    }
    return tarred(files), {Omitted.WITHOUT_KIND: 1, Omitted.STRAY_LOG: 1, Omitted.NO_OBJECTS: 1}


def sysdump(items):
    """cilium-cli, sysdump/constants.go: typed lists, and of other kinds only Cilium's own objects."""
    time = "20300101-120000"
    files = {
        f"k8s-nodes-{time}.yaml": as_yaml(typed(items, "Node")),
        f"k8s-pods-{time}.yaml": as_yaml(typed(items, "Pod")),
        f"k8s-services-{time}.yaml": as_yaml(typed(items, "Service")),
        f"cilium-configmap-{time}.yaml": as_yaml(of_kind(items, "ConfigMap")[1]),
        f"cilium-operator-deployment-{time}.yaml": as_yaml(of_kind(items, "Deployment")[1]),
        f"logs-web-0-app-{time}-prev.log": CRASH,
        f"gops-web-0-app-{time}-stack.txt": "goroutine 1\n" * 99,
        f"cilium-bugtool-web-0-{time}.tar.gz": tarred({"cmd/uptime.md": "1 day\n"}),
    }
    return zipped({f"cilium-sysdump-{time}/{name}": text for name, text in files.items()}), {
        Omitted.NO_OBJECTS: 2
    }


def sonobuoy(items):
    """sonobuoy, pkg/discovery/query.go."""
    files = {
        f"resources/ns/shop/core_v1_{plural}.json": json.dumps(listed(of_kind(items, kind)))
        for kind, plural in KINDS.items()
    }
    files |= {
        "resources/cluster/core_v1_nodes.json": json.dumps(listed(of_kind(items, "Node"))),
        "podlogs/shop/web-0/logs/app.txt": CRASH,
        "serverversion.json": '{"major":"1"}',
    }
    return tarred(files), {Omitted.NO_OBJECTS: 1}


def early_sonobuoy(items):
    """Its pkg/client/results/testdata: arrays of objects without their kind."""
    files = {
        f"./resources/ns/shop/{kind}s.json": json.dumps([*map(bare, of_kind(items, kind))]) for kind in KINDS
    }
    return tarred(files | {"./podlogs/shop/web-0/logs/app.txt": CRASH}), {}


def microk8s(items):
    """microk8s, scripts/inspect.sh: a dump without an ending, beside the manifests of its network."""
    lists = (
        typed(items, "Node"),
        typed(items, "Service"),
        typed(items, "Deployment", "apps/v1"),
        typed(items, "Pod"),
    )
    files = {
        "inspection-report/args/cni-network/cni.yaml": MANIFESTS,
        "inspection-report/args/traefik/template.yaml": "apiVersion: v1\nport: {{ .Port }}: [\n",
        "inspection-report/k8s/cluster-info-dump": "".join(map(as_json, lists)) + dumped(CRASH),
        "inspection-report/k8s/get-all": "NAMESPACE   NAME\nshop   pod/web-0\n",
        "inspection-report/snap.microk8s.daemon-kubelite/journal.log": "started\n",
    }
    return tarred(files), {
        Omitted.MANIFEST: 3,
        Omitted.STRAY_LOG: 1,
        Omitted.DAMAGED: 1,
        Omitted.NO_OBJECTS: 1,
    }


def harvester(items):
    """support-bundle-kit, pkg/manager: the run before is CONTAINER.log.1, and each node has a zip."""
    files = {
        f"bundle/yamls/namespaced/shop/v1/{plural}.yaml": as_yaml(listed(of_kind(items, kind)))
        for kind, plural in KINDS.items()
    }
    files |= {
        "bundle/logs/shop/web-0/app.log.1": CRASH,
        "bundle/nodes/nuc.zip": zipped({"nuc/uptime": "1\n"}),
    }
    return zipped(files), {Omitted.NO_OBJECTS: 1}


def logs_of_a_node(items):
    """The kubelet's own files, as `kind export logs` and sosreport copy them."""
    log = f"{ago(21)} stdout F starting\n{ago(20)} stderr P {CAUSE[:9]}\n{ago(20)} stderr F {CAUSE[9:]}\n"
    folder = f"var/log/pods/shop_web-0_{of_kind(items, 'Pod')[1]['metadata']['uid']}/app"
    files = {"objects.gz": gzip.compress(as_yaml(listed(items)).encode()), f"{folder}/5.log": log}
    return files | {f"{folder}/1.log": "FATAL: long ago\n"}, {Omitted.STRAY_LOG: 1}


@pytest.mark.parametrize(
    "collector",
    [
        sosreport,
        sos_collect,
        must_gather,
        insights,
        sysdump,
        sonobuoy,
        early_sonobuoy,
        microk8s,
        harvester,
        logs_of_a_node,
    ],
)
def test_each_collector_layout_yields_only_the_crash_and_counts_skipped_files(tmp_path, collector):
    content, omitted = collector(cluster())
    snapshot = loaded(tmp_path, content)
    (found,) = [cause.finding for cause in health.find_root_causes(snapshot)]
    assert (found.reason, found.message.rpartition("): ")[2]) == ("CrashLoopBackOff", CAUSE)
    assert left_out(snapshot) == {reason.value: count for reason, count in omitted.items()}
    assert not snapshot.incomplete


def test_skipped_content_is_saved_and_printed(tmp_path, capsys):
    snapshot = loaded(tmp_path, microk8s(cluster(READY))[0])
    health.save(snapshot, tmp_path / "saved")
    assert main(["check", "-v", f"--snapshot={tmp_path}/saved"]) == 0
    said = " ".join(capsys.readouterr().out.split())
    assert "not checked: 3 manifests: no uid" in said
    assert "1 file: no Kubernetes object, and no log of a container (inspection-report/k8s/get-all)" in said


def test_an_empty_list_proves_that_an_object_is_missing_only_in_its_namespace(tmp_path):
    items = [item for item in cluster(READY) if item["kind"] != "ConfigMap"]
    snapshot = loaded(tmp_path, sosreport(items)[0])
    assert snapshot.lacks(health.Ref("ConfigMap", "shop", "web"))
    assert not snapshot.knows("ConfigMap", "blog")


def test_manifests_are_refused_even_if_a_crd_has_an_empty_status(tmp_path):
    definition = (
        "---\nkind: CustomResourceDefinition\nmetadata: {name: a}\nstatus: {acceptedNames: {kind: ''}}\n"
    )
    with pytest.raises(health.Unreadable, match="manifests, not the state of a cluster"):
        loaded(tmp_path, {"cni.yaml": MANIFESTS + definition})


def test_objects_without_a_uid_are_read_if_no_object_in_the_file_has_one(tmp_path):
    site = Site("shop")
    site.web(READY)
    snapshot = loaded(tmp_path, json.dumps(site.items))
    assert (len(snapshot.objects), snapshot.left_out) == (len(site.items), ())


def test_objects_printed_in_a_container_log_are_ignored(tmp_path):
    items, other = cluster(READY), Site("blog")
    other.workload("broken", replicas=3)
    files = {
        "all.json": as_json(listed(items)),
        "logs/shop/web-0/app.log": as_json(listed(stored(other)))[:-9],
    }
    assert colour(loaded(tmp_path, files)) == "green"


def test_the_higher_resource_version_of_a_duplicate_object_is_used(tmp_path):
    later = cluster(READY)
    for item in later:
        item["metadata"]["resourceVersion"] = "10"
    assert colour(loaded(tmp_path, {"a": as_json(listed(later)), "b": as_json(listed(cluster()))})) == "green"


def test_concatenated_yaml_objects_are_all_read(tmp_path):
    items = cluster()
    assert len(loaded(tmp_path, "".join(map(as_yaml, items))).objects) == len(items)


@pytest.mark.parametrize(("version", "meant"), [("null", ""), ("", "null")])
def test_null_strings_are_read_as_empty_only_if_the_collector_wrote_them(tmp_path, version, meant):
    (item,) = of_kind(cluster(), "Node")
    item["metadata"]["labels"] = {"role": "null"}
    snapshot = loaded(tmp_path, as_yaml({**listed([item]), "metadata": {"resourceVersion": version}}))
    assert snapshot.get(health.Ref("Node", "", "nuc"))["metadata"]["labels"] == {"role": meant}


def test_an_unset_harvester_backup_target_is_not_reported(tmp_path):
    reason = {"type": "Unavailable", "status": "True", "reason": "Unavailable", "message": "no URL is set"}
    target = {
        "apiVersion": "longhorn.io/v1beta2",
        "kind": "BackupTarget",
        "metadata": {"name": "default", "namespace": "longhorn-system", "creationTimestamp": ago(9000)},
        "spec": {"backupTargetURL": "null", "credentialSecret": "null"},
        "status": {"available": False, "conditions": [{**reason, "lastTransitionTime": ago(9000)}]},
    }
    name = "yamls/namespaced/longhorn-system/longhorn.io/v1beta2/backuptargets.yaml"
    snapshot = loaded(tmp_path, {name: as_yaml(listed([target])), "all": as_yaml(listed(cluster(READY)))})
    assert health.list_confirmed_findings(snapshot) == ()


def test_unrelated_files_do_not_count_against_the_size_limit(tmp_path):
    objects = as_json(listed(cluster()))
    (tmp_path / "all").write_bytes(tarred({"journal": "a line\n" * 9000, "objects": objects}))
    files = archives.unpack(tmp_path / "all", len(objects))
    assert [(part.noun, part.why) for part in files.omissions.left_out] == [Omitted.BEYOND_LIMIT.value]
    with pytest.raises(health.Unreadable, match="it is larger than"):
        archives.unpack(tmp_path / "all", len(objects) - 1)


@pytest.mark.parametrize("pack", [bytes, gzip.compress])
def test_only_the_end_of_a_long_log_is_kept(tmp_path, pack):
    (tmp_path / "log").write_bytes(pack(b"an early line\n" * 400_000 + CRASH.encode()))
    (log,) = archives.unpack(tmp_path).texts.values()
    assert log.startswith(b"an early line\n")
    assert log.endswith(CRASH.encode())
    assert 1_900_000 < len(log) <= 2_000_000


def test_archive_nesting_depth_is_limited(tmp_path):
    nested = as_json(listed(cluster()))
    for _ in range(12):
        nested = zipped({"inner": nested})
    snapshot = loaded(tmp_path, {"all": as_json(listed(cluster(READY))), "nested": nested})
    assert "nested too deeply" in snapshot.incomplete


def test_a_symlink_out_of_the_bundle_is_not_followed(tmp_path):
    (tmp_path / "outside").write_text(as_json(listed(cluster())))
    (tmp_path / "recording").mkdir()
    (tmp_path / "recording/link").symlink_to(tmp_path / "outside")
    snapshot = loaded(tmp_path, {"all": as_json(listed(cluster(READY)))})
    assert (colour(snapshot), left_out(snapshot)) == ("green", {Omitted.UNOPENED.value: 1})
