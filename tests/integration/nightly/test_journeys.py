"""Frequent runs of a suite without a cluster, against an application that changes its user's password."""

import os
import re
from base64 import b64encode
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from clusterspec.core import paths
from clusterspec.reports.record import store
from tests import warm
from tests.unit.nightly.services import PUSH_TOKEN, services
from tests.unit.probes.servers import Authority, serving
from tests.unit.reports.links import find_broken_links

OLD, NEW = "potato-of-last-year", "potato-of-this-year"
INVENTORY = """
cluster = {{name = "home", provider = "none", ca_file = "{ca}"}}
users.alice = {{password_credential = "alice", hosts = ["127.0.0.1"]}}
credentials = {{alice.file = "alice", wiki.file = "wiki"}}

[nightly]
metrics = "."
report_url = "https://reports.example.org/home/"
features.wiki = {{kind = "uptime-kuma", url = "{monitor}", credential = "wiki"}}
"""
FEATURE = """@conformance
Feature: The wiki works

  @id:wiki-login
  Scenario: A user signs in
    Given "alice" uses basic authentication
    When she sends GET to "http://127.0.0.1:{port}/"
    Then the response status is 200
"""


def test_a_refused_password_is_withheld_until_its_file_changes(tmp_path):
    statuses = []

    class Wiki(BaseHTTPRequestHandler):
        def do_GET(self):
            expected = f"Basic {b64encode(f'alice:{NEW}'.encode()).decode()}"
            statuses.append(200 if self.headers["Authorization"] == expected else 401)
            self.send_response(statuses[-1])
            self.end_headers()

    def run_journeys():
        environment = {**os.environ, "PYTHONPATH": str(paths.ROOT), "XDG_STATE_HOME": str(tmp_path / "state")}
        command = ["clusterspec", "nightly", "--scenario=wiki", "--every=5m", "--run-dir=out", "--pages=www"]
        return warm.run(command, env=environment, cwd=tmp_path)

    ca = Authority.made(tmp_path, "own")
    with (
        services(ca.server("127.0.0.1")) as monitor,
        serving(ThreadingHTTPServer(("127.0.0.1", 0), Wiki)) as port,
    ):
        (tmp_path / "features").mkdir()
        for name, text in {
            "inventory.toml": INVENTORY.format(monitor=f"https://127.0.0.1:{monitor.port}", ca=ca.file),
            "features/wiki.feature": FEATURE.format(port=port),
            "conftest.py": 'pytest_plugins = ["clusterspec.plugin"]\n',
            "alice": OLD,
            "wiki": PUSH_TOKEN,
        }.items():
            (tmp_path / name).write_text(text)
        refused, withheld = run_journeys(), run_journeys()
        (tmp_path / "alice").write_text(NEW)
        fixed = run_journeys()

    output = "".join(run.stdout + run.stderr for run in (refused, withheld, fixed))
    assert [run.returncode for run in (refused, withheld, fixed)] == [1, 2, 0], output
    assert statuses == [401, 200]
    assert [is_up for is_up, _ in monitor.results] == [False, False, True]
    assert "the credential alice was refused in an earlier run" in monitor.results[1][1]
    series = 'clusterspec_scenario_success{cluster="home",feature="wiki",id="wiki-login",tier="journeys"} 1.0'
    assert series in (tmp_path / "clusterspec-home.journeys.prom").read_text()
    out = tmp_path / "out"
    assert [len(store.list_saved_runs(folder)) for folder in (out, out / "schedules/journeys")] == [0, 3]
    (link,) = re.findall(r"(?m)^https://reports.example.org/home/(journeys/runs/.*)$", refused.stdout)
    assert "<title>Red" in (tmp_path / "www" / link).read_text()
    assert find_broken_links(tmp_path / "www") == []
    stored = b"".join(file.read_bytes() for file in out.rglob("*") if file.is_file()) + output.encode()
    assert not [secret for secret in (OLD, NEW, PUSH_TOKEN) if secret.encode() in stored]
