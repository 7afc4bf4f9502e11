"""Every grace period ends: if nothing changes, no object stays excused as "still starting" or "not yet"."""

from datetime import timedelta

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from clusterspec.check import health
from clusterspec.check.health.backups import table
from clusterspec.core.findings import catalogue
from tests.apiserver.site import Site, ago
from tests.unit.check.health import examples
from tests.unit.check.health.backups import objects
from tests.unit.check.health.operators.test_custom_resources import DAY, make, verdicts
from tests.unit.check.health.test_examples import findings_of, snapshot_of

DEADLINE = timedelta(days=31)
DELAYS = st.timedeltas(DEADLINE, timedelta(days=800))


def advance_clock(snapshot, delay):
    later = snapshot.with_expectations(snapshot.expectations)
    later.taken += delay
    return later


@pytest.mark.parametrize("rule", catalogue.load_snapshot_rules().values(), ids=lambda rule: rule.reason)
@settings(derandomize=True, max_examples=2)
@given(delay=DELAYS)
def test_every_grace_period_eventually_ends(rule, delay):
    for build in (*examples.FAILING[rule], *examples.HARMLESS[rule]):
        snapshot = advance_clock(snapshot_of(build), delay)
        assert [str(finding) for finding in findings_of(snapshot, rule) if finding.young] == [], (
            build.__name__
        )
        assert [
            row.name for row in table.build_rows(snapshot) if row.state == "not yet" and not row.findings
        ] == [], build.__name__


def add_volsync(site, schedule=objects.NIGHTLY, **status):
    objects.volsync(site, trigger={"schedule": schedule} if schedule else {})["status"] = status


def add_volsync_with_mover(site, active=1):
    add_volsync(site, lastSyncStartTime=ago(60))
    owner = {"apiVersion": objects.VERSIONS["volsync"], "kind": "ReplicationSource", "name": "web"}
    site.add("Job", "mover", {"active": active}, {"ownerReferences": [owner]}, spec={})


NEW_PLANS = {
    "VolSync without a controller": add_volsync,
    "VolSync with an endless mover": add_volsync_with_mover,
    "VolSync without a trigger": lambda site: add_volsync(site, ""),
    "VolSync with an invalid schedule": lambda site: add_volsync(site, "every night"),
    "K8up": objects.k8up,
    "Longhorn": lambda site: objects.longhorn(site, last=0),
    "CloudNativePG": lambda site: objects.postgres(
        site, backup={"barmanObjectStore": {"destinationPath": "s3://db"}}
    ),
    "CronJob": lambda site: objects.cron_job(site, "backup", objects.mounting("data"), backs_up="data").pop(
        "status"
    ),
}


def snapshot_new_plan(add_plan):
    site = Site("shop")
    objects.stored(site)
    add_plan(site)
    for item in site.items:
        item["metadata"]["creationTimestamp"] = ago(60)
    return objects.taken(site)


def list_states(snapshot):
    return [row.state for row in table.build_rows(snapshot) if row.backups]


@pytest.mark.parametrize("name", NEW_PLANS)
@settings(derandomize=True, max_examples=5)
@given(delay=DELAYS)
@example(delay=DEADLINE)
def test_a_backup_that_never_succeeds_becomes_a_problem(name, delay):
    snapshot = snapshot_new_plan(NEW_PLANS[name])
    assert list_states(snapshot) == ["not yet"]
    assert list_states(advance_clock(snapshot, delay)) == ["failing"]


@pytest.mark.parametrize(
    ("active", "days", "level"), [(1, 4, "warning"), (0, 4, "problem"), (1, 9, "problem")]
)
def test_an_overdue_first_backup_is_a_warning_for_a_week_only_while_it_runs(active, days, level):
    snapshot = snapshot_new_plan(lambda site: add_volsync_with_mover(site, active))
    findings = health.list_confirmed_findings(advance_clock(snapshot, timedelta(days=days)))
    assert [finding.level for finding in findings if finding.reason == "Overdue"] == [level]


@pytest.mark.parametrize(("seconds", "expected"), [(600, []), (2 * DAY, ["warning StatusFailed"])])
def test_a_transitional_phase_is_reported_after_a_day(seconds, expected):
    metadata = {"managedFields": [{"subresource": "status", "time": ago(seconds)}]}
    assert verdicts(make("ceph.rook.io/CephBlockPool", metadata=metadata, phase="Progressing")) == expected
