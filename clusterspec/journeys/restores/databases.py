"""Runs database clients in the server's container, with credentials from its environment variables.

Restore tests use these functions to load dumps and to query MariaDB, MySQL, PostgreSQL and SQLite.
"""

import re
from collections.abc import Mapping

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import rules
from clusterspec.journeys.restores.model import DatabaseEngine, Dump
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, Shell
from clusterspec.probes.vantage import Completed

# The variable names come from the official and Bitnami images. Each has a _FILE variant.
_READ_SETTING_SCRIPT = """
setting() {
  for name; do
    eval "value=\\${$name:-} file=\\${${name}_FILE:-}"
    [ -z "$value" ] && [ -r "$file" ] && value=$(cat "$file")
    [ -n "$value" ] && { printf %s "$value"; return; }
  done
  return 1
}
"""
# Connect over TCP: during initialization, the images run a temporary server that only listens on the socket.
_CLIENT_SCRIPTS: Mapping[DatabaseEngine, str] = {
    "mariadb": """
if MYSQL_PWD=$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD); then user=root
else MYSQL_PWD=$(setting MARIADB_PASSWORD MYSQL_PASSWORD); user=$(setting MARIADB_USER MYSQL_USER) || user=root
fi
export MYSQL_PWD
program=$(command -v mariadb || command -v mysql) || exit 127
[ -n "$database" ] || database=$(setting MARIADB_DATABASE MYSQL_DATABASE)
port=$(setting MARIADB_PORT_NUMBER MYSQL_PORT_NUMBER MYSQL_TCP_PORT) || port=3306
server() { "$program" --no-defaults -h127.0.0.1 -P"$port" -u"$user" --batch --skip-column-names "$@"; }
client() { server ${database:+"--database=$database"} "$@"; }
""",
    "postgresql": """
command -v psql >/dev/null || exit 127
user=$(setting POSTGRES_USER POSTGRESQL_USERNAME POSTGRESQL_USER) || user=postgres
[ -n "$database" ] || database=$(setting POSTGRES_DB POSTGRES_DATABASE POSTGRESQL_DATABASE) || database=$user
if PGPASSWORD=$(setting POSTGRES_POSTGRES_PASSWORD POSTGRESQL_POSTGRES_PASSWORD); then user=postgres
else PGPASSWORD=$(setting POSTGRES_PASSWORD POSTGRESQL_PASSWORD)
fi
[ -z "$PGPASSWORD${POSTGRES_HOST_AUTH_METHOD:-}" ] || export PGPASSWORD PGHOST=127.0.0.1
server() { psql -X -w -q -A -t -F "$(printf '\\t')" -U "$user" -d postgres "$@"; }
client() { server -d "$database" -v ON_ERROR_STOP=1 "$@"; }
""",
}
# Recreate the database so that data from the image's init scripts is not mistaken for restored data.
_LOAD_SCRIPTS: Mapping[DatabaseEngine, str] = {
    "mariadb": """
[ -z "$database" ] || server -e "drop database if exists \\`$database\\`; create database \\`$database\\`" || exit
$unpack <"$file" | client
""",
    "postgresql": """
server -d template1 -c "drop database if exists \\"$database\\"" \\
  -c "create database \\"$database\\" template template0" || exit
{ if [ -n "$archive" ]; then $unpack <"$file" | pg_restore -f - 2>/dev/null || echo 'ARCHIVE ENDS' >&2
  else $unpack <"$file"; fi; } | client -v ON_ERROR_STOP=0 -v VERBOSITY=sqlstate -o /dev/null
""",
}
_SQLSTATE = re.compile(r"ERROR: +(\w{5})$", re.MULTILINE)
_HARMLESS_SQLSTATES = frozenset({"42710", "42P04", "42P06", "42704", "55006", "2BP01", "3D000"})
"""Errors that lose no rows: a role, database, schema or extension already exists, is in use, or is missing."""


def _run(
    shell: Shell, engine: DatabaseEngine, database: str, script: str, *arguments: str, stdin: str = ""
) -> Completed:
    return shell(
        f"database=$1; shift\n{_READ_SETTING_SCRIPT}{_CLIENT_SCRIPTS[engine]}{script}",
        database,
        *arguments,
        stdin=stdin,
    )


def detect_engine(shell: Shell) -> DatabaseEngine | None:
    """Detect the database engine from the executables in a container."""
    process = shell("command -v postgres || command -v psql || command -v mariadb || command -v mysql")
    if not (executable := process.stdout.strip()):
        return None
    return "postgresql" if executable.endswith(("postgres", "psql")) else "mariadb"


def ping(shell: Shell, engine: DatabaseEngine) -> Completed:
    """Sign in to the server."""
    return _run(shell, engine, "", "echo 'select 1' | server")


def query(shell: Shell, engine: DatabaseEngine, database: str, statement: str) -> Completed:
    """Run a query; each line of the output is a row, with tabs between its columns."""
    return _run(shell, engine, database, "client", stdin=statement)


def query_each(shell: Shell, engine: DatabaseEngine, database: str, statements: str) -> Completed:
    """Run statements like `query`, but continue after a failure."""
    # Do not reconnect, because a new connection would lose the resource limits that were set for this session.
    option = "--force --skip-reconnect" if engine == "mariadb" else "-v ON_ERROR_STOP=0"
    return _run(shell, engine, database, f"client {option}", stdin=statements)


def query_sqlite(shell: Shell, file: str, statement: str) -> Completed:
    """Run a query on a SQLite file, with output like `query`.

    Exits with `EXIT_PROGRAM_MISSING` if sqlite3 is missing.
    """
    script = (
        'command -v sqlite3 >/dev/null || exit 127; [ -s "$1" ] || { echo "no such file" >&2; exit 1; }\n'
    )
    return shell(
        f'{script}sqlite3 -batch -bail -noheader -separator "$(printf \'\\t\')" "$1"', file, stdin=statement
    )


def load_dump(shell: Shell, plan: Ref, dump: Dump, folder: str) -> None:
    """Load a dump into an empty database, through a shell in the server's container.

    `folder` is the mount path of the dump's PVC. If loading fails, raises Found with a finding about `plan`, the object
    that defines the backup, such as a CronJob.
    """
    script = f'unpack=$1 file=$2 archive=$3\ncommand -v "${{1%% *}}" >/dev/null || exit 127{_LOAD_SCRIPTS[dump.engine]}'
    arguments = (dump.unpack, f"{folder}/{dump.file}", "yes" if dump.is_archive else "")
    process = _run(shell, dump.engine, dump.database, script, *arguments)
    if "ARCHIVE ENDS" in process.stderr:
        message = f"pg_restore cannot read the dump {dump.file} to the end"
        raise rules.build_failure(plan, rules.DUMP_TRUNCATED, message)
    if process.returncode == EXIT_PROGRAM_MISSING:
        message = f"the database server's image lacks either the database client or {dump.unpack.split()[0]}"
        raise rules.build_failure(plan, rules.DUMP_NOT_LOADED, message, process.stderr)
    if process.returncode or set(_SQLSTATE.findall(process.stderr)) - _HARMLESS_SQLSTATES:
        message = f"a new database server failed to load the dump {dump.file}"
        # The MariaDB client echoes the failed statement, which contains row data.
        errors = [line for line in process.stderr.splitlines() if "error" in line[:80].lower()]
        raise rules.build_failure(plan, rules.DUMP_NOT_LOADED, message, "\n".join(errors[:5]))
