"""Creates a Git repository before Gitea's first backup, so that the restore test has one to compare."""

import json
from datetime import UTC, datetime
from http import HTTPStatus
lazy from collections.abc import Callable

from clusterspec.core import text
from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.lab.units import first_run, publishing
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.probes.oidc.relying_party import Access, basic_auth_header
from clusterspec.probes.web import http
from clusterspec.target import credentials
from clusterspec.target.secret import Secret
lazy from clusterspec.lab.lab import Lab

_NAME = "handbook"
_MIN_AGE_SECONDS = 8
"""A restore test ignores what is newer than the backup's start, less 5 s. Timestamps have whole seconds."""


def poll_first_backup(lab: Lab) -> tuple[str, ...]:
    """Return why Gitea has no backup with a repository yet. Raises OSError or CannotObserve on API errors."""
    path = "/apis/batch/v1/namespaces/gitea/cronjobs/gitea-backup"
    if (lab.api().get("CronJob gitea/gitea-backup", path) or {}).get("status"):
        return first_run.poll_first_job(lab, "gitea", "gitea-backup")
    admin = credentials.read_secret(lab.api(), "gitea", "gitea-admin-password")
    if not {"username", "password"} <= admin.keys():
        return ("the Secret gitea/gitea-admin-password has no username and password yet",)
    headers = basic_auth_header(Access(admin["username"], Secret("gitea-admin", admin["password"])))

    def send(method: str, path: str, body: bytes | None) -> object:
        return http.request(
            publishing.internet_vantage(lab),
            method,
            f"https://{lab.inventory.services['gitea'].host}/api/v1{path}",
            verify=acme.root_ca_file(lab, lab.acme.environment),
            headers={**headers, "Content-Type": "application/json"},
            body=body,
            timeout=20.0,
        )

    return ensure_repository(send, admin["username"], datetime.now(UTC)) or first_run.poll_first_job(
        lab, "gitea", "gitea-backup"
    )


def ensure_repository(
    send: Callable[[str, str, bytes | None], object], owner: str, now: datetime
) -> tuple[str, ...]:
    """Create the repository if it is missing, and return why a backup must not start yet."""
    response = send("GET", f"/repos/{owner}/{_NAME}", None)
    if isinstance(response, http.Response) and response.status == HTTPStatus.NOT_FOUND:
        settings = {"name": _NAME, "private": True, "auto_init": True, "readme": "Default"}
        response = send("POST", "/user/repos", json.dumps(settings).encode())
    if not isinstance(response, http.Response) or response.status >= HTTPStatus.MULTIPLE_CHOICES:
        return (f"Gitea has not created the repository {_NAME}: {response}",)
    created = text.parse_utc_time(str((parse_json_object(response.body) or {}).get("created_at")))
    is_new = created is not None and (now - created).total_seconds() < _MIN_AGE_SECONDS
    return (f"the repository {_NAME} is too new to be compared with a backup",) if is_new else ()
