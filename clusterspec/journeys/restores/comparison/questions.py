"""The entry points through which scenario steps compare restored data with production data.

Each comparison raises the same errors as `originals.compare_with_production`, or ValueError if the step does not apply
to the backup.
"""

from collections.abc import Mapping
from dataclasses import replace
from http import HTTPStatus

from clusterspec.journeys.restores import questions
from clusterspec.journeys.restores.applications import RestoredApplication
from clusterspec.journeys.restores.comparison import files as of_files
from clusterspec.journeys.restores.comparison import lists, originals, selection, trees
from clusterspec.journeys.restores.comparison import repositories as of_repositories
from clusterspec.journeys.restores.comparison import rows as of_rows
from clusterspec.journeys.restores.comparison.originals import ProductionContainer
from clusterspec.journeys.restores.comparison.repositories import HttpGet
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope
from clusterspec.journeys.restores.comparison.servers import READERS_BY_ENGINE
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.journeys.restores.model import ContainerRef, RestoredFiles, RestoredServer
from clusterspec.journeys.restores.site import Shell
from clusterspec.probes import refusals
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import MAX_BULK_BYTES

_REQUEST_SECONDS = 60.0


def _get_restored_files(
    drill: RestoreTest, *, require_unmodified: bool = False
) -> tuple[RestoredFiles, Shell]:
    copy = drill.copy
    if copy.files is None or copy.dump:
        raise ValueError(
            f"the backup of {copy.origin.data.ref} is a database: use a step that compares rows instead of files"
        )
    if require_unmodified and _is_application_started(drill):
        raise ValueError(
            "a running application changes the restored files: move this step before the application is started"
        )
    return copy.files, drill.site.shell(copy.files.reader)


def _is_application_started(drill: RestoreTest) -> bool:
    restored = drill.copy.files
    return restored is not None and any(
        restored_app.pod == restored.reader.pod for restored_app in drill.applications
    )


def _with_backup_exclusions(drill: RestoreTest, scope: ComparisonScope) -> ComparisonScope:
    return replace(scope, selection=selection.read_exclusions(drill.site, drill.copy))


def compare_files(drill: RestoreTest, scope: ComparisonScope) -> Comparison:
    """Compare the files of the most recently restored backup with the production files."""
    files, reader = _get_restored_files(drill, require_unmodified=True)
    scope = _with_backup_exclusions(drill, scope)
    return originals.compare_with_production(
        drill, lambda original: of_files.compare(original, files, reader, scope)
    )


def compare_rows(
    drill: RestoreTest, scope: ComparisonScope, database: str = "", sqlite: str = ""
) -> Comparison:
    """Compare the tables of the most recently restored backup with the production tables.

    The restored database server is used if there is one, and SQLite files otherwise. `database` selects one database
    on the server, and `sqlite` selects one SQLite file by its path.
    """
    copy, scope = drill.copy, _with_backup_exclusions(drill, scope)
    server = None if sqlite else copy.server or _find_started_server(drill)
    if server is None:
        if database:
            raise ValueError(
                f"no server has the database {database}: start its application on the restored data first"
            )
        files, reader = _get_restored_files(drill, require_unmodified=True)
        return originals.compare_with_production(
            drill,
            lambda original: of_rows.compare_sqlite_rows(
                original, trees.list_trees(original, files, reader, scope), sqlite
            ),
        )
    if copy.files and drill.applications[-1].pod != server.pod:
        raise ValueError(
            "a running application changes the restored rows: move this step before the application is started"
        )
    server_class = READERS_BY_ENGINE[server.engine]
    restored = server_class(drill.site.shell(ContainerRef(server.pod, server.container)), "the copy")
    return originals.compare_with_production(
        drill,
        lambda original: of_rows.compare_server_rows(
            original, copy.dump, (server_class(original.shell, str(original)), restored), scope, database
        ),
        server.container,
    )


def _find_started_server(drill: RestoreTest) -> RestoredServer | None:
    if not _is_application_started(drill):
        return None
    return questions.await_database_server(drill, drill.applications[-1])


def _get_last_application(drill: RestoreTest) -> RestoredApplication:
    if not drill.applications:
        raise ValueError(
            "no application is running: first add the step `When its application is started on the copy`"
        )
    if not drill.applications[-1].port:
        raise ValueError(f"{drill.applications[-1].workload} declares no port")
    return drill.applications[-1]


def _build_getters(
    drill: RestoreTest, original: ProductionContainer, headers: Mapping[str, str]
) -> tuple[HttpGet, HttpGet]:
    """Return GET functions for the original and the copy. Both connect through the API server."""
    site, restored_app = drill.site, _get_last_application(drill)

    def get(namespace: str, pod: str, path: str) -> http.Response:
        vantage = questions.FixedPortForward(site.api, namespace, pod, port=restored_app.port)
        response = site.wait(
            lambda: http.get(
                vantage,
                f"http://{pod}{path}",
                headers=headers,
                timeout=_REQUEST_SECONDS,
                max_bytes=MAX_BULK_BYTES,
            ),
            lambda response: (
                isinstance(response, http.Response) and response.status != HTTPStatus.SERVICE_UNAVAILABLE
            ),
            f"{pod} answers",
            "website_answers",
        )
        if isinstance(response, NetworkFailure):
            raise CannotObserve(f"the page {path}", f"the pod {namespace}/{pod}", str(response))
        return response

    def get_from_copy(path: str) -> http.Response:
        # Credentials that the copy rejects cannot lock a real account.
        with refusals.allow_retries():
            return get(site.namespace, restored_app.pod, path)

    return lambda path: get(original.namespace, original.pod, path), get_from_copy


def compare_repositories(
    drill: RestoreTest, scope: ComparisonScope, headers: Mapping[str, str]
) -> Comparison:
    """Compare the Git repositories of the last started application.

    `headers` are the HTTP headers that authenticate an administrator.
    """
    restored_app = _get_last_application(drill)
    files, reader = _get_restored_files(drill)
    scope = _with_backup_exclusions(drill, scope)
    application = drill.site.shell(ContainerRef(restored_app.pod, restored_app.container))
    return originals.compare_with_production(
        drill,
        lambda original: of_repositories.compare(
            original,
            trees.list_trees(original, files, reader, scope),
            application,
            _build_getters(drill, original, headers),
        ),
        restored_app.container,
    )


def compare_items(
    drill: RestoreTest, path: str, name: str, date: str, headers: Mapping[str, str]
) -> Comparison:
    """Compare the items listed by an endpoint of the last started application; see `lists.compare`."""
    restored_app = _get_last_application(drill)
    if not path.startswith("/"):
        raise ValueError(f'write the page {path} as "/PATH"')
    if restored_app.workload not in drill.copy.origin.applications:
        raise ValueError(
            f"{restored_app.workload} does not mount {drill.copy.origin.data.ref}, which was restored most recently"
        )
    return originals.compare_with_production(
        drill,
        lambda original: lists.compare(original, _build_getters(drill, original, headers), path, name, date),
        restored_app.container,
    )
