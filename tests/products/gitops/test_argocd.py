"""`clusterspec verify` and `check` beside a running Argo CD. With RECORD=1, it renews tests/controllers/argocd."""

import json
import subprocess

import pytest

from clusterspec.cli import main
from tests.apiserver.objects import Namespace
from tests.controllers import argocd_stories
from tests.controllers.recording import recording
from tests.products.gitops import argo as products
from tests.products.gitops.argo import API, until


@pytest.fixture(scope="module")
def argo(tmp_path_factory):
    with products.installed(tmp_path_factory.mktemp("argo")) as installed:
        yield installed


class Live:
    """The world of a story, with all that happens in it."""

    def __init__(self, argo, name, folder, capfd):
        self._argo, self._name, self._folder, self._capfd = argo, name, folder, capfd
        self.url, self.recorder = self._repository(name, folder), None
        Namespace(argo.server, name)

    def _repository(self, name, checkout):
        bare = self._argo.repositories / f"{name}.git"
        self._git("init", "--bare", "--initial-branch=main", bare)
        self._git("init", "--initial-branch=main", checkout)
        self._git("-C", checkout, "remote", "add", "origin", bare)
        return f"{self._argo.git}/{name}.git"

    def _git(self, *arguments):
        command = [
            "git",
            "-c",
            "user.name=x",
            "-c",
            "user.email=x@example.org",
            "-C",
            self._folder,
            *arguments,
        ]
        subprocess.run(command, capture_output=True, check=True)

    def push(self, files, checkout=None):
        checkout = checkout or self._folder
        for name, content in files.items():
            (checkout / name).parent.mkdir(parents=True, exist_ok=True)
            (checkout / name).unlink() if content is None else (checkout / name).write_text(content)
        self._git("-C", checkout, "add", "--all")
        self._git("-C", checkout, "commit", "--message", f"change {', '.join(files)}")
        self._git("-C", checkout, "push", "origin", "main")

    def foreign(self, files):
        checkout = self._folder.with_name("foreign")
        url = self._repository(f"{self._name}-foreign", checkout)
        self.push(files, checkout)
        self._git("-C", checkout, "push", "origin", "main:refs/tags/v1")
        return url

    def add(self, kind, name, spec, **metadata):
        body = {"apiVersion": "argoproj.io/v1alpha1", "kind": kind, "metadata": {"name": name, **metadata}}
        self._argo.server.request("POST", f"{API}/{kind.lower()}s", {**body, "spec": spec})

    def refresh(self, *names):
        for name in names:
            self._argo.await_rest(name)

    def generate(self, name):
        self._argo.ask_to_refresh(name, "applicationsets")

    def sync(self, name, **options):
        self._argo.patch(name, {"operation": {"initiatedBy": {"username": "alice"}, "sync": options}})
        self.refresh(name)

    def run_hook(self, name, job, *, succeeds):
        self._argo.ask_to_refresh(name)
        self._argo.end_job(self._name, job, succeeds=succeeds)
        self.refresh(name)

    def await_healing(self, *names, attempts):
        def healed():
            items = [self._argo.get(name).get("status", {}) for name in names]
            asked = (
                status.get("operationState", {}).get("operation", {}).get("sync", {}) for status in items
            )
            differs = any(status.get("conditions") for status in items)
            return differs and all(one.get("autoHealAttemptsCount", 0) >= attempts for one in asked)

        until(healed, f"each has healed {attempts} times")

    def check(self, moment):
        return self._run(moment, "check")

    def verify(self, moment, *, waits=False):
        return self._run(
            moment, "verify", "--revision=HEAD", "--accept-changes", f"--timeout={'20s' if waits else '10m'}"
        )

    def _run(self, moment, *arguments):
        self.recorder.moment(moment)
        main([*arguments, "--short"])
        return json.loads(self._capfd.readouterr().out)


@pytest.mark.parametrize("name", argocd_stories.STORIES)
def test_live_argo_cd_sequence_gets_the_expected_verdicts(name, argo, tmp_path, monkeypatch, capfd):
    (checkout := tmp_path / "checkout").mkdir()
    monkeypatch.chdir(checkout)
    monkeypatch.setenv("KUBECONFIG", str(argo.server.kubeconfig))
    argo.empty()
    world, namespaces = Live(argo, name, checkout, capfd), ("argocd", "shop", name)
    with recording(
        f"argocd/{name}", products.VERSION, argo.server.kubeconfig, namespaces, checkout
    ) as world.recorder:
        argocd_stories.STORIES[name](world, name)
