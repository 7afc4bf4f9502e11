"""A repository of its own in the running lab: a branch on the Git server, and the objects by which Flux applies it."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml

from bench.blind.lab import Failed, RunningLab
from bench.commits.edits import Objects
from clusterspec.provisioning.lab.provider import lab_name

NAMESPACE = BRANCH = "commits"
FOLDERS = ("front", "back")
_OBJECTS = Path(__file__).with_name("shop.yaml")


class Shop:
    """The checkout in `folder`, whose commits the lab applies."""

    def __init__(self, lab: RunningLab, folder: Path, remote: Path) -> None:
        self.lab, self.folder, self._remote = lab, folder, remote
        self._kubectl = f"{json.loads((lab.folder / 'artifacts.json').read_text())['bin']}/kubectl"
        self.host = f"shop-{lab_name()}.{lab.domain}"
        probe = self.kubectl("-n", "clusterspec-probe", "get", "daemonsets", "-o", "json")
        self._image = json.loads(probe)["items"][0]["spec"]["template"]["spec"]["containers"][0]["image"]
        items = yaml.safe_load_all(_OBJECTS.read_text(encoding="utf-8"))
        self.objects: Objects = {f"{item['kind']}/{item['metadata']['name']}": item for item in items}
        self.objects["README"] = {"text": "The shop"}

    def kubectl(self, *arguments: str, given: str = "") -> str:
        """Run kubectl on the lab's workstation. Raises `Failed`."""
        return _run(
            [*self.lab.workstation, self._kubectl, f"--kubeconfig={self.lab.kubeconfig}", *arguments], given
        )

    def git(self, *arguments: str) -> str:
        """Run git in the checkout. Raises `Failed`."""
        author = ("-c", "user.name=benchmark", "-c", "user.email=benchmark@example.org")
        return _run(["git", "-C", str(self.folder), *author, *arguments]).strip()

    def commit(self, title: str) -> str:
        """Write the objects, and commit them; return the commit."""
        for folder in FOLDERS:
            shutil.rmtree(self.folder / folder, ignore_errors=True)
            (self.folder / folder).mkdir()
        for name, item in self.objects.items():
            place = (
                f"{item['metadata']['labels']['folder']}/{name.replace('/', '-')}.yaml"
                if "/" in name
                else name
            )
            content = yaml.safe_dump(item).replace("$image", self._image).replace("$host", self.host)
            (self.folder / place.lower()).write_text(content, encoding="utf-8")
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", title)
        return self.git("rev-parse", "HEAD")

    def push(self) -> None:
        """Publish the commits."""
        self.git("push", "--quiet", "--force", "origin", BRANCH)

    def create(self) -> str:
        """Push the first commit, which is returned, and let Flux follow the branch."""
        self.folder.mkdir()
        self.git("init", "--quiet", f"--initial-branch={BRANCH}")
        self.git("remote", "add", "origin", str(self._remote))
        first = self.commit("open the shop")
        self.push()
        self.kubectl("create", "namespace", NAMESPACE)
        own = json.loads(self.kubectl("-n", "flux-system", "get", "secret/flux-system", "-o", "json"))
        url = self.kubectl(
            "-n", "flux-system", "get", "gitrepository/flux-system", "-o", "jsonpath={.spec.url}"
        )
        source = {
            "url": url,
            "interval": "2s",
            "ref": {"branch": BRANCH},
            "secretRef": {"name": "deploy-key"},
        }
        items = [
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "deploy-key"}, "data": own["data"]},
            _of_flux("source", "GitRepository", "shop", source),
            *(_of_flux("kustomize", "Kustomization", folder, _applying(folder)) for folder in FOLDERS),
        ]
        self.kubectl("-n", NAMESPACE, "create", "-f", "-", given=yaml.safe_dump_all(items))
        return first

    def remove(self) -> None:
        """Remove the namespace and the branch, also those of a killed run."""
        self.kubectl("delete", "namespace", NAMESPACE, "--ignore-not-found", "--timeout=180s")
        _run(["git", "-C", str(self._remote), "update-ref", "-d", f"refs/heads/{BRANCH}"])


def _applying(folder: str) -> dict[str, Any]:
    source = {"kind": "GitRepository", "name": "shop"}
    return {
        "interval": "1h",
        "path": folder,
        "prune": True,
        "sourceRef": source,
        "targetNamespace": NAMESPACE,
    }


def _of_flux(group: str, kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {
        "apiVersion": f"{group}.toolkit.fluxcd.io/v1",
        "kind": kind,
        "metadata": {"name": name},
        "spec": spec,
    }


def _run(command: Sequence[str], given: str = "") -> str:
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    if done.returncode:
        raise Failed(done.stderr.strip()[-400:])
    return done.stdout
