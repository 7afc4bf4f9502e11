"""Install the lab's persistent key pair before the sealed-secrets controller starts and generates its own."""

import base64

from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Apply the pair as the Secret that sealed-secrets reads."""
    pair = {"tls.crt": "sealing.crt", "tls.key": "sealing.key"}
    data = {
        key: base64.b64encode((lab.persistent / file).read_bytes()).decode() for key, file in pair.items()
    }
    namespace = lab.inventory.services["sealed-secrets"].namespace
    lab.apply(lab.render("sealing_key.yaml", namespace=namespace, data=data))


UNIT: Unit[Lab] = Unit(
    name="sealing_key",
    layer=Layer.INFRASTRUCTURE,
    needs=("apiserver", "operator_access", "sealing_key_pair"),
    start=start,
)
