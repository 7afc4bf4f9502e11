"""Loki, Tempo and Grafana as their APIs are described; the way to a server; what a store needs."""

import base64
import json
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import pytest

from clusterspec.probes.observability import grafana, logs, retention, shipping, strangers, traces
from clusterspec.probes.observability.logs import Question
from clusterspec.probes.observability.retention import DAY, HOUR, Usage
from clusterspec.probes.observability.servers import Backend, Failed, Server, collect_findings
from clusterspec.probes.observability.shipping import Labels, Pipeline, Printed
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests import recorded
from tests.unit.probes.monitors import a_grafana, loki
from tests.unit.probes.servers import serving

HERE = LocalVantage("this machine")
NOW, NANO, WEEK, GIB = 1_800_000_000, 10**9, 7 * DAY, 1024**3
LOKI, GRAFANA, TEMPO = map(recorded.answers, ("loki", "grafana", "tempo"))
NODES = {"worker0": "10.0.2.1", "worker1": "10.0.2.2"}


def said(found):
    return [f"{one.object}: {one.reason}" for one in found]


@pytest.fixture(scope="module")
def listening():
    """`listening(answer)`: a server whose answers are `answer(path, query, headers, body)`."""
    now = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            url, body = urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length") or 0))
            reply = now[0](url.path, dict(parse_qsl(url.query)), self.headers, body)
            reply = reply if isinstance(reply, recorded.Answer) else recorded.Answer(json.dumps(reply))
            self.send_response(reply.status)
            self.end_headers()
            self.wfile.write(reply.text.encode())

        do_POST = do_GET  # noqa: N815 - http.server's name

        def log_message(self, *_):
            pass

    def start(answer):
        now[:] = [answer]
        return Server("Service it/it", HERE, f"http://127.0.0.1:{port}", created=NOW - 30 * DAY)

    with serving(ThreadingHTTPServer(("127.0.0.1", 0), Handler)) as port:
        yield start


def printed(pod, node, texts):
    labels = {"namespace": "own", "pod": pod, "node_name": node}
    return [(labels, NOW * NANO + number // 3, text) for number, text in enumerate(texts)]


def numbered(*numbers):
    return [f"numbered line {number} ends" for number in numbers]


@pytest.mark.parametrize("most", [5000, 50, 7])
def test_loki_is_read_page_by_page_within_its_limit(listening, most):
    entries = [*printed("a", "worker0", numbered(*range(60))), *printed("b", "worker1", ["same"] * 60)]
    store = logs.make_log_store("loki", listening(loki(entries, most=most)))
    found = store.lines(Question({"namespace": "own"}, NOW, NOW + 1))
    assert sorted(one.text for one in found) == sorted(text for _, _, text in entries)
    assert len(store.lines(Question({"pod": None}, NOW, NOW + 1, text="line 5"))) == 11
    assert store.lines(Question({"namespace": "own"}, NOW - 1, NOW)) == []


def test_more_lines_with_one_timestamp_than_the_loki_limit_are_unknown(listening):
    store = logs.make_log_store("loki", listening(loki(printed("a", "worker0", numbered(*range(9))), most=2)))
    with pytest.raises(CannotObserve, match="2 lines have the same time"):
        store.lines(Question({"namespace": "own"}, NOW, NOW + 1))


def test_loki_queries_send_the_tenant_header(listening):
    server = listening(loki(printed("a", "worker0", ["x"]), tenant="home"))
    with pytest.raises(Failed, match="HTTP 401: no org id"):
        logs.make_log_store("loki", server).values("namespace", NOW, NOW + 1)
    store = logs.make_log_store("loki", replace(server, headers=logs.tenant_headers("loki", "home")))
    assert (store.values("namespace", NOW, NOW + 1), store.values("namespace", 0, 1)) == ({"own"}, set())


@pytest.mark.parametrize(
    ("ages", "installed", "promised", "found"),
    [
        ((WEEK, DAY), 30 * DAY, WEEK, []),
        ((600,), 900, WEEK, []),
        ((2 * DAY, DAY), 2 * DAY + 900, WEEK, []),
        ((WEEK, 600), 30 * DAY, WEEK, ["HistoryLost"]),
        ((2 * DAY, DAY), 30 * DAY, WEEK, ["HistoryLost"]),
        ((600,), 5 * HOUR, WEEK, ["HistoryLost"]),
        ((8 * DAY, DAY), 30 * DAY, 8 * DAY, []),
        ((32 * DAY, DAY), 40 * DAY, 32 * DAY, ["RetentionShort"]),
    ],
)
def test_a_log_store_must_have_lines_as_old_as_its_required_retention_or_its_age(
    listening, ages, installed, promised, found
):
    server = listening(loki([({"namespace": "a"}, int(NOW - age) * NANO, "x") for age in ages]))
    store = logs.make_log_store("loki", replace(server, created=NOW - installed))
    assert [one.reason for one in retention.check_log_retention(store, "namespace", promised, NOW)] == found


@pytest.mark.parametrize(("target", "days"), [("all", 31), ("all,table-manager", 7), ("querier", 7)])
def test_loki_table_manager_retention_applies_only_if_the_target_may_include_it(listening, target, days):
    config = recorded.Answer(LOKI["/config"].text.replace("target: all", f"target: {target}"))
    assert logs.make_log_store("loki", listening(lambda *_: config)).retention() == days * DAY


@pytest.mark.parametrize(
    ("numbers", "node", "refused", "found"),
    [
        ((1, 2, 3), "worker0", 4, []),
        ((1, 3), "worker0", 4, ["LinesLost"]),
        ((1, 3), "worker0", 5, ["RateLimited"]),
        ((1, 2, 2, 3), "worker0", 4, ["LinesDoubled"]),
        ((1, 2, 3), "", 4, ["WrongLabels"]),
    ],
)
def test_lost_duplicated_rate_limited_and_mislabelled_lines_are_reported(
    listening, api, numbers, node, refused, found
):
    metrics = f'loki_discarded_samples_total{{reason="rate_limited",tenant="fake"}} {refused}\n'
    store = logs.make_log_store(
        "loki", listening(loki(printed("a", node, numbered(*numbers)), metrics=metrics))
    )
    pods = Printed("own", {"worker0": "a"}, NOW, {"rate_limited": 4})
    pipeline = Pipeline(api, store, Labels("namespace", "pod", "node_name"))
    assert [one.reason for one in pipeline.check_numbered_lines(pods, 3, NOW + 60)] == found


@pytest.mark.parametrize(
    ("texts", "found"),
    [
        ([*shipping.STACK_TRACE_LINES, shipping.LONG_LINE], []),
        (["\n".join(shipping.STACK_TRACE_LINES), json.dumps({"log": shipping.LONG_LINE})], []),
        ([*shipping.STACK_TRACE_LINES, shipping.LONG_LINE[:16384], shipping.LONG_LINE[16384:]], ["LineCut"]),
        ([*shipping.STACK_TRACE_LINES], ["LinesLost"]),
        ([*reversed(shipping.STACK_TRACE_LINES), shipping.LONG_LINE], ["LinesMixed"]),
        ([*map(str.strip, shipping.STACK_TRACE_LINES), shipping.LONG_LINE], ["LinesLost"]),
    ],
)
def test_truncated_long_lines_and_damaged_stack_traces_are_reported(listening, api, texts, found):
    store = logs.make_log_store("loki", listening(loki(printed("a", "worker0", texts))))
    pipeline = Pipeline(api, store, Labels("namespace", "pod", "node_name"))
    assert [
        one.reason for one in pipeline.check_long_lines(Printed("own", {"worker0": "a"}, NOW, {}), NOW)
    ] == found


@pytest.mark.parametrize(
    ("more", "found"),
    [
        ({"volume": 20 * GIB, "limit": 15 * GIB}, []),
        ({"volume": 20 * GIB, "limit": 7 * GIB}, ["NoRoom"]),
        ({"volume": 7 * GIB, "limit": 15 * GIB}, ["NoRoom"]),
        ({"volume": 20 * GIB, "kept": 31 * DAY}, ["NoRoom"]),
        ({"volume": 20 * GIB, "kept": 31 * DAY, "limit": 15 * GIB}, []),
        ({"volume": 2 * GIB}, ["StoreFull"]),
        ({"refusing": True}, ["StoreFull"]),
    ],
)
def test_a_store_without_space_for_the_required_retention_is_reported(more, found):
    usage = Usage("it", held=2 * GIB, growth=GIB / DAY, working=GIB, **more)
    assert [one.reason for one in retention.check_space(usage, WEEK)] == found


@pytest.mark.parametrize(
    ("config", "held", "found"),
    [
        ("target: all", 19, ["the store deletes nothing, holds 19.0 GiB of 20.0 GiB, and is full in 3 d"]),
        ("limits_config: {max_query_lookback: 168h}", 19, ["the store deletes nothing, holds 19.0 GiB"]),
        ("target: all", 10, []),
        ("{compactor: {retention_enabled: true}, limits_config: {retention_period: 168h}}", 19, []),
    ],
)
def test_time_until_full_is_projected_for_loki_without_retention(listening, monkeypatch, config, held, found):
    server = replace(listening(lambda *_: recorded.Answer(config)), created=NOW - 57 * DAY)
    monkeypatch.setattr(retention, "_query_volume_bytes", lambda *_: held * GIB)
    usage = replace(
        retention.measure_log_store(logs.make_log_store("loki", server), server, NOW), volume=20 * GIB
    )
    messages = [finding.message for finding in retention.check_space(usage, WEEK)]
    assert len(messages) == len(found)
    assert all(map(str.startswith, messages, found, strict=False))


def test_a_data_source_without_a_health_check_is_healthy_if_it_responds(listening):
    assert said(grafana.check_data_sources(listening(a_grafana()))) == []
    assert said(grafana.check_data_sources(listening(a_grafana(loki_answers=False)))) == [
        "DataSource Loki: DataSourceUnhealthy"
    ]


@pytest.mark.parametrize(
    ("title", "how", "found"),
    [
        ("Node Exporter / Nodes", {}, []),
        ("Node Exporter / Nodes", {"lacking": "node_load1{"}, []),
        (
            "Node Exporter / Nodes",
            {"instances": ["10.0.2.1:9100", "10.0.2.22:9100"]},
            ["no variable offers worker1"],
        ),
        ("Node Exporter / Nodes", {"lacking": "10.0.2.2"}, ["for worker1, no data in: Load, Network"]),
        ("Nodes", {}, ["Service it/it does not have it"]),
    ],
)
def test_a_node_dashboard_that_is_missing_or_lacks_data_for_a_node_is_reported(listening, title, how, found):
    assert [
        one.message for one in grafana.check_dashboards(listening(a_grafana(**how)), [title], NODES, NOW)
    ] == found


def test_a_wrong_grafana_password_is_reported(listening):
    server = listening(lambda *_: GRAFANA["any, wrong password"])
    (found,) = collect_findings(lambda: grafana.check_data_sources(server))
    assert (found.reason, "Invalid username or password" in found.message) == ("Refused", True)


def test_a_trace_that_tempo_rejects_or_does_not_store_completely_is_reported(listening):
    stored, trace = [], traces.Trace.new()

    def answer(path, _query, _headers, body):
        if path == "/v1/traces":
            stored.extend(json.loads(body)["resourceSpans"][0]["scopeSpans"][0]["spans"])
            return {"partialSuccess": {}}
        found = TEMPO["/api/traces/ID"].json
        ids = ("traceId", "spanId", "parentSpanId")
        spans = [
            one | {key: base64.b64encode(bytes.fromhex(one[key])).decode() for key in ids} for one in stored
        ]
        found["batches"][0]["scopeSpans"][0]["spans"] = spans
        return found if stored and path == f"/api/traces/{trace.id}" else TEMPO["/api/traces/ID, unknown"]

    server = listening(answer)
    assert said(traces.check_stored_trace("tempo", server, trace)) == ["Service it/it: TraceNotFound"]
    assert said(traces.send_trace(HERE, "Service it/otlp", server.url, trace)) == []
    assert said(traces.check_stored_trace("tempo", server, trace)) == []
    stored[1]["attributes"] = []
    assert said(traces.check_stored_trace("tempo", server, trace)) == ["Service it/it: TraceIncomplete"]
    listening(lambda *_: {"partialSuccess": {"rejectedSpans": "1"}})
    assert said(traces.send_trace(HERE, "Service it/otlp", server.url, trace)) == [
        "Service it/otlp: SpansRejected"
    ]


def test_only_an_endpoint_that_serves_data_anonymously_is_reported_as_open(listening):
    def answer(path, _query, headers, _body):
        if path.startswith("/login"):
            return recorded.Answer('<html>"success"</html>')
        closed = path.startswith("/closed") or ("Authorization" in headers and path.startswith("/open"))
        return (
            LOKI["any, without a tenant"] if closed or not headers["X-Scope-OrgID"] else {"status": "success"}
        )

    server = replace(listening(answer), headers={"X-Scope-OrgID": "home", "Authorization": "Basic eDp5"})
    among = [
        strangers.Entrance(name, f"{server.url}/{name}", public=True) for name in ("closed", "login", "open")
    ]
    assert said(strangers.find_anonymous_access("loki", server, among, internet=HERE, lan=HERE)) == [
        "open: OpenToStrangers"
    ]
    with pytest.raises(Failed):
        [
            *strangers.find_anonymous_access(
                "loki", replace(server, headers={}), among, internet=HERE, lan=HERE
            )
        ]


def test_ingress_load_balancer_and_node_port_addresses_are_listed_as_exposed(web, api):
    metadata = {"namespace": "loki", "name": "it"}
    rules = [
        {"host": "logs.example", "http": {"paths": [{"path": "/store(/|$)(.*)"}]}},
        {"host": "*.example"},
    ]
    balanced = {"loadBalancer": {"ingress": [{"ip": "10.0.3.9"}]}}
    web.replies = {
        "/apis/networking.k8s.io/v1/namespaces/loki/ingresses?limit=500": (
            200,
            {"items": [{"metadata": metadata, "spec": {"rules": rules}}]},
        ),
        "/api/v1/namespaces/loki/services?limit=500": (
            200,
            {
                "items": [
                    {
                        "metadata": metadata,
                        "spec": {"ports": [{"port": 80, "nodePort": 30080}]},
                        "status": balanced,
                    }
                ]
            },
        ),
    }
    assert [(one.url, one.public) for one in strangers.list_exposed_addresses(api, "loki", "10.0.2.1")] == [
        ("https://logs.example/store", True),
        ("http://logs.example/store", True),
        ("http://10.0.3.9:80", False),
        ("http://10.0.2.1:30080", False),
    ]


def test_a_service_backend_resolves_to_the_port_of_a_ready_pod(web, api):
    def pod(name, ready):
        spec = {"containers": [{"ports": [{"name": "web", "containerPort": 3000}]}]}
        status = {"conditions": [{"type": "Ready", "status": str(ready)}]}
        return {"metadata": {"name": name}, "spec": spec, "status": status}

    def reasons(backend):
        return [one.reason for one in collect_findings(lambda: backend() and ())]

    backend, pods = Backend(api, "shop/it", 80, "/below/"), [pod("old", ready=False)]
    assert reasons(backend) == ["NotFound"]
    spec = {"selector": {"app": "it"}, "ports": [{"port": 80, "targetPort": "web"}]}
    service = {"metadata": {"creationTimestamp": "2027-01-01T00:00:00Z"}, "spec": spec}
    web.replies["/api/v1/namespaces/shop/services/it"] = 200, service
    web.replies["/api/v1/namespaces/shop/pods?limit=500&labelSelector=app%3Dit"] = 200, {"items": pods}
    assert reasons(backend) + reasons(replace(backend, port=81)) == ["NoReadyPod", "NoSuchPort"]
    pods.append(pod("new", ready=True))
    assert backend().url == "http://localhost:3000/below"
    path = "/api/v1/namespaces/shop/pods/new/portforward?ports=3000"
    web.replies[path] = 403, {"message": 'cannot get resource "pods/portforward"'}
    with pytest.raises(CannotObserve, match=r"port 3000 of the pod shop/new.*HTTP 403.*pods/portforward"):
        backend().ask("/")
    assert web.asked[-1][2]["Authorization"] == "Bearer s3cr3t"
