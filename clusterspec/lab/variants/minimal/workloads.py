"""Applies the platform's own manifests with kubectl, and creates the Secrets that Vault provides in the full lab."""

import hashlib
import json
import re
from dataclasses import replace
from functools import partial

import yaml

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials, login_start, rollout, settings
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.lab.units.layer_02_services import identity_provider, powerdns_api
from clusterspec.lab.units.layer_03_configuration import identity_published, relying_parties
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

_VARIABLE = re.compile(r"\$\{(\w+)\}")


def variables(lab: Lab) -> dict[str, str]:
    """Return the manifest variables that units pass to Flux in the full lab."""
    roots = acme.root_ca_file(lab, lab.acme.environment).read_text()
    return {
        **relying_parties.build_flux_variables(lab),
        "public_roots": json.dumps(roots),
        "roots_checksum": hashlib.sha256(roots.encode()).hexdigest(),
    }


def apply_folder(lab: Lab, folder: str) -> None:
    """Build a folder of `provisioning/k8s`, substitute its variables as Flux does, and apply it."""
    values = settings.build_flux_variables(lab)
    manifest = lab.run(["kubectl", "kustomize", lab.repository / "k8s" / folder])
    manifest = _VARIABLE.sub(lambda match: values[match[1]], manifest)
    lab.apply(manifest)
    for item in yaml.safe_load_all(manifest):
        if vip := get_mapping(item, "metadata", "annotations").get("metallb.io/loadBalancerIPs"):
            _assign_vip(lab, item["metadata"]["namespace"], item["metadata"]["name"], vip)


def _assign_vip(lab: Lab, namespace: str, service: str, vip: str) -> None:
    """Give a LoadBalancer Service its address, as MetalLB's controller does. kube-proxy then forwards it."""
    patch = json.dumps({"status": {"loadBalancer": {"ingress": [{"ip": vip}]}}})
    lab.kubectl("patch", "service", service, f"--namespace={namespace}", "--subresource=status", "-p", patch)


def create_secrets(lab: Lab) -> None:
    """Generate the passwords and the OIDC client secret that do not exist yet."""
    identity = identity_provider.namespace(lab)
    powerdns_api.ensure_api_key(lab)
    credentials.ensure_secret(lab, "mariadb", "MARIADB_PASSWORD", powerdns_api.NAMESPACE)
    credentials.ensure_secret(lab, identity_provider.ADMINISTRATOR, "password", identity)
    client_secret = credentials.ensure_secret(lab, relying_parties.CLIENTS_SECRET, "gitea", identity)
    credentials.ensure_secret(lab, "gitea-oauth-client-secret", "secret", "gitea", make=client_secret.reveal)
    credentials.ensure_secret(lab, "gitea-admin-password", "password", "gitea")
    # Not by `credentials.add`: reports would then redact these public names.
    for secret, public_values in (
        ("gitea-oauth-client-secret", {"key": lab.inventory.relying_parties["gitea"].client_id}),
        ("gitea-admin-password", {"username": "gitea-admin"}),
    ):
        lab.kubectl(
            "patch", "secret", secret, "--namespace=gitea", "-p", json.dumps({"stringData": public_values})
        )


def _define_service(folder: str, gate: Gate[Lab]) -> Unit[Lab]:
    return Unit(
        name=folder.replace("-", "_"),
        layer=Layer.SERVICES,
        needs=("acme", "coredns", "platform_secrets", "service_vips", "storage"),
        start=partial(apply_folder, folder=folder),
        gate=gate,
    )


UNITS: tuple[Unit[Lab], ...] = (
    Unit(name="platform_secrets", layer=Layer.SERVICES, needs=("operator_access",), start=create_secrets),
    _define_service(
        "authentik", rollout.completion_gate("identity", "deployment/keycloak", timeouts="identity_provider")
    ),
    _define_service(
        "ingress-nginx", rollout.completion_gate("ingress-system", "deployment/ingress-nginx-controller")
    ),
    _define_service(
        "powerdns", rollout.completion_gate("dns-system", "statefulset/mariadb", "deployment/powerdns")
    ),
    _define_service(
        "probe", rollout.completion_gate("clusterspec-probe", "daemonset/node-probe", "daemonset/pod-probe")
    ),
    replace(identity_published.UNIT, needs=("realm", "certificates", "ingress_nginx", "vps_proxy")),
    replace(relying_parties.UNIT, needs=("realm", "identity_published")),
    Unit(
        name="gitea",
        layer=Layer.CONFIGURATION,
        needs=("relying_parties",),
        start=partial(apply_folder, folder="gitea"),
        gate=Gate(
            observe=lambda lab: (
                rollout.readiness_problems(lab, "gitea", "deployment/gitea")
                or login_start.redirect_problems(lab, "gitea")
            ),
            expected="Gitea is rolled out, and its login redirects to the identity provider",
            timeouts="test_site",
            abort_if=rollout.find_fatal_problem,
        ),
    ),
)
