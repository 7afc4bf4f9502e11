"""The default lab's units that the `gateway` variant reuses: machines, Kubernetes, the internet and Flux."""

import json
from dataclasses import replace
from functools import partial

from clusterspec.lab.images.definitions import REGISTRY
from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_00_persistent_auth import operator_identity
from clusterspec.lab.units.layer_01_infrastructure import (
    acme,
    alert_receiver,
    api_vip,
    apiserver,
    chart_repository,
    cni,
    containerd,
    controller_manager,
    coredns,
    etcd,
    git_server,
    kube_proxy,
    kubelet,
    machines,
    network_segments,
    nodes,
    operator_access,
    pki,
    pod_networks,
    public_resolver,
    scheduler,
)
from clusterspec.lab.units.layer_02_services import flux, flux_definitions, repository
from clusterspec.lab.units.layer_02_services.platform_secrets import read_base64
from clusterspec.lab.variants.gateway import layout
from clusterspec.target.graph import Unit


def settings(lab: Lab) -> dict[str, str]:
    """Return the Flux substitution variables whose values are known only at build time."""
    return {
        "acme_authority": read_base64(acme.https_ca_file(lab)),
        "acme_directory": lab.acme.chosen.directory,
        "alert_receiver": alert_receiver.URL,
        "images": REGISTRY,
        "public_roots": json.dumps(acme.root_ca_file(lab, lab.acme.environment).read_text()),
        "version_cert_manager": lab.artifacts.versions["cert-manager"],
        **{f"image_{name.replace('-', '_')}": image for name, image in lab.artifacts.images.items()},
    }


_UNCHANGED = (
    *(
        operator_identity,
        machines,
        containerd,
        etcd,
        apiserver,
        controller_manager,
        scheduler,
        operator_access,
    ),
    *(kubelet, kube_proxy, pod_networks, cni, nodes, coredns),
    *(public_resolver, acme, alert_receiver, chart_repository, git_server, repository, flux_definitions),
)


def _install_flux(lab: Lab) -> None:
    flux.install(lab, settings(lab))


UNITS: tuple[Unit[Lab], ...] = (
    *(module.UNIT for module in _UNCHANGED),
    replace(network_segments.UNIT, needs=("operator_identity",)),
    replace(pki.UNIT, needs=("operator_identity",)),
    replace(api_vip.UNIT, start=partial(api_vip.start, beside=tuple(layout.GATEWAYS.values()))),
    replace(
        flux.UNIT,
        needs=(
            *("nodes", "coredns", "chart_repository", "acme", "repository"),
            *("flux_definitions", "gateway_definitions", "passwords"),
        ),
        start=_install_flux,
    ),
)
