"""ConfigMaps and Secrets are applied without kubectl."""

from types import SimpleNamespace

import pytest

from clusterspec.lab import applying

SECRET = "{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: dns}, data: {a: Yg==}}"


@pytest.mark.parametrize(
    ("manifest", "number"),
    [
        (f"{SECRET}\n---\n---\n{SECRET.replace('Secret', 'ConfigMap')}", 2),
        (f"{SECRET}\n---\n{SECRET.replace('Secret', 'Service')}", 0),
        (SECRET.replace(", namespace: dns", ""), 0),
        (SECRET[:-1], 0),
    ],
    ids=["both kinds", "another kind", "no namespace", "no YAML"],
)
def test_only_namespaced_secrets_and_configmaps_are_applied_without_kubectl(manifest, number):
    assert len(applying.parse_config_objects(manifest)) == number


@pytest.mark.parametrize(
    ("status", "said", "error"),
    [(500, "etcdserver: leader changed", ConnectionError), (403, "not for you", OSError)],
)
def test_server_error_is_retryable_and_a_forbidden_response_is_not(status, said, error):
    reply = SimpleNamespace(status=status, data=said.encode())
    api = SimpleNamespace(unrecorded=lambda: api, request=lambda *_, **__: reply)
    with pytest.raises(OSError, match=f"secret/key could not be applied: .*{said}") as raised:
        applying.apply(api, *applying.parse_config_objects(SECRET))
    assert raised.type is error
