"""The manual's canary in a suite from `clusterspec init`, with its record in a real API server."""

import json
import re
import shutil
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from clusterspec.core import paths
from tests.apiserver.library_suite import create_suite

(FEATURE,) = re.findall(
    r"```gherkin\n(.*?)```", (paths.ROOT / "docs/journeys/canaries.md").read_text("utf-8"), re.DOTALL
)
INVENTORY = """
[extra.git]
url = "{url}"
[users.alice]
password_credential = "alice"
hosts = ["{url}"]
[credentials.alice]
file = "alice"
"""


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        name = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["name"]
        self.server.files[f"/api/v1/repos/team/{name}/raw/README.md"] = name
        self.respond(201, '{"owner": {"login": "team"}}')

    def do_GET(self):
        self.respond(200 if self.path in self.server.files else 404, self.server.files.get(self.path, ""))

    def respond(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


@pytest.fixture
def server():
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.files = {}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def test_documented_canary_reports_data_loss_until_it_is_reset(apiserver, server, tmp_path):
    inventory = INVENTORY.format(url=f"http://127.0.0.1:{server.server_port}")
    files = {"inventory.toml": inventory, "alice": "correct horse battery", "features/git.feature": FEATURE}
    owner = create_suite(apiserver, tmp_path, files)

    def run(*options, status, repositories):
        output = owner.asks("run", "features/git.feature", *options)
        assert (output["exit_status"], len(server.files)) == (status, repositories), output
        return json.dumps(output)

    run("--create-canaries", status=0, repositories=1)
    (state_folder,) = tmp_path.rglob("clusterspec/canaries")
    shutil.rmtree(state_folder)
    run(status=0, repositories=1)
    server.files.clear()
    assert "clusterspec run --reset-canary old-repository" in run(status=1, repositories=0)
    run("--reset-canary", "old-repository", status=0, repositories=1)
    run(status=0, repositories=1)

    owner.write("features/git.feature", FEATURE.replace('saved as "', 'saved as the secret "'))
    assert "secrets are not stored" in json.dumps(owner.asks("run", "features/git.feature"))
