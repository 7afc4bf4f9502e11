"""The page of a check in Chromium: it counts problems, and shows each application."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.cli.results import check_result
from clusterspec.core import text
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Run
from clusterspec.reports.record.recorder import Recorder
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ended

MARKUP = "<script>document.title='ran'</script>"


def record():
    photos, wiki = Site("photos"), Site("wiki")
    photos.add("IngressClass", "public")
    photos.web(ended())
    photos.log(f"FATAL: {MARKUP} {'x' * 90}")
    wiki.web(READY)
    wiki.workload("parked", replicas=0)
    snapshot = health.snapshot_from_objects(
        [*photos.items, *wiki.items], photos.logs, taken=datetime.now(UTC)
    )
    run = Run(store.new_run_id(), "home", "", text.format_timestamp(snapshot.taken))
    return check_result.add_application_overview(check_result.evaluate_snapshot(snapshot, (), run), snapshot)


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    out = tmp_path_factory.mktemp("check")
    assert Recorder(out).whole_run(record())[1]
    return out / "index.html"


def test_each_application_is_recorded_as_ok_down_or_idle():
    assert {(each.kind, each.name, each.namespace, each.state) for each in record().applications} == {
        ("Website", "photos.example.org", "photos", "down"),
        ("Website", "wiki.example.org", "wiki", "ok"),
        ("Deployment", "web", "photos", "down"),
        ("Deployment", "web", "wiki", "ok"),
        ("Deployment", "parked", "wiki", "idle"),
    }


def test_a_saved_check_loads_with_its_applications(page):
    assert store.load(store.find(page.parent)).applications == record().applications


def test_an_unwritable_output_folder_loses_the_report_but_not_the_verdict(tmp_path):
    (tmp_path / "file").touch()
    judged, saved = Recorder(tmp_path / "file" / "out").whole_run(record())
    assert (saved, judged.red, judged.failures[0].verdict.value) == (False, True, "fail")
    assert judged.attention[0].startswith("No report was written to ")
