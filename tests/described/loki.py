"""Every request to Loki, as a tenant, and with a limit that makes the probe read several pages."""

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.observability import grafana, logs, retention, strangers
from clusterspec.probes.observability.retention import DAY, HOUR
from clusterspec.probes.observability.servers import Server
from clusterspec.target.resources import canaries
from tests.described.traffic import HERE, ORIGIN
from tests.recorded import Answer
from tests.unit.probes.monitors import loki

MARK = r"/loki/api/|\.logs\(\)\."
MODULES = {
    canaries: (
        *(
            f"class {kind.__name__}"
            for kind in canaries.CanaryData.__subclasses__()
            if kind.__name__ != "LogLine"
        ),
        "_VICTORIA_LOGS_PREFIX =",
    ),
    grafana: (
        "def ",
        "class ",
        "_PROXY_HEALTH_PATHS =",
    ),  # through Grafana: the test of that is in test_described.py
    logs: ("class VictoriaLogs",),
    strangers: ("QUERY_BY_PRODUCT:", "def list_exposed_addresses"),
}
NOW = 1_800_000_000
_LONGEST = 721 * HOUR * 10**9


def talk(wire):
    entries = [
        ({"namespace": "a"}, (NOW - hours * 3600) * 10**9, "a line") for hours in range(1, 24 * 41, 12)
    ]
    metrics = 'loki_discarded_samples_total{reason="rate_limited",tenant="home"} 4\n'
    monitor = loki(entries, most=5, tenant="home", metrics=metrics)

    def answer(asked):
        if asked.path.endswith("/push"):
            return Answer(status=204)
        if asked.path.endswith("/labels"):
            return {"status": "success", "data": ["namespace"]}
        if asked.path.endswith("/query"):
            counted = [{"metric": {"namespace": "a"}, "value": [NOW, "3"]}]
            return {"status": "success", "data": {"resultType": "vector", "result": counted}}
        assert int(asked.query.get("end", 0)) - int(asked.query.get("start", 0)) <= _LONGEST
        return monitor(asked.path, asked.query, asked.headers, asked.body)

    wire.answer, server = answer, Server("it", HERE, ORIGIN, logs.tenant_headers("loki", "home"))
    store = logs.make_log_store("loki", server)
    assert len(store.lines(logs.Question({"namespace": "a"}, NOW - 7 * DAY, NOW, "line"))) == 14
    assert store.counts(["namespace"], NOW - 300, NOW) == {("a",): 3}
    assert store.deletes_after() == 31 * DAY
    assert (store.values("namespace", NOW - DAY, NOW), store.dropped()) == ({"a"}, {"rate_limited": 4})
    assert [each.reason for each in retention.check_log_retention(store, "namespace", 40 * DAY, NOW)] == [
        "RetentionShort"
    ]
    canaries.LogLine(
        Ref("Service", "logs", "loki"), {"unique": "abc123"}, lambda: server, "loki", DAY
    ).write()
    entrance = strangers.Entrance("it", ORIGIN, public=True)
    assert list(strangers.find_anonymous_access("loki", server, [entrance], internet=HERE, lan=HERE))
