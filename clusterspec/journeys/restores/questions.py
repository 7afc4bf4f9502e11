"""The checks that scenario steps run on restored data: files, query results, web pages and backup age.

Each check returns findings, which never include file contents. A failed content check sets `drill.is_refuted`, so that
the backup does not count as verified. If the disk watchdog stopped the pod because a disk was nearly full, that is
reported instead.
"""

import socket
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import PurePosixPath

from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.restores import applications, databases, rules, watch
from clusterspec.journeys.restores.applications import RestoredApplication
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.journeys.restores.model import CannotDrill, ContainerRef, RestoredFiles, RestoredServer
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed
from clusterspec.probes.web import pages
from clusterspec.probes.web.body_text import body_has_words

_EXIT_ABSENT, _EXIT_EMPTY = 3, 4
_CONTAINS_SCRIPT = (
    f'[ -f "$1" ] || exit {_EXIT_ABSENT}; [ -s "$1" ] || exit {_EXIT_EMPTY}; '
    # Match whole words only, except in a binary file, where the bytes next to the text may happen to be letters.
    'case $2 in ""|[!a-zA-Z0-9]*|*[!a-zA-Z0-9]) words= ;; *) words=w ;; esac; '
    r"""[ -n "$words" ] && tr -dc '\0' <"$1" | tr '\0' '\n' | grep -q '^' && words=; """
    # BusyBox' grep reads a line only up to its first NUL.
    r"""[ -z "$2" ] || tr '\0' '\n' <"$1" | grep -qF$words -e "$2" """
)
_SHOWN_ROWS = 3
_COLUMN_SEPARATOR = " | "


@dataclass(frozen=True, slots=True)
class FixedPortForward(Forwarded):
    """A port forward that sends every connection to one port of a pod, regardless of the port in the URL."""

    port: int = 0

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Connect to the fixed port, ignoring the requested one."""
        del port
        return Forwarded.dial(self, host, self.port, timeout=timeout)


def _report_wrong_data(drill: RestoreTest, message: str, output: str = "") -> list[Finding]:
    copy, drill.is_refuted = drill.copy, True
    if watchdog_error := watch.find_stop_error(drill.site):
        return [*watchdog_error.findings]
    where = f"in the copy of {copy.origin.data.ref} from {copy.name or 'its newest backup'}"
    redacted_message = drill.site.without_secrets(message)
    return [
        rules.build_finding(
            copy.origin.backup.plan, rules.RESTORED_DATA_WRONG, f"{where}, {redacted_message}", output
        )
    ]


def _get_restored_files(drill: RestoreTest) -> RestoredFiles:
    if drill.copy.files is None or drill.copy.dump:
        raise ValueError(
            f"the backup of {drill.copy.origin.data.ref} is a database and has no files: use a query step"
        )
    return drill.copy.files


def _restored_path(drill: RestoreTest, path: str) -> str:
    """Return a file's path in the container that mounts the restored PVC; "" if the backup does not cover it.

    `path` is either absolute, as the application sees it, or relative to the PVC root.
    """
    origin, files = drill.copy.origin, _get_restored_files(drill)
    candidate_paths = (
        applications.resolve_path_in_pvc(
            workload, drill.site.live(workload, origin.snapshot), origin.data.ref, path
        )
        for workload in origin.applications
    )
    pvc_path = next(filter(None, candidate_paths), None) if path.startswith("/") else PurePosixPath(path)
    if pvc_path is None or ".." in pvc_path.parts:
        raise ValueError(f"{path} is not where an application mounts {origin.data.ref}")
    is_backed_up = pvc_path.is_relative_to(files.sub_path)
    return str(PurePosixPath(files.folder, pvc_path.relative_to(files.sub_path))) if is_backed_up else ""


def check_file(drill: RestoreTest, path: str, text: str = "") -> list[Finding]:
    """Check that a file contains the text or, if no text is given, is not empty."""
    shell = drill.site.shell(_get_restored_files(drill).reader)
    process = shell(_CONTAINS_SCRIPT, _restored_path(drill, path), text)
    if not process.returncode:
        return []
    state = {_EXIT_ABSENT: "does not exist", _EXIT_EMPTY: "is empty"}.get(
        process.returncode, f"does not contain “{text}”"
    )
    return _report_wrong_data(drill, f"the file {path} {state}", process.stderr)


def check_row(
    drill: RestoreTest, statement: str, wanted: str, database: str = "", sqlite: str = ""
) -> list[Finding]:
    """Check that an SQL query returns the row `wanted`, which is written with " | " between its columns.

    The query runs on the restored database server, unless `sqlite` gives the path of a SQLite file.
    """
    process = _query_sqlite(drill, sqlite, statement) if sqlite else _query_server(drill, database, statement)
    if process.returncode:
        return _report_wrong_data(drill, f"the query “{statement}” fails", process.stderr)
    rows = [line.replace("\t", _COLUMN_SEPARATOR) for line in process.stdout.splitlines()]
    # A server may keep responding while the watchdog truncates its files.
    if not watch.is_untriggered(drill.site) and (watchdog_error := watch.find_stop_error(drill.site)):
        drill.is_refuted = True
        return [*watchdog_error.findings]
    if wanted in rows:
        return []
    return _report_wrong_data(
        drill, f"the query “{statement}” returns {_format_rows(rows)}; expected “{wanted}”"
    )


def _format_rows(rows: Sequence[str]) -> str:
    more = f" and {len(rows) - _SHOWN_ROWS} more rows" if rows[_SHOWN_ROWS:] else ""
    return ", ".join(f"“{row[:80]}”" for row in rows[:_SHOWN_ROWS]) + more or "no row"


def _query_sqlite(drill: RestoreTest, path: str, statement: str) -> Completed:
    site, files = drill.site, _get_restored_files(drill)
    process = databases.query_sqlite(site.shell(files.reader), _restored_path(drill, path), statement)
    for application in drill.applications:
        can_open_file = application.pod == files.reader.pod and path.startswith("/")
        if process.returncode == EXIT_PROGRAM_MISSING and can_open_file:
            shell = site.shell(ContainerRef(application.pod, application.container))
            process = databases.query_sqlite(shell, path, statement)
    if process.returncode == EXIT_PROGRAM_MISSING:
        raise CannotDrill("neither the backup's image nor a started application's image has sqlite3")
    return process


def await_database_server(drill: RestoreTest, application: RestoredApplication) -> RestoredServer | None:
    """Return the application as a database server once it has replayed its log; None if it is not a server."""
    shell = drill.site.shell(ContainerRef(application.pod, application.container))
    if not (engine := databases.detect_engine(shell)):
        return None
    drill.site.wait(
        lambda: databases.ping(shell, engine).returncode,
        lambda status: status in {0, EXIT_PROGRAM_MISSING},
        "the server accepts its configured credentials",
        "pod_ready",
    )
    return RestoredServer(application.pod, application.container, engine)


def _find_server(drill: RestoreTest) -> RestoredServer:
    if server := next((copy.server for copy in reversed(drill.copies) if copy.server), None):
        return server
    for application in reversed(drill.applications):
        if server := await_database_server(drill, application):
            return server
    raise ValueError(
        "no MariaDB, MySQL or PostgreSQL server runs on the restored data: start its application first, "
        'or write `in the SQLite file "PATH"`'
    )


def _query_server(drill: RestoreTest, database: str, statement: str) -> Completed:
    server = _find_server(drill)
    shell = drill.site.shell(ContainerRef(server.pod, server.container))
    process = databases.query(shell, server.engine, database or server.database, statement)
    if process.returncode == EXIT_PROGRAM_MISSING:
        raise CannotDrill(f"the image of the container {server.container} has no client for its database")
    return process


def check_page(drill: RestoreTest, path: str, text: str, port: int = 0) -> list[Finding]:
    """Check that the last started application serves a page containing the text.

    `path` is "/PATH", or "http://HOST/PATH" if the application needs its hostname. `port` defaults to the
    application's first declared port.
    """
    if not drill.applications:
        raise ValueError(
            "no application is running: first add the step `When its application is started on the copy`"
        )
    application, site = drill.applications[-1], drill.site
    if not path.startswith(("/", "http://")):
        raise ValueError(f'write the page {path} as "/PATH" or "http://HOST/PATH"')
    if not (port or application.port):
        raise ValueError(f'{application.workload} declares no port: write `the page "{path}" on port NUMBER`')
    url = f"http://localhost{path}" if path.startswith("/") else path
    vantage = FixedPortForward(site.api, site.namespace, application.pod, port=port or application.port)
    visit = site.wait(
        lambda: pages.visit(vantage, url),
        lambda visit: isinstance(visit, pages.Page) and not visit.dead_end,
        f"the restored application responds at {path}",
        "website_answers",
    )
    if not isinstance(visit, pages.Page):
        message = f"the restored application does not respond on port {port or application.port}: {visit}"
        drill.is_refuted = True
        if watchdog_error := watch.find_stop_error(site):
            return [*watchdog_error.findings]
        log = site.log(ContainerRef(application.pod, application.container))
        return [rules.build_finding(application.workload, rules.NOT_STARTING_ON_COPY, message, log)]
    if not visit.served:
        return _report_wrong_data(drill, f"the page {path} returns HTTP status {visit.response.status}")
    if intercepting_page := visit.interception.description:
        # A login shows nothing about the restored data, so the backup is not blamed.
        raise CannotObserve(f"the page {path}", "the restore test", f"the request led to {intercepting_page}")
    if body_has_words(visit.response, text):
        return []
    return _report_wrong_data(drill, f"the page {path} does not contain “{text}”")


def check_age(drill: RestoreTest, at_most: timedelta) -> list[Finding]:
    """Check the age of the restored backup, using the timestamp in backup storage."""
    copy = drill.copy
    if not copy.taken:
        raise CannotDrill("the backup time is unknown because the scenario uses a custom restore command")
    if datetime.now(UTC) - datetime.fromisoformat(copy.taken) <= at_most:
        return []
    message = f"the newest backup in the backup storage was taken at {copy.taken}"
    return [rules.build_finding(copy.origin.backup.plan, rules.BACKUP_TOO_OLD, message)]
