"""The commands of the tutorial print what it says.

The API server is real. The tests play the controllers, the scheduler and the kubelet; ``-s`` prints each duration.
"""

import json
import os
import re
import shlex
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import chdir, contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
import tomli_w

from clusterspec.core import paths
from tests import warm
from tests.apiserver import notes_app, objects
from tests.apiserver.server import ApiServer
from tests.apiserver.site import ago
from tests.unit.probes.servers import Authority

# A block of commands, or a file after a line that ends with its name.
BLOCK = re.compile(
    r"^```console\n(?P<session>.*?)^```|`(?P<name>[\w/]+\.\w+)`:\n\n```\w+\n(?P<content>.*?)^```",
    re.DOTALL | re.MULTILINE,
)
TIME_OF_DAY = re.compile(r"\b\d\d:\d\d\b")
NODE = "nuc"
LOGS = {"photos": 'FATAL: password authentication failed for user "immich"\n'}
"""By namespace; the other containers log nothing."""


class Kubelet(BaseHTTPRequestHandler):
    def do_GET(self):
        """Answer /containerLogs/NAMESPACE/POD/CONTAINER."""
        log = LOGS.get(self.path.split("/")[2], "").encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(log)))
        self.end_headers()
        self.wfile.write(log)

    def log_message(self, *_):
        pass


@contextmanager
def kubelet(server):
    """Yield its port. The API server does not verify a kubelet's certificate, so its own will do."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(server.authority, server.authority.with_suffix(".key"))
    with ThreadingHTTPServer(("127.0.0.1", 0), Kubelet) as listener:
        listener.socket = context.wrap_socket(listener.socket, server_side=True)
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        try:
            yield listener.server_address[1]
        finally:
            listener.shutdown()


@pytest.fixture
def cluster(empty_apiserver):
    with loopback_node(empty_apiserver) as server:
        yield server


@contextmanager
def loopback_node(server):
    """Give the cluster one node, on loopback."""
    with kubelet(server) as port:
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": port}},
        }
        body = [{"op": "add", "path": f"/status/{key}", "value": value} for key, value in status.items()]
        node = objects.k3s_node(server, NODE)
        server.request("PATCH", f"{node}/status", body, content_type="application/json-patch+json")
        yield server


@pytest.fixture
def reader(cluster, tmp_path_factory):
    home, folder = tmp_path_factory.mktemp("home"), tmp_path_factory.mktemp("mine")
    (home / ".kube").mkdir()
    (home / ".kube/config").write_text(cluster.kubeconfig.read_text().replace('"loopback"', '"home"'))
    environment = {name: value for name, value in os.environ.items() if name != "KUBECONFIG"}
    environment |= {"HOME": str(home), "CLUSTERSPEC_CACHE": str(home / "cache")}
    with chdir(folder):
        yield Reader(cluster, folder, environment)


@dataclass
class Reader:
    """Somebody who does what a page says, in a folder of their own.

    program: the module and the first arguments that stand for `clusterspec`. react: the cluster's answer to kubectl.
    """

    cluster: ApiServer
    folder: Path
    environment: dict
    program: tuple = ("clusterspec",)
    react: Callable = lambda _cluster: None

    def run(self, command):
        """Return its exit status, its output and its errors."""
        line, _, file = command.partition(" > ")
        program, *words = shlex.split(line)
        if program == "cd":
            self.folder = (self.folder / words[0]).resolve()
            os.chdir(self.folder)
            return 0, "", ""
        if program == "kubectl":
            done = subprocess.CompletedProcess(words, 0, self.cluster.kubectl(*words), "")
            self.react(self.cluster)
        elif program == "clusterspec":
            done = warm.run([*self.program, *words], cwd=self.folder, env=self.environment)
        else:
            done = subprocess.run([program, *words], capture_output=True, text=True, check=False)
        if file:
            (self.folder / file).write_text(done.stdout, encoding="utf-8")
        return done.returncode, "" if file else done.stdout, done.stderr

    def save_file(self, block):
        """Write a block to its file, or append it if the line before the block says so."""
        introduction = block.string[: block.start()].rpartition("\n")[2]
        with (self.folder / block["name"]).open(
            "a" if "Append " in introduction else "w", encoding="utf-8"
        ) as file:
            file.write(block["content"])

    def follow(self, page, red=()):
        """Assert that each command prints what the page says. red: those that fail, though it shows no "red:"."""
        blocks = list(BLOCK.finditer((paths.ROOT / page).read_text(encoding="utf-8")))
        assert any(block["session"] for block in blocks)
        different = []
        for block in blocks:
            if block["name"]:
                self.save_file(block)
            for command, printed in commands(block["session"] or ""):
                began = time.monotonic()
                status, output, errors = self.run(command)
                print(f"{time.monotonic() - began:5.1f} s  {command}")  # noqa: T201 - for docs/figures.md
                if status != int("\nred: " in printed or command in red) or not is_as_printed(
                    output, printed
                ):
                    different.append(f"$ {command}\n{output}{errors}status {status}")
        assert not different, "\n".join(different)


def commands(session):
    """Each command of a block, with the lines that follow it."""
    return [part.split("\n", 1) for part in re.split(r"(?m)^\$ ", session)[1:]]


def is_as_printed(output, printed):
    """A "…" stands for any text within a line, and alone on a line for any lines. Times of day may differ."""
    lines = [
        r"(?:.*\n)*?" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + "\n"
        for line in TIME_OF_DAY.sub("HH:MM", printed).splitlines()
    ]
    whole_lines = output.removesuffix("\n") + "\n" if output else ""
    return bool(re.fullmatch("".join(lines), TIME_OF_DAY.sub("HH:MM", whole_lines)))


def give_a_pod(server, namespace, name, status):
    """Replace the pod of a Deployment by one that has had this status for a minute."""
    path, pods = (
        f"/apis/apps/v1/namespaces/{namespace}/deployments/{name}",
        f"/api/v1/namespaces/{namespace}/pods",
    )
    deployment = server.request("GET", path)
    template = deployment["spec"]["template"]
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{name}-{objects.HASH}", "uid": "0"}
    metadata = {
        "name": f"{name}-0",
        "labels": {**template["metadata"]["labels"], "pod-template-hash": objects.HASH},
        "ownerReferences": [{**owner, "controller": True}],
    }
    server.request("DELETE", f"{pods}?gracePeriodSeconds=0")
    server.request("POST", pods, {"metadata": metadata, "spec": {**template["spec"], "nodeName": NODE}})
    (container,), (condition,) = status["containerStatuses"], status["conditions"]
    own = {key: template["spec"]["containers"][0][key] for key in ("name", "image")}
    for_a_minute = {"conditions": [condition | {"lastTransitionTime": ago(60)}]}
    server.set_status(f"{pods}/{name}-0", status | for_a_minute | {"containerStatuses": [container | own]})
    ready = int(container["ready"])
    counts = {"replicas": 1, "updatedReplicas": 1, "readyReplicas": ready, "availableReplicas": ready}
    server.set_status(path, {"observedGeneration": deployment["metadata"]["generation"], **counts})


def run_the_wiki(server):
    """Its container starts only if the Secret has the key that it reads."""
    if server.request("GET", "/api/v1/namespaces/wiki")["status"]["phase"] == "Terminating":
        return
    deployment = server.request("GET", "/apis/apps/v1/namespaces/wiki/deployments/wiki")
    wanted = deployment["spec"]["template"]["spec"]["containers"][0]["env"][0]["valueFrom"]["secretKeyRef"]
    secret = server.request("GET", f"/api/v1/namespaces/wiki/secrets/{wanted['name']}")
    error = f"couldn't find key {wanted['key']} in Secret wiki/{wanted['name']}"
    refused = objects.waiting("CreateContainerConfigError", error)
    give_a_pod(server, "wiki", "wiki", objects.READY if wanted["key"] in secret["data"] else refused)


def application(server, namespace, name, status):
    """Create a Deployment with a pod and a Service; return their namespace."""
    place, labels = objects.Namespace(server, namespace), {"app": name}
    container = {"name": "server", "image": f"example.org/{name}:1", "ports": [{"containerPort": 8080}]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    place.create("deployments", {"metadata": {"name": name}, "spec": spec}, group="/apis/apps/v1")
    give_a_pod(server, namespace, name, status)
    service = {"selector": labels, "ports": [{"port": 8080}]}
    place.create("services", {"metadata": {"name": name}, "spec": service})
    return place


@contextmanager
def publish_notes(reader):
    """Publish an application with SSO, which the reader's commands reach on loopback."""
    host, backend = notes_app.APP_HOST, {"service": {"name": "notes", "port": {"number": 8080}}}
    rule = {"host": host, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    application(reader.cluster, "notes", "notes", objects.READY).create(
        "ingresses",
        {"metadata": {"name": "notes"}, "spec": {"rules": [rule], "tls": [{"hosts": [host]}]}},
        {"loadBalancer": {"ingress": [{"ip": "127.0.0.1"}]}},
        "/apis/networking.k8s.io/v1",
    )
    authority = Authority.made(Path(reader.environment["HOME"]), "notes")
    with notes_app.serve_notes_with_tls(authority.server("*.example.org", days=60)) as (app, port):
        reader.program = ("tests.apiserver.on_loopback", reader.cluster.url.rpartition(":")[2], port)
        reader.environment |= {"SSL_CERT_FILE": str(authority.file), "PYTHONPATH": str(paths.ROOT)}
        reader.environment["TESTER_PASSWORD"] = notes_app.PASSWORD
        yield app


def test_the_tutorial(reader):
    reader.react = run_the_wiki
    with publish_notes(reader) as app:
        reader.follow("docs/tutorial.md")
    assert (app.logins, len(app.notes)) == (["app tester"], 1)


def test_the_tutorial_sets_up_a_signed_in_journey_in_at_most_five_commands_and_edits():
    text = (paths.ROOT / "docs/tutorial.md").read_text(encoding="utf-8")
    (section,) = (section for section in text.split("\n## ") if "is signed in to" in section)
    assert sum(len(commands(block["session"] or "")) or 1 for block in BLOCK.finditer(section)) <= 5


def test_a_drafted_journey_passes_once_uncommented_and_a_draft_detects_an_outage(reader):
    feature = reader.folder / "features/apps/notes.feature"
    with publish_notes(reader) as app:
        reader.run("clusterspec init")
        feature.unlink()
        assert "wrote  features/apps/notes.feature" in reader.run("clusterspec init")[1]
        beginning, _, journey = feature.read_text().rpartition("\n\n")
        feature.write_text(f"{beginning}\n{journey.replace('# ', '')}")
        with (reader.folder / "inventory.toml").open("a") as inventory:
            inventory.writelines(re.findall(r"#   (.*\n)", beginning))
        (reader.folder / "tester.password").write_text(notes_app.PASSWORD)
        assert "wrote" not in reader.run("clusterspec init")[1]
        assert "green: 3 of 3" in reader.run("clusterspec run apps")[1]

        feature.unlink()
        with (reader.folder / "inventory.toml").open("a") as inventory:
            inventory.write('[timeouts]\nwebsite_answers = "1s"\n')
        app.respond = lambda *_: notes_app.reply("Bad gateway", 502)
        assert "fails until it is fixed" in reader.run("clusterspec init")[1]
        assert reader.run("clusterspec run app-notes-responds")[0] == 1
        del app.respond
        assert "green: 2 of 2" in reader.run("clusterspec run apps")[1]


def test_the_draft_of_the_manual(reader):
    reader.follow("docs/your-cluster.md")


def test_nightly_smoke_run_gets_the_same_verdicts_as_check(cluster, tmp_path):
    application(cluster, "photos", "immich", objects.crashing())
    application(cluster, "wiki", "wiki", objects.READY)
    environment = os.environ | {
        "KUBECONFIG": str(cluster.kubeconfig),
        "CLUSTERSPEC_CACHE": str(tmp_path / "cache"),
    }

    def run(*words):
        return warm.run(["clusterspec", *words], cwd=tmp_path, env=environment)

    checked = json.loads(run("check", "--output=json").stdout)
    assert checked["settings"][f"nodes.{NODE}.role"] == "controlplane"
    run("init").check_returncode()
    run("report", "pin").check_returncode()
    night = run("nightly", "--profile=smoke", "--run-dir=nights")
    assert night.returncode == 1, night.stdout + night.stderr
    assert re.search(r"(?m)^\S+ is red: .*Deployment photos/immich.*CrashLoopBackOff", night.stdout), (
        night.stdout
    )
    found = json.loads((tmp_path / "nights/results.json").read_text())
    of_check, of_night = (
        {each["id"]: each["verdict"] for each in one["scenarios"]} for one in (checked, found)
    )
    decided = {name: verdict for name, verdict in of_check.items() if verdict != "unsupported"}
    assert {name: of_night[name] for name in decided} == decided
    assert of_check.keys() | {"hosts-answer", "hosts-have-certificates"} <= of_night.keys()


def test_nightly_smoke_run_reports_forbidden_kinds_and_unmatched_inventory_entries(cluster, tmp_path):
    application(cluster, "wiki", "wiki", objects.READY)
    objects.let_read(
        cluster, "bob", ["namespaces", "nodes", "pods", "deployments", "statefulsets", "daemonsets"]
    )
    cluster_keys = {"name": "home", "kubeconfig": "bob", "idle_workloads": ["wiki/wikki"]}
    inventory = {"cluster": cluster_keys, "credentials": {"bob": {"file": str(cluster.kubeconfig_of("bob"))}}}
    (tmp_path / "inventory.toml").write_text(tomli_w.dumps(inventory))
    environment = os.environ | {"CLUSTERSPEC_CACHE": str(tmp_path / "cache")}
    warm.run(["clusterspec", "report", "pin"], cwd=tmp_path, env=environment).check_returncode()
    night = warm.run(
        ["clusterspec", "nightly", "--profile=smoke", "--run-dir=nights"], cwd=tmp_path, env=environment
    )
    assert night.returncode == 0, night.stdout + night.stderr
    notification = night.stdout.partition("\nhome is green in ")[2]
    assert re.search(r"(?m)^not checked: .*may not list.*Service", notification), notification
    assert re.search(r"(?m)^not checked: 7 scenarios: the user may not list Ingress", notification), (
        notification
    )
    assert "“wiki/wikki” matches nothing" in notification


def test_documented_output_may_differ_only_in_times_and_ellipses():
    printed = "a problem (since 14:02)\n…\nreport: runs/…/index.html\n"
    assert is_as_printed("a problem (since 09:30)\nmore\nlines\nreport: runs/7/index.html\n", printed)
    assert not is_as_printed("no problem (since 14:02)\nreport: runs/7/index.html\n", printed)
    assert not is_as_printed("a problem (since 14:02)\nreport: runs/7/index.html\nand more\n", printed)
