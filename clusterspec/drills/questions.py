"""Checks on restored data. Each check returns findings, which never include file contents."""

from __future__ import annotations

import socket
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import PurePosixPath

from clusterspec.drills import applications, databases, rules, watch
from clusterspec.drills.applications import Application
from clusterspec.drills.drill import Drill
from clusterspec.drills.model import CannotDrill, Files, Place, Server
from clusterspec.drills.site import NO_PROGRAM
from clusterspec.findings.finding import Finding
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed
from clusterspec.probes.web import pages

_ABSENT, _EMPTY = 3, 4
_HAS = (
    f'[ -f "$1" ] || exit {_ABSENT}; [ -s "$1" ] || exit {_EMPTY}; '
    # Whole words, except in a binary file, where the byte beside a text may be any letter.
    'case $2 in ""|[!a-zA-Z0-9]*|*[!a-zA-Z0-9]) words= ;; *) words=w ;; esac; '
    r"""[ -n "$words" ] && tr -dc '\0' <"$1" | tr '\0' '\n' | grep -q '^' && words=; """
    # BusyBox' grep reads a line only up to its first NUL.
    r"""[ -z "$2" ] || tr '\0' '\n' <"$1" | grep -qF$words -e "$2" """
)
_SHOWN_ROWS = 3
_COLUMNS = " | "


@dataclass(frozen=True, slots=True)
class OnePort(Forwarded):
    """Every connection leads to this port of the pod, whatever the URL says."""

    port: int = 0

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `Vantage.dial`."""
        del port
        return Forwarded.dial(self, host, self.port, timeout=timeout)


def _wrong(drill: Drill, message: str, output: str = "") -> list[Finding]:
    copy, drill.is_refuted = drill.copy, True
    if stopped := watch.stopped(drill.site):
        return [*stopped.findings]
    where = f"in the copy of {copy.origin.data.ref} from {copy.name or 'its newest backup'}"
    said = drill.site.without_secrets(message)
    return [rules.finding(copy.origin.backup.plan, rules.RESTORED_DATA_WRONG, f"{where}, {said}", output)]


def _files(drill: Drill) -> Files:
    if drill.copy.files is None or drill.copy.dump:
        raise ValueError(
            f"the backup of {drill.copy.origin.data.ref} is a database and has no files: use a query step"
        )
    return drill.copy.files


def _restored_path(drill: Drill, path: str) -> str:
    """Return a file's path in the reader container. path: as the application sees it, or relative to the PVC root."""
    origin, files = drill.copy.origin, _files(drill)
    places = (
        applications.path_in_claim(user, drill.site.live(user, origin.snapshot), origin.data.ref, path)
        for user in origin.applications
    )
    inside = next(filter(None, places), None) if path.startswith("/") else PurePosixPath(path)
    if inside is None or ".." in inside.parts:
        raise ValueError(f"{path} is not where an application mounts {origin.data.ref}")
    is_backed_up = inside.is_relative_to(files.sub_path)
    return str(PurePosixPath(files.folder, inside.relative_to(files.sub_path))) if is_backed_up else ""


def file(drill: Drill, path: str, text: str = "") -> list[Finding]:
    """Check that a file contains the text or, if no text is given, is not empty."""
    done = drill.site.shell(_files(drill).reader)(_HAS, _restored_path(drill, path), text)
    if not done.returncode:
        return []
    state = {_ABSENT: "does not exist", _EMPTY: "is empty"}.get(done.returncode, f"does not contain “{text}”")
    return _wrong(drill, f"the file {path} {state}", done.stderr)


def row(drill: Drill, statement: str, wanted: str, database: str = "", sqlite: str = "") -> list[Finding]:
    """Check that a query returns a row, written with " | " between its columns.

    sqlite: the path of a database file. By default, the query goes to the restored server.
    """
    done = _of_sqlite(drill, sqlite, statement) if sqlite else _of_server(drill, database, statement)
    if done.returncode:
        return _wrong(drill, f"the query “{statement}” fails", done.stderr)
    rows = [line.replace("\t", _COLUMNS) for line in done.stdout.splitlines()]
    # A server may keep responding while the watchdog truncates its files.
    if not watch.is_calm(drill.site) and (stopped := watch.stopped(drill.site)):
        drill.is_refuted = True
        return [*stopped.findings]
    if wanted in rows:
        return []
    return _wrong(drill, f"the query “{statement}” returns {_shown(rows)}; expected “{wanted}”")


def _shown(rows: Sequence[str]) -> str:
    more = f" and {len(rows) - _SHOWN_ROWS} more rows" if rows[_SHOWN_ROWS:] else ""
    return ", ".join(f"“{row[:80]}”" for row in rows[:_SHOWN_ROWS]) + more or "no row"


def _of_sqlite(drill: Drill, path: str, statement: str) -> Completed:
    site, files = drill.site, _files(drill)
    done = databases.query_sqlite(site.shell(files.reader), _restored_path(drill, path), statement)
    for running in drill.applications:
        if done.returncode == NO_PROGRAM and running.pod == files.reader.pod and path.startswith("/"):
            done = databases.query_sqlite(site.shell(Place(running.pod, running.container)), path, statement)
    if done.returncode == NO_PROGRAM:
        raise CannotDrill("neither the backup's image nor a started application's image has sqlite3")
    return done


def started_server(drill: Drill, running: Application) -> Server | None:
    """Return the application as a database server once it has replayed its log; None if it is not a server."""
    shell = drill.site.shell(Place(running.pod, running.container))
    if not (engine := databases.engine_of(shell)):
        return None
    drill.site.wait(
        lambda: databases.ping(shell, engine).returncode,
        lambda status: status in {0, NO_PROGRAM},
        "the server accepts its configured credentials",
        "pod_ready",
    )
    return Server(running.pod, running.container, engine)


def _server(drill: Drill) -> Server:
    if server := next((copy.server for copy in reversed(drill.copies) if copy.server), None):
        return server
    for running in reversed(drill.applications):
        if server := started_server(drill, running):
            return server
    raise ValueError(
        "no MariaDB, MySQL or PostgreSQL server runs on the copy: start its application first, "
        'or write `in the SQLite file "PATH"`'
    )


def _of_server(drill: Drill, database: str, statement: str) -> Completed:
    server = _server(drill)
    shell = drill.site.shell(Place(server.pod, server.container))
    done = databases.query(shell, server.engine, database or server.database, statement)
    if done.returncode == NO_PROGRAM:
        raise CannotDrill(f"the image of the container {server.container} has no client for its database")
    return done


def page(drill: Drill, path: str, text: str, port: int = 0) -> list[Finding]:
    """Check that the last started application serves a page containing the text.

    path: "/PATH", or "http://HOST/PATH" if the application needs its hostname. port: defaults to the first port.
    """
    if not drill.applications:
        raise ValueError("no application is running: first add the step `When its application is started on the copy`")
    running, site = drill.applications[-1], drill.site
    if not path.startswith(("/", "http://")):
        raise ValueError(f'write the page {path} as "/PATH" or "http://HOST/PATH"')
    if not (port or running.port):
        raise ValueError(f'{running.workload} declares no port: write `the page "{path}" on port NUMBER`')
    url = f"http://localhost{path}" if path.startswith("/") else path
    vantage = OnePort(site.api, site.namespace, running.pod, port=port or running.port)
    answer = site.wait(
        lambda: pages.visit(vantage, url),
        lambda answer: isinstance(answer, pages.Page) and not answer.dead_end,
        f"the copy answers for {path}",
        "website_answers",
    )
    if not isinstance(answer, pages.Page):
        message = f"the restored application does not respond on port {port or running.port}: {answer}"
        drill.is_refuted = True
        if stopped := watch.stopped(site):
            return [*stopped.findings]
        log = site.log(Place(running.pod, running.container))
        return [rules.finding(running.workload, rules.NOT_STARTING_ON_COPY, message, log)]
    if not answer.served:
        return _wrong(drill, f"the page {path} returns HTTP status {answer.response.status}")
    if barrier := answer.interception.description:
        # A login shows nothing about the restored data, so the backup is not blamed.
        raise CannotObserve(f"the page {path}", "the restore test", f"the request ends at {barrier}")
    return [] if answer.has(text) else _wrong(drill, f"the page {path} does not contain “{text}”")


def age(drill: Drill, at_most: timedelta) -> list[Finding]:
    """Check the age of the restored backup, using the timestamp in backup storage."""
    copy = drill.copy
    if not copy.taken:
        raise CannotDrill("the backup time is unknown because the scenario uses a custom restore command")
    if datetime.now(UTC) - datetime.fromisoformat(copy.taken) <= at_most:
        return []
    message = f"the newest backup in its store was taken at {copy.taken}"
    return [rules.finding(copy.origin.backup.plan, rules.BACKUP_TOO_OLD, message)]
