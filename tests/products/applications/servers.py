"""Starts each application in a sandbox, with the account alice and its data in the sandbox's folder."""

from __future__ import annotations

import base64
import hashlib
import json
import shutil
import sys
import urllib.request
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from clusterspec.lab.artifacts import system
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs.cache import default_root
from tests.products.applications import artifacts
from tests.products.sso.sandbox import Sandbox

PASSWORD, API_KEY = "test-only-pass-1", "test-only-api-key-1"
PORTS = {"changes": 5000, "shop": 5001, "home": 8123, "calendar": 5232, "mail": 8081}
"""The port that replaces each host HOST.example.org of the examples' settings."""
_STARTUP = Timeouts(within=600.0, every=1.0)
_HOME_URL = f"http://127.0.0.1:{PORTS['home']}"
# The default store has two watches of public websites.
_CREATE_STORE = f"""
import os
from changedetectionio.store import ChangeDetectionStore
store = ChangeDetectionStore(datastore_path="store", include_default_watches=False)
store.data["settings"]["application"]["api_access_token"] = "{API_KEY}"
store.commit()
os._exit(0)
"""
# Unconfirmed HTTP settings would be reverted after 5 minutes, which a slow machine may exceed.
# Home Assistant starts only in a container or a virtual environment, which it recognizes by `real_prefix`.
_RUN_HOMEASSISTANT = """
import datetime, sys
sys.real_prefix = sys.prefix
import homeassistant.__main__, homeassistant.bootstrap, homeassistant.components.http.config as http
http.AUTO_REVERT_DELAY = datetime.timedelta(days=1)
homeassistant.__main__.main()
"""


def start_changedetection(sandbox: Sandbox) -> None:
    """Start changedetection.io, and a website for it to watch."""
    for name in ("store", "site"):
        (sandbox.folder / name).mkdir()
    (sandbox.folder / "site/index.html").write_text("<p>Price: 42</p>")
    website = [sys.executable, "-m", "http.server", "--bind=127.0.0.1", "--directory=site", PORTS["shop"]]
    sandbox.start_server("website", PORTS["shop"], website)
    salt = b"s" * 32
    environment = {
        "SALTED_PASS": base64.b64encode(
            salt + hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), salt, 100_000)
        ).decode(),
        "ALLOW_IANA_RESTRICTED_ADDRESSES": "true",
        "DISABLE_VERSION_CHECK": "true",
        "LITELLM_LOCAL_MODEL_COST_MAP": "True",
        "LOGGER_LEVEL": "WARNING",
    }
    python = _build_python_command("changedetection")
    sandbox.run([*python, "-c", _CREATE_STORE], **environment)
    options = ("-d", sandbox.folder / "store", "-h", "127.0.0.1", "-p", PORTS["changes"])
    argv = [*python, "-c", "import changedetectionio; changedetectionio.main()", *options]
    sandbox.start_server("changedetection", PORTS["changes"], argv, **environment)


def call_changedetection(sandbox: Sandbox, method: str, path: str) -> Any:
    url = f"http://127.0.0.1:{PORTS['changes']}/api/v1/{path}"
    return _send_request(sandbox, urllib.request.Request(url, headers={"x-api-key": API_KEY}, method=method))


def start_homeassistant(sandbox: Sandbox) -> str:
    """Start Home Assistant with a shopping list, and return an access token that is valid for 30 minutes.

    A modal dialog asks the owner to confirm the HTTP settings.
    """
    config = sandbox.folder / "config"
    (config / ".storage").mkdir(parents=True)
    (config / "configuration.yaml").write_text(
        "homeassistant: {name: Home, country: GB, time_zone: UTC}\nfrontend:\napi:\nhttp: {server_host: 127.0.0.1}\n"
    )
    # These onboarding steps set up cloud integrations.
    skipped = {
        "version": 4,
        "key": "onboarding",
        "data": {"done": ["core_config", "analytics", "integration"]},
    }
    (config / ".storage/onboarding").write_text(json.dumps(skipped))
    argv = [*_build_python_command("homeassistant"), "-c", _RUN_HOMEASSISTANT, "-c", config, "--skip-pip"]
    sandbox.start_server("homeassistant", PORTS["home"], argv)
    _await_homeassistant(sandbox, "/api/onboarding")
    client = {"client_id": f"{_HOME_URL}/"}
    owner = {"name": "Alice", "username": "alice", "password": PASSWORD, "language": "en", **client}
    code = call_homeassistant(sandbox, "/api/onboarding/users", body=owner)["auth_code"]
    grant = urlencode({"grant_type": "authorization_code", "code": code, **client})
    token = call_homeassistant(sandbox, "/auth/token", body=grant)["access_token"]
    flows = "/api/config/config_entries/flow"
    _await_homeassistant(sandbox, f"{flows}_handlers", token)
    flow = call_homeassistant(sandbox, flows, token, {"handler": "shopping_list"})
    call_homeassistant(sandbox, f"{flows}/{flow['flow_id']}", token, {})
    _await_homeassistant(sandbox, "/api/states/todo.shopping_list", token)
    return token


def call_homeassistant(sandbox: Sandbox, path: str, token: str = "", body: object = None) -> Any:
    """Return the JSON of a GET, or of a POST if there is a body. A string is sent as a form."""
    data = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return _send_request(sandbox, urllib.request.Request(_HOME_URL + path, data, headers))


def _await_homeassistant(sandbox: Sandbox, path: str, token: str = "") -> None:
    def read_error() -> str:
        try:
            call_homeassistant(sandbox, path, token)
        except OSError as error:
            return str(error)
        return ""

    eventually(
        read_error, lambda error: not error, expected=f"Home Assistant serves {path}", timeouts=_STARTUP
    )


def start_radicale(sandbox: Sandbox) -> None:
    (sandbox.folder / "users").write_text(f"alice:{PASSWORD}\n")
    options = (
        *("--config=", f"--server-hosts=127.0.0.1:{PORTS['calendar']}", "--storage-filesystem-folder=store"),
        *("--auth-type=htpasswd", "--auth-htpasswd-filename=users", "--auth-htpasswd-encryption=plain"),
    )
    argv = [*_build_python_command("radicale"), "-m", "radicale", *options]
    sandbox.start_server("radicale", PORTS["calendar"], argv)


def start_roundcube(sandbox: Sandbox) -> None:
    """Start Roundcube, Dovecot, and an SMTP server that delivers every message to alice."""
    root, folder, templates = (
        artifacts.install_mail_system(),
        sandbox.folder,
        Path(__file__).with_name("config"),
    )
    (folder / "users").write_text(f"alice:{{PLAIN}}{PASSWORD}\n")
    for name in ("mail", "mail/cur", "mail/new", "mail/tmp"):
        (folder / name).mkdir()
        (folder / name).chmod(0o777)  # Dovecot reads mail as nobody
    for template in templates.iterdir():
        (folder / template.name).write_text(template.read_text().replace("%%folder", str(folder)))
    for name in ("defaults.inc.php", "mimetypes.php"):
        shutil.copy(system.file(root, f"/etc/roundcube/{name}"), folder)
    # Debian's Roundcube is partly in /var/lib. Only the sandbox sees this mount.
    sandbox.run(["mount", "--bind", "--read-only", root / "var/lib", "/var/lib"])
    sandbox.start_server(
        "dovecot", 143, system.command(root, ["dovecot", "-F", "-c", f"{folder}/dovecot.conf"])
    )
    script = "umask 0; exec python3 -m aiosmtpd -n -l 127.0.0.1:2525 -c aiosmtpd.handlers.Mailbox mail"
    sandbox.start_server("smtp", 2525, system.command(root, ["sh", "-c", script]))
    php = ["php", "-S", f"127.0.0.1:{PORTS['mail']}", "-t", "/var/lib/roundcube/public_html"]
    sandbox.start_server("roundcube", PORTS["mail"], system.command(root, php), ROUNDCUBE_CONFIG_DIR=folder)


def _build_python_command(application: str) -> list[object]:
    packages = artifacts.install_application(application)
    return [
        *("env", f"PYTHONPATH={packages}"),
        f"PYTHONPYCACHEPREFIX={default_root() / 'compiled'}",  # a cache entry must not change
        artifacts.install_python(),
    ]


def _send_request(sandbox: Sandbox, request: urllib.request.Request) -> Any:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def send() -> Any:
        with opener.open(request, timeout=300) as response:
            return json.loads(response.read() or "null")

    return sandbox.call(send)
