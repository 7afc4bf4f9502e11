"""The password of a connection string is redacted by its shape, and similar text stays readable."""

import pytest

from clusterspec.core.redaction import shapes

STRINGS = [
    "postgres://app:{}@db:5432/shop?sslmode=disable",
    r"postgres:\/\/app:{}@db\/shop",
    "sqlplus app/{}@db:1521/shop",
    "redis://:{}@cache:6379/0",
    "mongodb+srv://app:{}@a.example.org,b.example.org/shop",
    "smtps://me@example.org:{}@mail.example.org",
    "cannot parse 'recipes:{}@tcp(db:3306)/recipes'",
    "dial app:{}@unix(/run/mysqld.sock)/shop failed",
    "open app:{}@/shop",
    "connecting to app:{}@db:5432/shop",
    "host=db user=app password={} dbname=shop",
    "host=db password='{}' dbname=shop",
    "jdbc:postgresql://db/shop?user=app&password={}&ssl=true",
    "jdbc:sqlserver://db:1433;user=app;password={};encrypt=true",
    "jdbc:oracle:thin:app/{}@db:1521/shop",
    "Server=db;User Id=app;Password={};Encrypt=True",
    'failed: "Server=db;Uid=app;Pwd={}"',
    "Driver={{ODBC Driver 18}};UID=app;PWD={{{}}};Server=db",
    "AccountName=shop;AccountKey={};EndpointSuffix=example.net",
    "cache:6379,password={} failed",
]


@pytest.mark.parametrize("password", ["Plum-Tart-1987", "hunter", "p@ss:w0rd!"])
@pytest.mark.parametrize("template", STRINGS)
def test_only_the_password_is_redacted(template, password):
    redacted = shapes.redact_patterns(template.format(password))
    assert redacted == template.format("[redacted: credential]")
    assert shapes.redact_patterns(redacted) == redacted


@pytest.mark.parametrize(
    ("template", "password"),
    [
        ("postgres://app:{}@db/shop", "ab/cd#ef"),
        ("https://{}@sentry.example.org/4", "0123456789abcdef" * 2),
        ("Server=db;Password={};Encrypt=True", "plum and pear"),
        ("UID=app;PWD={{{}}};Server=db", "a;b=c"),
        ("host=db password='{}'", r"it\'s plum"),
    ],
)
def test_a_password_may_contain_separators(template, password):
    assert shapes.redact_patterns(template.format(password)) == template.format("[redacted: credential]")


@pytest.mark.parametrize(
    "text",
    [
        f"pulling nginx:1.27@sha256:{'ab' * 32}",
        f"docker://nginx:1.27@sha256:{'12' * 32}",
        f"registry.example.org:5000/shop/web:v2@sha256:{'ab' * 32}",
        "mailto:alice@example.org and From:bob@example.org, owner:carol@example.org",
        "error:alice@db:5432 refused",
        "dial tcp db.shop.svc:5432: connection refused",
        "scp backup.tar alice@nas.example.org:/srv/backups git@example.org:team/notes.git",
        "sftp:alice@nas.example.org:/srv/restic ssh://git@example.org:22/team/notes",
        "GET https://example.org:8443/users/@alice and http://db:80/?mail=a@example.org",
        "at 12:30:05 example.org/mod@v1.2.3/file.go:12 npm:left-pad@1.3.0",
        'password authentication failed for user "app" (using password: YES)',
        "env PWD=/srv/app OLDPWD=/ and use_password=false password=<nil> password=***",
    ],
)
def test_ordinary_text_stays_readable(text):
    assert shapes.redact_patterns(text) == text
