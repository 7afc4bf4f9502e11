"""A new user, who is not root: installs the project outside the checkout, and checks a cluster from an empty folder."""

import base64
import json
import os
import pwd
import re
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from hatchling.builders.wheel import WheelBuilder

from tests.architecture.code import ROOT

UV = Path(sys.executable).with_name("uv")
PYTHON = str(Path(sys.executable).resolve())
"""Other users must be able to run it, so the tests of installation fail with a Python in root's home."""


def run(*command, **more):
    done = subprocess.run(command, capture_output=True, text=True, check=False, **more)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@dataclass
class Newcomer:
    folder: Path

    @property
    def venv(self):
        return self.folder / "venv"

    @property
    def work(self):
        return self.folder / "work"

    def wheel(self):
        (file,) = WheelBuilder(str(ROOT)).build(directory=str(self.folder))
        return file

    def install_by_uv(self, requirement, python=PYTHON, *, locked=False):
        constraints = self.folder / "constraints.txt"
        versions = re.findall(r"^[\w.-]+==\S+", (ROOT / "requirements.lock").read_text(), re.MULTILINE)
        constraints.write_text("\n".join(versions if locked else ()))
        index = {"UV_DEFAULT_INDEX": url} if (url := os.environ.get("PIP_INDEX_URL")) else {}
        run(UV, "venv", "--no-config", f"--python={python}", self.venv)
        options = ("--no-config", f"--python={self.venv}", f"--constraints={constraints}")
        run(UV, "pip", "install", *options, requirement, env=index | dict(os.environ))

    def install_by_pip(self, requirement):
        run(PYTHON, "-m", "venv", self.venv)
        run(self.venv / "bin/pip", "install", requirement)

    def use(self, server):
        """Write ~/.kube/config."""
        config = json.loads(server.kubeconfig.read_text())
        authority = base64.b64encode(server.authority.read_bytes()).decode()
        config["clusters"][0]["cluster"] = {"server": server.url, "certificate-authority-data": authority}
        (self.folder / "home/.kube").mkdir()
        (self.folder / "home/.kube/config").write_text(json.dumps(config))

    def clusterspec(self, *arguments):
        environment = {"PATH": os.defpath, "HOME": str(self.folder / "home")}
        return subprocess.run(
            [self.venv / "bin/clusterspec", *arguments],
            cwd=self.work,
            env=environment,
            capture_output=True,
            text=True,
            check=False,
            **_not_root(),
        )


def _not_root():
    nobody = pwd.getpwnam("nobody")
    return {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []} if os.geteuid() == 0 else {}


@contextmanager
def newcomer():
    # Only its owner can enter pytest's temporary folder.
    with tempfile.TemporaryDirectory(prefix="clusterspec-newcomer-") as name:
        folder = Path(name)
        folder.chmod(0o755)
        for own in ("home", "work"):
            (folder / own).mkdir()
            os.chown(folder / own, _not_root().get("user", -1), -1)
        yield Newcomer(folder)


def require_a_verdict(user, server, namespace):
    """The check finds a Deployment without pods, and writes its report below the working folder."""
    labels = {"app": "wiki"}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "wiki", "image": "wiki"}]}}
    wiki = {"metadata": {"name": "wiki"}, "spec": {"selector": {"matchLabels": labels}, "template": pod}}
    server.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
    server.request("POST", f"/apis/apps/v1/namespaces/{namespace}/deployments", wiki)
    user.use(server)
    done = user.clusterspec("check", f"--namespace={namespace}")
    assert done.returncode == 1, done.stdout + done.stderr
    assert f"Deployment {namespace}/wiki" in done.stdout
    page = user.work / "reports/out/index.html"
    assert f"Deployment {namespace}/wiki" in page.read_text()
    assert page.stat().st_uid != 0
    assert [each.name for each in user.work.iterdir()] == ["reports"]
