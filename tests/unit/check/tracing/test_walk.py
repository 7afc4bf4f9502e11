"""From the step that failed to its causes, in applications that no known issue has heard of."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.causes import RootCauseMatcher, discover
from clusterspec.check.diagnosis.request_rules import TUNNEL_BROKEN
from clusterspec.check.tracing import walk
from clusterspec.check.tracing.failed_step import Failure
from clusterspec.check.tracing.hops import Trace
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import Link
from clusterspec.core.findings.ref import Ref
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.faults.catalogue import map_causes_to_scenarios
from clusterspec.probes.browser import outcomes
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.evaluation.roots import find_unrelated_problems, group_by_root_cause
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.pages import html
from clusterspec.reports.record.causes import cause_to_finding, finding_to_cause
from clusterspec.reports.record.model import Cause, Hop, Observation, Run, Scenario, Step, Verdict
from clusterspec.reports.text import summary
from clusterspec.runner.evidence import assertion_values
from clusterspec.runner.evidence.causes import assign_causes

THEN = "2026-01-01T10:00:00Z"
FAILS = Trace(
    (Link(Ref.read("Resolver"), "ok"), Link(Ref.read("Controller"), "affected", "HTTP 503")), symptom="http"
)
WORKS = Trace((Link(Ref.read("Resolver"), "ok"), Link(Ref.read("Controller"), "ok", "HTTP 200")), works=True)


def application(name, *, replicas=1, secret="", target=80):
    """A website; with a secret, its pod waits for a key that the Secret lacks."""

    def made(version, kind, **more):
        metadata = {"name": name, "namespace": name, "uid": f"{kind}-{name}", "creationTimestamp": THEN}
        return {"apiVersion": version, "kind": kind, **more, "metadata": metadata | more.get("metadata", {})}

    def owned(kind):
        owner = {
            "apiVersion": "apps/v1",
            "kind": kind,
            "name": name,
            "uid": f"{kind}-{name}",
            "controller": True,
        }
        return {"labels": labels, "ownerReferences": [owner]}

    labels, ready = {"app": name}, int(replicas and not secret)
    env = [{"name": "URL", "valueFrom": {"secretKeyRef": {"name": name, "key": secret}}}] if secret else []
    pod = {"nodeName": "one", "containers": [{"name": "main", "image": "web", "env": env}]}
    spec = {
        "replicas": replicas,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod},
    }
    waits = {
        "reason": "CreateContainerConfigError",
        "message": f"couldn't find key {secret} in Secret {name}/{name}",
    }
    status = {
        "phase": "Running" if ready else "Pending",
        "podIP": "192.0.2.9",
        "conditions": [{"type": "Ready", "status": str(bool(ready)), "lastTransitionTime": THEN}],
        "containerStatuses": [
            {"name": "main", "ready": bool(ready), "state": {"running": {}} if ready else {"waiting": waits}}
        ],
    }
    backend = {"path": "/", "backend": {"service": {"name": name, "port": {"number": 80}}}}
    counts = {
        "replicas": replicas,
        "readyReplicas": ready,
        "updatedReplicas": replicas,
        "availableReplicas": ready,
    }
    return [
        made(
            "networking.k8s.io/v1",
            "Ingress",
            spec={"rules": [{"host": f"{name}.example.org", "http": {"paths": [backend]}}]},
            status={"loadBalancer": {"ingress": [{"ip": "192.0.2.2"}]}},
        ),
        made("v1", "Service", spec={"selector": labels, "ports": [{"port": 80, "targetPort": target}]}),
        made("v1", "Secret", data={"other": ""}),
        made("apps/v1", "Deployment", spec=spec, status=counts),
        made("apps/v1", "ReplicaSet", metadata=owned("Deployment"), spec=spec),
        *[made("v1", "Pod", metadata=owned("ReplicaSet"), spec=pod, status=status)] * replicas,
    ]


SNAPSHOT = health.snapshot_from_objects(
    [
        *application("wiki", secret="url"),
        *application("shop", replicas=0),
        *application("blog", target=8080),
        *application("decoy", secret="token"),
    ],
    taken=datetime(2026, 1, 1, 11, tzinfo=UTC),
)


def failure(observed="", text="each website answers", fact=None, chapter="mine", **step):
    one = Step(
        "Then",
        text,
        Verdict.FAIL,
        error="no",
        observed=observed,
        fact=facts.encode(fact or Response(503)),
        **step,
    )
    scenario = Scenario(
        "mine",
        "Mine",
        "It works",
        Verdict.FAIL,
        chapter=chapter,
        feature_file="features/mine/a.feature",
        steps=(one,),
    )
    return Failure(scenario, one, None, {})


def causes(failed, trace=FAILS, at_pod: Connected | Refused = Connected(), needed=()):  # noqa: B008
    return walk.find_root_causes(failed, SNAPSHOT, needed, walk.Network(lambda _: trace, lambda *_: at_pod))


def stored(found):
    return tuple(map(finding_to_cause, found))


def short(found):
    return [(each.object, each.reason, each.suspect) for each in found]


def test_three_outages_give_three_causes_and_an_unrelated_problem_is_listed_separately(tmp_path):
    failed = failure("; ".join(f"{name}.example.org: HTTP 503" for name in ("wiki", "shop", "blog")))
    found = causes(failed, at_pod=Refused())
    assert short(found) == [
        ("Secret wiki/wiki", "KeyNotFound", False),
        ("Deployment shop/shop", "ScaledToZero", False),
        ("Service blog/blog", "TargetPortClosed", False),
    ]
    assert [hop.state for hop in found[0].path][-1] == "broken"
    traced = replace(
        failed.scenario,
        diagnosis=stored(found),
        also_broken=stored(walk.list_unrelated_problems(SNAPSHOT, found)),
    )
    run = Run(
        "1", "c", "t", "", scenarios=(assign_causes(traced, RootCauseMatcher(map_causes_to_scenarios())),)
    )
    judged = evaluate_run(run)
    lines = list(
        summary.format_root_causes(
            every := group_by_root_cause(run, judged), find_unrelated_problems(judged, every)
        )
    )
    assert lines[0] == "Down for users: wiki.example.org, shop.example.org and blog.example.org."
    assert lines[1] == "Failed: mine: no."
    assert lines[2].startswith("cause: Secret wiki/wiki: KeyNotFound")
    assert [line for line in lines if "decoy" in line] == lines[-1:]
    assert html.render(run, judged, tmp_path, Redactor()).count('class="hop is-broken"') == 3


def test_error_that_no_object_explains_leaves_the_host_as_a_suspect():
    assert short(causes(failure("blog.example.org: HTTP 503"))) == [
        ("Host blog.example.org", "ErrorAnswer", True)
    ]


def test_broken_object_behind_a_responding_host_is_only_a_suspect():
    assert short(causes(failure("wiki.example.org: another text"), WORKS)) == [
        ("Secret wiki/wiki", "KeyNotFound", True)
    ]


def test_objects_behind_a_broken_hop_are_not_reported_as_causes():
    end = Finding.of(TUNNEL_BROKEN, Ref.read("Tunnel vps"), "")
    found = causes(
        failure("wiki.example.org: reset"),
        Trace((Link(Ref.read("Tunnel vps"), "broken"),), end, inside=False),
    )
    assert stored(found) == stored([replace(end, affects=("wiki.example.org",))])


def test_host_that_is_only_mentioned_is_not_traced():
    assert causes(failure("wiki.example.org", "no Ingress filters its clients", fact="a list")) == ()


@pytest.mark.parametrize(
    ("name", "cause"),
    [("wiki/wiki", ("Secret wiki/wiki", "KeyNotFound")), ("wiki/typo", ("Deployment wiki/typo", "NotFound"))],
)
def test_tracing_starts_from_an_object_named_in_the_step(name, cause):
    failed = failure(
        text=f'the Deployment "{name}" is available', fact="x", expected=f"the Deployment {name} has pods"
    )
    assert short(causes(failed)) == [(*cause, False)]


def test_a_required_workload_is_a_cause_only_if_it_has_no_ready_pod():
    found = causes(failure(fact="x"), needed=["Deployment shop/*", "Deployment blog/*"])
    assert short(found) == [("Deployment shop/shop", "ScaledToZero", False)]


def test_a_refused_login_quotes_the_page():
    refused = outcomes.Refused("Vault", 'claim "groups" does not match any associated bound claim values')
    (found,) = causes(failure(text="she is signed in", fact=refused, chapter="identity"))
    assert (found.object, found.reason, found.message) == (
        "Application vault",
        "LoginRefused",
        refused.message,
    )
    assert causes(failure(text="she is refused", fact=refused, chapter="identity")) == ()


def test_a_refused_login_quotes_the_reason_below_the_page_heading():
    refused = outcomes.Refused("Vault", 'Error\n\nlogin failed. "groups" claim not found in token')
    (found,) = causes(failure(text="she is signed in", fact=refused, chapter="identity"))
    assert found.message == 'Error login failed. "groups" claim not found in token'


@pytest.mark.parametrize(("name", "gives_up"), [("wiki", True), ("shop", True), ("blog", False)])
def test_wait_ends_early_only_for_a_permanent_failure(name, *, gives_up):
    failed = failure(expected=f"https://{name}.example.org/ answers")
    assert bool(walk.find_permanent_failure(failed, SNAPSHOT, (), 180.0)) is gives_up


def test_traced_cause_is_also_reported_under_its_former_slug():
    down = Cause("Node one", "NotReady", path=(Hop("Deployment kube-system/coredns", "affected", "0 ready"),))
    found = assign_causes(replace(failure().scenario, diagnosis=(down,)), RootCauseMatcher({}))
    assert found.causes == ("coredns-down", "NotReady")


def test_saved_run_keeps_a_cause_whose_matcher_was_removed():
    old = replace(failure().scenario, causes=("coredns-down",))
    assert assign_causes(old, RootCauseMatcher(map_causes_to_scenarios())) == old


def beside_an_ingress_without_tls(name, *traced):
    ingress = Ingress(name, name, (f"{name}.example.org",))
    scenario = failure(fact=[ingress]).scenario
    naming = RootCauseMatcher({"ingress-without-tls": ["mine"]})
    found = assign_causes(replace(scenario, diagnosis=traced), naming).diagnosis
    return [(each.object, each.name, each.affects) for each in found]


def test_host_outside_the_zone_is_blamed_on_its_ingress_despite_other_ingress_issues():
    end = cause_to_finding(Cause("Name blog.example.org", "HostOutsideZone"))
    trace = Trace((Link(end.object, "broken"),), end, "dns", inside=False)
    traced = causes(failure("blog.example.org: no address"), trace)
    assert beside_an_ingress_without_tls("blog", *stored(traced)) == [
        ("Ingress blog/blog", "HostOutsideZone", ("blog.example.org",))
    ]


@pytest.mark.parametrize(
    ("name", "reason", "explained"),
    [("blog", "ErrorAnswer", True), ("shop", "ErrorAnswer", False), ("blog", "NameNotPublished", False)],
)
def test_known_ingress_issue_explains_only_http_errors_of_its_own_host(name, reason, explained):
    hosts = ("blog.example.org",)
    found = beside_an_ingress_without_tls(name, Cause("Host blog.example.org", reason, affects=hosts))
    assert found == [
        (f"Ingress {name}/{name}", "ingress-without-tls", hosts * explained),
        *[("Host blog.example.org", reason, hosts)] * (not explained),
    ]


@pytest.mark.parametrize(("reason", "suspects"), [("NameNotPublished", 0), ("NameServerSilent", 1)])
def test_name_server_service_is_a_suspect_only_if_the_server_does_not_respond(reason, suspects):
    items = application("dns")
    items[1]["spec"] |= {"type": "LoadBalancer", "ports": [{"port": 53, "protocol": "UDP"}]}
    end = cause_to_finding(Cause("Name dns.example.org", reason))
    network = walk.Network(lambda _: Trace((Link(end.object, "broken"),), end, "dns"), lambda *_: Connected())
    found = walk.find_root_causes(
        failure("dns.example.org"), health.snapshot_from_objects(items, taken=SNAPSHOT.taken), (), network
    )
    assert short(found) == [(end.object, reason, False), *[("Service dns/dns", "NoAddress", True)] * suspects]


@pytest.mark.parametrize("words", ["Invalid scopes: email groups", "oauth2: unauthorized_client"])
def test_oidc_client_error_is_attributed_to_the_client(words):
    (found,) = causes(
        failure(text="she is signed in", fact=outcomes.Refused("Gitea", words), chapter="identity")
    )
    assert (found.object, found.message) == ("Client gitea", words)


def test_a_broken_object_is_found_behind_many_healthy_ones():
    names = [f"app{number}" for number in range(30)]
    items = [one for name in names for one in application(name, secret="url" * (name == names[-1]))]
    failed = failure(", ".join(f"Deployment {name}/{name}" for name in names), fact="x")
    found = walk.find_root_causes(failed, health.snapshot_from_objects(items, taken=SNAPSHOT.taken), (), None)
    assert short(found) == [("Secret app29/app29", "KeyNotFound", False)]


def test_failing_elements_exclude_those_that_only_lack_a_required_companion():
    assert assertion_values.find_failing_elements(
        ("good", "root", "bad"), lambda seen: "root" in seen and "bad" not in seen
    ) == ["bad"]


@pytest.mark.parametrize(
    ("observed", "count"), [("blog.example.org: old", 1), ("wiki.example.org: old", 0), ("old", 1)]
)
def test_an_expired_certificate_explains_no_failure_of_another_host(monkeypatch, observed, count):
    issue = replace(discover()["expired-certificate"], finds=lambda _: ["blog.example.org"])
    monkeypatch.setattr(RootCauseMatcher, "issues", lambda *_: issue.findings(None, {}))
    assert len(assign_causes(failure(observed).scenario, RootCauseMatcher({})).diagnosis) == count


def test_temporary_test_hosts_are_summarized_as_new_websites_in_an_outage():
    hosts = tuple(
        f"{name}.example.org" for name in ("wiki", "new-clusterspec-a00e58-1", "new-clusterspec-a00e58-2")
    )
    scenario = replace(failure().scenario, diagnosis=(Cause("Tunnel vps", "NoRoute", affects=hosts),))
    run = Run("1", "c", "t", "", scenarios=(scenario,))
    assert group_by_root_cause(run, evaluate_run(run))[0].affects == ("wiki.example.org", "new websites")


def test_an_outage_of_only_temporary_hosts_is_described_in_the_plural():
    cause = Cause("NameServer vps", "ZoneNotTransferred", affects=("new websites",))
    assert DigestEntry(cause, ()).outage == "new websites are down"


@pytest.mark.parametrize(
    ("host", "response", "is_custom", "is_down"),
    [
        ("blog", "HTTP 200", True, False),
        ("blog", "HTTP 301", True, True),
        ("blog", "HTTP 200", False, True),
        ("wiki", "HTTP 200", True, True),
    ],
)
def test_a_host_that_served_a_passing_scenario_is_not_down(host, response, is_custom, is_down):
    failed = failure("blog.example.org: HTTP 503")
    step = Step("Then", "it answers", Verdict.PASS, observations=(Observation("the response", response),))
    passed = Scenario(
        "other",
        "Mine",
        "Other",
        Verdict.PASS,
        steps=(step,),
        contacted=(f"Host {host}.example.org",),
        is_custom=is_custom,
    )
    run = Run(
        "1", "c", "t", "", scenarios=(passed, replace(failed.scenario, diagnosis=stored(causes(failed))))
    )
    assert bool(summary.describe_outage(group_by_root_cause(run, evaluate_run(run)))) is is_down


def test_the_report_has_a_linked_row_for_each_scenario_of_a_suspect(tmp_path):
    failed = failure("blog.example.org: HTTP 503")
    traced = replace(failed.scenario, diagnosis=stored(causes(failed)))
    run = Run("1", "c", "t", "", scenarios=tuple(replace(traced, id=f"mine-{number}") for number in range(7)))
    page = html.render(run, evaluate_run(run), tmp_path, Redactor())
    assert page.partition('<ol class="failures"')[2].partition("</ol>")[0].count('<a href="#s-mine') == 7


def test_different_wrong_responses_of_one_host_are_separate_problems():
    scenarios = tuple(
        replace(
            failure().scenario,
            id=f"mine-{number}",
            is_custom=True,
            diagnosis=(Cause("Host blog.example.org", "UnexpectedAnswer", message, blamed=True),),
        )
        for number, message in enumerate(("no such word", "a redirect loop", "no such word"))
    )
    run = Run("1", "c", "t", "", scenarios=scenarios)
    assert [len(root.results) for root in group_by_root_cause(run, evaluate_run(run))] == [2, 1]
