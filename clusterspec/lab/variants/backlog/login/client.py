"""The OIDC client for oauth2-proxy, and its Secrets."""

from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials, outputs
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.lab.units.layer_03_configuration import relying_parties
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory import RelyingParty

_NAME = "login"


def start(lab: Lab) -> None:
    """Create or correct the client."""
    base = f"https://{lab.inventory.host_of(_NAME)}/oauth2"
    party = RelyingParty(_NAME, f"{base}/start", f"{base}/callback", ("openid", "email", "profile"))
    secret = credentials.ensure_secret(lab, "login-client", "secret", _NAME)
    credentials.ensure_secret(lab, "login-cookie", "secret", _NAME)
    identity_provider.connect_as_admin(lab).put_client(relying_parties.build_oidc_client(party, secret))
    issuer = identity_provider.settings(lab).issuer_of(party.client_id)
    outputs.publish(lab, UNIT.name, {"login_client_id": party.client_id, "login_issuer": issuer})


UNIT: Unit[Lab] = Unit(
    name="login_client", layer=Layer.CONFIGURATION, needs=("realm", "identity_published"), start=start
)
