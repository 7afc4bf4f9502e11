"""`clusterspec rebuild --plan`: an everyday plan may not replace or delete a machine, a disk or a key."""

import json
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.provisioning.rebuild import everyday, valuables

RECORDED = Path(__file__).parents[1] / "unit/provisioning/destroy_plan.json"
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
def test_verdicts(judged, content, options, status):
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
def test_what_a_type_is(what, kinds):
    assert {kind: valuables.what(kind, {}) for kind in kinds.split()} == dict.fromkeys(kinds.split(), what)


def test_the_attributes_tell_what_a_name_does_not():
    assert valuables.what("acme_box", {"cores": 2, "memory": 2048}) == "machine"
    assert valuables.what("acme_launch_template", {"cores": 2, "memory": 2048}) == ""


def test_the_inventory_names_machines_of_any_type_in_a_real_plan():
    recorded = everyday.load(RECORDED)
    assert {loss.what for loss in everyday.judge(recorded).losses} == {""}
    losses = everyday.judge(recorded, ["*.volumes"], ["terraform_data.machine[*]"]).losses
    assert {loss.what for loss in losses} == {"", "machine", "protected resource"}
