"""A real suite fails on pages that repeat generated secrets in generated forms. No output may hold a piece of one."""

import html
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from random import Random
from typing import Any

import pytest

from tests.apiserver.library_suite import create_suite
from tests.apiserver.server import ApiServer
from tests.unit.core.redaction import generated

RANDOM_SEED = 96
HTTP_CASES, BROWSER_CASES = 6, 2
LOGIN = """<title>Sign in</title><form method=post><label>Username <input name=username></label>
<label>Password <input type=password name=password></label><button>Sign in</button></form>"""
HOME = "<title>Notes</title><a href=/logout>Sign out</a><p>"


@dataclass
class FinishedRun:
    secrets: list[str]
    pages: dict[str, str]
    outputs: dict[str, str]
    scenarios: list[dict[str, Any]]


@contextmanager
def serve_pages(pages: dict[str, str]) -> Iterator[str]:
    """Serve /error/… with HTTP 500, and all other pages after a login."""

    class Handler(BaseHTTPRequestHandler):
        def log_message(self, *_args: object, **_kwargs: object) -> None:
            pass

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            if self.path.startswith("/error/"):
                self.do_GET()
                return
            self.send_response(303)
            self.send_header("Location", "/")
            self.send_header("Set-Cookie", "session=1")
            self.end_headers()

        def do_GET(self) -> None:
            is_error, body = self.path.startswith("/error/"), pages.get(self.path, "Welcome")
            self.send_response(500 if is_error else 200)
            self.send_header("Content-Type", "text/html; charset=utf-8")
            self.end_headers()
            self.wfile.write(
                (body if is_error else HOME + body if self.headers["Cookie"] else LOGIN).encode()
            )

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@pytest.fixture(scope="module")
def run(apiserver: ApiServer, tmp_path_factory: pytest.TempPathFactory) -> FinishedRun:
    random, home = Random(RANDOM_SEED), tmp_path_factory.mktemp("secret-forms")
    secrets: list[str] = []
    pages: dict[str, str] = {}
    files: dict[str, str] = {}
    inventory, feature = [""], ["@conformance", "Feature: Secrets"]
    with serve_pages(pages) as url:
        for number in range(HTTP_CASES + BROWSER_CASES):
            password, seed = generated.make_password(random), generated.make_seed(random)
            secrets += [password, seed]
            files[f"password{number}"] = f"\ufeff{password}\r\n"
            files[f"seed{number}"] = generated.list_seed_files(seed)[number * 3 % 5]
            inventory += [
                f'[credentials.{kind}{number}]\nfile = "{kind}{number}"\nhosts = ["{url}"]'
                for kind in ("password", "seed")
            ]
            # So many forms that an excerpt ends among them.
            passwords = [generated.write_password(random, password) for _ in range(12)]
            seeds = [generated.write_seed(random, seed) for _ in range(12)]
            feature += [f"@id:case-{number}", f"Scenario: Case {number}"]
            if number < HTTP_CASES:
                path = f"/error/{number}"
                pages[path] = " then ".join(random.sample(passwords + seeds, 24))
                feature += [
                    f'When the client sends POST to "{url}{path}" with the text:',
                    f'"""\n{{credentials.password{number}}} {{credentials.seed{number}}}\n"""',
                    "Then the response status is 200",
                ]
                continue
            path = f"/page/{number}"
            pages[path] = " then ".join(seeds if number % 2 else map(html.escape, passwords))
            inventory.append(
                f'[users.user{number}]\nhosts = ["{url}"]\n'
                f'password_credential = "password{number}"\ntotp_credential = "seed{number}"'
            )
            feature += [
                f'Given "user{number}" is signed in to "{url}/"',
                f'When she opens "{path}"',
                'Then she sees "Nothing" within 1 second',
            ]
        suite = {"inventory.toml": "\n".join(inventory), "features/secrets.feature": "\n".join(feature)}
        owner = create_suite(apiserver, home, files | suite)
        process = owner.start("clusterspec", "run", "features/secrets.feature")
    credential_files = {owner.folder / name for name in files}
    outputs = {
        str(file.relative_to(home)): file.read_bytes().decode(errors="replace")
        for file in home.rglob("*")
        if file.is_file() and file not in credential_files
    }
    records = [text for name, text in outputs.items() if Path(name).match("runs/*/run.json")]
    assert records, process.stdout + process.stderr
    outputs["the terminal"] = process.stdout + process.stderr
    return FinishedRun(secrets, pages, outputs, json.loads(records[0])["scenarios"])


def test_leak_detector_finds_a_secret_in_each_page(run: FinishedRun) -> None:
    assert all(generated.find_pieces(page, run.secrets) for page in run.pages.values())


def test_each_failure_quotes_its_page_and_no_file_is_withheld(run: FinishedRun) -> None:
    assert len(run.scenarios) == HTTP_CASES + BROWSER_CASES
    for scenario in run.scenarios:
        assert scenario["verdict"] == "fail", scenario["reason"]
        assert " then " in json.dumps(scenario["steps"][-1]), scenario["reason"]
    assert {
        "index.html",
        "specification.html",
        "results.json",
        "junit.xml",
        "pytest.html",
        "progress.log",
    } <= {Path(name).name for name in run.outputs}
    assert "was not written" not in run.outputs["the terminal"]


def test_no_output_contains_a_fragment_of_a_secret(run: FinishedRun) -> None:
    pieces = {name: generated.find_pieces(text, run.secrets) for name, text in run.outputs.items()}
    assert {name: found for name, found in pieces.items() if found} == {}


def test_a_screenshot_is_kept_with_masked_passwords_but_not_with_a_seed(run: FinishedRun) -> None:
    """A page with a TOTP seed may also show it as a QR code. test_pictures.py compares masked pictures."""
    passwords, seeds = map(json.dumps, run.scenarios[HTTP_CASES:])
    (picture,) = (name for name in run.outputs if name.endswith(".png"))
    assert Path(picture).name in passwords
    assert "no picture of" in seeds
