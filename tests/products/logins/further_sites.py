"""Applications that no example or benchmark uses. They were first recorded as a blind test of the login."""

import hashlib
import json
import shutil
import subprocess
from functools import partial

from tests.products.logins.sites import get_work, list_usual_cases, own_login, site, stop_during_login
from tests.products.sso.directory import PASSWORD

_PORT = 8300


def run_python(name, code):
    return subprocess.check_output(
        [get_work() / name / "bin/python", "-c", code, PASSWORD], text=True
    ).strip()


def serve(sandbox, argv, path="", **environment):
    sandbox.start_server("application", _PORT, argv, **environment)
    correct = own_login(f"http://127.0.0.1:{_PORT}/{path}")
    yield from list_usual_cases(correct)
    yield stop_during_login(correct, partial(sandbox.stop_server, "application"))


@site
def jupyterlab(sandbox):
    hashed = run_python(
        "jupyterlab", "import sys; from jupyter_server.auth import passwd; print(passwd(sys.argv[1]))"
    )
    (sandbox.folder / "notebooks").mkdir()
    options = (
        "--allow-root",
        "--no-browser",
        "--ip=127.0.0.1",
        f"--port={_PORT}",
        "--notebook-dir=notebooks",
    )
    return serve(
        sandbox,
        [
            get_work() / "jupyterlab/bin/jupyter-lab",
            *options,
            f"--PasswordIdentityProvider.hashed_password={hashed}",
        ],
    )


@site
def motioneye(sandbox):
    folder = sandbox.folder
    hashed = run_python("motioneye", "import argon2, sys; print(argon2.PasswordHasher().hash(sys.argv[1]))")
    accounts = {
        "admin_username": "alice",
        "admin_password": hashed,
        "normal_username": "bob",
        "normal_password": hashed,
    }
    (folder / "motion.conf").write_text("".join(f"# @{key} {value}\n" for key, value in accounts.items()))
    paths = "".join(f"{name}_path {folder}\n" for name in ("conf", "run", "log", "media"))
    (folder / "motioneye.conf").write_text(f"{paths}listen 127.0.0.1\nport {_PORT}\n")
    return serve(
        sandbox, [get_work() / "motioneye/bin/meyectl", "startserver", "-c", folder / "motioneye.conf"]
    )


@site
def deluge(sandbox):
    settings = {
        "pwd_salt": "salt",
        "pwd_sha1": hashlib.sha1(f"salt{PASSWORD}".encode()).hexdigest(),
        "first_login": False,
    }
    (sandbox.folder / "web.conf").write_text(json.dumps({"file": 2, "format": 1}) + json.dumps(settings))
    return serve(
        sandbox,
        [get_work() / "deluge/bin/deluge-web", "-d", "-c", sandbox.folder, "-i", "127.0.0.1", "-p", _PORT],
    )


@site
def copyparty(sandbox):
    (sandbox.folder / "files").mkdir()
    options = ("-i", "127.0.0.1", "-p", _PORT, "-a", f"alice:{PASSWORD}", "-v", "files::rw,alice")
    return serve(sandbox, [get_work() / "copyparty/bin/copyparty", *options])


@site
def phpliteadmin(sandbox):
    root = sandbox.folder / "site"
    root.mkdir()
    shutil.copy(get_work() / "debian/usr/share/phpliteadmin/phpliteadmin.php", root / "index.php")
    (root / "phpliteadmin.config.php").write_text(f"<?php $password = '{PASSWORD}'; $directory = '.';")
    sandbox.run(["sqlite3", root / "notes.db", "CREATE TABLE notes (text)"])
    return serve(
        sandbox, ["php", "-d", f"session.save_path={sandbox.folder}", "-S", f"127.0.0.1:{_PORT}", "-t", root]
    )


@site
def datasette(sandbox):
    hashed = run_python(
        "datasette",
        "import sys; from datasette_auth_passwords.utils import hash_password as h; print(h(sys.argv[1]))",
    )
    metadata = {
        "plugins": {"datasette-auth-passwords": {"alice_password_hash": hashed}},
        "allow": {"id": "alice"},
    }
    (sandbox.folder / "metadata.json").write_text(json.dumps(metadata))
    return serve(sandbox, [get_work() / "datasette/bin/datasette", "-m", "metadata.json", "-p", _PORT])
