"""Flux' source-controller and kustomize-controller as processes beside an API server, with Git on loopback.

Two stand-ins act only when they are called, since source-watcher and helm-controller are not to be had as Go modules.
They write what the source of source-watcher 2 and of helm-controller 1.6 writes.
"""

import base64
import gzip
import hashlib
import io
import json
import os
import signal
import subprocess
import tarfile
import time
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import yaml

from clusterspec.lab.artifacts import pins, toolchain
from clusterspec.lab.artifacts import source as sources
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from tests.apiserver.server import direct_session, started
from tests.controllers import flux_stories
from tests.ports import free_port
from tests.products import built
from tests.products.definitions import await_established
from tests.unit.verify.story import Repository

WRITTEN_BY = (
    "source-controller and kustomize-controller 1.9.6; stand-ins for source-watcher and helm-controller"
)
_KINDS = {
    "HelmRelease": ("helm.toolkit.fluxcd.io/v2", "helmreleases"),
    "ArtifactGenerator": ("source.extensions.fluxcd.io/v1beta1", "artifactgenerators"),
    "Kustomization": ("kustomize.toolkit.fluxcd.io/v1", "kustomizations"),
    "HelmChart": (flux_stories.SOURCE, "helmcharts"),
    "ExternalArtifact": (flux_stories.SOURCE, "externalartifacts"),
    "GitRepository": (flux_stories.SOURCE, "gitrepositories"),
    "ConfigMap": ("v1", "configmaps"),
    "Secret": ("v1", "secrets"),
}
_MERGE = "application/merge-patch+json"


def _now():
    return f"{datetime.now(UTC):%FT%TZ}"


def _digest(content):
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _ready(item, reason):
    generation = item["metadata"]["generation"]
    said = {"type": "Ready", "status": "True", "reason": reason, "message": "by a stand-in"}
    return [{**said, "observedGeneration": generation, "lastTransitionTime": _now()}]


def _files_of(artifact):
    with direct_session() as session:
        content = session.get(artifact["url"], timeout=60).content
    with tarfile.open(fileobj=io.BytesIO(content)) as archive:
        return {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}


def _archive(files):
    """Equal files give equal bytes."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return gzip.compress(packed.getvalue(), mtime=0)


class _Handler(BaseHTTPRequestHandler):
    """Git's own CGI program below /git and /mirror, and the generated artifacts."""

    def do_GET(self):
        path, _, query = self.path.partition("?")
        head, body = b"", self.server.artifacts.get(path)
        if body is None:
            environment = {
                "PATH": os.environ["PATH"],
                "GIT_PROJECT_ROOT": str(self.server.root),
                "GIT_HTTP_EXPORT_ALL": "1",
                "PATH_INFO": "/" + path.split("/", 2)[2],
                "QUERY_STRING": query,
                "REQUEST_METHOD": self.command,
                "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            }
            sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            done = subprocess.run(
                ["git", "http-backend"], input=sent, env=environment, capture_output=True, check=False
            )
            head, _, body = done.stdout.partition(b"\r\n\r\n")
        self.send_response(200)
        for line in head.decode().splitlines():
            self.send_header(*line.split(": ", 1))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.do_GET()

    def log_message(self, *_):
        pass


class Flux:
    """One story at a time, in a namespace and a repository of its own."""

    def __init__(self, server, web, kustomize_controller):
        self.server, self._web, self._controller = server, web, kustomize_controller
        self._url, self._is_paused = f"http://127.0.0.1:{web.server_port}", False
        self.namespace, self.checkout = "", None

    @contextmanager
    def playing(self, story):
        """Bootstrap it, and remove its objects of Flux at the end."""
        self.namespace = story.name
        (self._web.root / story.name).mkdir()
        self.checkout = Repository(self._web.root / story.name)
        self.commit(story.files, "begin")
        self.checkout.git("tag", "first")
        self.server.request("POST", "/api/v1/namespaces", {"metadata": {"name": story.name}})
        try:
            for item in yaml.safe_load_all(
                self._filled(flux_stories.repository("git") + flux_stories.applying("cluster"))
            ):
                self._put(item)
            self._await(
                lambda: self.get("Kustomization", "cluster").get("status", {}).get("inventory"), "a bootstrap"
            )
            self.do(story.does)
            self._await(lambda: all(map(self._is_ready, self.list("Kustomization"))), "all is ready")
            yield
        finally:
            self.resume()
            for kind in _KINDS.keys() - {"ConfigMap"}:
                self.server.request("DELETE", self._path(kind))
            self._await(lambda: not (self.list("Kustomization") or self.list("GitRepository")), "all is gone")

    def commit(self, files, title):
        """The checkout is what the server serves, so a commit is pushed."""
        for name, content in files.items():
            file = self.checkout.folder / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.unlink() if content is None else file.write_text(self._filled(content))
        self.checkout.commit({}, title)

    def do(self, actions):
        for verb, *names in map(str.split, actions):
            getattr(self, verb)(*names)

    def get(self, kind, name):
        return next((item for item in self.list(kind) if item["metadata"]["name"] == name), {})

    def list(self, kind):
        return self.server.request("GET", self._path(kind))["items"]

    def fetch(self, name):
        self._wake("GitRepository", name)

    def reconcile(self, name):
        self._wake("Kustomization", name)

    def suspend(self, name):
        self.server.request(
            "PATCH", self._path("GitRepository", name), {"spec": {"suspend": True}}, content_type=_MERGE
        )

    def exempt(self, name):
        mark = {"metadata": {"annotations": {"kustomize.toolkit.fluxcd.io/reconcile": "disabled"}}}
        self.server.request("PATCH", self._path("ConfigMap", name), mark, content_type=_MERGE)

    def delete(self, name):
        self.server.request("DELETE", self._path("ConfigMap", name))

    def pause(self):
        """As if kustomize-controller were busy with others."""
        self._is_paused = True
        self._controller.send_signal(signal.SIGSTOP)

    def resume(self):
        self._is_paused = False
        self._controller.send_signal(signal.SIGCONT)

    def await_root(self):
        """Wait until the folder `cluster` is applied, and each HelmChart has looked at the commit."""
        revision = self.get("GitRepository", "git")["status"]["artifact"]["revision"]

        def revisions():
            charts = (
                one.get("status", {}).get("observedSourceArtifactRevision") for one in self.list("HelmChart")
            )
            return {self.get("Kustomization", "cluster")["status"].get("lastAppliedRevision"), *charts}

        self._await(lambda: self._is_paused or revisions() == {revision}, f"{revision} has arrived")

    def await_rest(self, step):
        """Wait until the controllers have done all that they will do for a step."""
        self.await_root()
        self._await(
            lambda: self._is_paused or all(map(self._has_ended, self.list("Kustomization"))), "all rests"
        )
        if step.witness and step.colour == "green":
            self._await(lambda: self.shows(*step.witness), f"{step.witness} is applied")
            self._await(lambda: all(map(self._has_ended, self.list("Kustomization"))), "all rests")

    def await_spec(self, name, generation):
        """Wait until kustomize-controller has written this generation of a HelmRelease."""
        self._await(
            lambda: self.get("HelmRelease", name).get("metadata", {}).get("generation") == int(generation),
            f"{name} is applied",
        )

    def await_applied(self, name):
        self._await(
            lambda: self._has_ended(self.get("Kustomization", name)), f"{name} has passed its health checks"
        )

    def await_next_second(self):
        """Status times have a precision of one second."""
        started = _now()
        self._await(lambda: _now() > started, "the next second has begun")

    def shows(self, name, says):
        return self.get("ConfigMap", name).get("data", {}).get("says") == says

    def _has_ended(self, item):
        source, status = item["spec"]["sourceRef"], item.get("status", {})
        artifact = self.get(source["kind"], source["name"])["status"]["artifact"]
        ready = next((one for one in status.get("conditions", ()) if one["type"] == "Ready"), {})
        has_tried = status.get("lastAttemptedRevision") == artifact["revision"] or (
            ready.get("reason") == "ArtifactFailed"
            and ready["lastTransitionTime"] >= artifact["lastUpdateTime"]
        )
        is_current = ready.get("observedGeneration") == item["metadata"]["generation"]
        has_ended = ready.get("reason") not in {None, "Progressing", "DependencyNotReady"}
        return item["spec"].get("suspend") or (has_tried and is_current and has_ended)

    def generate(self, name):
        """Stands in for source-watcher, for one source and copies of the form FOLDER/**."""
        generator = self.get("ArtifactGenerator", name)
        (named,) = generator["spec"]["sources"]
        source = self.get(named["kind"], named["name"])["status"]["artifact"]
        files = _files_of(source)
        for output in generator["spec"]["artifacts"]:
            content = _archive(
                {
                    copy["to"].removeprefix("@artifact/") + file.removeprefix(folder): content
                    for copy in output["copy"]
                    for folder in [copy["from"].partition("/")[2].removesuffix("**")]
                    for file, content in files.items()
                    if file.startswith(folder)
                }
            )
            path = f"externalartifact/{self.namespace}/{output['name']}/{_digest(content)[7:]}.tar.gz"
            self._web.artifacts[f"/{path}"] = content
            artifact = {"path": path, "url": f"{self._url}/{path}", "lastUpdateTime": _now()}
            artifact |= {"digest": _digest(content), "revision": f"latest@{_digest(content)}"}
            if "originRevision" in output:
                artifact["metadata"] = {"org.opencontainers.image.revision": source["revision"]}
            maker = {"apiVersion": _KINDS["ArtifactGenerator"][0], "kind": "ArtifactGenerator", "name": name}
            made = self._make("ExternalArtifact", output["name"], spec={"sourceRef": maker})
            status = {"artifact": artifact, "conditions": _ready(made, "Succeeded")}
            self.server.set_status(self._path("ExternalArtifact", output["name"]), status)
        read = (
            f"{named['alias']}=[digest={source['digest']},revision={source['revision']},url={source['url']}]"
        )
        status = {
            "observedSourcesDigest": _digest(read.encode()),
            "conditions": _ready(generator, "Succeeded"),
        }
        self.server.set_status(self._path("ArtifactGenerator", name), status)

    def release(self, name):
        """Stands in for helm-controller, for charts of plain manifests: it upgrades for new values or a new version."""
        self.await_root()
        release, chart = self.get("HelmRelease", name), f"{self.namespace}-{name}"
        spec, status = release["spec"], {"observedGeneration": release["metadata"]["generation"]}
        if not spec.get("suspend"):
            self._make("HelmChart", chart, spec={"interval": "1h", **spec["chart"]["spec"]})
            self._await(lambda: self._is_ready(self.get("HelmChart", chart)), "the chart is packed")
            artifact = self.get("HelmChart", chart)["status"]["artifact"]
            texts = map(self._read_values, spec["valuesFrom"])
            values = _digest(json.dumps([*map(yaml.safe_load, texts), spec.get("values")]).encode())
            history = release.get("status", {}).get("history", [])
            wanted = {"chartVersion": artifact["revision"], "configDigest": values}
            if not (history and wanted.items() <= history[0].items()):
                for file, content in _files_of(artifact).items():
                    if "/templates/" in file:
                        self._put(yaml.safe_load(content))
                entry = {
                    "version": len(history) + 1,
                    "status": "deployed",
                    "chartName": name,
                    "lastDeployed": _now(),
                }
                history = [{**entry, **wanted}, *({**old, "status": "superseded"} for old in history)]
            status |= {"history": history, "conditions": _ready(release, "UpgradeSucceeded")}
            status |= {
                "lastAttemptedRevision": artifact["revision"],
                "helmChart": f"{self.namespace}/{chart}",
            }
        self.server.set_status(self._path("HelmRelease", name), status)

    def _read_values(self, reference):
        values = self.get(reference["kind"], reference["name"])["data"]["values.yaml"]
        return base64.b64decode(values) if reference["kind"] == "Secret" else values

    def _wake(self, kind, name):
        now = str(time.time_ns())
        request = {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": now}}}
        self.server.request("PATCH", self._path(kind, name), request, content_type=_MERGE)
        self._await(
            lambda: self.get(kind, name)["status"].get("lastHandledReconcileAt") == now, f"{name} has looked"
        )

    def _make(self, kind, name, **rest):
        return self._put({"apiVersion": _KINDS[kind][0], "kind": kind, "metadata": {"name": name}, **rest})

    def _put(self, item):
        path = f"{self._path(item['kind'], item['metadata']['name'])}?fieldManager=proof&force=true"
        return self.server.request("PATCH", path, item, content_type="application/apply-patch+yaml")

    def _path(self, kind, name=""):
        version, plural = _KINDS[kind]
        top = "api" if version == "v1" else "apis"
        return f"/{top}/{version}/namespaces/{self.namespace}/{plural}/{name}".removesuffix("/")

    def _filled(self, text):
        text = text.replace("@SPACE@", self.namespace).replace("@URL@", f"{self._url}/git/{self.namespace}")
        return text.replace("@MIRROR@", f"{self._url}/mirror/{self.namespace}/.git")

    @staticmethod
    def _is_ready(item):
        conditions = item.get("status", {}).get("conditions", ())
        return any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)

    @staticmethod
    def _await(observe, expected):
        eventually(observe, bool, expected=expected, timeouts=Timeouts(within=300.0, every=1.0))


def _definition(kind):
    group, _, version = _KINDS[kind][0].partition("/")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    served = {
        "name": version,
        "served": True,
        "storage": True,
        "schema": schema,
        "subresources": {"status": {}},
    }
    names = {"kind": kind, "plural": _KINDS[kind][1]}
    spec = {"group": group, "scope": "Namespaced", "names": names, "versions": [served]}
    return flux_stories.manifest(
        "apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{names['plural']}.{group}", spec=spec
    )


def _definitions_of(name):
    lab = pins.load()
    folder = sources.download_source(
        lab.module(name), toolchain.find(lab.toolchain), CacheLayout(default_root()).build_cache
    )
    return [file.read_text() for file in sorted(folder.glob("config/crd/bases/*.yaml"))]


@contextmanager
def _controller(name, folder, server, *flags):
    command = ["setpriv", "--pdeathsig", "KILL", built.of_the_lab(name) / name, *flags]
    command += ["--metrics-addr=0", f"--health-addr=127.0.0.1:{free_port()}", "--requeue-dependency=1s"]
    environment = {"KUBECONFIG": str(server.kubeconfig), "TMPDIR": str(folder), "PATH": "/usr/bin:/bin"}
    with (folder / f"{name}.log").open("wb") as log:
        process = subprocess.Popen(command, env=environment, stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


@contextmanager
def running(folder):
    """Yield a `Flux` on a new API server."""
    with ExitStack() as stack:
        server = stack.enter_context(started(folder))
        definitions = [*_definitions_of("source-controller"), *_definitions_of("kustomize-controller")]
        definitions += map(_definition, ("HelmRelease", "ArtifactGenerator"))
        server.kubectl("create", "-f", "-", given="\n".join(definitions))
        await_established(server)
        web = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), _Handler))
        web.root, web.artifacts = folder / "git", {}
        for made in (web.root, folder / "storage"):
            made.mkdir()
        Thread(target=web.serve_forever, daemon=True).start()
        stack.callback(web.shutdown)
        storage = f"127.0.0.1:{free_port()}"
        places = (
            f"--storage-path={folder}/storage",
            f"--storage-addr={storage}",
            f"--storage-adv-addr={storage}",
        )
        stack.enter_context(_controller("source-controller", folder, server, *places))
        gates = "--feature-gates=ExternalArtifact=true"
        yield Flux(
            server, web, stack.enter_context(_controller("kustomize-controller", folder, server, gates))
        )
