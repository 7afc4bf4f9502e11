"""Read etcd member status through the HTTP/JSON gateway of the v3 API."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
lazy from pathlib import Path

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object
lazy from clusterspec.probes.vantage import Vantage

ETCD_PORT = 2379
"""The port for clients."""
_OK = 200
_ALARM = re.compile(r"\b(NOSPACE|CORRUPT)\b")


@dataclass(frozen=True, slots=True)
class Certificates:
    """PEM files: etcd's certificate authority, a client certificate and its key."""

    ca: Path
    cert: Path
    key: Path


@dataclass(frozen=True, slots=True)
class EtcdRefused(NetworkFailure):
    """The member responded with an error, for example that there is no leader."""

    status: int
    reason: str

    def __str__(self) -> str:
        return f"etcd refused ({self.status}): {self.reason}"


@dataclass(frozen=True, slots=True)
class Status:
    """The status of one etcd member.

    `member` and `leader` are hexadecimal ids; `leader` is "" if the member knows no leader. `quota_bytes` is the
    database size limit, or 0 if etcd does not report it.
    """

    member: str
    leader: str
    version: str
    learner: bool = False
    errors: tuple[str, ...] = ()
    raft_term: int = field(default=0, compare=False)
    database_bytes: int = field(default=0, compare=False)
    quota_bytes: int = field(default=0, compare=False)

    @property
    def alarms(self) -> frozenset[str]:
        """The alarms among its errors: "NOSPACE", "CORRUPT"."""
        return frozenset(_ALARM.findall(" ".join(self.errors)))

    def __str__(self) -> str:
        role = f"follows {self.leader}" if self.leader else "knows no leader"
        role = "leads" if self.leader and self.leader == self.member else role
        errors = f", errors: {'; '.join(self.errors)}" if self.errors else ""
        return f"{self.member} {role}, etcd {self.version}{errors}"


@dataclass(frozen=True, slots=True)
class Member:
    """An entry of etcd's member list. `id` is hexadecimal, and `name` is "" until the member first starts."""

    id: str
    name: str
    peer_urls: tuple[str, ...]
    client_urls: tuple[str, ...]
    learner: bool = False

    def __str__(self) -> str:
        return f"{self.name or 'a member that never started'} at {', '.join(self.peer_urls)}"


def etcd_client_url(address: object) -> str:
    """Return the URL at which the member with this address serves clients."""
    return f"https://{address}:{ETCD_PORT}"


def get_member_status(
    vantage: Vantage, url: str, certs: Certificates, timeout: float = 5.0
) -> Status | NetworkFailure:
    """Return the status of the member at an endpoint, in `timeout` seconds at most. It needs no quorum."""
    reply = _post_json(vantage, url, certs, "/v3/maintenance/status", {}, timeout=timeout)
    if isinstance(reply, NetworkFailure):
        return reply
    return Status(
        member=_format_id(get_mapping(reply, "header").get("member_id")),
        leader=_format_id(reply.get("leader")),
        version=reply.get("version", ""),
        learner=bool(reply.get("isLearner")),
        errors=tuple(reply.get("errors", ())),
        raft_term=int(reply.get("raftTerm", 0)),
        database_bytes=int(reply.get("dbSize", 0)),
        quota_bytes=int(reply.get("dbSizeQuota", 0)),
    )


def list_members(
    vantage: Vantage, url: str, certs: Certificates, timeout: float = 5.0
) -> tuple[Member, ...] | NetworkFailure:
    """Return the member list from the endpoint `url`, sorted by name. The request fails without a leader."""
    reply = _post_json(vantage, url, certs, "/v3/cluster/member/list", {}, timeout=timeout)
    if isinstance(reply, NetworkFailure):
        return reply
    cluster_members = (
        Member(
            _format_id(entry.get("ID")),
            entry.get("name", ""),
            tuple(entry.get("peerURLs", ())),
            tuple(entry.get("clientURLs", ())),
            bool(entry.get("isLearner")),
        )
        for entry in get_list(reply, "members")
    )
    return tuple(sorted(cluster_members, key=lambda member: (member.name, member.id)))


def _post_json(
    vantage: Vantage, url: str, certs: Certificates, path: str, body: JsonObject, *, timeout: float
) -> JsonObject | NetworkFailure:
    reply = http.request(
        vantage,
        "POST",
        url.rstrip("/") + path,
        verify=certs.ca,
        cert=(certs.cert, certs.key),
        headers={"Content-Type": "application/json"},
        body=json.dumps(body).encode(),
        timeout=timeout,
    )
    if isinstance(reply, NetworkFailure):
        return reply
    document = read_json_object(reply)
    if reply.status != _OK:
        reason = reply.text if document is None else document.get("message") or document.get("error")
        return EtcdRefused(reply.status, str(reason or "no reason given"))
    return (
        Malformed(f"not a JSON object: {redact_and_truncate(reply.text, 200)!r}")
        if document is None
        else document
    )


def _format_id(number: str | int | None) -> str:
    """Convert a 64-bit id from JSON's decimal text to the hex of etcd's tools."""
    return f"{int(number):x}" if number and int(number) else ""
