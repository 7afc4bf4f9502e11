"""Install the lab's persistent key pair before the sealed-secrets controller starts and generates its own."""

import base64

from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Install the pair from the files of layer 00."""
    install(lab, (lab.persistent / "sealing.crt").read_text(), (lab.persistent / "sealing.key").read_text())


def install(lab: Lab, certificate: str, key: str) -> None:
    """Apply a pair in PEM format as the Secret that sealed-secrets reads."""
    pair = {"tls.crt": certificate, "tls.key": key}
    data = {name: base64.b64encode(pem.encode()).decode() for name, pem in pair.items()}
    namespace = lab.inventory.services["sealed-secrets"].namespace
    lab.apply(lab.render("sealing_key.yaml", namespace=namespace, data=data))


UNIT: Unit[Lab] = Unit(
    name="sealing_key",
    layer=Layer.INFRASTRUCTURE,
    needs=("apiserver", "operator_access", "sealing_key_pair"),
    start=start,
)
