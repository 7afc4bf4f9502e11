"""Classifies Terraform resources of any provider as machines, disks, databases or keys.

Types are named PROVIDER_QUALIFIERS_NOUN, so the last word decides: `hcloud_server` is a machine, but
`hcloud_server_network` is not. If the name is inconclusive, the attributes decide.
"""

import re
from collections.abc import Mapping

MACHINE, DISK, DATABASE, KEY = "machine", "disk", "database", "key"

_CATEGORY_BY_LAST_WORD = {
    noun: category
    for category, nouns in {
        MACHINE: "baremetal cluster device droplet guest instance instances lxc machine metal node nodepool "
        "qemu server vapp vm vps",
        DISK: "bucket dataset disk filesystem pvc storage volume zvol",
        DATABASE: "database db",
        KEY: "key keypair keyring password secrets",
    }.items()
    for noun in nouns.split()
}
_CATEGORY_BY_SUFFIX = {
    ending: category
    for category, endings in {
        MACHINE: "autoscaling_group environment_container instance_group instance_pool libvirt_domain node_group "
        "node_pool scale_set server_install_task server_reinstall_task",
        DISK: "file_system storage_account storage_box volume_claim",
        DATABASE: "dynamodb_table",
        KEY: "age_secret_key key_ring key_vault random_bytes vault_mount",
        # These can be recreated from the configuration without loss: public keys, records and installation media.
        "": "cloudinit_disk cloud_init_disk deploy_key gpg_key pre_auth_key public_key ssh_key tailnet_key "
        "dns_server tailscale_device_key consul_node netbox_device netbox_virtual_machine",
    }.items()
    for ending in endings.split()
}
"""Multi-word suffixes, which take precedence over the last word."""
_VERSION_SUFFIX = re.compile(r"(?:_v?\d+|_beta\d*)+$|(?<=_vm)\d+$")
_CPU_ATTRIBUTES = frozenset({"cores", "cpu", "cpus", "num_cpus", "vcpu", "vcpus"})
_MEMORY_ATTRIBUTES = frozenset({"memory", "memory_mb", "memory_size", "ram"})
_MACHINE_TYPES = frozenset({"flavor_name", "machine_type", "server_type", "vm_size"})
_DISK_SIZES = frozenset({"disk_size_gb", "size_gb", "size_in_gb", "size_in_gbs"})
_KEY_MATERIAL = frozenset({"machine_secrets", "private_key", "private_key_openssh", "secret_key"})
_CONFIGURATION_TYPE = re.compile(
    r"(?:template|config|configuration|cert|certificate|request|kubeconfig|apply|secret)$"
)
"""Types that describe a machine, or use a key, without being one."""


def classify_resource(resource_type: str, attributes: Mapping[str, object]) -> str:
    """Return MACHINE, DISK, DATABASE or KEY; "" for anything else."""
    name = without_version(resource_type)
    for ending, category in _CATEGORY_BY_SUFFIX.items():
        if f"_{name}".endswith(f"_{ending}"):
            return category
    *qualifiers, noun = name.split("_")
    if category := _CATEGORY_BY_LAST_WORD.get(noun):
        is_database = category == MACHINE and not {"database", "db", "rds", "sql"}.isdisjoint(qualifiers)
        return DATABASE if is_database else category
    if _CONFIGURATION_TYPE.search(name):
        return ""
    return _classify_by_attributes({key for key in attributes if attributes[key]})


def without_version(resource_type: str) -> str:
    """Return a type without an ending such as `_v2`."""
    return _VERSION_SUFFIX.sub("", resource_type)


def is_replaceable(name: str) -> bool:
    """Whether a type's name suggests a valuable resource although it can be recreated without loss."""
    return any(
        f"_{name}".endswith(f"_{ending}") for ending, category in _CATEGORY_BY_SUFFIX.items() if not category
    )


def _classify_by_attributes(names: set[str]) -> str:
    if names & _MACHINE_TYPES or (names & _CPU_ATTRIBUTES and names & _MEMORY_ATTRIBUTES):
        return MACHINE
    if names & _DISK_SIZES:
        return DISK
    return KEY if names & _KEY_MATERIAL else ""
