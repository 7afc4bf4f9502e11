"""Check that a database still accepts the password in its Secret.

A database reads the password from the environment only when it initialises its data directory, and clients keep their
connections. The check runs the server's own client against the pod IP, since loopback is often trusted, and passes
the password on stdin.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import decode_data, name_of, namespace_of
from clusterspec.core.kube.objects import Objects, ref_of, running_pods
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes import refusals
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.recovery.templates import find_config_uses
from clusterspec.probes.vantage import Vantage

PASSWORD_REJECTED = Rule(
    "PasswordRejected",
    summary="A database rejects the password in its Secret, so restarted clients cannot log in.",
    remediation="Restore the previous password in the Secret, or set the new password in the database.",
    failing="The Secret got a new password after PostgreSQL had initialised its data directory.",
    harmless="The password was changed in the Secret and in the database.",
)
_MYSQL = (
    'MYSQL_PWD=$(cat) "$(command -v mariadb || echo mysql)" --no-defaults -h"$1" -u"{user}" -e "select 1"'
)
_POSTGRES = 'PGPASSWORD=$(cat) psql -w -h "$1" -U "${POSTGRES_USER:-postgres}" -d postgres -c "select 1"'
_REDIS = 'REDISCLI_AUTH=$(cat) "$(command -v redis-cli || echo valkey-cli)" -e -h "$1" ping'
_LOGINS = (
    (r"mariadb|mysql", r"(MARIADB|MYSQL)_PASSWORD", _MYSQL.format(user="${MARIADB_USER:-${MYSQL_USER:?}}")),
    (r"postgres(ql)?", r"POSTGRES_PASSWORD", _POSTGRES),
    (r"redis|valkey", r"(REDIS|VALKEY)_PASSWORD", _REDIS),
)
"""For each database: a pattern for its image name, a pattern for its password variable, and a login script."""
_WRONG_PASSWORD_ERROR = re.compile(r".*(Access denied|password authentication failed|WRONGPASS).*")


@dataclass(frozen=True, slots=True)
class Login:
    """A database password from a Secret, and the database container in which to test it.

    `address` is the pod's IP. The login `script` takes the address as `$1` and the password on stdin.
    """

    namespace: str
    pod: str
    container: str
    address: str
    secret: Ref
    key: str
    script: str = field(repr=False)
    password: bytes = field(repr=False)

    def __str__(self) -> str:
        return f"{self.namespace}/{self.pod} (password: key {self.key} of {self.secret})"


def list_logins(api: Api) -> list[Login]:
    """Return the logins of the running databases whose password comes from a Secret."""
    objects = snapshots.take_snapshot(api, "Pod", "Secret")
    return [login for pod in running_pods(objects) for login in _list_pod_logins(objects, pod)]


def list_logins_using_secret(api: Api, namespace: str, secret: str) -> list[Login]:
    """Return the logins whose password comes from this Secret. No other Secret is read."""
    path = f"/api/v1/namespaces/{namespace}"
    pods = api.list(f"the pods of {namespace}", f"{path}/pods")
    resource = api.get(f"the Secret {namespace}/{secret}", f"{path}/secrets/{secret}", optional=True)
    items = [*({**pod, "kind": "Pod"} for pod in pods), *([resource] if resource else ())]
    objects = Objects(items, datetime.now(UTC), {}, namespace=namespace)
    return [login for pod in running_pods(objects) for login in _list_pod_logins(objects, pod)]


def _list_pod_logins(objects: Objects, pod: JsonObject) -> Iterator[Login]:
    images = {
        container["name"]: re.split(r"[:@]", container["image"].rpartition("/")[2])[0]
        for container in get_list(pod, "spec", "containers")
    }
    for usage in find_config_uses(pod["spec"]):
        secret = objects.get(Ref(usage.kind, namespace_of(pod), usage.name))
        is_variable = usage.kind == "Secret" and usage.how == "variable"
        if not secret or not is_variable or not (address := get_mapping(pod, "status").get("podIP")):
            continue
        for key, value in decode_data(secret).items():
            if usage.key and usage.key != key:
                continue
            # For envFrom, the target is a prefix.
            variable = usage.target if usage.key else usage.target + key
            image = images.get(usage.container, "")
            for image_pattern, variable_pattern, script in _LOGINS:
                if re.fullmatch(image_pattern, image) and re.fullmatch(variable_pattern, variable):
                    container_fields = (namespace_of(pod), name_of(pod), usage.container, address)
                    yield Login(*container_fields, ref_of(secret), key, script, value)


def find_rejected_passwords(found: Sequence[Login], inside: Callable[[Login], Vantage]) -> list[Finding]:
    """Try each login once and return a finding for each rejected password.

    `inside` returns a `Vantage` that runs commands in the login's database container. Raises CannotObserve if a
    login fails for a reason other than its password.
    """
    findings: list[Finding] = []
    for login in found:
        if rejection := _try_login(login, inside(login)):
            message = (
                f"the database {login.namespace}/{login.pod} rejects the password in Secret key "
                f"{login.key}, so restarted clients cannot log in"
            )
            findings.append(Finding.of(PASSWORD_REJECTED, login.secret, message, rejection))
    return findings


def accepts_password(login: Login, password: bytes, place: Vantage) -> bool:
    """Return whether the database accepts a password now, even if it rejected that password earlier in the run.

    `place` runs commands in the database container. May raise CannotObserve.
    """
    with refusals.allow_retries():
        return not _try_login(replace(login, password=password), place)


def _try_login(login: Login, container: Vantage) -> str:
    """Return the database's error if it refuses the password; "" if it accepts it."""
    server = f"the database {login.namespace}/{login.pod}/{login.container}"
    with refusals.track_attempt(refusals.Credential(server, login.password.hex())) as attempt:
        if attempt.earlier:
            return refusals.NOT_SENT_AGAIN
        process = container.run(("/bin/sh", "-c", login.script, "sh", login.address), stdin=login.password)
        if rejection := _WRONG_PASSWORD_ERROR.search(process.stderr + process.stdout):
            attempt.refusal = refusals.Refusal(process.returncode)
            return rejection[0]
        if process.returncode:
            raise CannotObserve(
                f"the login at {login}", container.name, redact_and_truncate(process.stderr.strip(), 200)
            )
        attempt.accepted = True
        return ""
