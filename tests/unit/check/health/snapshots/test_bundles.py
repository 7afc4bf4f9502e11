"""Bundles and dumps are read whole, and their logs are judged as those of a cluster."""

import gzip
import json
from datetime import UTC, datetime, timedelta

import pytest
import yaml

from clusterspec.check import health
from clusterspec.check.health.logs.sources import Why
from clusterspec.check.health.logs.timestamps import parse_timestamp
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, said
from tests.unit.check.health.rawlogs import GOES_ON

LOG = "cluster-resources/pods/logs/shop/web-0/app.log"
ERROR = "ERROR the queue is gone"
NO_NAME = "ERROR dial tcp: lookup cache on 10.96.0.10:53: no such host"


def bundle(folder, files, **variables):
    site = Site("shop")
    site.items[0]["metadata"]["creationTimestamp"] = ago(0)
    env = [{"name": name, "value": value} for name, value in variables.items()]
    site.workload("web", READY, app={"env": env})
    site.service()
    for name, text in {"objects.json": json.dumps(site.items), **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return health.load(folder)


def lines(form, hours=0):
    now = datetime.now(UTC) + timedelta(hours=hours)
    return "".join(f"{now - timedelta(seconds=age):{form}} {ERROR}\n" for age in GOES_ON)


def verdict(snapshot):
    return [finding.reason for finding in health.list_confirmed_findings(snapshot)], [
        log.why for log in snapshot.unread_logs
    ]


def dumped(text):
    place = "logs for container app of pod shop/web-0 ===="
    return f"==== START {place}\n{text}==== END {place}\n"


@pytest.mark.parametrize(
    ("name", "wrap"),
    [(LOG, str), ("shop-logs/web-0/app.log", str), ("logs/web-0.log", str), ("shop/web-0/logs.txt", dumped)],
)
@pytest.mark.parametrize("form", ["%Y-%m-%dT%H:%M:%S.%f000Z", "%Y/%m/%d %H:%M:%S", "E%m%d %H:%M:%S.%f"])
def test_errors_in_the_bundled_log_of_a_ready_container_are_reported(tmp_path, name, wrap, form):
    assert verdict(bundle(tmp_path, {name: wrap(lines(form).rstrip())})) == (["ErrorLogged"], [])


def test_a_day_old_log_error_is_not_reported(tmp_path):
    assert verdict(bundle(tmp_path, {LOG: lines("%F %T", hours=-24)})) == ([], [])


@pytest.mark.parametrize(
    ("files", "variables", "why"),
    [
        ({}, {}, Why.NOT_IN_FILE),
        ({"logs.txt": dumped("Request log error: forbidden\n")}, {}, Why.NOT_IN_FILE),
        ({LOG: f"{ERROR}\n" * 9}, {}, Why.NO_TIMES),
        ({LOG: lines("%F %T", hours=2)}, {}, Why.NO_TIMES),
        ({LOG: lines("%F %T", hours=-5)}, {"TZ": "America/Lima"}, Why.NO_TIMES),
    ],
)
def test_a_log_that_cannot_be_checked_is_listed_with_the_reason(tmp_path, files, variables, why):
    assert verdict(bundle(tmp_path, files, **variables)) == ([], [why])


@pytest.mark.parametrize(("later", "reasons"), [(0, ["NotFound"]), (200, [])])
def test_the_last_lines_of_a_log_without_timestamps_can_confirm_a_missing_service(tmp_path, later, reasons):
    text = f"{NO_NAME}\n" * 9 + "served\n" * later
    assert verdict(bundle(tmp_path, {LOG: text}, CACHE_ADDR="cache:6379")) == (reasons, [])


@pytest.mark.parametrize(
    "text",
    [
        "2029-12-31T23:04:05Z x",
        "2030-01-01 01:04:05+02:00 x",
        "[7] 2029/12/31 23:04:05 x",
        '10.0.0.1 - - [31/Dec/2029:18:04:05 -0500] "GET /"',
        "1:M 31 Dec 2029 23:04:05.000 * x",
        "[Mon Dec 31 23:04:05 2029] x",
        "Dec 31 23:04:05 web x",
        "E1231 23:04:05.000000 1 x",
        '{"msg":"expires 2031-01-01T00:00:00Z","time":1893452645000}',
        'level=info ts=2029-12-31T23:04:05Z msg="x"',
        "1893452645: x",
    ],
)
def test_common_log_timestamp_formats_are_parsed(text):
    assert parse_timestamp(text, datetime(2030, 1, 1, tzinfo=UTC))[0] == datetime(
        2029, 12, 31, 23, 4, 5, tzinfo=UTC
    )


@pytest.mark.parametrize("text", ["23:04:05 x", "2029-13-45 23:04:05 x", '{"until":"2029-12-31T23:04:05Z"}'])
def test_a_partial_invalid_or_unrelated_time_is_not_a_timestamp(text):
    assert parse_timestamp(text, datetime(2030, 1, 1, tzinfo=UTC)) is None


def test_custom_resources_in_yaml_are_read_unless_a_json_copy_exists(tmp_path):
    def widget(name):
        return [Site("shop").add("Widget", name, said("Ready", "False", "Failed"))]

    folder = "cluster-resources/custom-resources"
    files = {
        f"{folder}/widgets.unknown.example/shop.yaml": yaml.safe_dump(widget("alone")),
        f"{folder}/widgets.unknown.example/blog.yaml": yaml.safe_dump(widget("twin")),
        f"{folder}/widgets.unknown.example/blog.json": json.dumps(widget("json")),
        f"{folder}/gadgets.unknown.example/shop.yaml": "- a: [",
    }
    snapshot = bundle(tmp_path, files)
    assert {ref.name for ref in snapshot.of("Widget")} == {"alone", "json"}
    assert [*snapshot.unread] == ["gadgets.unknown.example"]


def test_the_inferred_clock_flag_survives_saving(tmp_path):
    assert health.from_json(health.to_json(bundle(tmp_path, {}))).clock_inferred


def test_manifests_without_a_status_are_rejected_as_a_snapshot(tmp_path):
    site = Site("shop")
    site.web()
    site.item("Deployment")["status"] = {}
    (tmp_path / "app.yaml").write_text(json.dumps(site.items))
    with pytest.raises(health.Unreadable, match="manifests, not the state of a cluster"):
        health.load(tmp_path / "app.yaml")


@pytest.mark.parametrize("packed", [False, True])
def test_a_binary_file_is_refused_at_its_first_bytes(tmp_path, packed):
    with (tmp_path / "disk").open("wb") as file:
        # Nothing but its beginning can be unpacked.
        file.write(gzip.compress(bytes(100_000))[:-8] + b"damaged" if packed else b"")
        file.truncate(600 * 2**20)
    with pytest.raises(health.Unreadable, match="neither text nor an archive"):
        health.load(tmp_path / "disk")
