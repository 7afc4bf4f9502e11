"""Each spelling of a name gets the same answer, and the three tests are nested."""

import re

import pytest

from clusterspec.core.redaction import names

CREDENTIALS = [
    *("password", "PGPASSWORD", "GITEA__database__PASSWD", "MYSQL_PWD", "Pwd", "smtpPass", "dbpass", "pass"),
    *("Passphrase", "Password *", "Password (again)", "password_confirmation", "user[password]", "password2"),
    *(
        "API key",
        "apiKey",
        "APIKey",
        "apikey",
        "--api-key",
        "X-Api-Key",
        "AWS_SECRET_ACCESS_KEY",
        "AccountKey",
    ),
    *("jwt", "id_token", "X-Vault-Token", "Personal access token", "client.secret", "SECRET_KEY_BASE"),
    *(
        "tls.privateKey",
        "credentials",
        "REGISTRY_CREDS",
        "token[0]",
        "PASSWORD_B64",
        "env[DB_PASSWORD].value",
    ),
]
SECRETS = [
    *("dsn", "SENTRY_DSN", "APP_KEY", "client-key-data", "tls.key", "Authorization", "Set-Cookie", "auth"),
    *("_csrf", "code_verifier", "client_assertion", "id_token_hint", "secret_id", "PHPSESSID", "connect.sid"),
    *(
        "PIN",
        "totp",
        "Recovery code",
        "HASH_SALT",
        "wifi-psk",
        "PASSWORD_ADMIN",
        "Password for alice",
        "API keys",
    ),
]
RELATED = [
    *(
        "token_name",
        "Token name",
        "PASSWORD_FILE",
        "secretName",
        "tokenUrl",
        "TOKEN_TTL",
        "MIN_PASSWORD_LENGTH",
    ),
    *(
        "authMethod",
        "publicKey",
        "topologyKey",
        "nextPageToken",
        "page_token",
        "bypass",
        "proxy_pass",
        "author",
    ),
    *("AWS_ACCESS_KEY_ID", "tokenizer", "cookie_domain"),
]
ORDINARY = [
    "",
    "username",
    "Title",
    "host",
    "mapping",
    "keyboard",
    "KEYCLOAK_URL",
    "spinner",
    "code",
    "state",
]


@pytest.mark.parametrize(
    ("name", "level"),
    [
        (name, level)
        for level, group in enumerate((ORDINARY, RELATED, SECRETS, CREDENTIALS))
        for name in group
    ],
)
def test_a_name_passes_the_tests_up_to_its_level(name, level):
    answers = [names.may_be_secret(name), names.is_secret(name), names.is_credential(name)]
    assert answers == [level >= 1, level >= 2, level >= 3]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("PASSWORD_ADMIN", True),
        ("BASIC_AUTH", True),
        ("PASSWORD_FILE", False),
        ("ALLOW_EMPTY_PASSWORD", False),
    ],
)
def test_the_word_order_of_a_variable_is_free(name, expected):
    assert names.is_credential(name, anywhere=True) is expected


def test_passwords_are_told_from_tokens():
    candidates = ["DB_PASS", "Passphrase", "pwd", "API_TOKEN", "PASSWORD_FILE", "BYPASS"]
    assert list(filter(names.is_password, candidates)) == ["DB_PASS", "Passphrase", "pwd"]


def test_protocols_give_secrets_ordinary_names():
    candidates = [
        "code",
        "SAMLResponse",
        "X-Amz-Signature",
        "api_key",
        "state",
        "t",
        "zip_code",
        "page",
        "tab",
    ]
    assert list(filter(names.is_secret_parameter, candidates)) == candidates[:4]
    assert list(filter(names.may_be_secret_parameter, candidates)) == candidates[:7]


def test_login_headers_identify_the_sender():
    logins = [
        "Authorization",
        "PRIVATE-TOKEN",
        "X-Vault-Token",
        "x-apikey",
        "Api-Key",
        "X-Emby-Authorization",
    ]
    others = ["X-CSRF-Token", "Cookie", "Proxy-Authorization", "X-Idempotency-Key", "X-Auth-Method", "Accept"]
    assert list(filter(names.is_login_header, logins + others)) == logins


def test_the_pattern_for_free_text_skips_a_verdict():
    assert re.findall(rf"(?i)\w*{names.CREDENTIAL_PATTERN}(?=:)", "--- PASS: a, DB_PASS: b, bypass: c") == [
        "DB_PASS"
    ]
