"""Nights stop in eleven ways, and the owner learns of each by Prometheus and Alertmanager, with times made short.

The twelfth, a suspended CronJob, needs the lab: see `test_nightly_kubernetes`.
"""

import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from clusterspec.lab.artifacts import tools
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import eventually
from tests import nights
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import running
from tests.products.watching import DAY, PACKAGES, RULES, SOON, Watch, node_exporter, watching
from tests.unit.nightly.services import CHECK, Services, services
from tests.unit.probes.servers import Authority

BREAKS = 'assert kettle["degrees"] > 90'


@pytest.fixture(scope="module")
def watch(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Watch]:
    with watching(tmp_path_factory.mktemp("watch"), LocalVantage("this machine")) as made:
        yield made


@dataclass
class Site:
    """A machine that runs the nights of one cluster."""

    name: str
    root: Path
    watch: Watch
    beats: Services
    machine: ExitStack
    environment: dict[str, str] = field(default_factory=dict[str, str])

    @property
    def out(self) -> Path:
        return self.root / "reports/out"

    def write(self, more: str = "", steps: str = nights.KETTLE) -> None:
        """Write the specification and the inventory; more: keys of [nightly]."""
        settings = f"""
[credentials.beat]
environment = "BEAT"
[credentials.notify]
environment = "NOTIFY"
[nightly]
workers = 1
metrics = "../figures"
notifications = "notify"
{more}
[nightly.heartbeat]
kind = "healthchecks"
url = "https://127.0.0.1:{self.beats.port}"
credential = "beat"
"""
        nights.written(self.root, self.name, settings, steps)

    def night(self) -> int:
        """Run a night; return its exit status."""
        self.environment.setdefault("NOTIFY", f"jsons://127.0.0.1:{self.beats.port}/hook")
        known = {"BEAT": CHECK, **self.environment}
        done = nights.night(self.root, **known)
        sys.stdout.write(done.stdout + done.stderr)
        return done.returncode

    def disk(self, *options: str, at: Path) -> None:
        """Mount a disk, until the end of the test."""
        at.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", *options, "tmpfs", at], check=True)
        self.machine.callback(subprocess.run, ["umount", at], check=True)


@pytest.fixture
def site(
    tmp_path: Path, watch: Watch, authority: Authority, request: pytest.FixtureRequest
) -> Iterator[Site]:
    """A machine with a node_exporter that Prometheus scrapes."""
    name = getattr(request, "param", "healthy")
    address, figures = f"127.0.0.1:{free_port()}", tmp_path / "figures"
    figures.mkdir()
    with services(authority.server("127.0.0.1")) as beats, ExitStack() as machine:
        machine.enter_context(running(tmp_path, *node_exporter(figures, address), environment={}))
        made = Site(name, tmp_path, watch, beats, machine, {"REQUESTS_CA_BUNDLE": str(authority.file)})
        made.write()
        watch.scrape(name, address)
        yield made
    watch.forget(name)


def _timer_off(_site: Site) -> None:
    """No further night begins."""


def _host_off(site: Site) -> None:
    site.machine.close()


def _hang(site: Site) -> None:
    site.write(
        'deadline = "9s"', nights.KETTLE.replace(BREAKS, "__import__('time').sleep(600)\n    " + BREAKS)
    )
    site.night()


def _token_expired(site: Site) -> None:
    known = "from clusterspec.probes.outcomes import CannotObserve"
    refused = 'raise CannotObserve("the nodes", "here", "401 Unauthorized")'
    site.write(steps=nights.KETTLE.replace(BREAKS, f"{known}\n    {refused}\n    {BREAKS}"))
    site.night()


def _selection_shrunk(site: Site) -> None:
    settings = site.root / "pyproject.toml"
    narrowed = 'addopts = ["--deselect=steps/water/pot.py", '
    settings.write_text(settings.read_text().replace("addopts = [", narrowed))
    site.night()


def _exit_code_swallowed(site: Site) -> None:
    site.write(steps=nights.KETTLE.replace(BREAKS, f"__import__('os')._exit(0)\n    {BREAKS}"))
    site.night()


def _upload_failed(site: Site) -> None:
    site.disk("-o", "ro", at=site.root / "pages")
    site.write('pages = "../pages"')
    site.night()


def _notifier_down(site: Site) -> None:
    site.environment["NOTIFY"] = "json://127.0.0.1:1/"
    site.write(steps=nights.KETTLE.replace("100", "20"))
    site.night()


def _clock_off(site: Site) -> None:
    (library,) = (tools.system() / "usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    site.environment |= {"LD_PRELOAD": str(library), "FAKETIME": "+2d"}
    site.night()


def _disk_full(site: Site) -> None:
    site.disk("-o", "size=4m", at=site.out)
    with suppress(OSError), (site.out / "full").open("wb", buffering=0) as file:
        while True:
            file.write(bytes(4096))
    site.night()


def _report_truncated(site: Site) -> None:
    with (site.root / "conftest.py").open("a") as file:
        file.write(
            "def pytest_unconfigure(config):\n"
            "    for page in config.rootpath.glob('reports/out/runs/*/index.html'):\n"
            "        page.write_bytes(page.read_bytes()[:1000])\n"
        )
    site.night()


@dataclass(frozen=True)
class Stop:
    """How nights stop, and what notices it. beat: the last message at the heartbeat's endpoint."""

    happens: Callable[[Site], None]
    alert: str
    beat: str = "fail"


STOPS = {
    "timer-off": Stop(_timer_off, "ClusterspecNoNight", "nothing"),
    "host-off": Stop(_host_off, "ClusterspecNoNight", "nothing"),
    "hang": Stop(_hang, "ClusterspecNightUnknown"),
    "token-expired": Stop(_token_expired, "ClusterspecNightUnknown"),
    "selection-shrunk": Stop(_selection_shrunk, "ClusterspecNightRed"),
    "exit-code-swallowed": Stop(_exit_code_swallowed, "ClusterspecNightUnknown"),
    "upload-failed": Stop(_upload_failed, "ClusterspecNightUnknown"),
    "notifier-down": Stop(_notifier_down, "ClusterspecNotDelivered"),
    # Only Prometheus compares the clocks.
    "clock-off": Stop(_clock_off, "ClusterspecClockOff", "success"),
    "disk-full": Stop(_disk_full, "ClusterspecNightUnknown"),
    "report-truncated": Stop(_report_truncated, "ClusterspecNightUnknown"),
}


@pytest.mark.parametrize(("site", "stop"), STOPS.items(), ids=STOPS, indirect=["site"])
def test_an_alert_fires_when_nightly_runs_stop(
    site: Site, stop: Stop, capsys: pytest.CaptureFixture[str]
) -> None:
    assert site.night() == 0
    figure = f'clusterspec_night_ended_timestamp_seconds{{cluster="{site.name}",outcome="green"}}'
    eventually(lambda: site.watch.value(figure), bool, expected="Prometheus has the figures", timeouts=SOON)
    assert site.watch.alerts(site.name) == set()
    site.beats.pings.clear()
    begun = time.monotonic()
    stop.happens(site)
    site.watch.await_alert(site.name, stop.alert)
    beats = [event for event, _ in site.beats.pings]
    assert (beats or ["nothing"])[-1] == stop.beat
    with capsys.disabled():
        sys.stdout.write(
            f"\n{site.name}: {stop.alert} after {time.monotonic() - begun:.0f} s; heartbeat: {stop.beat}\n"
        )


def test_regular_nightly_runs_raise_no_alert(site: Site) -> None:
    begun = time.monotonic()
    while time.monotonic() - begun < 1.2 * DAY:
        assert site.night() == 0
        assert site.watch.alerts(site.name) == set()
    assert {event for event, _ in site.beats.pings[-2:]} == {"start", "success"}


def test_alerting_rules_pass_their_promtool_tests() -> None:
    promtool = built.debian(*PACKAGES) / "promtool"
    tests = RULES.with_name("clusterspec.rules.test.yaml")
    done = subprocess.run([promtool, "test", "rules", tests], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
