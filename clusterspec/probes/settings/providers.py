"""Read settings and credential expiry dates from the Keycloak and authentik admin APIs."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote

from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, part, parts, shaped
from clusterspec.kube.fields import SCRATCH
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.settings.recorded import Settings, flat

Ask = Callable[[str, str], Any]
"""Takes a method and a whole path; returns the JSON."""
Listed = Callable[[str], Iterable[JsonObject]]
"""Takes a path below /api/v3; returns all its objects."""
_USERS = 500
_KEYCLOAK_LISTS = {
    "clients": ("client", "clientId"),
    "clientScopes": ("scope", "name"),
    "groups": ("group", "path"),
    "authenticationFlows": ("flow", "alias"),
    "authenticatorConfig": ("authenticator", "alias"),
    "requiredActions": ("action", "alias"),
    "identityProviders": ("source", "alias"),
}
_KEYCLOAK_NOISE = frozenset(
    {"id", "containerId", "internalId", "keycloakVersion", "client.secret.creation.time"}
)
_AUTHENTIK = {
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
_AUTHENTIK_NOISE = frozenset(
    {
        *("pk", "num_pk", "uid", "uuid", "brand_uuid", "policybindingmodel_ptr_id", "avatar", "cache_count"),
        *("last_login", "last_updated", "date_joined", "password_change_date", "token_identifier"),
        *("settings", "users", "flow_set"),
        *("background", "export_url", "bound_to", "launch_url", "fingerprint_sha1", "fingerprint_sha256"),
        *("cert_expiry", "certificate_download_url", "private_key_download_url", "provider", "providers"),
    }
)


def of_keycloak(ask: Ask, realm: str) -> Settings:
    """Return a realm as its export has it, its users with their groups and roles, and the administrators."""
    base = f"/admin/realms/{quote(realm, safe='')}"
    asked = f"{base}/partial-export?exportClients=true&exportGroupsAndRoles=true"
    export: JsonObject = shaped(ask("POST", asked), {"clients": [dict]})
    found: dict[str, object] = {}
    for key, (word, name) in _KEYCLOAK_LISTS.items():
        found |= {f"Keycloak {word} {each[name]}": _by_name(each) for each in export.pop(key, ())}
    roles = export.pop("roles", {})
    found |= {f"Keycloak role {each['name']}": each for each in parts(roles, "realm")}
    for client, own in part(roles, "client").items():
        found |= {f"Keycloak role {client}/{each['name']}": each for each in own}
    for components in export.pop("components", {}).values():
        found |= {
            f"Keycloak component {each['name']} {each.get('subType', '')}".rstrip(): each
            for each in components
        }
    # The export's users are the service accounts of clients.
    found |= {
        f"Keycloak user {realm}/{each['username']}": {**each, "createdTimestamp": None}
        for each in export.pop("users", ())
    }
    found[f"Keycloak realm {realm}"] = export
    for name in dict.fromkeys((realm, "master")):
        found |= _users(ask, name)
    return {name: flat(each, _KEYCLOAK_NOISE) for name, each in found.items()}


def _as_used(mapper: JsonObject) -> JsonObject:
    """Normalise a group mapper by adding the setting that Keycloak adds at the first login."""
    if mapper.get("protocolMapper") != "oidc-group-membership-mapper":
        return mapper
    return {**mapper, "config": {**part(mapper, "config"), "multivalued": "true"}}


def _by_name(item: JsonObject) -> JsonObject:
    """Key an object's mappers and steps by name, so that a difference identifies one of them."""
    steps = {
        f"{each.get('priority')} {each.get('authenticator') or each.get('flowAlias')}": each
        for each in parts(item, "authenticationExecutions")
    }
    mappers = {each["name"]: _as_used(each) for each in parts(item, "protocolMappers")}
    return {**item, "protocolMappers": mappers, "authenticationExecutions": steps}


def _users(ask: Ask, realm: str) -> dict[str, object]:
    base, found = f"/admin/realms/{quote(realm, safe='')}/users", dict[str, object]()
    for user in shaped(ask("GET", f"{base}?max={_USERS}&briefRepresentation=true"), [dict]):
        if not SCRATCH.search(user["username"]):
            mapped: JsonObject = shaped(ask("GET", f"{base}/{user['id']}/role-mappings"), dict)
            clients = part(mapped, "clientMappings").items()
            found[f"Keycloak user {realm}/{user['username']}"] = {
                "enabled": user["enabled"],
                "email": user.get("email"),
                "groups": [each["path"] for each in ask("GET", f"{base}/{user['id']}/groups")],
                "roles": [each["name"] for each in parts(mapped, "realmMappings")]
                + [f"{client}/{each['name']}" for client, own in clients for each in own["mappings"]],
            }
    return found


def ends_in_keycloak(ask: Ask, realm: str) -> Iterator[Expiry]:
    """Yield the expiry of the certificates of active keys, and of client secrets under a policy of rotation."""
    base = f"/admin/realms/{quote(realm, safe='')}"
    for key in shaped(ask("GET", f"{base}/keys"), {"keys": [dict]})["keys"]:
        if key.get("validTo") and key.get("status") == "ACTIVE":
            ends = datetime.fromtimestamp(key["validTo"] / 1000, UTC)
            yield Expiry(
                Ref("Keycloak", "", f"realm {realm}"),
                f"the certificate of its key for {key['algorithm']}",
                ends,
            )
    for client in shaped(ask("GET", f"{base}/clients"), [dict]):
        if seconds := int(part(client, "attributes").get("client.secret.expiration.time") or 0):
            yield Expiry(
                Ref("Keycloak", "", f"client {client['clientId']}"),
                "its secret",
                datetime.fromtimestamp(seconds, UTC),
            )


def of_authentik(listed: Listed) -> Settings:
    """Return authentik's applications, providers, flows, stages, policies, users and groups; references are by name."""
    objects: dict[str, JsonObject] = {}
    for path, (word, key) in _AUTHENTIK.items():
        for each in listed(path):
            # An outpost's account is named after its id.
            if each.get("type") != "internal_service_account":
                name = f"authentik {word} {each[key]}"
                objects[name] = {**objects.get(name, {}), **each}
    names = {
        each[key]: name.removeprefix("authentik ")
        for name, each in objects.items()
        for key in ("pk", "policybindingmodel_ptr_id")
        if isinstance(each.get(key), str)
    }
    for each in listed("/flows/bindings/"):
        name = f"{names.get(each['target'], 'a flow')}: {each['order']} {names.get(each['stage'])}"
        names |= {each[key]: name for key in ("pk", "policybindingmodel_ptr_id") if key in each}
        objects[f"authentik binding {name}"] = each
    for each in listed("/policies/bindings/"):
        bound = names.get(each.get("policy") or each.get("group") or "") or part(each, "user_obj").get(
            "username"
        )
        objects[f"authentik binding {names.get(each['target'], 'an object')}: {bound}"] = {
            **each,
            "user": None,
        }
    for each in objects.values():
        each["served by"] = part(each, "provider_obj").get("name")
        each["serves"] = [one["name"] for one in parts(each, "providers_obj")]
    return {name: flat(_named(each, names), _AUTHENTIK_NOISE) for name, each in objects.items()}


def _named(item: JsonObject, names: dict[str, str]) -> JsonObject:
    def named(value: Any) -> Any:
        if isinstance(value, list):
            return list(map(named, value))  # pyright: ignore[reportUnknownArgumentType]
        return names.get(value, value) if isinstance(value, str) else value

    # Rename the field so that it is not redacted: it holds a key pair's name, not a secret.
    own = {key: value for key, value in item.items() if not key.endswith("_obj")}
    return {key.replace("signing_key", "signing_key_pair"): named(value) for key, value in own.items()}


def ends_in_authentik(listed: Listed) -> Iterator[Expiry]:
    """Yield the expiry of API tokens and app passwords, and of the certificates by which providers sign."""
    for each in listed("/core/tokens/"):
        if each.get("expiring") and each.get("expires") and each.get("intent") in {"api", "app_password"}:
            yield Expiry(
                Ref("authentik", "", f"token {each['identifier']}"),
                "its key",
                datetime.fromisoformat(each["expires"]),
            )
    signing = {each.get("signing_key") for each in listed("/providers/oauth2/")}
    for each in listed("/crypto/certificatekeypairs/"):
        if each["pk"] in signing and each.get("cert_expiry"):
            ends = datetime.fromisoformat(each["cert_expiry"])
            yield Expiry(Ref("authentik", "", f"certificate {each['name']}"), "the certificate", ends)
