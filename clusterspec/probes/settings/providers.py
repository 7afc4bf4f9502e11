"""Read settings and credential expiry dates from the Keycloak and authentik admin APIs.

The settings are used for drift detection, so fields that change on their own, such as IDs and timestamps, are
omitted.
"""

from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, require_shape
from clusterspec.core.kube.fields import SCRATCH_NAME_PATTERN
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.settings.recorded import GENERATED_PLACEHOLDER, Settings, flatten_json

KeycloakRequest = Callable[[str, str], Any]
"""A Keycloak API client: takes an HTTP method and an absolute path, and returns the decoded JSON response."""
AuthentikLister = Callable[[str], Iterable[JsonObject]]
"""An authentik API client: takes a path below /api/v3, and returns all objects of that collection."""
_MAX_USERS = 500
_KEYCLOAK_LISTS = {
    "clients": ("client", "clientId"),
    "clientScopes": ("scope", "name"),
    "groups": ("group", "path"),
    "authenticationFlows": ("flow", "alias"),
    "authenticatorConfig": ("authenticator", "alias"),
    "requiredActions": ("action", "alias"),
    "identityProviders": ("source", "alias"),
}
_KEYCLOAK_IGNORED_FIELDS = frozenset(
    {"id", "containerId", "internalId", "keycloakVersion", "client.secret.creation.time"}
)
_AUTHENTIK_COLLECTIONS = {
    "/core/applications/?superuser_full_list=true": ("application", "slug"),
    "/core/brands/": ("brand", "domain"),
    "/core/groups/": ("group", "name"),
    "/core/users/": ("user", "username"),
    "/flows/instances/": ("flow", "slug"),
    "/outposts/instances/": ("outpost", "name"),
    "/policies/all/": ("policy", "name"),
    "/policies/expression/": ("policy", "name"),
    "/propertymappings/all/": ("mapping", "name"),
    "/providers/oauth2/": ("provider", "name"),
    "/providers/proxy/": ("provider", "name"),
    "/sources/all/": ("source", "slug"),
    "/stages/all/": ("stage", "name"),
    "/stages/identification/": ("stage", "name"),
    "/stages/invitation/stages/": ("stage", "name"),
    "/stages/password/": ("stage", "name"),
    "/stages/authenticator/validate/": ("stage", "name"),
    "/stages/user_login/": ("stage", "name"),
    "/crypto/certificatekeypairs/": ("certificate", "name"),
}
_AUTHENTIK_IGNORED_FIELDS = frozenset(
    {
        *("pk", "num_pk", "uid", "uuid", "brand_uuid", "policybindingmodel_ptr_id", "avatar", "cache_count"),
        *("last_login", "last_updated", "date_joined", "password_change_date", "token_identifier"),
        *("settings", "users", "flow_set"),
        *("background", "export_url", "bound_to", "launch_url", "fingerprint_sha1", "fingerprint_sha256"),
        *("cert_expiry", "certificate_download_url", "private_key_download_url", "provider", "providers"),
        *("pbm_uuid", "password_device"),
    }
)


def read_keycloak(ask: KeycloakRequest, realm: str) -> Settings:
    """Return a Keycloak realm's settings, and the users, groups and roles of that realm and the master realm."""
    base = f"/admin/realms/{quote(realm, safe='')}"
    export_path = f"{base}/partial-export?exportClients=true&exportGroupsAndRoles=true"
    export: JsonObject = require_shape(ask("POST", export_path), {"clients": [dict]})
    settings: dict[str, object] = {}
    for key, (label, name) in _KEYCLOAK_LISTS.items():
        settings |= {
            f"Keycloak {label} {resource[name]}": _index_by_name(resource) for resource in export.pop(key, ())
        }
    roles = export.pop("roles", {})
    settings |= {f"Keycloak role {role['name']}": role for role in get_list(roles, "realm")}
    for client, client_roles in get_mapping(roles, "client").items():
        settings |= {f"Keycloak role {client}/{role['name']}": role for role in client_roles}
    for components in export.pop("components", {}).values():
        settings |= {
            f"Keycloak component {component['name']} {component.get('subType', '')}".rstrip(): component
            for component in components
        }
    # The export's users are the service accounts of clients.
    settings |= {
        f"Keycloak user {realm}/{user['username']}": {**user, "createdTimestamp": None}
        for user in export.pop("users", ())
    }
    settings[f"Keycloak realm {realm}"] = export
    for name in dict.fromkeys((realm, "master")):
        settings |= _read_users(ask, name)
    return {name: flatten_json(resource, _KEYCLOAK_IGNORED_FIELDS) for name, resource in settings.items()}


def _normalise_mapper(mapper: JsonObject) -> JsonObject:
    """Normalise a group mapper by adding the setting that Keycloak adds at the first login."""
    if mapper.get("protocolMapper") != "oidc-group-membership-mapper":
        return mapper
    return {**mapper, "config": {**get_mapping(mapper, "config"), "multivalued": "true"}}


def _index_by_name(item: JsonObject) -> JsonObject:
    """Key an object's mappers and steps by name, so that a difference identifies one of them."""
    steps = {
        f"{step.get('priority')} {step.get('authenticator') or step.get('flowAlias')}": step
        for step in get_list(item, "authenticationExecutions")
    }
    mappers = {mapper["name"]: _normalise_mapper(mapper) for mapper in get_list(item, "protocolMappers")}
    return {**item, "protocolMappers": mappers, "authenticationExecutions": steps}


def _read_users(request_json: KeycloakRequest, realm: str) -> dict[str, object]:
    base, users = f"/admin/realms/{quote(realm, safe='')}/users", dict[str, object]()
    listed = request_json("GET", f"{base}?max={_MAX_USERS}&briefRepresentation=true")
    for user in require_shape(listed, [dict]):
        if SCRATCH_NAME_PATTERN.search(user["username"]):
            continue
        mappings: JsonObject = require_shape(request_json("GET", f"{base}/{user['id']}/role-mappings"), dict)
        users[f"Keycloak user {realm}/{user['username']}"] = {
            "enabled": user["enabled"],
            "email": user.get("email"),
            "groups": [group["path"] for group in request_json("GET", f"{base}/{user['id']}/groups")],
            "roles": _list_role_names(mappings),
        }
    return users


def _list_role_names(mappings: JsonObject) -> list[str]:
    names = [role["name"] for role in get_list(mappings, "realmMappings")]
    for client, client_roles in get_mapping(mappings, "clientMappings").items():
        names += [f"{client}/{role['name']}" for role in client_roles["mappings"]]
    return names


def list_keycloak_expiries(ask: KeycloakRequest, realm: str) -> Iterator[Expiry]:
    """Yield the expiry dates of a realm's active key certificates and of client secrets with a rotation policy."""
    base = f"/admin/realms/{quote(realm, safe='')}"
    for key in require_shape(ask("GET", f"{base}/keys"), {"keys": [dict]})["keys"]:
        if key.get("validTo") and key.get("status") == "ACTIVE":
            expires_at = datetime.fromtimestamp(key["validTo"] / 1000, UTC)
            yield Expiry(
                Ref("Keycloak", "", f"realm {realm}"),
                f"the certificate of its key for {key['algorithm']}",
                expires_at,
            )
    for client in require_shape(ask("GET", f"{base}/clients"), [dict]):
        if seconds := int(get_mapping(client, "attributes").get("client.secret.expiration.time") or 0):
            yield Expiry(
                Ref("Keycloak", "", f"client {client['clientId']}"),
                "its secret",
                datetime.fromtimestamp(seconds, UTC),
            )


def read_authentik_settings(listed: AuthentikLister) -> Settings:
    """Return authentik's applications, providers, flows, stages, policies, users and groups; references are by name."""
    objects: dict[str, JsonObject] = {}
    for path, (label, key) in _AUTHENTIK_COLLECTIONS.items():
        for resource in listed(path):
            # An outpost's account is named after its id.
            if resource.get("type") != "internal_service_account":
                name = f"authentik {label} {resource[key]}"
                objects[name] = {**objects.get(name, {}), **resource}
    # References are IDs, which change in a rebuild, so map each ID to the name of its object.
    names = {
        resource[key]: name.removeprefix("authentik ")
        for name, resource in objects.items()
        for key in ("pk", "policybindingmodel_ptr_id")
        if isinstance(resource.get(key), str)
    }
    # Bindings have no name, so name each after the objects that it connects.
    for resource in listed("/flows/bindings/"):
        name = (
            f"{names.get(resource['target'], 'a flow')}: {resource['order']} {names.get(resource['stage'])}"
        )
        names |= {resource[key]: name for key in ("pk", "policybindingmodel_ptr_id") if key in resource}
        objects[f"authentik binding {name}"] = resource
    for resource in listed("/policies/bindings/"):
        policy_or_group = names.get(resource.get("policy") or resource.get("group") or "")
        subject = policy_or_group or get_mapping(resource, "user_obj").get("username")
        target = names.get(resource["target"], "an object")
        objects[f"authentik binding {target}: {subject}"] = {**resource, "user": None}
    for name, resource in objects.items():
        if "external_host" in resource:  # a proxy provider, whose client ID cannot be set
            resource["client_id"] = GENERATED_PLACEHOLDER
        if name.startswith("authentik application "):  # a provider's number depends on the order of creation
            backchannel = get_list(resource, "backchannel_providers_obj")
            resource["backchannel_providers"] = [provider["name"] for provider in backchannel]
        resource["served by"] = get_mapping(resource, "provider_obj").get("name")
        resource["serves"] = [provider["name"] for provider in get_list(resource, "providers_obj")]
    return {
        name: flatten_json(_resolve_references(resource, names), _AUTHENTIK_IGNORED_FIELDS)
        for name, resource in objects.items()
    }


def _resolve_references(item: JsonObject, names: dict[str, str]) -> JsonObject:
    def named(value: Any) -> Any:
        if isinstance(value, list):
            return list(map(named, value))  # pyright: ignore[reportUnknownArgumentType]
        return names.get(value, value) if isinstance(value, str) else value

    # Rename the field so that it is not redacted: it holds a key pair's name, not a secret.
    fields = {key: value for key, value in item.items() if not key.endswith("_obj")}
    return {key.replace("signing_key", "signing_key_pair"): named(value) for key, value in fields.items()}


def list_authentik_expiries(listed: AuthentikLister) -> Iterator[Expiry]:
    """Yield the expiry of API tokens and app passwords, and of the certificates that providers sign with."""
    for resource in listed("/core/tokens/"):
        if (
            resource.get("expiring")
            and resource.get("expires")
            and resource.get("intent") in {"api", "app_password"}
        ):
            yield Expiry(
                Ref("authentik", "", f"token {resource['identifier']}"),
                "its key",
                datetime.fromisoformat(resource["expires"]),
            )
    signing_key_ids = {resource.get("signing_key") for resource in listed("/providers/oauth2/")}
    for resource in listed("/crypto/certificatekeypairs/"):
        if resource["pk"] in signing_key_ids and resource.get("cert_expiry"):
            expires_at = datetime.fromisoformat(resource["cert_expiry"])
            yield Expiry(
                Ref("authentik", "", f"certificate {resource['name']}"), "the certificate", expires_at
            )
