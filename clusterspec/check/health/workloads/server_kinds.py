"""Recognize commonly shared servers, such as databases, from their clients' error messages."""

import re
from dataclasses import dataclass

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list

_MAX_STACK_FRAMES = 8


@dataclass(frozen=True, slots=True)
class ServerKind:
    """A server product and its default port.

    Attributes:
        programs: A regular expression for the server's image names.
        words: A regular expression for the client drivers and distinctive errors in a client's log.

    """

    name: str
    port: int
    programs: str
    words: str

    def is_behind(self, snapshot: Snapshot, ref: Ref) -> bool:
        """Whether the Service `ref` exposes this type of server, judging by its port, name or pod images."""
        service = Service(snapshot, ref)
        ports = get_list(service.spec, "ports")
        images = (
            spec.get("image", "") for pod in service.pods().values() for spec in get_containers(pod)[:1]
        )
        names = (ref.name, *(image.rpartition("/")[2].partition(":")[0] for image in images))
        # The pattern must not match companion tools such as `mysql-exporter` or `redis-commander`.
        program = re.compile(rf"(?:[\w-]+-)?(?:{self.programs})(?:-server|-cluster)?")
        has_port = any(self.port in {port.get("port"), port.get("targetPort")} for port in ports)
        return has_port or any(map(program.fullmatch, names))


KINDS = (
    ServerKind(
        "PostgreSQL",
        5432,
        r"postgres(?:ql)?|pgbouncer|timescaledb|postgis",
        r"(?i)postgres|psycopg|asyncpg|npgsql|\bpgx\b|\bpq: |\bPG::|PSQLException|too many clients already"
        r"|remaining connection slots|password authentication failed",
    ),
    ServerKind(
        "MySQL",
        3306,
        r"mysql|mariadb(?:-galera)?|percona",
        r"(?i:mysql|mariadb|access denied for user)|Too many connections",
    ),
    ServerKind(
        "Redis", 6379, r"redis|valkey", r"(?i)redis|jedis|valkey|WRONGPASS|NOAUTH|max number of clients"
    ),
    ServerKind("MongoDB", 27017, r"mongo(?:db)?", r"(?i)mongo"),
    ServerKind("RabbitMQ", 5672, r"rabbitmq", r"(?i)rabbitmq|amqp|\bpika\b"),
)


def identify_server_kind(log: str, error: str) -> ServerKind | None:
    """Return the server type named in an error or its stack trace. Other lines may concern other servers."""
    frames = [
        text for text in log.rpartition(error)[2].splitlines()[1:_MAX_STACK_FRAMES] if text[:1].isspace()
    ]
    return next((kind for text in (error, *frames) for kind in KINDS if re.search(kind.words, text)), None)
