"""Applications that no example or benchmark uses. They were first recorded as a blind test of the login."""

import hashlib
import json
import shutil
import subprocess
from base64 import b64encode
from functools import partial

from tests.products.logins.sites import (
    execute,
    get_work,
    list_usual_cases,
    own_login,
    site,
    stop_during_login,
)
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
    return serve(
        sandbox, [get_work() / "datasette/bin/datasette", "-m", "metadata.json", "-p", _PORT], "-/login"
    )  # no other page links to it


@site
def sqliteweb(sandbox):
    sandbox.run(["sqlite3", "notes.db", "CREATE TABLE notes (text)"])
    argv = [
        get_work() / "sqliteweb/bin/sqlite_web",
        "--password",
        "--no-browser",
        "--port",
        _PORT,
        "notes.db",
    ]
    return serve(sandbox, argv, SQLITE_WEB_PASSWORD=PASSWORD)


@site
def verdaccio(sandbox):
    hashed = b64encode(hashlib.sha1(PASSWORD.encode()).digest()).decode()
    (sandbox.folder / "htpasswd").write_text(f"alice:{{SHA}}{hashed}\n")
    settings = {
        "storage": "storage",
        "auth": {"htpasswd": {"file": "htpasswd"}},
        "packages": {"**": {"access": "$authenticated"}},
    }
    (sandbox.folder / "config.yaml").write_text(json.dumps(settings))
    program = get_work() / "verdaccio/node_modules/.bin/verdaccio"
    return serve(sandbox, [program, "--config", "config.yaml", "--listen", f"127.0.0.1:{_PORT}"])


@site
def shaarli(sandbox):
    credentials = {
        "login": "alice",
        "salt": "salt",
        "hash": hashlib.sha1(f"{PASSWORD}alicesalt".encode()).hexdigest(),
    }
    settings = {
        "credentials": credentials,
        "general": {"timezone": "UTC"},
        "updates": {"check_updates": False},
    }
    script = f"""mount -t overlay overlay -o lowerdir={get_work()}/shaarli/usr/share:/usr/share /usr/share
        for folder in lib cache; do mount -t tmpfs none /var/$folder; cp -r {get_work()}/shaarli/var/$folder /var; done
        cat >/var/lib/shaarli/data/config.json.php"""
    sandbox.run(["sh", "-ec", script], f"<?php /*\n{json.dumps(settings)}\n*/ ?>")
    options = ("-d", f"session.save_path={sandbox.folder}", "-t", "/usr/share/shaarli")
    return serve(sandbox, ["php", "-S", f"127.0.0.1:{_PORT}", *options])


@site
def roundup(sandbox):
    programs, settings = (
        get_work() / "roundup/bin",
        f"tracker_web=http://127.0.0.1:{_PORT}/,mail_domain=example.test,mail_host=localhost",
    )
    admin = [programs / "roundup-admin", "-i", "tracker"]
    sandbox.run([*admin, "install", "classic", "sqlite", settings])
    sandbox.run([*admin, "initialise", PASSWORD[1:]])
    sandbox.run([*admin, "create", "user", "username=alice", f"password={PASSWORD}", "roles=User"])
    code = f"""import socketserver, wsgiref.simple_server as wsgi, roundup.cgi.wsgi_handler as roundup
class Server(socketserver.ThreadingMixIn, wsgi.WSGIServer): pass
wsgi.make_server("127.0.0.1", {_PORT}, roundup.RequestDispatcher("tracker"), Server).serve_forever()"""
    return serve(sandbox, [programs / "python", "-c", code])


@site
def calibreweb(sandbox):
    argv = [get_work() / "calibreweb/bin/cps", "-p", sandbox.folder / "app.db", "-i", "127.0.0.1"]
    sandbox.run([*argv, "-s", f"admin:{PASSWORD}"], CALIBRE_PORT=_PORT)
    execute(sandbox.folder / "app.db", "UPDATE user SET name = 'alice' WHERE name = 'admin'")
    return serve(sandbox, argv, CALIBRE_PORT=_PORT)


@site
def pyload(sandbox):
    folders = [f"--{name}dir={sandbox.folder / name}" for name in ("user", "storage", "temp")]
    sandbox.start_server("application", 8000, [get_work() / "pyload/bin/pyload", *folders])
    execute(sandbox.folder / "user/data/pyload.db", "UPDATE users SET name = 'alice'")
    correct = own_login("http://127.0.0.1:8000/", password="pyload")
    yield from list_usual_cases(correct)
    yield stop_during_login(correct, partial(sandbox.stop_server, "application"))
