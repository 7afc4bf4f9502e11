"""The example's `[rebuild]`, and a draft, against the addresses of the owner's layer 01."""

import re
import tomllib

from clusterspec.bootstrap.rebuild import draft
from clusterspec.bootstrap.rebuild.gate import matches_any_glob
from tests.architecture.code import ROOT

NODES = {"controlplane0": 1500, "controlplane1": 1501, "controlplane2": 1502}
NODES |= {"worker0": 2000, "worker1": 2001, "worker2": 2002}
VM = "proxmox_virtual_environment_vm"
CHANGING = ("talos_machine_configuration_apply.apply", "terraform_data.node_registration")
OF_A_NODE = (
    *CHANGING,
    f"{VM}.vm",
    "proxmox_virtual_environment_download_file.disk_image",
    "talos_image_factory_schematic.schematic",
    "terraform_data.restart_reminder",
)
COMMIT, CLEAN_UP = (
    "module.infrastructure.null_resource.commit_sealed_secrets",
    "null_resource.cleanup_proxmox_volumes",
)


def of_nodes(*resources):
    return [f'module.infrastructure.module.nodes["{node}"].{each}' for node in NODES for each in resources]


ADDRESSES = [
    *of_nodes(*OF_A_NODE),
    *(f"module.infrastructure.talos_{each}.talos" for each in ("machine_secrets", "machine_bootstrap")),
    "module.infrastructure.talos_cluster_kubeconfig.talos",
    "module.infrastructure.null_resource.wait_for_sealed_secrets",
    COMMIT,
    CLEAN_UP,
    'module.pve_auth.null_resource.cleanup_proxmox_tokens["terraform"]',
    *("local_file.kubeconfig", "local_file.talosconfig", "helm_release.cilium_bootstrap"),
    *("null_resource.add_cilium_repo", "null_resource.wait_for_k8s_api"),
    *("kubernetes_secret.sealed_secrets_key", "random_string.key_suffix"),
]


def example():
    """Its section, which is commented out."""
    text = (ROOT / "inventories/example-live.toml").read_text()
    section = text[text.index("# [rebuild]\n") : text.index("# [rebuild.residue]")]
    return tomllib.loads("\n".join(re.findall(r"(?m)^# (\[.*|\w+ = .*)$", section)))["rebuild"]


def test_example_layer_patterns_match_the_resource_addresses():
    rebuild = example()
    layer, machines = rebuild["layers"][1], rebuild["machines"]
    assert [each for each in ADDRESSES if not matches_any_glob(each, layer["deletes"])] == []
    assert [each for each in ADDRESSES if matches_any_glob(each, rebuild["protected"])] == []
    assert layer["most"] == len(ADDRESSES)
    assert {each for each in ADDRESSES if matches_any_glob(each, layer["volatile"])} == {
        *of_nodes(*CHANGING),
        COMMIT,
    }
    assert not matches_any_glob(CLEAN_UP, layer.get("forgets", []))
    assert [each for each in ADDRESSES if matches_any_glob(each, [machines["resources"]])] == of_nodes(
        f"{VM}.vm"
    )
    assert machines["ids"] == [str(each) for each in NODES.values()]


def test_a_draft_has_one_pattern_for_all_nodes_and_finds_the_machines():
    globs = draft.addresses_to_globs(ADDRESSES)
    assert len(globs) == len(ADDRESSES) - (len(NODES) - 1) * len(OF_A_NODE)
    assert all(matches_any_glob(each, globs) for each in ADDRESSES)
    deleted = [{"type": VM, "change": {"before": {"vm_id": number}}} for number in NODES.values()]
    found = tomllib.loads("\n".join(draft.draft_machines_section(deleted)))["rebuild"]["machines"]
    assert (found["attribute"], found["ids"]) == ("vm_id", example()["machines"]["ids"])
    assert [each for each in ADDRESSES if matches_any_glob(each, [found["resources"]])] == of_nodes(
        f"{VM}.vm"
    )
