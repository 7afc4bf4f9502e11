"""Compute the values that Flux substitutes for `${name}` in the lab's manifests.

The values are stored in the ConfigMap `cluster-settings`. Those named `*_authority` are CA certificates.
"""

import hashlib
import json
from collections.abc import Mapping
from string import Template

from clusterspec.lab.images.definitions import REGISTRY
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import discovery
from clusterspec.lab.units.layer_00_persistent_auth import sealed_files
from clusterspec.lab.units.layer_01_infrastructure import (
    acme,
    alert_receiver,
    backup_store,
    registry_mirrors,
    upstream_registry,
)
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.lab.units.layer_02_services.platform_secrets import read_base64
from clusterspec.lab.units.layer_02_services.powerdns_api import SOA_EXPIRE, SOA_MINIMUM
from clusterspec.lab.units.layer_03_configuration import relying_parties
from clusterspec.target.identity.administration import get_public_origin

_CHARTS = ("cert-manager", "external-dns", "external-secrets", "metallb", "sealed-secrets")
"""Helm charts whose values take the image name and tag separately."""


def build_flux_variables(lab: Lab) -> dict[str, str]:
    """Return the values by name. Lists and texts of several lines are JSON: Flux removes line breaks."""
    variables = _cluster_values(lab) | _service_values(lab)
    if not lab.is_subset:
        variables |= _full_lab_values(lab) | _backup_values(lab)
    for variant_variables in discovery.collect_from_variants("variables", lab.variants):
        variables |= variant_variables(lab)
    return variables | _checksums(lab, variables)


def _cluster_values(lab: Lab) -> dict[str, str]:
    cluster, dns = lab.inventory.cluster, lab.dns
    return {
        "cluster_authority": read_base64(lab.pki / "shared/ca.crt"),
        "dns_expire": str(SOA_EXPIRE),
        "dns_minimum": str(SOA_MINIMUM),
        "dns_refresh": str(int(dns.refresh)),
        "dns_retry": str(int(dns.retry)),
        "dns_transfer_clients": ",".join(map(str, dns.transfer_clients)),
        "dns_vip": str(lab.inventory.vips.dns),
        "domain": cluster.domain,
        "images": REGISTRY,
        "name_server": dns.nameservers[0],
        "node_network": str(cluster.node_network),
        "pod_network": str(cluster.pod_network),
        "resolvers": ",".join(f"{address}:53" for address in lab.inventory.node.resolvers),
        "sealing_checksum": hashlib.sha256((lab.persistent / "sealing.crt").read_bytes()).hexdigest(),
        "storage_class": lab.storage.class_name,
        "vps_address": str(lab.inventory.lab.vps_public),
        **{f"image_{_variable_name(name)}": reference for name, reference in lab.artifacts.images.items()},
    }


def _service_values(lab: Lab) -> dict[str, str]:
    inventory, identity = lab.inventory, identity_provider.settings(lab)
    clients = [
        {"secretKey": party, "remoteRef": {"key": f"sso/{party}", "property": "client_secret"}}
        for party in inventory.relying_parties
    ]
    return {
        "acme_authority": read_base64(acme.https_ca_file(lab)),
        "acme_directory": lab.acme.chosen.directory,
        "clients": json.dumps(clients),
        "identity_administrator": identity.administrator,
        "identity_origin": get_public_origin(identity),
        "ingress_class": lab.ingress.class_name,
        "ingress_replicas": str(lab.ingress.replicas),
        "ingress_vip": str(inventory.vips.ingress),
        "node_interface": inventory.node.interface,
        "userinfo": identity_provider.userinfo_url(lab),
        **{
            f"{_variable_name(name)}_host": service.host
            for name, service in inventory.services.items()
            if service.host
        },
    }


def _full_lab_values(lab: Lab) -> dict[str, str]:
    return {
        "alert_receiver": alert_receiver.URL,
        "attic_sealed": sealed_files.read_encrypted_data(lab)[sealed_files.KEY],
        "registry_prefix": registry_mirrors.PREFIX,
        "upstream_authority": json.dumps(upstream_registry.ca_file(lab).read_text()),
        "upstream_registry": upstream_registry.docker_hub_hostname(lab),
        **{f"version_{_variable_name(name)}": lab.artifacts.versions[name] for name in _CHARTS},
    }


def _backup_values(lab: Lab) -> dict[str, str]:
    return {
        "backup_store": backup_store.url(lab),
        "backup_store_known_host": backup_store.known_host(lab),
        **{
            f"{_variable_name(name)}_{key}": sealed
            for name in sealed_files.BACKUPS
            for key, sealed in sealed_files.read_encrypted_data(lab, name).items()
        },
    }


def _checksums(lab: Lab, values: Mapping[str, str]) -> dict[str, str]:
    """Return FOLDER_checksum for each folder that uses it as a pod annotation, to trigger a rollout on any change."""
    checksums: dict[str, str] = {}
    for folder in sorted((lab.repository / "k8s").iterdir()):
        name = f"{_variable_name(folder.name)}_checksum"
        text = "".join(file.read_text() for file in sorted(folder.glob("*.yaml")))
        if f"${{{name}}}" in text:
            substituted = Template(text).safe_substitute(
                {**values, **relying_parties.build_flux_variables(lab)}
            )
            # With a prefix, so that YAML never reads it as a number.
            checksums[name] = f"sha256-{hashlib.sha256(substituted.encode()).hexdigest()}"
    return checksums


def _variable_name(name: str) -> str:
    return name.replace("-", "_")
