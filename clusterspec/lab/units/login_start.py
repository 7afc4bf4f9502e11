"""The readiness check for an SSO application: starting a login must redirect to the identity provider."""

from urllib.parse import urlsplit

from clusterspec.lab.lab import Lab, require_section
from clusterspec.lab.units import publishing
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.products.catalogue import APPLICATIONS

_TIMEOUT_SECONDS = 5.0


def redirect_problems(lab: Lab, party: str) -> tuple[str, ...]:
    """Return why an application's login does not redirect to the provider's public hostname; empty if it does.

    The request is sent from the lab's internet host.
    """
    if problems := publishing.certificate_problems(lab, party):
        return problems
    relying_party = lab.inventory.relying_parties[party]
    provider_host = urlsplit(require_section(lab.inventory.identity, "identity").issuer).hostname
    http_client = LoginSession(
        publishing.internet_vantage(lab),
        acme.root_ca_file(lab, lab.acme.environment),
        timeout=_TIMEOUT_SECONDS,
    )
    login_redirect = APPLICATIONS[party].api.begin(http_client, relying_party)
    if not isinstance(login_redirect, Start):
        return (f"{relying_party.login_start} from the internet: {login_redirect}",)
    return (
        ()
        if login_redirect.host == provider_host
        else (f"{relying_party.login_start} redirects to {login_redirect.host}, not to {provider_host}",)
    )
