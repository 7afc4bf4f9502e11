"""The sites of the corpus. Each function starts its servers, and changes them between the cases that it yields."""

import json
import os
import sqlite3
import sys
import time
from contextlib import closing
from dataclasses import replace
from functools import partial
from pathlib import Path
from unittest import mock

from clusterspec.core import paths
from clusterspec.probes.browser.session import host_and_port_of
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from tests.products.applications import servers
from tests.products.logins.recorder import Case
from tests.products.sso import applications, providers
from tests.products.sso.directory import CLIENT_SECRET, PASSWORD, TOTP_SEED

GIT, WIKI, FILES = (f"https://{name}.example.test/" for name in ("git", "wiki", "files"))
PROVIDER = ("auth.example.test",)
SITES = {}


def site(function):
    SITES[function.__name__] = function
    return function


def get_work():
    return Path(os.environ["WORK"])


def own_login(url, username="alice", password=PASSWORD, **overrides):
    return Case(
        "correct",
        "signed in",
        url,
        username,
        password,
        (host_and_port_of(url),),
        overrides={"prefers_form": True, **overrides},
    )


def sso_login(url, prefix):
    return Case(f"{prefix}: correct", "signed in", url, "alice", PASSWORD, PROVIDER)


def vary(correct, name, expected="failed", **changes):
    return replace(correct, name=correct.name.replace("correct", name), expected=expected, **changes)


def list_usual_cases(correct):
    wrong = correct.password[::-1]
    return [
        correct,
        vary(correct, "saved session", "signed in", session="saved"),
        vary(correct, "expired session", "signed in", session="expired"),
        vary(correct, "expired session and wrong password", session="expired", password=wrong),
        vary(correct, "wrong password", password=wrong),
    ]


def stop_during_login(correct, stop):
    return vary(correct, "failing backend", sabotage=stop)


def execute(database, statement):
    with closing(sqlite3.connect(database, timeout=30)) as connection, connection:
        connection.execute(statement)


def list_sso_cases(sandbox, issuer):
    applications.write_pages(sandbox)
    applications.start_apache(sandbox, issuer)
    applications.start_gitea(sandbox, issuer)
    git, wiki = sso_login(GIT, "Gitea"), sso_login(WIKI, "Apache")
    yield from list_usual_cases(git)
    yield vary(git, "no access", "denied", username="bob")
    yield stop_during_login(git, partial(sandbox.stop_server, "gitea"))
    yield from list_usual_cases(wiki)[:3]
    # Apache responds with HTTP 401, as it does to a login that has failed.
    yield vary(wiki, "no access", "failed or denied", username="bob", url=f"{WIKI}team/")


def list_totp_cases():
    correct = replace(sso_login(WIKI, "TOTP"), username="carol", overrides={"totp_seed": TOTP_SEED})
    return [correct, vary(correct, "wrong code", overrides={"totp_seed": TOTP_SEED[::-1]})]


def start_keycloak(sandbox, **settings):
    realm = providers._build_keycloak_realm() | settings
    realm["users"][0]["email"] = "alice@example.com"  # pgAdmin rejects the domain .test
    realm["users"].append(
        realm["users"][0] | {"username": "dave", "email": "dave@example.test", "enabled": False}
    )
    realm["clients"].append(
        {
            "clientId": "apps",
            "secret": CLIENT_SECRET,
            "redirectUris": ["https://trac.example.test/*", "https://pgadmin.example.test/*"],
            "defaultClientScopes": ["profile", "email"],
        }
    )
    verified = {
        "claim.name": "email_verified",
        "user.attribute": "emailVerified",
        "jsonType.label": "boolean",
    }
    mappers = realm["clientScopes"][1]["protocolMappers"]
    mappers.append(mappers[0] | {"name": "verified", "config": mappers[0]["config"] | verified})
    with mock.patch.object(providers, "_build_keycloak_realm", return_value=realm):
        return providers.start_keycloak(sandbox)


@site
def keycloak(sandbox):
    yield from list_sso_cases(sandbox, start_keycloak(sandbox))
    yield from list_totp_cases()
    yield vary(sso_login(WIKI, "Apache"), "disabled", username="dave")
    console = own_login(f"{providers.ORIGIN}/admin/master/console/", "admin")
    yield from list_usual_cases(replace(console, name="console: correct"))
    yield stop_during_login(sso_login(WIKI, "Apache"), partial(sandbox.stop_server, "keycloak"))


@site
def keycloak_german(sandbox):
    issuer = start_keycloak(
        sandbox, internationalizationEnabled=True, supportedLocales=["de"], defaultLocale="de"
    )
    applications.write_pages(sandbox)
    applications.start_apache(sandbox, issuer)
    correct = sso_login(WIKI, "Apache")
    yield from list_usual_cases(correct)
    yield vary(correct, "disabled", username="dave")


@site
def canaille(sandbox):
    yield from list_sso_cases(sandbox, providers.start_canaille(sandbox))
    providers.start_canaille(sandbox, factors=("password", "otp"))
    yield from list_totp_cases()


@site
def lemonldap(sandbox):
    yield from list_sso_cases(sandbox, providers.start_lemonldap(sandbox))
    yield from list_totp_cases()
    files = sso_login(FILES, "forward auth")
    yield from list_usual_cases(files)
    yield vary(files, "no access", "denied", username="bob", url=f"{FILES}team/")
    execute(sandbox.folder / "lemonldap/users.sqlite", "DROP TABLE users")
    yield vary(files, "failing database")


def list_gitea_cases(sandbox, settings=""):
    config = sandbox.render_config("gitea.ini")
    config.write_text(config.read_text() + settings)
    gitea, environment = [conda.programs("gitea") / "gitea", "--config", config], {"USER": "root"}
    sandbox.run([*gitea, "migrate"], **environment)
    account = ("--username=alice", "--email=alice@example.test", f"--password={PASSWORD}")
    sandbox.run([*gitea, "admin", "user", "create", *account, "--must-change-password=false"], **environment)
    sandbox.start_proxy()
    sandbox.start_server("gitea", 3000, [*gitea, "web"], **environment)
    correct, database = own_login(GIT), sandbox.folder / "gitea/data/gitea.db"
    yield from list_usual_cases(correct)
    yield vary(correct, "correct, from the login page", "signed in", url=f"{GIT}user/login")
    yield vary(correct, "no access", "denied", url=f"{GIT}-/admin")
    execute(database, "UPDATE user SET prohibit_login = 1")
    yield vary(correct, "disabled", "failed or denied")
    execute(database, "ALTER TABLE user RENAME TO lost")
    yield vary(correct, "failing database")


SITES["gitea"] = list_gitea_cases
SITES["gitea_japanese"] = partial(list_gitea_cases, settings="[i18n]\nLANGS = ja-JP\nNAMES = Japanese\n")


def start_application(sandbox, name, port, address="127.0.0.1"):
    """Start an application of apps.sh, with its data in the sandbox. Return a function that stops it."""
    work, script = sandbox.folder / "work", paths.ROOT / "bench/applications/apps.sh"
    environment = {"WORK": work, "TESTER_PASSWORD": PASSWORD}
    if not work.exists():
        (work / "data").mkdir(parents=True)
        for entry in get_work().iterdir():
            if entry.name != "data":
                (work / entry.name).symlink_to(entry)
        sandbox.run([script, "_enter", "true"], **environment)
    sandbox.run([script, "start", name], **environment)
    wait_for_port(sandbox, address, port, work / f"data/{name}.log")
    return lambda: (sandbox.run([script, "stop", name], **environment), time.sleep(2))


def wait_for_port(sandbox, address, port, log):
    local_address = (
        f"{bytes(reversed(list(map(int, address.split('.'))))).hex().upper()}:{port:04X} 00000000:0000 0A"
    )
    eventually(
        lambda: (
            local_address in Path(f"/proc/{sandbox._unshare_pid}/net/tcp").read_text()
            or log.read_text()[-2000:]
        ),
        lambda result: result is True,
        expected=f"a server listens on port {port}",
        timeouts=Timeouts(within=180.0, every=0.5),
    )


@site
def dokuwiki(sandbox):
    stop, correct = start_application(sandbox, "dokuwiki", 8001), own_login("http://127.0.0.1:8001/")
    yield from list_usual_cases(correct)
    sandbox.run(["sh", "-c", """echo '$conf["lang"] = "fr";' >>/etc/dokuwiki/local.php"""])
    time.sleep(3)  # PHP caches the file
    yield from list_usual_cases(replace(correct, name="French: correct"))
    sandbox.run(
        [
            "sh",
            "-c",
            "sed -i /lang/d /etc/dokuwiki/local.php; printf '*\\t@ALL\\t0\\n' >/var/lib/dokuwiki/acl/acl.auth.php",
        ]
    )
    time.sleep(3)
    yield vary(correct, "no access", "denied")
    yield stop_during_login(correct, stop)


@site
def mediawiki(sandbox):
    start_application(sandbox, "mediawiki", 8002)
    correct = own_login("http://127.0.0.1:8002/")
    yield from list_usual_cases(correct)
    break_database = partial(
        execute, sandbox.folder / "work/data/mediawiki/wiki.sqlite", "ALTER TABLE user RENAME TO lost"
    )
    yield vary(correct, "failing database", sabotage=break_database)


@site
def wagtail(sandbox):
    start_application(sandbox, "wagtail", 8003)
    correct, database = (
        own_login("http://127.0.0.1:8003/admin/"),
        sandbox.folder / "work/data/wagtail/db.sqlite3",
    )
    yield from list_usual_cases(correct)
    execute(database, "UPDATE auth_user SET is_superuser = 0")
    yield vary(correct, "no access", "failed or denied")  # Wagtail shows its login form again
    execute(database, "UPDATE auth_user SET is_superuser = 1, is_active = 0")
    yield vary(correct, "disabled")
    execute(database, "ALTER TABLE auth_user RENAME TO lost")
    yield vary(correct, "failing database")


def list_application_cases(name, port, sandbox):
    stop, correct = start_application(sandbox, name, port), own_login(f"http://127.0.0.1:{port}/")
    yield from list_usual_cases(correct)
    yield stop_during_login(correct, stop)


for _name, _port in {"syncthing": 8004, "nodered": 8005, "codeserver": 8006}.items():
    SITES[_name] = partial(list_application_cases, _name, _port)


def list_cases_behind_keycloak(name, address, sandbox):
    start_keycloak(sandbox)
    # The applications of apps.sh use the sandbox's certificate, and find Keycloak behind the sandbox's proxy.
    stop = start_application(sandbox, "syncthing", 8004)
    stop()
    data = sandbox.folder / "work/data"
    with (data / "ca.pem").open("a") as roots:
        roots.write(sandbox.ca_file.read_text())
    sandbox.ca_file.write_text((data / "ca.pem").read_text())
    sandbox.run(["sed", "-i", "s/127.0.0.2/127.0.0.1/", "/etc/hosts"])
    stop, correct = (
        start_application(sandbox, name, 443, address),
        sso_login(f"https://{name}.example.test/", "SSO"),
    )
    sandbox.run(["curl", "--insecure", "--silent", correct.url])  # pgAdmin listens long before it responds
    yield from list_usual_cases(correct)
    yield vary(correct, "disabled", username="dave")
    yield stop_during_login(correct, stop)


SITES["trac"] = partial(list_cases_behind_keycloak, "trac", "127.0.0.3")
SITES["pgadmin"] = partial(list_cases_behind_keycloak, "pgadmin", "127.0.0.4")


def list_example_cases(name, host, backend, sandbox):
    # Home Assistant's setup calls into the sandbox's thread, which is the one that runs this.
    with mock.patch.object(sandbox, "call", lambda function: function()):
        getattr(servers, f"start_{name}")(sandbox)
    correct = own_login(f"http://127.0.0.1:{servers.PORTS[host]}/", password=servers.PASSWORD)
    yield from list_usual_cases(correct)
    yield stop_during_login(correct, partial(sandbox.stop_server, backend))


for _name, _host, _backend in (
    ("radicale", "calendar", "radicale"),
    ("roundcube", "mail", "dovecot"),
    ("changedetection", "changes", "changedetection"),
    ("homeassistant", "home", "homeassistant"),
):
    SITES[_name] = partial(list_example_cases, _name, _host, _backend)


@site
def openbao(sandbox):
    bao, environment = (
        Path(sys.executable).with_name("bao"),
        {"BAO_ADDR": "http://127.0.0.1:8200", "BAO_TOKEN": CLIENT_SECRET},
    )
    sandbox.start_server("openbao", 8200, [bao, "server", "-dev", f"-dev-root-token-id={CLIENT_SECRET}"])
    time.sleep(3)  # it listens before it is unsealed
    sandbox.run([bao, "auth", "enable", "userpass"], **environment)
    sandbox.run(
        [bao, "write", "auth/userpass/users/alice", "-"], json.dumps({"password": PASSWORD}), **environment
    )
    correct = own_login("http://127.0.0.1:8200/ui/vault/auth?with=userpass")
    yield from (correct, list_usual_cases(correct)[-1])
    yield stop_during_login(correct, partial(sandbox.stop_server, "openbao"))


@site
def tiddlywiki(sandbox):
    program = get_work() / "tiddlywiki/node_modules/.bin/tiddlywiki"
    sandbox.run([program, "wiki", "--init", "server"])
    options = ("host=127.0.0.1", "port=8102", "username=alice", f"password={PASSWORD}")
    sandbox.start_server("tiddlywiki", 8102, [program, "wiki", "--listen", *options])
    yield from list_usual_cases(own_login("http://127.0.0.1:8102/"))


@site
def otterwiki(sandbox):
    programs, folder, email = get_work() / "otterwiki/bin", sandbox.folder, "alice@example.test"
    (folder / "settings.cfg").write_text(
        f'REPOSITORY = "{folder}/repository"\nSECRET_KEY = "{CLIENT_SECRET}"\nEMAIL_NEEDS_CONFIRMATION = False\n'
        f'SQLALCHEMY_DATABASE_URI = "sqlite:///{folder}/db.sqlite"\nREAD_ACCESS = "APPROVED"\n'
    )
    environment, user = (
        {"OTTERWIKI_SETTINGS": folder / "settings.cfg"},
        [programs / "flask", "--app", "otterwiki.server", "user"],
    )
    sandbox.run(["git", "init", "-q", "-b", "main", "repository"])
    sandbox.run([*user, "create", email, "Alice", "-f", "approved,email_confirmed"], **environment)
    sandbox.run([*user, "password", "-i", email], f"{PASSWORD}\n{PASSWORD}\n", **environment)
    sandbox.start_server(
        "otterwiki",
        8101,
        [programs / "gunicorn", "-b", "127.0.0.1:8101", "--threads=4", "otterwiki.server:app"],
        **environment,
    )
    correct = own_login("http://127.0.0.1:8101/", email)
    yield from list_usual_cases(correct)
    execute(folder / "db.sqlite", "UPDATE user SET is_approved = 0, is_admin = 0")
    yield vary(correct, "disabled", "failed or denied")
    execute(folder / "db.sqlite", "ALTER TABLE user RENAME TO lost")
    yield vary(correct, "failing database")
