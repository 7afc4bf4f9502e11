"""Writes and reads canaries: test data that is never removed, so that a later run can detect data loss."""

import contextlib
import secrets
import time
from abc import ABC, abstractmethod
from collections.abc import Generator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

from clusterspec.core.findings.finding import Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.text import join_with_and
from clusterspec.probes.observability import logs, prometheus
from clusterspec.probes.observability.servers import Backend, Failed, Server
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.products.application import AdminClient
from clusterspec.probes.products.matrix.api import open_temporary_admin
from clusterspec.probes.products.session import Session
from clusterspec.probes.secret_stores.vault import VaultRefused
from clusterspec.probes.web.bodies import read_json_object
from clusterspec.target.canaries import format_data_name
from clusterspec.target.identity import administration as identity
from clusterspec.target.resources import kv
from clusterspec.target.resources.accounts import EMAIL_DOMAIN
from clusterspec.target.resources.gitea_stores import GiteaStores
from clusterspec.target.resources.images import Images
from clusterspec.target.resources.vault import VaultServers
from clusterspec.target.resources.zones import Zones
from clusterspec.target.secret import Secret

_ZONE_RECORDS = 2
_VICTORIA_LOGS_PREFIX = "/insert"
_CLOCK_TOLERANCE_SECONDS = 300


@dataclass(frozen=True, slots=True)
class CanaryData(ABC):
    """One application's canary. If the application is unavailable, methods raise `Found` or `CannotObserve`.

    A loss is reported for `subject`. `values` holds the canary's stored record, which the first `write` may extend.
    """

    subject: Ref
    values: dict[str, Any]

    @property
    def _name(self) -> str:
        return format_data_name(self.values["unique"])

    def write(self) -> None:
        """Store the data."""
        with self._translate_errors():
            self._write()

    def describe_loss(self) -> str | None:
        """Describe the data that the application has lost; return None if the data is intact."""
        with self._translate_errors():
            return self._describe_loss()

    @contextlib.contextmanager
    def _translate_errors(self) -> Generator[None]:
        try:
            yield
        except Failed as error:
            raise Found([error.finding]) from None
        except OSError as error:
            raise CannotObserve(f"the canary of {self.subject}", "this run", str(error)) from None

    @abstractmethod
    def _write(self) -> None: ...

    @abstractmethod
    def _describe_loss(self) -> str | None: ...


@dataclass(frozen=True, slots=True)
class GiteaRepository(CanaryData):
    """A private repository with a file in each file store. Reading its README needs the database and Git objects."""

    admin_session: Session

    def _write(self) -> None:
        settings = {"name": self._name, "private": True, "auto_init": True, "readme": "Default"}
        repository = self.admin_session.request_json(
            "create a repository", "POST", "/api/v1/user/repos", settings
        )
        self.values["repository"] = repository["full_name"]
        self.values["files"] = self._stores.write()

    @property
    def _stores(self) -> GiteaStores:
        return GiteaStores(self.admin_session, self.values["repository"], self._name)

    def _describe_loss(self) -> str | None:
        repository = self.values["repository"]
        path = f"/api/v1/repos/{quote(repository)}/raw/README.md"
        response = self.admin_session.send_request("read a file", "GET", path)
        if response.status == HTTPStatus.OK and self._name in response.text:
            # The canary of an earlier release has no files.
            losses = [*self._stores.list_losses(self.values.get("files", {}))]
            return (
                f"Gitea has the repository {repository}, but not {join_with_and(losses)}" if losses else None
            )
        # An outage or a rejected password is not a loss of data.
        self.admin_session.request_json("open the account", "GET", "/api/v1/user")
        return f"Gitea does not return README.md of the repository {repository} (HTTP {response.status})"


@dataclass(frozen=True, slots=True)
class IdentityUser(CanaryData):
    """A disabled user without groups, whose password is discarded."""

    provider: identity.Administration

    def _write(self) -> None:
        password = Secret(f"the password of {self._name}", secrets.token_urlsafe(24))
        person = identity.Person(self._name, f"{self._name}@{EMAIL_DOMAIN}", "Canary", "Example", password)
        self.provider.create_person(person, (), enabled=False)

    def _describe_loss(self) -> str | None:
        return None if self._name in self.provider.people(self._name) else f"there is no user {self._name}"


@dataclass(frozen=True, slots=True)
class MatrixUpload(CanaryData):
    """An uploaded file. Downloading it needs both the database and the media store."""

    administration: AdminClient
    anonymous_session: Session

    def _write(self) -> None:
        with open_temporary_admin(self.administration) as headers:
            session = replace(self.anonymous_session, headers=headers)
            upload = session.request_json(
                "upload a file", "POST", "/_matrix/media/v3/upload", self._name.encode()
            )
        self.values["media"] = upload["content_uri"].removeprefix("mxc://")

    def _describe_loss(self) -> str | None:
        media = self.values["media"]
        with open_temporary_admin(self.administration) as headers:
            session = replace(self.anonymous_session, headers=headers)
            # Servers before Matrix 1.11 only have the second path.
            for prefix in ("/_matrix/client/v1/media", "/_matrix/media/v3"):
                response = session.send_request("download a file", "GET", f"{prefix}/download/{quote(media)}")
                if response.body == self._name.encode():
                    return None
                if (read_json_object(response) or {}).get("errcode") != "M_UNRECOGNIZED":
                    return f"Matrix does not return the file mxc://{media} (HTTP {response.status})"
        raise OSError("the server has no media repository")


@dataclass(frozen=True, slots=True)
class VaultSecret(CanaryData):
    """A secret in the KV engine."""

    servers: VaultServers

    def _write(self) -> None:
        response = kv.call_kv_api(self.servers, "create_or_update_secret", self._name, {"canary": self._name})
        if isinstance(response, NetworkFailure):
            raise CannotObserve("the canary in Vault", self.servers.place.name, str(response))

    def _describe_loss(self) -> str | None:
        path = f"{self.servers.engine}/{self._name}"
        response = kv.call_kv_api(
            self.servers, "read_secret_version", self._name, raise_on_deleted_version=True
        )
        if isinstance(response, VaultRefused) and response.status == HTTPStatus.NOT_FOUND:
            return f"there is no secret {path}"
        if isinstance(response, NetworkFailure):
            raise CannotObserve("the canary in Vault", self.servers.place.name, str(response))
        return (
            None if response["data"]["data"] == {"canary": self._name} else f"the secret {path} has changed"
        )


@dataclass(frozen=True, slots=True)
class PowerDnsZone(CanaryData):
    """A separate DNS zone, because external-dns would recreate lost records in the cluster's zone."""

    zones: Zones

    def _write(self) -> None:
        records = self.zones.open_zone(self._name).fill(_ZONE_RECORDS)
        self.values["records"] = sorted(record.data for record in records)

    def _describe_loss(self) -> str | None:
        missing = sorted(set(self.values["records"]) - self.zones.list_record_data(self._name))
        zone = self.zones.open_zone(self._name).name
        return f"the zone {zone} has no record with {' or '.join(missing)}" if missing else None


@dataclass(frozen=True, slots=True)
class RegistryImage(CanaryData):
    """An image with an empty file."""

    images: Images

    def _write(self) -> None:
        self.values["image"] = self.images.make(0, "amd64", self._name)

    def _describe_loss(self) -> str | None:
        image = self.values["image"]
        return None if self.images.has_image(image) else f"the image {image} is missing or incomplete"


@dataclass(frozen=True, slots=True)
class PrometheusSamples(CanaryData):
    """The samples from before the canary's creation. Prometheus accepts no writes by default."""

    backend: Backend
    retention_seconds: float

    def _write(self) -> None:
        if not (samples := prometheus.query(self.backend(), "max(timestamp(up))")):
            raise OSError("Prometheus has no current sample of `up`")
        self.values["sampled_at"] = samples[0].value

    def _describe_loss(self) -> str | None:
        # The original samples expire, so the required age stops growing at half of the retention.
        window = self.retention_seconds / 2
        before = max(self.values["sampled_at"] + 1, time.time() - window)
        if prometheus.query(self.backend(), f"count(last_over_time(up[{window:.0f}s]))", at=before):
            return None
        return (
            f"there is no sample of `up` from before {datetime.fromtimestamp(before, UTC):%Y-%m-%d %H:%M} UTC"
        )


@dataclass(frozen=True, slots=True)
class AlertmanagerSilence(CanaryData):
    """A silence for an alert that does not exist. Another `write` postpones it."""

    backend: Backend

    def _write(self) -> None:
        # A pending silence is stored until it ends, yet is too short to be reported as forgotten.
        server, start = self.backend(), datetime.now(UTC) + timedelta(days=365)
        silence = {
            "id": (self._find_silence(server) or {}).get("id", ""),
            "matchers": [{"name": "alertname", "value": self._name, "isRegex": False}],
            "startsAt": start.isoformat(),
            "endsAt": (start + timedelta(minutes=1)).isoformat(),
            "createdBy": "clusterspec",
            "comment": self._name,
        }
        server.parsed("/api/v2/silences", server.ask("/api/v2/silences", silence))

    def _describe_loss(self) -> str | None:
        return None if self._find_silence(self.backend()) else f"there is no silence for {self._name}"

    def _find_silence(self, server: Server) -> JsonObject | None:
        for silence in server.json("/api/v2/silences"):
            if silence["comment"] == self._name and silence["status"]["state"] != "expired":
                return silence
        return None


@dataclass(frozen=True, slots=True)
class LogLine(CanaryData):
    """A line in Loki or VictoriaLogs. Another `write` adds a line that outlasts the earlier ones."""

    backend: Backend
    kind: str
    retention_seconds: float

    def _write(self) -> None:
        server = self.backend()
        path = f"{'' if self.kind == 'loki' else _VICTORIA_LOGS_PREFIX}/loki/api/v1/push"
        stream = {"stream": {"clusterspec_canary": self._name}, "values": [[str(time.time_ns()), self._name]]}
        response = server.ask(path, {"streams": [stream]})
        if response.status not in {HTTPStatus.OK, HTTPStatus.NO_CONTENT}:
            raise server.unusable(path, response)

    def _describe_loss(self) -> str | None:
        now, labels = time.time(), {"clusterspec_canary": self._name}
        query = logs.Question(labels, now - self.retention_seconds, now + _CLOCK_TOLERANCE_SECONDS, most=1)
        if logs.make_log_store(self.kind, self.backend()).lines(query):
            return None
        return f"there is no log line {self._name} within the retention period"
