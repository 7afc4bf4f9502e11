"""A new user follows docs/nightly.md on the cluster of $KUBECONFIG. The argument is a folder.

ntfy is real, and Healthchecks is the stand-in of the unit tests; both listen on loopback. The timer is only written,
and its command is run without systemd, which `test_nightly_install.py` has.
"""

import json
import os
import re
import shlex
import subprocess
import sys
import time
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

from tests.apiserver.installing import PYTHON
from tests.apiserver.test_tutorial import BLOCK, commands, is_as_printed
from tests.architecture.code import ROOT
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import await_page, running
from tests.unit.nightly.services import CHECK, Services, services
from tests.unit.probes.servers import Authority

BLOCKS = list(BLOCK.finditer((ROOT / "docs/nightly.md").read_text(encoding="utf-8")))
(INVENTORY,) = (block for block in BLOCKS if block["name"])
STEPS = [step for block in BLOCKS for step in commands(block["session"] or "")]
PIP, *NIGHT, TIMER = STEPS
TOPIC = "nights"


def shell(folder, command, **variables):
    """Run a command in the user's folder, with the user's environment active; print its time."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
    environment |= {"PATH": f"{folder}/venv/bin:{os.environ['PATH']}", **variables}
    began = time.monotonic()
    done = subprocess.run(
        ["bash", "-c", command],
        cwd=folder / "mine",
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    print(f"{time.monotonic() - began:6.1f} s  {command}", flush=True)  # noqa: T201 - for docs/figures.md
    return done


def install(folder):
    """The first command, which needs the package index that a lab does not reach. Also fetches ntfy."""
    (folder / "mine").mkdir()
    subprocess.run([PYTHON, "-m", "venv", folder / "venv"], check=True)
    done = shell(folder, PIP[0], CLONE=str(ROOT))
    assert done.returncode == 0, done.stdout + done.stderr
    built.programs("ntfy")


@dataclass(frozen=True)
class User:
    folder: Path
    ntfy: int
    heard: Services
    authority: Authority

    def on_loopback(self, text):
        text = text.replace("ntfys://ntfy.sh/", f"ntfy://127.0.0.1:{self.ntfy}/")
        text = text.replace("https://hc-ping.com", f"https://127.0.0.1:{self.heard.port}")
        assert set(re.findall(r"://([^:/\s]+)", text)) <= {"127.0.0.1"}, text
        return text

    def run(self, command):
        home = self.folder / "home"
        variables = {"HOME": str(home), "CLUSTERSPEC_CACHE": str(home / "cache"), "TOPIC": TOPIC}
        variables |= {"CHECK_UUID": CHECK, "REQUESTS_CA_BUNDLE": str(self.authority.file)}
        return shell(self.folder, self.on_loopback(command), **variables)

    def titles(self):
        """Of the messages that ntfy has."""
        with build_opener(ProxyHandler({})).open(
            f"http://127.0.0.1:{self.ntfy}/{TOPIC}/json?poll=1"
        ) as answer:
            return [json.loads(line)["title"] for line in answer]

    def follows_the_manual(self):
        (self.folder / "mine" / INVENTORY["name"]).write_text(self.on_loopback(INVENTORY["content"]))
        for command, printed in NIGHT:
            done = self.run(command)
            assert done.returncode == 0, done.stdout + done.stderr
            assert is_as_printed(done.stdout, printed.replace("home is", "… is")), done.stdout
        (title,) = self.titles()
        assert " is green in " in title
        assert [event for event, _ in self.heard.pings] == ["start", "success"]

        done = self.run(f"{TIMER[0].removeprefix('sudo ')} --write-to=units")
        assert done.stdout.endswith(TIMER[1].splitlines(keepends=True)[-1]), done.stdout + done.stderr
        (unit,) = (self.folder / "mine/units").glob("*.service")
        words = shlex.split(re.search(r"(?m)^ExecStart=(.*) --run-dir", unit.read_text())[1])
        done = self.run(shlex.join([*words, "--run-dir=service", "--first-heartbeat"]))
        assert (done.returncode, "heartbeat: works" in done.stdout) == (0, True), done.stdout + done.stderr
        assert self.titles()[-1].startswith("Test message from the nightly runs of ")


@contextmanager
def user(folder):
    """One who has installed the package, with a topic and a check."""
    port, authority = free_port(), Authority.made(folder, "own")
    (folder / "home").mkdir()
    (folder / "server.yml").write_text("{}")
    serve = (
        built.programs("ntfy") / "ntfy",
        "serve",
        "--config=server.yml",
        f"--listen-http=127.0.0.1:{port}",
    )
    with running(folder, *serve, environment={}), services(authority.server("127.0.0.1")) as heard:
        await_page(f"http://127.0.0.1:{port}/v1/health")
        yield User(folder, port, heard, authority)


if __name__ == "__main__":
    with user(Path(sys.argv[1])) as newcomer:
        newcomer.follows_the_manual()
