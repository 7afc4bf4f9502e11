"""The resource types of the lab's Terraform provider, and how each is created, read and deleted.

Most resources are created by running a unit.
"""

import contextlib
import hashlib
import os
import shutil
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab import machine, network
from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_02_services import identity_provider, repository, vault_api


@dataclass(frozen=True, slots=True)
class ResourceType:
    """A Terraform resource type. Each function takes the lab and the resource's name.

    Attributes:
        unit: The bootstrap unit that creates all resources of this type. Its dependencies run first.
        read: Returns the resource's ID, which is never a secret, or "" if the resource does not exist. Raises an
            error if that cannot be determined.
        create: If set, creates a single resource instead of running the unit.
        whole_layer: Whether all other units of the layer run concurrently with the unit.

    """

    unit: str
    read: Callable[[Lab, str], str]
    delete: Callable[[Lab, str], object]
    create: Callable[[Lab, str], object] | None = None
    whole_layer: bool = False


def _fingerprint(file: Path) -> str:
    return f"sha256:{hashlib.sha256(file.read_bytes()).hexdigest()}" if file.exists() else ""


def _persistent_file_kind(unit: str, public: str, *private: str) -> ResourceType:
    """Return a resource type for key files that survive a rebuild.

    `public` and `private` are file name suffixes. The resource's ID is the fingerprint of the public file.
    """

    def files(lab: Lab, name: str) -> list[Path]:
        return [lab.persistent / f"{name}{suffix}" for suffix in (public, *private)]

    def read(lab: Lab, name: str) -> str:
        key_files = files(lab, name)
        return _fingerprint(key_files[0]) if all(file.exists() for file in key_files) else ""

    def delete(lab: Lab, name: str) -> None:
        for file in files(lab, name):
            file.unlink()

    return ResourceType(unit, read, delete)


def _read_network(lab: Lab, _name: str) -> str:
    """Return the existing namespaces of the network segments and of the hosts that run no processes."""
    parts = (*lab.topology.networks, *(host for host in lab.topology.hosts if host not in lab.machines))
    wanted = {network.netns_name(lab.name, member.name) for member in parts}
    return ",".join(sorted(wanted & set(network.list_netns(lab.name))))


def _delete_network(lab: Lab, name: str) -> None:
    for netns in _read_network(lab, name).split(","):
        network.remove(netns)


def _disk_path(lab: Lab, name: str) -> Path:
    # Look the name up in the topology, so that it cannot point to an arbitrary folder.
    return lab.root(lab.topology.host(name).name)


def _read_machine(lab: Lab, name: str) -> str:
    is_running = any(running_machine.host == name for running_machine in machine.list_running(lab.name))
    return network.netns_name(lab.name, name) if is_running else ""


def _delete_machine(lab: Lab, name: str) -> None:
    machine.power_off(lab.name, lab.topology.host(name))
    if not machine.list_running(lab.name):
        machine.remove_cgroups(lab.name)


def _read_cluster(lab: Lab, _name: str) -> str:
    """Return the fingerprint of the cluster CA. Read from disk, so that planning works while the API is down."""
    return _fingerprint(lab.pki / "shared/ca.crt") if lab.kubeconfig.exists() else ""


def _reset_cluster(lab: Lab, _name: str) -> None:
    """Boot every machine with an empty disk, as a reset of Talos does, and remove the cluster's files."""
    for host in lab.machines:
        machine.power_off(lab.name, host)
    for host in lab.machines:
        if lab.root(host.name).exists():
            shutil.rmtree(lab.root(host.name))
        lab.power_on(host)
    # Remove the CA and the kubeconfig last: while they exist, an interrupted deletion is retried.
    for path in sorted(lab.state.iterdir(), key=lambda entry: entry in {lab.pki, lab.kubeconfig}):
        if path.name != "hosts":
            (shutil.rmtree if path.is_dir() else os.unlink)(path)


def _delete_volume(lab: Lab, name: str) -> None:
    """Remove a machine's folder, and also the lab's folder if this was the last machine."""
    folder = _disk_path(lab, name).parent
    shutil.rmtree(folder)
    with contextlib.suppress(OSError):
        folder.parent.rmdir()
        lab.state.rmdir()


def _read_flux(lab: Lab, name: str) -> str:
    definition = (
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/kustomizations.kustomize.toolkit.fluxcd.io"
    )
    if lab.api().get("the definition of Kustomizations", definition, optional=True) is None:
        return ""
    path = f"/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/{name}/kustomizations/{name}"
    kustomization = lab.api().get(f"Kustomization {name}", path, optional=True)
    return str(get_mapping(kustomization or {}, "metadata").get("uid", ""))


def _uninstall_flux(lab: Lab, name: str) -> None:
    """Remove the controllers, their objects and the deploy key. As with `flux uninstall`, what they applied stays."""
    # Stop the controllers first, or they would prune everything that they applied.
    lab.kubectl("delete", "deployments", "--all", f"--namespace={name}", "--cascade=foreground")
    lab.kubectl("delete", "secret", name, f"--namespace={name}", "--ignore-not-found")
    crds = lab.kubectl("get", "customresourcedefinitions", "--output=name").stdout.split()
    kinds = [crd.partition("/")[2] for crd in crds if crd.endswith(".toolkit.fluxcd.io")]
    objects = lab.kubectl("get", ",".join(kinds), "--all-namespaces", "--output=json").stdout
    finalizer_patch = '--patch={"metadata":{"finalizers":null}}'
    lab.kubectl("patch", "--filename=-", "--type=merge", finalizer_patch, stdin=objects)
    lab.kubectl("delete", "customresourcedefinitions", *kinds)
    repository.commit_flux_removal(lab)


def _read_realm(lab: Lab, name: str) -> str:
    realm = identity_provider.connect_as_admin(lab).realm()
    return str(realm["id"]) if realm and realm["realm"] == name else ""


def _read_client(lab: Lab, name: str) -> str:
    keycloak = identity_provider.connect_as_admin(lab)
    client = keycloak.realm() and keycloak.client(name)
    return str(client["id"]) if client else ""


def _read_vault_auth(lab: Lab, name: str) -> str:
    return str(
        get_mapping(vault_api.connect_as_root(lab).get("sys/auth") or {}, "data", f"{name}/").get(
            "accessor", ""
        )
    )


RESOURCE_TYPES: Mapping[str, ResourceType] = {
    "ssh_key": _persistent_file_kind("operator_identity", ".pub", ""),
    "sealing_key": _persistent_file_kind("sealing_key_pair", ".crt", ".key"),
    "token": _persistent_file_kind("sealed_files", ".sealed.yaml"),
    "network": ResourceType("network_segments", _read_network, _delete_network),
    "volume": ResourceType(
        "machines",
        lambda lab, name: str(_disk_path(lab, name)) if _disk_path(lab, name).is_dir() else "",
        _delete_volume,
        create=lambda lab, name: _disk_path(lab, name).mkdir(parents=True, exist_ok=True),
    ),
    "machine": ResourceType("machines", _read_machine, _delete_machine),
    "cluster": ResourceType("nodes", _read_cluster, _reset_cluster, whole_layer=True),
    "flux": ResourceType("flux", _read_flux, _uninstall_flux),
    "realm": ResourceType(
        "realm", _read_realm, lambda lab, _: identity_provider.connect_as_admin(lab).call("DELETE", "")
    ),
    "client": ResourceType(
        "relying_parties",
        _read_client,
        lambda lab, name: identity_provider.connect_as_admin(lab).remove_client(name),
    ),
    "vault_auth": ResourceType(
        "vault_oidc",
        _read_vault_auth,
        lambda lab, name: vault_api.connect_as_root(lab).send("DELETE", f"sys/auth/{name}"),
        whole_layer=True,
    ),
}
"""The resource types by name, without "lab_". `artifacts/modules/terraform-provider-lab` uses the same names."""
