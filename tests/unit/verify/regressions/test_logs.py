"""New errors are tied to a change, and log streams must keep arriving."""

import json
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from clusterspec.verify.regressions import errors, log_streams
from tests.unit.check.websites.routes import item
from tests.unit.verify.regressions.runs import Runs, workload

SETTLED = datetime(2030, 1, 2, 3, tzinfo=UTC)
EARLIER = SETTLED - timedelta(seconds=100)
REFUSED = "ERROR dial tcp db.shop.svc:80: connection refused"
QUEUE = "ERROR queue jobs-17 does not exist"
NEW = "Deployment shop/wiki: NewErrorLogged"
ONGOING = range(-8, 30, 4)


def wiki_log(message="", seconds=(), start=SETTLED):
    """Return a log that grows by three seconds with each read."""
    clock = iter(range(2, 1000, 3))

    def read(run, **_options):
        now = next(clock) if run.container == "wiki" else -1000
        return "\n".join(
            f"{(start + timedelta(seconds=at)).isoformat()} {message}" for at in seconds if at <= now
        )

    return SimpleNamespace(read=read)


def shop(changed=""):
    return [
        entry
        for name in ("wiki", "db", "other")
        for entry in workload(name, f"{name}:{1 + (name == changed)}")
    ]


@pytest.mark.parametrize(
    ("changed", "before", "message", "seconds", "findings"),
    [
        ("wiki", "", QUEUE, ONGOING, [NEW]),
        ("db", "", REFUSED, ONGOING, ["Service shop/db: NewErrorLogged"]),
        ("wiki", "", QUEUE, [-9], [f"{NEW} (warning)"]),
        ("wiki", "ERROR the queue is missing", QUEUE, ONGOING, [f"{NEW} (warning)"]),
        ("db", "", REFUSED, range(-20, -2), []),
        ("wiki", QUEUE.replace("17", "4"), QUEUE, ONGOING, []),
        ("other", "", QUEUE, ONGOING, []),
        ("", "", QUEUE, ONGOING, []),
    ],
)
def test_only_a_new_lasting_error_near_the_change_is_a_problem(
    world, changed, before, message, seconds, findings
):
    run = Runs(world, errors.observe_errors)
    assert run(*shop(), logs=wiki_log(before, ONGOING, EARLIER), at=EARLIER) == []
    assert run(*shop(changed), logs=wiki_log(message, seconds), at=SETTLED) == findings
    assert message not in str(run.result), "only the redacted logs of a snapshot may be quoted"


@pytest.mark.parametrize(("failing_pods", "finding"), [("ab", NEW), ("a", f"{NEW} (warning)")])
def test_error_in_only_one_of_the_new_replicas_is_a_warning(world, failing_pods, finding):
    run, log = Runs(world, errors.observe_errors), wiki_log(QUEUE, ONGOING)
    assert run(*workload(), logs=wiki_log(), at=EARLIER) == []
    *objects, pod = workload(image="wiki:2")
    pods = [{**pod, "metadata": {**pod["metadata"], "name": name}} for name in "ab"]
    logs = SimpleNamespace(read=lambda run, **_: log.read(run) if run.pod.name in failing_pods else "")
    assert run(*objects, *pods, logs=logs, at=SETTLED) == [finding]


def test_a_reported_error_becomes_a_warning_until_it_stops_and_is_new_if_it_returns(world):
    run = Runs(world, errors.observe_errors)
    steps = [
        ("", "", []),
        ("wiki", QUEUE, [NEW]),
        ("wiki", QUEUE, [f"{NEW} (warning)"]),
        ("", "", []),
        ("wiki", QUEUE, [NEW]),
    ]
    for minutes, (changed, message, findings) in enumerate(steps):
        now = SETTLED + timedelta(minutes=minutes)
        assert run(*shop(changed), logs=wiki_log(message, ONGOING, now), at=now) == findings


@pytest.mark.parametrize(("seconds", "is_lost"), [([-90, -30], True), ([-90, -86], False)])
def test_a_reported_error_has_stopped_only_after_its_next_retry_was_due(world, seconds, is_lost):
    run, later = Runs(world, errors.observe_errors), SETTLED + timedelta(minutes=5)
    run(*shop(), logs=wiki_log(), at=EARLIER)
    assert run(*shop("wiki"), logs=wiki_log(QUEUE, ONGOING), at=SETTLED) == [NEW]
    assert run(*shop("wiki"), logs=wiki_log(QUEUE, seconds, later), at=later) == []
    assert any(entry.fact["lost"] for entry in run.result.observations) is is_lost


def test_an_error_of_a_controller_is_attributed_to_the_changed_object_that_it_names(world):
    binding = item("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "wiki")
    binding["subjects"] = [{"kind": "ServiceAccount", "namespace": "shop", "name": "default"}]
    binding["roleRef"] = {"kind": "ClusterRole", "name": "view"}
    run, logs = Runs(world, errors.observe_errors), wiki_log('ERROR cannot sync widget "blog/chat"', ONGOING)
    before, after = (item("example.org/v1", "Widget", "blog/chat", size=size) for size in (1, 2))
    assert run(*shop(), binding, before, logs=wiki_log(), at=EARLIER) == []
    assert run(*shop(), binding, after, logs=logs, at=SETTLED) == ["Widget blog/chat: NewErrorLogged"]


@pytest.mark.parametrize(
    ("stored", "written", "findings"),
    [
        (["shop", "blog"], [1], []),
        ([], [1], ["Deployment shop/agent: SignalLost"]),
        (["shop"], [1], ["Deployment shop/agent: SignalLost (warning)"]),
        ([], [], []),
    ],
)
def test_logs_that_stop_arriving_after_a_collector_change_are_reported(world, stored, written, findings):
    namespaces = ["shop", "blog"]

    def count_lines(_request):
        rows = (json.dumps({"kubernetes.pod_namespace": name, "lines": "3"}) for name in namespaces)
        return 200, {}, "\n".join(rows).encode()

    world.pod(count_lines, "store")
    ports = world.pods["store-1"].ports
    ports["localhost", 9428] = ports["127.0.0.1", 8080]
    blog = json.loads(json.dumps(workload()).replace('"shop"', '"blog"'))
    objects = *workload(), *blog, *workload("store", "victoria-logs", ports=[{"containerPort": 9428}])
    run = Runs(world, log_streams.observe_log_streams)
    assert run(*objects, *workload("agent", "vector:1"), at=EARLIER) == []
    namespaces[:] = stored
    assert (
        run(*objects, *workload("agent", "vector:2"), logs=wiki_log("hello", written), at=SETTLED) == findings
    )
    assert bool(run.result.gaps) == (not written)
