"""Access to the identity provider, Keycloak."""

from clusterspec.lab.lab import Lab, require_section
from clusterspec.lab.units import credentials, publishing
from clusterspec.target.identity.administration import realm_of
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.inventory import Identity

SERVICE, ADMINISTRATOR = "identity", "identity-admin"
"""The name of the Service and the Ingress, and of the Secret with the administrator's password."""


def namespace(lab: Lab) -> str:
    """Return Keycloak's namespace."""
    return lab.inventory.services["identity"].namespace


def settings(lab: Lab) -> Identity:
    """Return the section `[identity]`."""
    return require_section(lab.inventory.identity, "identity")


def internal_url(lab: Lab) -> str:
    """Return Keycloak's in-cluster URL, which uses plain HTTP."""
    return f"http://{SERVICE}.{namespace(lab)}.svc.cluster.local"


def userinfo_url(lab: Lab) -> str:
    """Return the URL in the cluster that answers 200 for a valid access token and 401 without one."""
    return f"{internal_url(lab)}/realms/{realm_of(settings(lab))}/protocol/openid-connect/userinfo"


def connect_as_admin(lab: Lab) -> Keycloak:
    """Return a client for Keycloak's admin API at the in-cluster URL.

    Raises:
        OSError: the administrator's password does not exist.
        CannotObserve: as `Api.get`.

    """
    secret = credentials.require_secret(lab, ADMINISTRATOR, "password", namespace(lab))
    identity = settings(lab)
    return Keycloak(
        publishing.cluster_vantage(lab),
        internal_url(lab),
        realm_of(identity),
        identity.administrator,
        secret,
        None,
    )
