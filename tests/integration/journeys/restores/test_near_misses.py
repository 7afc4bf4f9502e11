"""Each shared restore step passes on good data, and does not pass after one small change.

Files, SQLite and HTTP are real. The cluster and restic are simulated.
"""

import inspect
import json
import os
import shutil
import sqlite3
import time
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from http.server import ThreadingHTTPServer
from types import SimpleNamespace

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.journeys.restores import questions
from clusterspec.journeys.restores.comparison import originals
from clusterspec.journeys.shared.sentences import Sentence
from clusterspec.probes.outcomes import CannotObserve
from tests.apiserver.journeys.wiki import LOGIN_FORM, Handler
from tests.shared_steps import find_step
from tests.unit.journeys.restores import sides
from tests.unit.journeys.restores.paper import INVENTORY, Paper, local_shell
from tests.unit.journeys.restores.test_drill import restic, shop, with_restic
from tests.unit.probes.servers import serving
from tests.unit.probes.sites import Sites

__all__ = ["shop"]

REFS = "/ada/notes.git/info/refs?service=git-upload-pack"
ALBUMS = [{"id": number, "added": "2020-01-01T00:00:00Z"} for number in (1, 11)]
PAGES = {
    "/status": (200, {}, "healthy"),
    "/home": (200, {}, "Welcome"),
    "/login": (200, {}, LOGIN_FORM),
    "/albums": (200, {}, json.dumps(ALBUMS)),
    REFS: (200, {}, "001e# service=git-upload-pack\n00000000"),
}


def run_step(drill, text):
    step = find_step(text)
    arguments = {
        "drill": drill,
        "sentence": Sentence(INVENTORY, None),
        "record": lambda _what, value: value,
        "credential": None,
        "docstring": "true",
        **step.parser.parse_arguments(text),
    }
    step.step_func(**{name: arguments[name] for name in inspect.signature(step.step_func).parameters})


def run_sql(folder, script):
    with closing(sqlite3.connect(folder / "db")) as database:
        database.executescript(script)


def restore_no_files(paper):
    paper.answer = lambda script: (0, "") if "-size" in script else restic()(script)


def exit_at_start(paper):
    paper.states["app"] = {"terminated": {"exitCode": 1, "reason": "Error"}}


SETUP_STEPS = [
    ('the newest backup of "shop/data" is restored', restore_no_files),
    ('the newest backup of "shop/data" is restored by this command:', restore_no_files),
    ("its application is started on the copy", exit_at_start),
]


@pytest.mark.parametrize(("text", "damage"), SETUP_STEPS)
def test_setup_step_passes_on_healthy_data_and_fails_on_damaged_data(shop, text, damage):
    with_restic(shop)
    healthy, damaged = (Paper(shop, restic(), without_isolation=("*",)) for _ in range(2))
    if "started" in text:
        healthy.drill.restore("shop/data")
        damaged.drill.restore("shop/data")
    run_step(healthy.drill, text)
    damage(damaged)
    with pytest.raises(Found, match=r"BackupEmpty|NotStartingOnCopy"):
        run_step(damaged.drill, text)


@pytest.fixture
def restored(shop, tmp_path, monkeypatch):
    """A running application whose restored data equals the original."""
    original, copy = tmp_path / "original", tmp_path / "copy"
    (original / "ada/notes.git/objects").mkdir(parents=True)
    (original / "ada/notes.git/HEAD").write_text("ref: refs/heads/main\n")
    (original / "status").write_text("healthy\n")
    run_sql(
        original, "create table users (id integer primary key, name); insert into users values (1, 'ada')"
    )
    shutil.copytree(original, copy)
    drill = Paper(with_restic(shop), restic(), without_isolation=("*",)).drill
    drill.restore("shop/data")
    drill.start()
    drill.copies[-1] = replace(drill.copy, files=sides.restored(copy), taken=datetime.now(UTC).isoformat())
    shell = local_shell(PATH=os.environ["PATH"])
    monkeypatch.setattr(type(drill.site), "shell", lambda *_place: shell)
    monkeypatch.setattr(questions.watch, "find_stop_error", lambda _site: None)
    monkeypatch.setattr(questions.watch, "is_untriggered", lambda _site: True)
    monkeypatch.setattr(
        originals, "_find_original", lambda *_where: sides.original(original, time.time() + 60, shell)
    )
    original_server, copy_server = (ThreadingHTTPServer(("127.0.0.1", 0), Handler) for _ in range(2))
    original_server.pages, copy_server.pages = dict(PAGES), dict(PAGES)
    with serving(original_server) as original_port, serving(copy_server) as copy_port:

        def forward(_api, namespace, _pod, **_port):
            return Sites(None, original_port if namespace == "shop" else copy_port)

        monkeypatch.setattr(questions, "FixedPortForward", forward)
        yield SimpleNamespace(
            drill=drill,
            original=original,
            copy=copy,
            pages=copy_server.pages,
            original_pages=original_server.pages,
        )


def write_status(text):
    return lambda restored: (restored.copy / "status").write_text(text)


def execute(script):
    return lambda restored: run_sql(restored.copy, script)


def serve(path, body, status=200, **headers):
    return lambda restored: restored.pages.update({path: (status, headers, body)})


def age_backup(restored):
    taken = datetime.now(UTC) - timedelta(hours=26, minutes=1)
    restored.drill.copies[-1] = replace(restored.drill.copy, taken=taken.isoformat())


def empty_original(restored):
    shutil.rmtree(restored.original)
    restored.original.mkdir()


def serve_login_on_both_sides(restored):
    restored.pages[REFS] = restored.original_pages[REFS] = PAGES["/login"]


REPOSITORIES = "the copy serves every repository of the original with its last commit"
CHECK_STEPS = [
    ('the file "status" of the copy has "healthy"', write_status("unhealthy"), Found),
    ('the page "/home" of the copy has "Welcome"', serve("/home", "", 302, Location="/login"), CannotObserve),
    ('the file "status" of the copy is not empty', write_status(""), Found),
    (
        'the query "select name from users" in the SQLite file "db" of the copy gives "ada"',
        execute("update users set name = 'adam'"),
        Found,
    ),
    ('the page "/status" of the copy has "healthy"', serve("/status", "unhealthy"), Found),
    ('the page "/login" of the copy has "Sign in"', serve("/login", LOGIN_FORM, 404), Found),
    ("the restored backup is at most 26 hours old", age_backup, Found),
    ("the copy has the files of the original", write_status("wealthy\n"), Found),
    ("the copy has the files of the original", empty_original, CannotObserve),
    ("the copy has the rows of the original", execute("delete from users"), Found),
    (REPOSITORIES, serve(REFS, LOGIN_FORM), Found),
    (REPOSITORIES, serve_login_on_both_sides, CannotObserve),
    (
        'the page "/albums" of the copy lists every "id" of the original, dated by "added"',
        serve("/albums", json.dumps(ALBUMS[1:])),
        Found,
    ),
]


@pytest.mark.parametrize(("text", "damage", "error"), CHECK_STEPS)
def test_check_step_passes_on_healthy_data_and_fails_on_damaged_data(restored, text, damage, error):
    run_step(restored.drill, text)
    damage(restored)
    with pytest.raises(error):
        run_step(restored.drill, text)


def test_text_in_a_binary_file_is_found_without_word_boundaries(restored):
    (restored.copy / "status").write_bytes(b"\0Khealthy7")
    assert questions.check_file(restored.drill, "status", "healthy") == []
