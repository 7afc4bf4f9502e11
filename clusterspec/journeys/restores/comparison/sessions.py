"""Runs SQL with resource limits, so that a restore test's queries cannot overload a production database.

The session is cancelled if the test run is interrupted. A process that `kubectl exec` starts outlives its client, so
the database server itself enforces all limits. The limits need no superuser privileges, except for PostgreSQL's
`temp_file_limit`. If the server already has a stricter limit, that limit is kept.
"""

import contextlib
import secrets
import threading
from collections.abc import Mapping

from clusterspec.journeys.restores import databases
from clusterspec.journeys.restores.model import DatabaseEngine
from clusterspec.journeys.restores.site import Shell
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed

STATEMENT_SECONDS = 30
BATCH_SECONDS = 10
"""After this time, a session does not start reading another table, so a killed run's queries stop by themselves."""
_TEMP_BYTES = 64 * 2**20
_CANCEL_SECONDS = 20

BEFORE_DEADLINE_SQL: Mapping[DatabaseEngine, str] = {
    "mariadb": "unix_timestamp() < @clusterspec_deadline",
    "postgresql": "extract(epoch from now()) < current_setting('clusterspec.deadline')::float8",
}
"""An SQL condition that is true until `BATCH_SECONDS` have passed. The server evaluates it once per statement."""
# Only MariaDB executes /*M! */, and only MySQL executes /*!50708 */.
_SET_LIMITS_SQL: Mapping[DatabaseEngine, str] = {
    "mariadb": """
set @clusterspec_deadline = unix_timestamp() + {batch_seconds}
  /*M!100102 , max_statement_time = least(if(@@max_statement_time > 0, @@max_statement_time, {seconds}), {seconds}) */
  /*M!100207 , tmp_disk_table_size = cast(least(@@tmp_disk_table_size, {temp_bytes}) as unsigned) */
  /*!50708 , max_execution_time = cast(if(@@max_execution_time between 1 and {seconds}000,
    @@max_execution_time, {seconds}000) as unsigned) */;""",
    "postgresql": """
set max_parallel_workers_per_gather = 0; set enable_sort = off; set synchronize_seqscans = off;
do $$ begin
  perform set_config('clusterspec.deadline', (extract(epoch from now()) + {batch_seconds})::text, false);
  perform set_config(name, 'off', false) from pg_settings where name = 'jit';
  if (select setting from pg_settings where name = 'statement_timeout')::int not between 1 and {seconds}000 then
    set statement_timeout = '{seconds}s';
  end if;
  begin
    if pg_size_bytes(current_setting('temp_file_limit')) not between 0 and {temp_bytes} then
      perform set_config('temp_file_limit', ({temp_bytes} / 1024)::text, false);
    end if;
  exception when insufficient_privilege then null;
  end;
end $$;""",
}
_TAG_SESSION_SQL: Mapping[DatabaseEngine, str] = {
    "mariadb": "do get_lock('{}', 0);",
    "postgresql": "set application_name = '{}';",
}
_CANCEL_SESSION_SQL: Mapping[DatabaseEngine, str] = {
    "mariadb": "set @session_id = is_used_lock('{}'); kill @session_id",
    "postgresql": "select pg_terminate_backend(pid) from pg_stat_activity where application_name = '{}'",
}


def run_limited(
    shell: Shell, engine: DatabaseEngine, database: str, settings: str, statements: str, *, may_fail: bool
) -> Completed:
    """Run statements in a new session with limits. Raises CannotObserve.

    `settings` is SQL that prepares the session. With `may_fail`, the session continues after a statement fails.
    """
    tag = f"clusterspec-{secrets.token_hex(8)}"
    limits = _SET_LIMITS_SQL[engine].format(
        seconds=STATEMENT_SECONDS, batch_seconds=BATCH_SECONDS, temp_bytes=_TEMP_BYTES
    )
    # Some Galera versions reject GET_LOCK, which must not fail the catalog queries.
    tagging = _TAG_SESSION_SQL[engine].format(tag) if may_fail or engine == "postgresql" else ""
    query = databases.query_each if may_fail else databases.query
    succeeded = False
    try:
        result = query(shell, engine, database, f"{tagging}{settings}{limits}\n{statements}")
        succeeded = result.returncode == 0
    finally:
        if not succeeded:
            # An unreachable cluster must not block an interrupted run.
            thread = threading.Thread(
                target=_cancel_session, args=(shell, engine, database, tag), daemon=True
            )
            thread.start()
            thread.join(_CANCEL_SECONDS)
    return result


def _cancel_session(shell: Shell, engine: DatabaseEngine, database: str, tag: str) -> None:
    with contextlib.suppress(CannotObserve):
        databases.query(shell, engine, database, _CANCEL_SESSION_SQL[engine].format(tag))
