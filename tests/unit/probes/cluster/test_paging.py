"""The scenario's failing pod is started only if its alerts can page nobody."""

from types import SimpleNamespace

import jinja2
import pytest
import yaml

from clusterspec.core import paths
from clusterspec.probes.observability import alertmanager, rules

POD = {"namespace": "clusterspec-0123abcd-x", "pod": "failing", "container": "failing"}
TEST = {"matchers": ['namespace=~"clusterspec-[0-9a-f]{8}-.*"'], "receiver": "test"}
SENDS = {"webhook_configs": [{"send_resolved": True}]}
RECEIVERS = [{"name": "null"}, {"name": "test", **SENDS}, {"name": "pager", **SENDS}]


def route(matcher, receiver="pager", **more):
    return {"matchers": [matcher], "receiver": receiver, **more}


@pytest.mark.parametrize(
    ("routes", "labels", "said"),
    [
        ([TEST], {}, ""),
        ([TEST, route('job="kube-state-metrics"')], {}, ""),
        ([route('alertname="Watchdog"'), route('severity="critical"'), TEST], {}, ""),
        ([{"matchers": ['alertname="Watchdog"', 'job="a"'], "receiver": "pager"}, TEST], {}, ""),
        ([route('job="kubelet"', "null"), TEST], {}, ""),
        ([route('job!~".*"'), TEST], {}, ""),
        ([route('job="kube-state-metrics"'), TEST], {}, "may reach pager, depending on its label job"),
        (
            [{"match": {"reason": "CrashLoopBackOff"}}, TEST],
            {},
            "may reach pager, depending on its label reason",
        ),
        ([route('job="a"', "null", routes=[route('uid!=""')]), TEST], {}, "its label job, uid"),
        ([TEST | {"continue": True}, route('job="a"')], {}, "may reach pager"),
        ([TEST | {"routes": [route('team="a"')]}], {}, "its label team"),
        ([route('container="failing"', "test")], {}, "its label container"),
        ([route('team="ops"'), TEST], {"team": "{{ $labels.team }}"}, "its label team"),
        ([route('team="ops"'), TEST], {"team": "web"}, ""),
        ([TEST], {"namespace": "monitoring"}, "may reach pager"),
        ([route('severity="warning"'), TEST], {}, "would reach pager, so no pod was started"),
        ([TEST | {"receiver": "null"}], {}, "would reach nobody"),
    ],
)
def test_route_check_fails_unless_the_alert_can_reach_only_the_test_receiver(
    monkeypatch, routes, labels, said
):
    rule = rules.AlertingRule({"alertname": "Crashing", "severity": "warning", **labels}, "kube_pod_waiting")
    monkeypatch.setattr(rules, "list_alerting_rules", lambda _prometheus: (rule,))
    original = yaml.safe_dump({"route": {"receiver": "pager", "routes": routes}, "receivers": RECEIVERS})
    server = SimpleNamespace(json=lambda _path: {"config": {"original": original}})
    found = [finding.message for finding in alertmanager.check_route(None, server, "Crashing", POD, "test")]
    assert len(found) == bool(said)
    assert said in "".join(found)


def test_the_failing_pod_has_an_active_deadline():
    template = jinja2.Template((paths.STEPS / "manifests/failing.yaml").read_text())
    pod = yaml.safe_load(template.render(name="failing", image="a", seconds=3120))
    assert pod["spec"]["activeDeadlineSeconds"] == 3120
