"""The Secrets that the manifests in Git reference but that no controller creates.

The Secrets are created before Flux applies the manifests, so that no pod has to wait for them.
"""

import base64
lazy from pathlib import Path

from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_01_infrastructure import pki
from clusterspec.lab.units.layer_02_services import powerdns_api, vault_api, webhook_certificate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Create the Secrets that do not exist yet."""
    powerdns_api.ensure_api_key(lab)
    credentials.ensure_secret(
        lab,
        vault_api.UNSEAL_KEYS_SECRET,
        "unseal-key",
        vault_api.namespace(lab),
        make=credentials.generate_symmetric_key,
    )
    credentials.ensure_secret(lab, "webhook-token", "token", "flux-system")
    credentials.ensure_secret(lab, "mariadb", "MARIADB_PASSWORD", powerdns_api.NAMESPACE)
    # MetalLB's controller would create this Secret itself, but the speakers would have to wait for it.
    credentials.ensure_secret(lab, "metallb-memberlist", "secretkey", "metallb-system")
    lab.apply(lab.render("metallb_certificate.yaml", **webhook_certificate.ensure_secret_data(lab)))
    certificate = lab.pki / "metrics-server"
    if not certificate.with_suffix(".crt").exists():
        pki.issue_client_certificate(
            lab, certificate, "metrics-server", serves=("metrics-server.kube-system.svc",)
        )
    pair = {
        name: read_base64(certificate.with_suffix(f".{extension}"))
        for name, extension in (("certificate", "crt"), ("key", "key"))
    }
    lab.apply(lab.render("metrics_server_certificate.yaml", **pair))


def read_base64(file: Path) -> str:
    """Return a file's content in base64, for the `data` of a Secret."""
    return base64.b64encode(file.read_bytes()).decode()


UNIT: Unit[Lab] = Unit(
    name="platform_secrets",
    layer=Layer.SERVICES,
    needs=("operator_access", "controller_manager"),
    start=start,
)
