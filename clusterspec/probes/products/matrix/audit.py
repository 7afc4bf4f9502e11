"""Audits anonymous access to Synapse. Its configuration comes from Git, so only its login methods are recorded."""

from collections.abc import Iterator

from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import get_list, parse_json_object
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.settings.recorded import Settings, flatten_json
from clusterspec.probes.strangers.visitor import ANONYMOUS_READ, SIGN_UP_OPEN, Visitor

_CLIENT_API = "/_matrix/client/v3"


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """Yield a finding for each action that an anonymous user can perform.

    An empty registration request creates no user; the response lists the stages that a real one requires.
    """
    response = parse_json_object(visitor.ask(f"{_CLIENT_API}/register", {}).body) or {}
    flows = visitor.validate_shape(f"{_CLIENT_API}/register", response.get("flows", []), [{"stages": [str]}])
    if any("m.login.registration_token" not in flow["stages"] for flow in flows):
        advice = "Set enable_registration to false, or enable registration_requires_token."
        yield visitor.may(SIGN_UP_OPEN, "sign up", f"{_CLIENT_API}/register", advice)
    if visitor.data(f"{_CLIENT_API}/publicRooms?limit=1", shape={"chunk": list}) is not None:
        advice = "Set allow_public_rooms_without_auth to false."
        yield visitor.may(ANONYMOUS_READ, "list the rooms", f"{_CLIENT_API}/publicRooms", advice)


def settings(administration: AdminClient) -> Settings:
    """Return the login flows and identity providers that Synapse offers."""
    flows = administration.call("GET", f"{_CLIENT_API}/login", shape={"flows": [{"type": str}]})[1]["flows"]
    providers = [provider["id"] for flow in flows for provider in get_list(flow, "identity_providers")]
    return {
        "Matrix setting login": flatten_json(
            {"flows": [flow["type"] for flow in flows], "providers": providers}
        )
    }
