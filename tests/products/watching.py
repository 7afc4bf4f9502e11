"""Debian's Prometheus and Alertmanager with the project's rules, whose times are made short."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from tests.architecture.code import ROOT
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import running

PACKAGES = ("prometheus", "prometheus-alertmanager", "prometheus-node-exporter")
RULES = ROOT / "deploy/prometheus/clusterspec.rules.yaml"
DAY = 100
"""Seconds in place of the 26 hours."""
SHORT = {"26 * 3600": str(DAY), "for: 1h": "for: 2s", "for: 5m": "for: 2s"}
SOON = Timeouts(within=30.0, every=0.5)
NOTICED = Timeouts(within=2.0 * DAY, every=0.5)


@dataclass(frozen=True)
class Watch:
    """Prometheus and Alertmanager, by their URLs at the vantage point where they run."""

    folder: Path
    vantage: Vantage
    prometheus: str
    alertmanager: str

    def scrape(self, name: str, address: str) -> None:
        """Let Prometheus scrape a machine at "HOST:PORT"."""
        (self.folder / "targets" / f"{name}.json").write_text(json.dumps([{"targets": [address]}]))

    def forget(self, name: str) -> None:
        """The machine is no longer scraped."""
        (self.folder / "targets" / f"{name}.json").unlink()

    def alerts(self, cluster: str) -> set[str]:
        """The names of the alerts that Alertmanager has for a cluster."""
        found = self._ask(f"{self.alertmanager}/api/v2/alerts", filter=f'cluster="{cluster}"')
        return {each["labels"]["alertname"] for each in found}

    def await_alert(self, cluster: str, alert: str) -> None:
        """Wait until Alertmanager has this alert."""
        expected = f"Alertmanager has {alert}"
        eventually(
            lambda: self.alerts(cluster), lambda now: alert in now, expected=expected, timeouts=NOTICED
        )

    def value(self, query: str) -> float:
        """The value of the only series; 0 if there is none."""
        found = self._ask(f"{self.prometheus}/api/v1/query", query=query)
        return float(next((each["value"][1] for each in found["data"]["result"]), 0))

    def _ask(self, url: str, **query: str) -> Any:
        with http.session(self.vantage) as web:
            return web.get(url, params=query).json()


def node_exporter(figures: Path, address: str) -> tuple[object, ...]:
    """The command that serves the figures of this folder at "HOST:PORT"."""
    return (
        *(built.debian(*PACKAGES) / "prometheus-node-exporter", "--collector.disable-defaults"),
        *("--collector.textfile", f"--collector.textfile.directory={figures}"),
        f"--web.listen-address={address}",
    )


def alertmanager_command() -> tuple[object, ...]:
    """It reads the templates of its package from /usr/share, and the host's time zones too."""
    programs = built.debian(*PACKAGES)
    # The option has no path of ours, in which a colon or a comma would be a separator.
    overlay = '(cd "$0" && mount -t overlay overlay -o lowerdir=.:/usr/share /usr/share) && exec "$@"'
    return (
        *("unshare", "--mount", "sh", "-c", overlay, programs.parent / "share"),
        *(programs / "prometheus-alertmanager", "--cluster.listen-address="),
    )


@contextmanager
def watching(folder: Path, vantage: Vantage, there: Sequence[str] = ()) -> Iterator[Watch]:
    """Run both until the block ends. there: the prefix that starts a program at the vantage point."""
    programs = built.debian(*PACKAGES)
    addresses = {name: f"127.0.0.1:{free_port()}" for name in ("prometheus", "alertmanager")}
    _configure(folder, addresses["alertmanager"])
    commands = {
        "prometheus": (programs / "prometheus", "--storage.tsdb.path=data"),
        "alertmanager": (*alertmanager_command(), "--storage.path=alerts"),
    }
    with ExitStack() as stack:
        for name, address in addresses.items():
            (own := folder / name).mkdir()
            argv = (*there, *commands[name], f"--config.file={own}.yaml", f"--web.listen-address={address}")
            stack.enter_context(running(own, *argv, environment={"PATH": os.environ["PATH"]}))
            eventually(
                lambda address=address: http.get(vantage, f"http://{address}/-/ready"),
                lambda answer: isinstance(answer, http.Response) and answer.status == 200,
                expected=f"{name} is ready",
                timeouts=SOON,
            )
        yield Watch(folder, vantage, *(f"http://{each}" for each in addresses.values()))


def _configure(folder: Path, alertmanager: str) -> None:
    rules = RULES.read_text()
    for long, short in SHORT.items():
        assert long in rules
        rules = rules.replace(long, short)
    (folder / "rules.yaml").write_text(rules)
    (folder / "targets").mkdir()
    configuration: dict[str, Any] = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": ["rules.yaml"],
        "alerting": {"alertmanagers": [{"static_configs": [{"targets": [alertmanager]}]}]},
        "scrape_configs": [{"job_name": "nights", "file_sd_configs": [{"files": ["targets/*.json"]}]}],
    }
    (folder / "prometheus.yaml").write_text(yaml.safe_dump(configuration))
    (folder / "alertmanager.yaml").write_text("{route: {receiver: none}, receivers: [{name: none}]}")
