"""`clusterspec rebuild --plan`: an everyday plan may not replace or delete a machine, a disk or a key."""

import json
from pathlib import Path

import pytest

from clusterspec.bootstrap.rebuild import everyday, valuables
from clusterspec.cli import main

RECORDED = Path(__file__).parents[1] / "unit/bootstrap/rebuild/destroy_plan.json"
SECRET = "hunter2-4711"
REPLACE = ["delete", "create"]


def plan(kind="hcloud_server", actions=REPLACE, before=None, after=None, **more):
    change = {
        "actions": actions,
        "before": before or {"id": SECRET, "user_data": SECRET},
        "after": after or {"user_data": SECRET},
        "replace_paths": [["user_data"], ["labels", SECRET]],
    }
    resource = {"address": f'{kind}.a["cp"]', "mode": "managed", "type": kind, "change": change}
    return {
        "format_version": "1.2",
        "variables": {"a": {"value": SECRET}},
        "resource_changes": [resource],
        **more,
    }


@pytest.fixture
def judged(tmp_path, capfd):
    def run(content, *options):
        file = tmp_path / "plan.json"
        file.write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
        statuses = {main(["rebuild", f"--plan={file}", *options, *output]) for output in ((), ("-o", "json"))}
        printed = "".join(capfd.readouterr())
        assert SECRET not in printed
        (status,) = statuses
        return status, printed

    return run


def test_a_replaced_machine_is_red_with_the_attributes_that_force_it(judged):
    status, printed = judged(plan())
    assert status == 1
    assert (
        'the machine hcloud_server.a["cp"] is replaced: labels, user_data cannot be changed in place'
        in printed
    )


@pytest.mark.parametrize(
    ("content", "options", "status"),
    [
        (plan(actions=["create", "delete"]), (), 1),
        (plan(actions=["delete"], complete=False), (), 1),
        (plan(actions=["update"], before={"disk": [{}, {}]}, after={"disk": [{}]}), (), 1),
        (json.dumps(plan()).encode("utf-16"), (), 1),
        (plan(actions=["update"], complete=False), (), 0),
        (plan(actions=["forget"]), (), 0),
        (plan("cloudflare_record"), (), 0),
        (plan(), ("--allow=hcloud_server.*",), 0),
        ({"format_version": "1.2", "planned_values": {}}, (), 0),
        (plan(actions=["update"], errored=True), (), 2),
        (plan(actions=["recycle"]), (), 2),
        (plan(resource_changes=[SECRET]), (), 2),
        ({"format_version": "1.0", "values": {"password": SECRET}}, (), 4),
        (b"PK\x03\x04" + SECRET.encode(), (), 4),
        (f'{{"a": {SECRET}'.encode(), (), 4),
        (plan(), ("--resume",), 4),
    ],
)
def test_exit_status_depends_on_the_planned_actions_and_options(judged, content, options, status):
    assert judged(content, *options)[0] == status


@pytest.mark.parametrize(
    ("what", "kinds"),
    {
        "machine": "aws_instance proxmox_virtual_environment_vm proxmox_vm_qemu libvirt_domain ovh_dedicated_server "
        "openstack_compute_instance_v2 azurerm_linux_virtual_machine digitalocean_droplet aws_eks_node_group",
        "disk": "hcloud_volume aws_ebs_volume google_compute_disk aws_s3_bucket kubernetes_persistent_volume_claim_v1",
        "database": "aws_db_instance postgresql_database",
        "key": "tls_private_key talos_machine_secrets aws_kms_key random_password",
        "": "hcloud_server_network hcloud_volume_attachment aws_iam_instance_profile hcloud_ssh_key local_file "
        "talos_machine_configuration_apply libvirt_cloudinit_disk aws_s3_bucket_policy digitalocean_domain",
    }.items(),
)
def test_resource_types_are_classified_by_name(what, kinds):
    assert {kind: valuables.classify_resource(kind, {}) for kind in kinds.split()} == dict.fromkeys(
        kinds.split(), what
    )


def test_an_unknown_resource_type_is_classified_by_its_attributes():
    assert valuables.classify_resource("acme_box", {"cores": 2, "memory": 2048}) == "machine"
    assert valuables.classify_resource("acme_launch_template", {"cores": 2, "memory": 2048}) == ""


def test_inventory_patterns_mark_resources_of_any_type_as_machines_or_protected():
    recorded = everyday.load(RECORDED)
    assert {loss.what for loss in everyday.evaluate_plan(recorded).losses} == {""}
    losses = everyday.evaluate_plan(recorded, ["*.volumes"], ["terraform_data.machine[*]"]).losses
    assert {loss.what for loss in losses} == {"", "machine", "protected resource"}


def nested(**slots):
    """The disks of Telmate's provider."""
    return {"disks": [{"ide": [], "scsi": [slots]}]}


def slot(size="32G"):
    return [{"disk": [{"size": size, "storage": SECRET}], "cdrom": [], "ignore": False}]


def disks(*interfaces):
    """Those of bpg's provider."""
    return {"disk": [{"interface": interface, "size": 8} for interface in interfaces]}


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [
        (nested(scsi0=slot(), scsi1=slot("2T")), nested(scsi0=slot(), scsi1=[]), 1),
        (nested(scsi0=slot(), scsi1=[]), nested(scsi0=[], scsi1=slot()), 1),
        (nested(scsi0=slot("2T")), nested(scsi0=slot("900G")), 1),
        (nested(scsi0=slot()), {"disks": []}, 1),
        (nested(scsi0=slot("900G"), scsi1=[]), nested(scsi0=slot("2T"), scsi1=slot()), 0),
        (nested(scsi0=[{"disk": [], "cdrom": [{"iso": SECRET}]}]), nested(scsi0=[]), 0),
        (nested(scsi0=slot()), nested(scsi0=[{"disk": [], "ignore": True}]), 0),
        (disks("scsi0", "scsi1"), disks("scsi0", "scsi2"), 1),
        (disks("scsi0", "scsi1"), disks("scsi1", "scsi0"), 0),
        ({"disk": [{"slot": "ide2", "type": "cdrom"}]}, {"disk": []}, 0),
        ({"devices": {"disks": [{}, {}]}}, {"devices": {"disks": [{}]}}, 1),
        ({"scaling_config": [{"desired_size": 3}]}, {"scaling_config": [{"desired_size": 2}]}, 1),
        ({"image_id": "a"}, {"image_id": SECRET}, 2),
    ],
)
def test_an_update_that_removes_or_shrinks_a_disk_is_red(judged, before, after, status):
    assert judged(plan("proxmox_vm_qemu", ["update"], before, after))[0] == status


@pytest.mark.parametrize(
    ("kind", "before", "status"),
    [
        ("talos_machine_configuration_apply", {"on_destroy": {"reset": True}}, 1),
        ("talos_machine_configuration_apply", {"on_destroy": {"reset": False, "reboot": True}}, 0),
        ("kubernetes_namespace_v1", {"metadata": [{"name": SECRET}]}, 1),
        ("kubernetes_manifest", {"manifest": {"kind": "PersistentVolumeClaim"}}, 1),
        ("kubernetes_manifest", {"manifest": {"kind": "ConfigMap"}}, 0),
        ("kubernetes_manifest", {"manifest": {"kind": SECRET}}, 2),
        ("kubectl_manifest", {"kind": "Namespace"}, 1),
        ("kubectl_manifest", {"kind": "Namespace", "apply_only": True}, 0),
        ("kubectl_manifest", {"kind": "Cluster", "api_version": "postgresql.cnpg.io/v1"}, 1),
        ("kubernetes_persistent_volume_v1", {"spec": [{"persistent_volume_reclaim_policy": "Retain"}]}, 0),
        ("kubernetes_persistent_volume_v1", {"spec": [{"persistent_volume_reclaim_policy": "Delete"}]}, 1),
        (
            "kubernetes_stateful_set_v1",
            {"spec": [{"persistent_volume_claim_retention_policy": [{"when_deleted": "Delete"}]}]},
            1,
        ),
        ("kubernetes_stateful_set_v1", {"spec": [{"replicas": "1"}]}, 0),
        ("helm_release", {"name": SECRET}, 2),
        ("acme_policy", {"purge_on_destroy": True}, 2),
    ],
)
def test_a_deletion_is_red_only_if_its_attributes_make_it_destructive(judged, kind, before, status):
    assert judged(plan(kind, ["delete"], before))[0] == status


def test_an_unknown_resource_type_is_not_checked_until_it_is_allowed(judged):
    status, printed = judged(plan("github_repository"))
    assert status == 2
    assert 'not checked: github_repository.a["cp"] is replaced' in printed
    assert judged(plan("github_repository"), "--allow=github_repository.*")[0] == 0


def test_a_plan_with_a_provisioner_is_unknown(judged):
    resources = [{"address": "terraform_data.a", "provisioners": [{"type": "local-exec"}]}]
    assert judged(plan("terraform_data"))[0] == 0
    assert judged(plan("terraform_data", configuration={"root_module": {"resources": resources}}))[0] == 2


@pytest.mark.parametrize(("version", "status"), [("v1", 0), ("secretsmanager.aws.upbound.io/v1beta1", 2)])
def test_deleting_a_custom_kind_named_like_a_core_kind_is_unknown(judged, version, status):
    before = {"manifest": {"apiVersion": version, "kind": "Secret"}}
    assert judged(plan("kubernetes_manifest", ["delete"], before))[0] == status


@pytest.mark.parametrize(
    ("replicas", "policy", "status"), [(1, "Delete", 1), (1, "Retain", 0), (10, "Delete", 0)]
)
def test_scaling_down_a_stateful_set_is_red_if_it_deletes_pvcs(judged, replicas, policy, status):
    def typed(count):
        return {
            "spec": [
                {
                    "replicas": str(count),
                    "persistent_volume_claim_retention_policy": [{"when_scaled": policy}],
                }
            ]
        }

    def manifest(count):
        return {
            "manifest": {
                "spec": {"replicas": count, "persistentVolumeClaimRetentionPolicy": {"whenScaled": policy}}
            }
        }

    for kind, form in (("kubernetes_stateful_set_v1", typed), ("kubernetes_manifest", manifest)):
        assert judged(plan(kind, ["update"], form(3), form(replicas)))[0] == status
