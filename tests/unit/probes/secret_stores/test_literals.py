"""Values of Secrets are found in other objects, and public values are not."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from clusterspec.probes.cluster import objects
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import literals

PASSWORD = "correct-horse-battery"
KEY = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg\nabc\n-----END PRIVATE KEY-----\n"


class Cluster:
    """The API of a cluster with these objects, by their kinds."""

    vantage = type("Place", (), {"name": "here"})()

    def __init__(self, **kinds: list[dict[str, Any]]) -> None:
        self.kinds = kinds

    def list(self, _what: str, _path: str) -> list[dict[str, Any]]:
        return self.kinds.get("secrets", [])


def secret(**data: str) -> dict[str, Any]:
    encoded = {
        key.replace("__", "."): base64.b64encode(value.encode()).decode() for key, value in data.items()
    }
    return {"metadata": {"namespace": "app", "name": "kept"}, "data": encoded}


def configuration(text: str) -> dict[str, Any]:
    return {"metadata": {"namespace": "app", "name": "settings"}, "data": {"app.ini": text}}


def pod(*env: dict[str, Any]) -> dict[str, Any]:
    return {
        "metadata": {"namespace": "app", "name": "p"},
        "spec": {"containers": [{"name": "c", "env": [*env]}]},
    }


@pytest.fixture(autouse=True)
def _all_objects(monkeypatch: pytest.MonkeyPatch) -> None:
    def items(api: Cluster, only=None) -> list[tuple[str, dict[str, Any]]]:
        return [
            (kind, item) for kind, found in api.kinds.items() if kind in (only or api.kinds) for item in found
        ]

    monkeypatch.setattr(objects, "iter_objects", items)


def found(cluster: Any) -> list[str]:
    return [str(one) for one in literals.find_secret_values(cluster).found]


@pytest.mark.parametrize(
    "text", [f"password = {PASSWORD}", f"url=x:{base64.b64encode(PASSWORD.encode()).decode()}@host"]
)
def test_a_secret_value_in_a_configmap_is_reported_without_being_printed(text: str) -> None:
    cluster = Cluster(secrets=[secret(password=PASSWORD)], configmaps=[configuration(text)])
    (literal,) = found(cluster)
    assert literal == "configmaps app/settings: data.app.ini holds password of Secret app/kept"
    assert PASSWORD not in str(literals.find_secret_values(cluster))  # type: ignore[arg-type]


@pytest.mark.parametrize("before", range(11))
def test_a_short_value_is_found_at_any_offset_among_many_similar_values(before: int) -> None:
    values = {f"key{number}": f"abcdefgh{number:04d}" for number in range(500)}
    cluster = Cluster(secrets=[secret(**values)], configmaps=[configuration("x" * before + values["key77"])])
    assert found(cluster) == ["configmaps app/settings: data.app.ini holds key77 of Secret app/kept"]


def test_a_reindented_private_key_is_found_by_one_of_its_lines() -> None:
    indented = KEY.replace("\n", "\n    ")
    assert len(found(Cluster(secrets=[secret(tls__key=KEY)], configmaps=[configuration(indented)]))) == 1


def test_a_secret_value_in_the_annotations_of_a_secret_is_found() -> None:
    careless = secret(password=PASSWORD)
    careless["metadata"]["annotations"] = {"last-applied": f'{{"stringData":{{"password":"{PASSWORD}"}}}}'}
    assert found(Cluster(secrets=[careless])) == [
        "secrets app/kept: metadata.annotations.last-applied holds password of Secret app/kept"
    ]


def test_public_values_in_a_secret_are_not_reported() -> None:
    known = secret(
        username="user-with-a-long-name",
        client_id="platform-gitea",
        ca__crt="x" * 40,
        pin="12345",
        password=PASSWORD,
    )
    text = "user-with-a-long-name platform-gitea 12345 " + "x" * 40
    assert found(Cluster(secrets=[known], configmaps=[configuration(text)])) == []


def test_the_search_is_unknown_if_no_secret_has_a_searchable_value() -> None:
    with pytest.raises(CannotObserve, match="no Secret"):
        found(Cluster(secrets=[secret(pin="12345")]))


def test_a_secret_environment_variable_with_a_literal_value_is_reported() -> None:
    cluster: Any = Cluster(
        pods=[
            pod(
                {"name": "DB_PASSWORD", "value": "hunter2"},
                {"name": "API_KEY", "valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}},
                {"name": "TOKEN", "value": "$(API_KEY)"},
                {"name": "TOKEN_FILE", "value": "/var/run/token"},
                {"name": "CLIENT_SECRET_NAME", "value": "some-secret"},
                {"name": "SECRET_STORE_TOKEN", "value": "/vault/token"},
            )
        ]
    )
    search = literals.find_env_literals(cluster)
    assert [str(one) for one in search.found] == ["pods app/p: c holds DB_PASSWORD as a literal"]
    assert (search.values, search.objects) == (4, 1)


CONNECTION = "postgres://gitea:correct-horse-battery@db.app.svc:5432/gitea"


@pytest.mark.parametrize("text", [CONNECTION, f"password={PASSWORD}"])
def test_a_url_with_a_password_is_not_public(text: str) -> None:
    assert found(Cluster(secrets=[secret(database_url=CONNECTION)], configmaps=[configuration(text)]))


def test_a_url_without_a_password_is_public() -> None:
    known = secret(url="https://git.example.org/a/long/path", password=PASSWORD)
    assert (
        found(Cluster(secrets=[known], configmaps=[configuration("https://git.example.org/a/long/path")]))
        == []
    )


def literal_in(name: str, value: str) -> bool:
    cluster: Any = Cluster(pods=[pod({"name": name, "value": value})])
    return bool(literals.find_env_literals(cluster).found)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DATABASE_URL", "postgres://gitea:hunter2@db/gitea"),
        ("REPOSITORY", "https://user:0123456789@git.example.org/a.git"),
        ("REPOSITORY", "https://0123456789abcdef0123@git.example.org/a.git"),
        ("CACHE", "redis://:hunter2@redis:6379"),
        ("DSN", "root:hunter2@tcp(db:3306)/gitea"),
        ("JDBC", "jdbc:mysql://db/gitea?user=gitea&password=hunter2"),
        ("JAVA_OPTS", "-Djavax.net.ssl.trustStorePassword=changeit"),
        ("REGISTRIES", '{"auths": {"registry": {"password": "hunter2"}}}'),
        ("ANYTHING", "ghp_0123456789abcdefghijABCDEFGHIJ012345"),
        ("SMTP_PASS", "hunter2"),
        ("smtpPassword", "hunter2"),
        ("DB_PWD", "hunter2"),
        ("PGPASSWORD", "hunter2"),
        ("REDIS_AUTH", "hunter2"),
        ("ADMIN_PASSWORD", "12345678"),
        ("ADMIN_PASSWORD", "1234"),
        ("API_KEY", "1234567890"),
        ("SECRET_KEY_BASE", "deadbeef"),
    ],
)
def test_a_literal_secret_is_recognized_by_its_variable_name_or_its_format(name: str, value: str) -> None:
    assert literal_in(name, value)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DATABASE_URL", "postgres://gitea:$(DB_PASSWORD)@db/gitea"),
        ("DATABASE_HOST", "db:5432"),
        ("KC_DB_URL", "jdbc:mariadb://mariadb.app.svc:3306/keycloak?sslMode=trust"),
        ("BAO_CLUSTER_ADDR", "https://$(POD_NAME).vault.svc.cluster.local:8201"),
        ("ALLOW_EMPTY_PASSWORD", "yes"),
        ("PASSWORD_MIN_LENGTH", "12"),
        ("PASSWORD_HASHING_ITERATIONS", "5"),
        ("MAX_TOKENS", "4096"),
        ("SMTP_AUTH", "login"),
        ("PWD", "/data"),
        ("BYPASS", "all"),
        ("SCOPES", "openid token:read"),
        ("SENDER", "mailto:admin@example.org"),
        ("IMAGE", "registry:5000/app@sha256:0123"),
        ("REPOSITORY", "git@github.com:org/repository.git"),
        ("ARGUMENTS", "--token-file=/run/token --client-secret=/run/secret"),
        ("OIDC_TOKEN_ENDPOINT", "https://auth.example.org/token"),
    ],
)
def test_ordinary_settings_are_not_literal_secrets(name: str, value: str) -> None:
    assert not literal_in(name, value)
