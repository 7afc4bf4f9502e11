"""Generate the lab's random passwords and keys, which are stored only in Kubernetes Secrets.

On the platform a generator and a Secret replicator do this. The values never appear in an argument list, a file or
a log.
"""

import base64
import secrets
from http import HTTPStatus
lazy from collections.abc import Callable, Mapping

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.cluster.kubeapi import format_api_error
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.target.secret import Secret
lazy from clusterspec.lab.lab import Lab

_CREATED, _CONFLICT = 201, 409


def generate_password() -> str:
    """Return a new password: 43 characters that need no quoting in any of the lab's configuration files."""
    return secrets.token_urlsafe(32)


def generate_symmetric_key() -> str:
    """Return a new key of 256 bits, in base64."""
    return base64.b64encode(secrets.token_bytes(32)).decode()


def ensure_secret(
    lab: Lab, name: str, key: str, namespace: str, *copies: str, make: Callable[[], str] = generate_password
) -> Secret:
    """Return the value of a Secret with one key, created if missing, and copied to the namespaces in `copies`.

    `make` generates a new value. Missing namespaces are created, so that the Secret exists before its pods.

    Raises:
        OSError: the API rejected the request.
        CannotObserve: the API did not answer.

    """
    value = read(lab, name, key, namespace) or Secret(f"{name}/{key}", make())
    for target_namespace in (namespace, *copies):
        if read(lab, name, key, target_namespace) != value:
            _make_namespace(lab, target_namespace)
            encoded = base64.b64encode(value.reveal().encode()).decode()
            lab.apply(
                lab.render("secret.yaml", name=name, namespace=target_namespace, key=key, value=encoded)
            )
    return value


def read(lab: Lab, name: str, key: str, namespace: str) -> Secret | None:
    """Return the value of a Secret's key; None if it does not exist. Raises CannotObserve as `Api.get`."""
    path = f"/api/v1/namespaces/{namespace}/secrets/{name}"
    secret = lab.api().get(f"Secret {namespace}/{name}", path, optional=True)
    encoded = get_mapping(secret or {}, "data").get(key)
    return Secret(f"{name}/{key}", base64.b64decode(str(encoded)).decode()) if encoded else None


def add(lab: Lab, name: str, namespace: str, values: Mapping[str, Secret]) -> None:
    """Set keys of an existing Secret; its other keys remain.

    Raises:
        OSError: the API rejected the request; ConnectionError: it did not answer.

    """
    encoded = {key: base64.b64encode(value.reveal().encode()).decode() for key, value in values.items()}
    object_name = f"Secret {namespace}/{name}"
    reply = lab.api().request(
        "PATCH",
        f"/api/v1/namespaces/{namespace}/secrets/{name}",
        what=object_name,
        body={"data": encoded},
        kind="application/merge-patch+json",
    )
    if isinstance(reply, NetworkFailure):
        msg = f"{object_name} could not be changed: {reply}"
        raise ConnectionError(msg)
    if reply.status != HTTPStatus.OK:
        msg = f"{object_name} could not be changed: {format_api_error(reply)}"
        raise OSError(msg)


def require_secret(lab: Lab, name: str, key: str, namespace: str) -> Secret:
    """Return the value of a Secret's key that another component creates.

    Raises:
        OSError: the Secret or the key does not exist.
        CannotObserve: as `Api.get`.

    """
    value = read(lab, name, key, namespace)
    if value is None:
        msg = f"the Secret {namespace}/{name} has no key '{key}'"
        raise OSError(msg)
    return value


def _make_namespace(lab: Lab, name: str) -> None:
    # Create instead of apply, because another bootstrap step may have applied the namespace with more fields.
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
    object_name = f"namespace {name}"
    reply = lab.api().request(
        "POST", "/api/v1/namespaces", what=object_name, body=body, kind="application/json"
    )
    if isinstance(reply, NetworkFailure):
        msg = f"{object_name} could not be created: {reply}"
        raise ConnectionError(msg)
    if reply.status not in {_CREATED, _CONFLICT}:
        msg = f"{object_name} could not be created: {format_api_error(reply)}"
        raise OSError(msg)
