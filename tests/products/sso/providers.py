"""Starts an identity provider at auth.example.test, with its default login pages. Each function returns the issuer."""

from __future__ import annotations

import json
import shutil
import sqlite3
from contextlib import closing
from functools import cache
from uuid import uuid4

from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from clusterspec.lab.artifacts import build, system
from tests.products.sso import artifacts
from tests.products.sso.directory import (
    CLIENT_SECRET,
    GROUP,
    GROUPS_BY_USER,
    LOGOUT_URIS,
    PASSWORD,
    REDIRECT_URIS,
    SCOPES,
    TOTP_KEY,
    TOTP_SEED,
    TOTP_USER,
)
from tests.products.sso.sandbox import Sandbox

ORIGIN = "https://auth.example.test"
KEYCLOAK_ISSUER = f"{ORIGIN}/realms/platform"
REGISTRY_ADMINS, HUB_ADMINS = "registry-admins", "hub-admins"
_PORT = 8080


@cache
def _generate_signing_keys() -> tuple[str, str]:
    """Return a private RSA key and its public key, in PEM format."""
    key = rsa.generate_private_key(65537, 2048)
    return (
        key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()).decode(),
        key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode(),
    )


def start_keycloak(sandbox: Sandbox, code_lifetime: int = 60) -> str:
    home = sandbox.folder / "keycloak"
    shutil.copytree(artifacts.install_keycloak(), home)
    (home / "data/import").mkdir(parents=True)
    realm = _build_keycloak_realm() | {"accessCodeLifespan": code_lifetime}
    (home / "data/import/platform-realm.json").write_text(json.dumps(realm))
    argv = [
        *(f"{home}/bin/kc.sh", "start", "--optimized", "--import-realm", "--cache=local"),
        *(
            f"--hostname={ORIGIN}",
            "--http-enabled=true",
            "--http-host=127.0.0.1",
            "--proxy-headers=xforwarded",
        ),
    ]
    sandbox.start_proxy()
    sandbox.start_server(
        "keycloak",
        _PORT,
        system.command(build.debian_system(), argv),
        JAVA_OPTS="-Xmx768m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true",
        KC_BOOTSTRAP_ADMIN_USERNAME="admin",
        KC_BOOTSTRAP_ADMIN_PASSWORD=PASSWORD,
    )
    return KEYCLOAK_ISSUER


def _build_keycloak_realm() -> dict[str, object]:
    password = {"type": "password", "value": PASSWORD}
    totp = {
        "type": "otp",
        "secretData": json.dumps({"value": TOTP_KEY}),
        "credentialData": json.dumps({"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"}),
    }
    mappers = {
        "profile": ("usermodel-property", {"claim.name": "preferred_username", "user.attribute": "username"}),
        "email": ("usermodel-property", {"claim.name": "email", "user.attribute": "email"}),
        "groups": ("group-membership", {"claim.name": "groups", "full.path": "false"}),
        "foreign": ("hardcoded-claim", {"claim.name": "aud", "claim.value": "another-client"}),
    }
    in_tokens = {"id.token.claim": "true", "userinfo.token.claim": "true"}
    return {
        "realm": "platform",
        "enabled": True,
        "groups": [{"name": GROUP}, {"name": REGISTRY_ADMINS}, {"name": HUB_ADMINS}],
        "users": [
            {
                "username": name,
                "enabled": True,
                "email": f"{name}@example.test",
                "emailVerified": True,
                "firstName": name,
                "lastName": "Tester",
                "groups": groups,
                "credentials": [password, totp] if name == TOTP_USER else [password],
            }
            for name, groups in GROUPS_BY_USER.items()
        ],
        "clientScopes": [
            {
                "name": scope,
                "protocol": "openid-connect",
                "protocolMappers": [
                    {
                        "name": scope,
                        "protocol": "openid-connect",
                        "protocolMapper": f"oidc-{kind}-mapper",
                        "config": config | in_tokens,
                    }
                ],
            }
            for scope, (kind, config) in mappers.items()
        ],
        "clients": [
            {
                "id": client,
                "clientId": client,
                "secret": CLIENT_SECRET,
                "redirectUris": [redirect_uri],
                "defaultClientScopes": SCOPES[1:],
                "optionalClientScopes": ["foreign"],
                "attributes": {"post.logout.redirect.uris": "##".join(LOGOUT_URIS)},
            }
            for client, redirect_uri in REDIRECT_URIS.items()
        ],
    }


def start_canaille(sandbox: Sandbox, factors: tuple[str, ...] = ("password",)) -> str:
    """Start or restart Canaille, which requires the same authentication factors from all users."""
    config = sandbox.render_config(
        "canaille.toml",
        secret_key=CLIENT_SECRET,
        signing_key=_generate_signing_keys()[0],
        factors=json.dumps(factors),
    )
    packages = artifacts.install_canaille()
    environment = {"PYTHONPATH": packages, "CANAILLE_CONFIG": config}
    python = system.command(build.debian_system(), ["python3.11", "-B"])
    if not (sandbox.folder / "canaille.sqlite").exists():
        sandbox.run([*python, packages / "bin/canaille", "install"], **environment)
        sandbox.run(
            [*python, packages / "bin/canaille", "restore"], json.dumps(_build_canaille_dump()), **environment
        )
    argv = [
        "-m",
        "hypercorn",
        "--workers=0",
        f"--bind=127.0.0.1:{_PORT}",
        "canaille.hypercorn.app:create_app()",
    ]
    sandbox.start_proxy()
    sandbox.start_server("canaille", _PORT, [*python, *argv], **environment)
    return ORIGIN


def _build_canaille_dump() -> dict[str, object]:
    ids = {name: str(uuid4()) for name in (*GROUPS_BY_USER, *REDIRECT_URIS, GROUP)}
    # Without an earlier login, Canaille asks the user to enroll a new authenticator.
    totp = {"secret_token": TOTP_KEY, "last_otp_login": "2020-01-01T00:00:00+00:00"}
    members = [ids[name] for name, groups in GROUPS_BY_USER.items() if GROUP in groups]
    return {
        "user": [
            {
                "id": ids[name],
                "user_name": name,
                "display_name": name,
                "formatted_name": name,
                "family_name": "Tester",
                "emails": [f"{name}@example.test"],
                "password": PASSWORD,
                **(totp if name == TOTP_USER else {}),
            }
            for name in GROUPS_BY_USER
        ],
        "group": [{"id": ids[GROUP], "display_name": GROUP, "members": members}],
        "client": [
            {
                "id": ids[client],
                "client_id": client,
                "client_name": client,
                "client_secret": CLIENT_SECRET,
                "client_uri": f"https://{client}.example.test",
                "audience": [ids[client]],
                "redirect_uris": [redirect_uri],
                "post_logout_redirect_uris": LOGOUT_URIS,
                "scope": SCOPES,
                "grant_types": ["authorization_code"],
                "response_types": ["code"],
                "token_endpoint_auth_method": "client_secret_basic",
            }
            for client, redirect_uri in REDIRECT_URIS.items()
        ],
    }


def start_lemonldap(sandbox: Sandbox) -> str:
    """Start the LemonLDAP::NG portal, and its forward auth handler for files.example.test."""
    folder = sandbox.folder / "lemonldap"
    (folder / "sessions").mkdir(parents=True)
    devices = json.dumps([{"type": "TOTP", "name": "phone", "_secret": TOTP_SEED.lower(), "epoch": 1}])
    with closing(sqlite3.connect(folder / "users.sqlite")) as database, database:
        database.execute("CREATE TABLE users (uid, password, mail, teams, devices)")
        for name, groups in GROUPS_BY_USER.items():
            row = (
                name,
                PASSWORD,
                f"{name}@example.test",
                "; ".join(groups),
                devices if name == TOTP_USER else "[]",
            )
            database.execute("INSERT INTO users VALUES (?, ?, ?, ?, ?)", row)
    (folder / "lmConf-1.json").write_text(json.dumps(_build_lemonldap_config(str(folder))))
    sandbox.start_proxy("lemonldap.nginx.conf")
    for name, port, module in (
        ("portal", _PORT, "Lemonldap::NG::Portal::Main"),
        ("handler", _PORT + 1, "Lemonldap::NG::Handler::Server::Nginx"),
    ):
        argv = [
            *("plackup", "--server=FCGI", "--env=deployment", f"--listen=127.0.0.1:{port}"),
            *("-e", f"use {module}; {module}->run({{}})"),
        ]
        sandbox.start_server(
            name,
            port,
            system.command(artifacts.install_web_system(), argv),
            LLNG_DEFAULTCONFFILE=sandbox.render_config("lemonldap.ini"),
        )
    return ORIGIN


def _build_lemonldap_config(folder: str) -> dict[str, object]:
    private_key, public_key = _generate_signing_keys()
    storage = {"Directory": f"{folder}/sessions", "LockDirectory": f"{folder}/sessions"}
    claims = {"preferred_username": "uid", "name": "uid", "email": "mail", "groups": "teams;string;always"}
    return {
        "cfgNum": 1,
        "cfgDate": 1,
        "key": CLIENT_SECRET,
        "portal": f"{ORIGIN}/",
        "domain": "example.test",
        "https": 1,
        "securedCookie": 1,
        "globalStorage": "Apache::Session::File",
        "globalStorageOptions": storage,
        "persistentStorage": "Apache::Session::File",
        "persistentStorageOptions": storage,
        "localSessionStorage": "",
        "authentication": "DBI",
        "userDB": "Same",
        "passwordDB": "Null",
        "dbiAuthChain": f"dbi:SQLite:dbname={folder}/users.sqlite",
        "dbiAuthTable": "users",
        "dbiAuthLoginCol": "uid",
        "dbiAuthPasswordCol": "password",
        "dbiExportedVars": {"uid": "uid", "mail": "mail", "teams": "teams", "_2fDevices": "devices"},
        "whatToTrace": "uid",
        "totp2fActivation": 1,
        "locationRules": {
            "auth.example.test": {"default": "accept"},
            "files.example.test": {
                "^/team/": f"$teams eq '{GROUP}'",
                "^/logout": "logout_sso",
                "default": "accept",
            },
        },
        "issuerDBOpenIDConnectActivation": 1,
        "oidcServiceMetaDataIssuer": ORIGIN,
        "oidcServicePrivateKeySig": private_key,
        "oidcServicePublicKeySig": public_key,
        "oidcServiceKeyIdSig": "signing",
        "oidcRPMetaDataExportedVars": dict.fromkeys(REDIRECT_URIS, claims),
        "oidcRPMetaDataOptionsExtraClaims": {client: {"groups": "groups"} for client in REDIRECT_URIS},
        "oidcRPMetaDataOptions": {
            client: {
                "oidcRPMetaDataOptionsClientID": client,
                "oidcRPMetaDataOptionsClientSecret": CLIENT_SECRET,
                "oidcRPMetaDataOptionsIDTokenSignAlg": "RS256",
                "oidcRPMetaDataOptionsRedirectUris": redirect_uri,
                "oidcRPMetaDataOptionsPostLogoutRedirectUris": " ".join(LOGOUT_URIS),
            }
            for client, redirect_uri in REDIRECT_URIS.items()
        },
    }
