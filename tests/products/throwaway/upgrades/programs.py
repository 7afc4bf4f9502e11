"""Images of PostgreSQL, MariaDB, Redis and Gitea, each in two releases.

The databases come from Debian 12 and 13. Like the official images, they initialize an empty data directory at their
first start. Each also serves a list of notes on port 8080, which stands for the application that uses it.
"""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from clusterspec.lab.artifacts import pins
from clusterspec.target.programs import cache as caches
from clusterspec.target.programs import conda
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests.products.throwaway import debian, images
from tests.products.throwaway.images import Release

_PLATFORM = (
    *images.NODE_IMAGES,
    *("source-controller", "kustomize-controller", "notification-controller", "helm-controller-stand-in"),
    *("traefik", "argocd", "argocd-with-helm", "gitea"),
)
_FORMER_GITEA = pins.CondaPrograms(
    "gitea-former",
    "1.25.4",
    "hc050d84_0",
    {"gitea": "dadb3e1ce18e642862ec26506ea008a87588ded05932cd6aa085d442c6994d57"},
    ("gitea",),
    pins.Check(("gitea", "--version"), "1.25.4"),
)
_LIBRARIES = "usr/lib/x86_64-linux-gnu"
_COMMON_FILES = {
    "etc/passwd": "root:x:0:0::/root:/bin/sh\ndatabase:x:999:999::/tmp:/bin/sh\nother:x:1000:1000::/tmp:/bin/sh\n",
    "www/index.html": "Notes\n",
    "www/cgi-bin/notes": r"""#!/bin/sh
if [ "$REQUEST_METHOD" = POST ]; then set -- add "$(head -c "$CONTENT_LENGTH")"; else set -- list; fi
answer=$(notes "$@" 2>&1) || printf 'Status: 500 Internal Server Error\r\n'
printf 'Content-Type: text/plain\r\n\r\n%s\n' "$answer"
""",
}
_POSTGRES_FILES = {
    "bin/start": """#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    echo "$PGPASSWORD" | initdb --no-sync --no-locale --auth-host=scram-sha-256 --pwfile=/dev/stdin -U "$PGUSER"
    printf "listen_addresses = '*'\\nunix_socket_directories = '/tmp'\\n" >> "$PGDATA/postgresql.conf"
fi
pg_ctl start --options='-h ""'
if [ -f "$RESTORE" ]; then psql -v ON_ERROR_STOP=1 -f "$RESTORE"; rm "$RESTORE"; fi
psql -v ON_ERROR_STOP=1 -c "CREATE TABLE IF NOT EXISTS notes (note text); $MIGRATION"
pg_ctl stop
httpd -p 8080 -h /www
trap 'pg_ctl stop; exit' TERM
postgres & wait $!
""",
    "bin/notes": """#!/bin/sh
[ "$1" = add ] && sql="INSERT INTO notes (note) VALUES ('$2')" || sql="SELECT note FROM notes"
exec psql -h 127.0.0.1 -Atc "$sql"
""",
}
_MARIADB_FILES = {
    "bin/start": """#!/bin/sh -e
set -- --datadir=/data/mysql --user="$(id -un)" --innodb-log-file-size=8M --skip-name-resolve
[ -d /data/mysql/mysql ] || mariadb-install-db "$@" --force --basedir=/usr --auth-root-authentication-method=normal
httpd -p 8080 -h /www
exec mariadbd "$@" --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid
""",
    "bin/notes": """#!/bin/sh
[ "$1" = add ] && sql="INSERT INTO notes VALUES ('$2')" || sql="SELECT note FROM notes"
exec mariadb -S /tmp/mysql.sock -u root -Ne "CREATE TABLE IF NOT EXISTS notes (note text); $sql" test
""",
}
_REDIS_FILES = {
    "bin/start": """#!/bin/sh -e
httpd -p 8080 -h /www
exec redis-server --dir "${DIRECTORY:-/data}" --save 60 1
""",
    "bin/notes": """#!/bin/sh
[ "$1" = add ] && exec redis-cli -e rpush notes "$2"
exec redis-cli -e lrange notes 0 -1
""",
}


def build_seed() -> Path:
    """Return the image seed of a node that can run every case."""
    return images.build_seed(_PLATFORM, (*_list_releases(),))


def _list_releases() -> Iterator[Release]:
    for suite, postgres, mariadb, redis in (("bookworm", 15, "10.11", "7.0"), ("trixie", 17, "11.8", "8.0")):
        system = debian.unpack_packages("databases", suite, ("postgresql", "mariadb-server", "redis-server"))
        home = f"usr/lib/postgresql/{postgres}"
        programs = [f"{home}/bin/{name}" for name in ("postgres", "initdb", "pg_ctl", "psql", "pg_dump")]
        programs += (f"{home}/lib/{name}.so" for name in ("plpgsql", "dict_snowball"))
        files = _stage(system, programs, [f"usr/share/postgresql/{postgres}"], _POSTGRES_FILES)
        environment = (
            *(f"PATH=/{home}/bin:/bin", f"PGDATA=/data/{postgres}/docker"),
            *("PGHOST=/tmp", "PGUSER=notes", "PGDATABASE=postgres", "PGPASSWORD=notes"),
        )
        yield Release(f"clusterspec.lab/postgres:{postgres}", "busybox", files, "/bin/start", environment)
        programs = ["usr/sbin/mariadbd"]
        programs += (f"usr/bin/{name}" for name in ("mariadb", "mariadb-install-db", "my_print_defaults"))
        shared = "usr/share/mysql" if suite == "bookworm" else "usr/share/mariadb"
        files = _stage(system, programs, [shared], _MARIADB_FILES)
        yield Release(f"clusterspec.lab/mariadb:{mariadb}", "busybox", files, "/bin/start")
        files = _stage(system, ["usr/bin/redis-server", "usr/bin/redis-cli"], [], _REDIS_FILES)
        yield Release(f"clusterspec.lab/redis:{redis}", "busybox", files, "/bin/start")

    cache = CacheLayout(caches.default_root())
    gitea = conda.obtain(_FORMER_GITEA, cache, Task(silent, "gitea", 1, 1))

    def copy_gitea(folder: Path) -> None:
        (folder / "usr/bin").mkdir(parents=True)
        shutil.copy(gitea / "gitea", folder / "usr/bin")

    files = cache.store.obtain("release", conda.key(_FORMER_GITEA), copy_gitea)
    yield Release("clusterspec.lab/gitea:v1.25.4", "gitea", files, "/usr/bin/gitea", ("HOME=/var/lib/gitea",))


def _stage(system: Path, programs: Sequence[str], folders: Sequence[str], scripts: dict[str, str]) -> Path:
    """Return a folder with these programs of `system`, their libraries, the `folders` and the `scripts`."""
    loader = system / _LIBRARIES / "ld-linux-x86-64.so.2"
    loader = loader if loader.exists() else system / "lib/x86_64-linux-gnu" / loader.name

    def copy(folder: Path) -> None:
        files = {"lib64/ld-linux-x86-64.so.2": loader}
        for program in programs:
            files[program] = system / program
            argv = [
                loader,
                "--library-path",
                f"{loader.parent}:{system / _LIBRARIES}",
                "--list",
                system / program,
            ]
            listing = subprocess.run(argv, capture_output=True, text=True, check=False).stdout
            files |= {
                f"{_LIBRARIES}/{name}": Path(at) for name, at in re.findall(r"\t(lib\S+) => (\S+)", listing)
            }
        for name, source in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, folder / name)
        for name in folders:
            shutil.copytree(system / name, folder / name, ignore=shutil.ignore_patterns("man", "timezone"))
        for name, text in (_COMMON_FILES | scripts).items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
            (folder / name).chmod(0o755)

    key = caches.key(
        {"inputs": repr((system.parent.name, programs, folders, _COMMON_FILES, scripts)).encode()}
    )
    return CacheLayout(caches.default_root()).store.obtain("release", key, copy)
