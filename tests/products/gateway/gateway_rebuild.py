"""The owner of the variant `gateway`, who rebuilds it by `task reset` and `task bootstrap`."""

import json
import os
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import tomli_w

from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.units.layer_01_infrastructure import git_server
from tests import shared_lab as labs

REBUILD = {
    "root": "checkout",
    "destroy": ["./task", "reset"],
    "procedure": ["./task", "bootstrap"],
    "sentinels": {
        "volume": {"plant": ["./task", "write-and-back-up", "{value}"], "read": ["./task", "read"]},
        "git": {"plant": ["./task", "push", "{value}"], "read": ["./task", "fetch"]},
    },
}


class Owner:
    """Has a checkout, a disk for backups, and the drafted inventory with `[rebuild]`, all in one folder."""

    def __init__(self, lab, drafted):
        self.lab, self.folder = lab, drafted.parent
        self.drafted, self.inventory = drafted, drafted.with_name("rebuild.toml")
        key, known = LABS_DIR / "persistent" / lab.name / "operator", lab.home / "git_known_hosts"
        self.variables = {
            **{name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "PYTEST"))},
            "CLUSTERSPEC_LAB_NAME": lab.name,
            "GIT_SERVER": git_server.url(),
            "GIT_SSH_COMMAND": f"ssh -F none -o BatchMode=yes -o UserKnownHostsFile={known} -i {key}",
            "HYPERVISOR": str(os.getpid()),
            "PYTHON": sys.executable,
            "PYTHONPATH": str(labs.ROOT),
            "SITE": str(self.folder),
            "XDG_STATE_HOME": str(self.folder / "state"),
        }
        shutil.copytree(Path(__file__).parent / "checkout", self.folder / "checkout")
        (self.folder / "runs").touch()
        self.shell(
            "cd $SITE/checkout; git init -q --initial-branch=main; git add .;"
            "git -c user.name=owner -c user.email= commit -qm tasks; git clone -q --bare . ../origin.git;"
            "git remote add origin ../origin.git; git fetch -q; git branch -q --set-upstream-to=origin/main"
        )
        self.describe()

    def describe(self):
        """Write the inventory of the cluster that runs."""
        described = tomllib.loads(self.drafted.read_text())
        described["cluster"]["identity"] = self.identity
        self.inventory.write_text(tomli_w.dumps({**described, "rebuild": REBUILD}))

    def on_workstation(self, *argv, stdin=""):
        return subprocess.run(
            [self.lab.home / "workstation", *argv],
            cwd=labs.ROOT,
            env=self.variables,
            input=stdin,
            capture_output=True,
            text=True,
            check=False,
        )

    def shell(self, line, stdin=""):
        done = self.on_workstation("sh", "-ec", line, stdin=stdin)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def run(self, *words):
        """Return the status and the output of a module that is given the inventory and the cluster's name."""
        named = (f"--inventory={self.inventory}", "--confirm-target=orchard")
        done = self.on_workstation(sys.executable, "-m", *words, *named)
        return done.returncode, done.stdout + done.stderr

    @property
    def identity(self):
        return json.loads(self.shell("kubectl get namespace kube-system --output=json"))["metadata"]["uid"]

    @property
    def runs(self):
        """The commands that have run."""
        return (self.folder / "runs").read_text().split()
