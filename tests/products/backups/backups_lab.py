"""The lab of the variant `backups`, which the fixture `backups_lab` builds once for all files test_backups*.py.

Commands run on its workstation, as its owner would run them.
"""

import json
import subprocess
import sys

from clusterspec.lab.artifacts.build import RECORD
from clusterspec.lab.variants.postgres import layout
from clusterspec.probes.waiting import Timeouts, eventually
from tests import shared_lab as labs
from tests.products.variant import VariantLab

LAB = VariantLab("backups")
BUCKETS = LAB.home / "hosts" / layout.STORE / "root/srv/s3"
"""Each folder in it is a bucket of the S3 server."""


def _run(*words, stdin=""):
    argv = [LAB.home / "workstation", *words]
    return subprocess.run(argv, cwd=labs.ROOT, input=stdin, capture_output=True, text=True, check=False)


def _output(*words, stdin=""):
    done = _run(*words, stdin=stdin)
    assert done.returncode == 0, done.stderr + done.stdout
    return done.stdout.strip()


def clusterspec(*words):
    return _run(sys.executable, "-m", "clusterspec", *words)


def kubectl(*words, stdin="", namespace=""):
    return _output("kubectl", *[f"--namespace={namespace}"] * bool(namespace), *words, stdin=stdin)


def velero(*words):
    return _output("velero", *words)


def image(name):
    return json.loads((LAB.home / RECORD).read_text())["images"][name]


def wait(observe, wanted, every=2.0):
    eventually(
        observe, lambda seen: seen == wanted, expected=repr(wanted), timeouts=Timeouts(600.0, every=every)
    )
