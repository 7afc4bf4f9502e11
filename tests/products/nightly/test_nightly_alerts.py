"""What Alertmanager makes of the figures after the inventory or the profile has changed."""

import time
from dataclasses import replace

from clusterspec.nightly import channels, schedules
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import eventually
from tests.ports import free_port
from tests.products.conftest import running
from tests.products.watching import DAY, NOTICED, node_exporter, watching
from tests.unit.nightly.conftest import watchers
from tests.unit.nightly.test_channels import GREEN, RED
from tests.unit.nightly.test_features import ALL_PASS, FAIL, UNKNOWN, config, report
from tests.unit.nightly.test_reporting import changed, order

__all__ = ["config", "order", "watchers"]


def test_alerts_resolve_when_their_cause_is_gone(order, tmp_path, monkeypatch):
    def night(of, made, ago=0.0):
        now = time.time() - ago
        return [*channels.report_outcome(of, replace(made, started=now, finished=now))]

    def alerts_become(*names):
        eventually(
            lambda: watch.alerts("lab"),
            lambda now: now == set(names),
            expected=f"only {names}",
            timeouts=NOTICED,
        )

    address, folder = f"127.0.0.1:{free_port()}", tmp_path / "watch"
    folder.mkdir()
    exporter = running(folder, *node_exporter(tmp_path, address), environment={})
    with exporter, watching(folder, LocalVantage("this machine")) as watch:
        watch.scrape("lab", address)
        monkeypatch.setenv("ISSUES", "wrong from the first night")
        assert night(order, GREEN, ago=2 * DAY)
        alerts_become("ClusterspecNotDelivered", "ClusterspecNoNight", "ClusterspecNoGreenNight")

        # These nights end ahead of time, so that none becomes too old during the test.
        mended = replace(changed(order, issues=None), profile="all")
        assert not night(mended, replace(RED, maintenance="maintenance until Monday"), ago=-DAY)
        alerts_become()
        assert not night(mended, RED, ago=-DAY)
        alerts_become("ClusterspecNightRed")


def test_a_journey_alert_fires_until_the_latest_result_is_a_pass(config, tmp_path):
    def alerts_become(*names):
        eventually(
            lambda: watch.alerts(config.inventory.cluster.name),
            lambda now: now == set(names),
            expected=f"only {names}",
            timeouts=NOTICED,
        )

    frequent = schedules.configure(config, ["apps/wiki"], None, 5)
    address, folder = f"127.0.0.1:{free_port()}", tmp_path / "watch"
    folder.mkdir()
    exporter = running(folder, *node_exporter(tmp_path, address), environment={})
    with exporter, watching(folder, LocalVantage("this machine")) as watch:
        watch.scrape("lab", address)
        report(config, ALL_PASS | {"login": FAIL}, finished=time.time() + DAY, maintenance="until Monday")
        report(frequent, ALL_PASS | {"page[a]": UNKNOWN}, finished=time.time() + DAY)
        alerts_become("ClusterspecJourneyFailing")
        assert watch.value('count(ALERTS{id="page[a]", feature="apps/wiki"})') == 1
        assert watch.value("count(clusterspec_scenario_success)") == 6
        assert watch.value("node_textfile_scrape_error") == 0

        report(frequent, ALL_PASS, finished=time.time() + DAY)
        alerts_become()
