"""``python -m tests.products.process_cluster up|down``: a cluster of processes on loopback, which outlives the command.

It has etcd, an API server and Flux, which applies $GIT_URL. Its one Node is only an object. Its files are in $SITE.
"""

import os
import shutil
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

SITE = Path(os.environ["SITE"])
PID = SITE / "cluster/pid"


def serve():
    from tests.controllers import flux_stories  # noqa: PLC0415 - `down` needs none of it
    from tests.products.gitops import flux  # noqa: PLC0415

    with flux.running(PID.parent) as running:
        server = running.server
        server.request("POST", "/api/v1/nodes", {"metadata": {"name": "node"}})
        server.set_status("/api/v1/nodes/node", {"conditions": [{"type": "Ready", "status": "True"}]})
        objects = flux_stories.repository("git", os.environ["GIT_URL"]) + flux_stories.applying("cluster")
        server.kubectl("create", "--filename=-", given=objects.replace("@SPACE@", "default"))
        shutil.copy(server.kubeconfig, SITE / "new")
        (SITE / "new").rename(SITE / "kubeconfig")
        signal.pause()


def up():
    PID.parent.mkdir()
    if (child := os.fork()) == 0:
        os.setsid()
        with (SITE / "cluster.log").open("wb") as log:
            os.closerange(3, log.fileno())
            os.closerange(log.fileno() + 1, 256)
            for stream in (1, 2):
                os.dup2(log.fileno(), stream)
        serve()
    PID.write_text(str(child))
    while not (SITE / "kubeconfig").exists():
        assert os.waitpid(child, os.WNOHANG) == (0, 0), (SITE / "cluster.log").read_text()
        time.sleep(0.1)


def down():
    if PID.exists():
        with suppress(ProcessLookupError):
            os.killpg(int(PID.read_text()), signal.SIGKILL)
        (SITE / "kubeconfig").unlink(missing_ok=True)
        while PID.parent.exists():  # a process may write once more before it ends
            shutil.rmtree(PID.parent, ignore_errors=True)


if __name__ == "__main__":
    {"up": up, "down": down}[sys.argv[1]]()
