"""A fault stays one open problem through its wrong fixes, and edits that cannot have caused it are no candidates."""

import os
from dataclasses import replace

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from clusterspec.check.websites.promises import HOSTS_RESPOND, STILL_SERVED
from clusterspec.reports.record.model import Cause, Hop, Observation, Scenario, Step, Verdict
from tests.apiserver.objects import READY, condition, waiting
from tests.apiserver.site import Site, ago
from tests.integration.verify import workstation
from tests.unit.verify.story import APPLIED_BY, Repository, flux

APPS = ("web", "api")
"""Both are behind one host, and web calls api."""
PARTS = ("source", "image", "node", "selector", "target", "backend")


def build_pod_status(value, existing):
    if value("node").startswith("bad"):
        message = "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector."
        unschedulable = condition("PodScheduled", "False", "Unschedulable", message)
        return {"phase": "Pending", "conditions": [{**unschedulable, "lastTransitionTime": ago(600)}]}
    if value("source").startswith("bad") and existing != "complete":
        return {**waiting("ContainerCreating"), "startTime": ago(600)}
    return waiting("ImagePullBackOff", "manifest unknown") if value("image").startswith("bad") else READY


def add_application(site, app, values):
    """A value that begins with "bad" is a fault. "port" is harmless, and "created" adds the missing ConfigMap."""

    def value(part):
        return values.get((app, part), "good-0")

    def choose(part, right):
        return f"{app}-{value(part)}" if value(part).startswith("bad") else right

    source, created = f"{app}-{value('source')}", values.get((app, "created"))
    container = {
        "image": f"example.org/app:{value('image')}",
        "ports": [{"containerPort": 9000 + int(value("port")[5:]), "name": "http"}],
        "env": [{"name": "API", "value": "http://api.shop.svc"}] * (app == "web"),
        "volumeMounts": [{"name": "pages", "mountPath": "/www"}],
    }
    site.workload(
        app,
        build_pod_status(value, created),
        app=container,
        status={"updatedReplicas": 1},
        volumes=[
            {"name": "pages", "configMap": {"name": source, "items": [{"key": "page", "path": "page"}]}}
        ],
        nodeSelector={"kubernetes.io/os": "linux", **({value("node"): "yes"} if choose("node", "") else {})},
    )
    if created or not choose("source", ""):
        site.add("ConfigMap", source, data={"other" if created == "incomplete" else "page": "text"})
    site.service(app, choose("target", "http"))["spec"]["selector"] = {"app": choose("selector", app)}
    backend = {"service": {"name": choose("backend", app), "port": {"number": 80}}}
    paths = [{"path": f"/{app}", "pathType": "Prefix", "backend": backend}]
    site.add("Ingress", app, spec={"rules": [{"host": site.host, "http": {"paths": paths}}]})


class Shop:
    """Commits to a repository, and verifies each push to a simulated cluster."""

    def __init__(self, folder):
        (folder / "git").mkdir()
        self.repository, self.workstation = (
            Repository(folder / "git"),
            workstation.Workstation(folder / "git"),
        )
        self.workstation.out, self.values, self.count = folder / "out", {}, 0
        self.commit()
        self.workstation.check(self.build_site())

    def build_site(self):
        site = Site("shop")
        for app in APPS:
            add_application(site, app, self.values)
        for item in site.items:
            if item["kind"] not in {"Namespace", "Pod"}:
                item["metadata"]["labels"] = dict(APPLIED_BY)
        flux(site, getattr(self, "head", ""))
        return site

    def commit(self, app="", **parts):
        """Set parts of an application. "bad" and "good" stand for a value that has not been used before."""
        self.count += 1
        for part, value in parts.items():
            self.values[app, part] = f"{value}-{self.count}" if value in {"bad", "good"} else value
        manifests = {
            f"apps/{item['kind']}-{item['metadata']['name']}.yaml": yaml.safe_dump(
                {key: value for key, value in item.items() if key != "status"}
            )
            for item in self.build_site().items
            if item["metadata"].get("labels") == APPLIED_BY
        }
        self.head = self.repository.commit(manifests, f"change {self.count}")
        return self.head

    def push(self, *results):
        return self.workstation.verify(self.build_site(), *results, commit=self.head)


@pytest.fixture(autouse=True, scope="module")
def _list_config_maps():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(workstation, "LISTED_KINDS", (*workstation.LISTED_KINDS, "ConfigMap"))
        yield


@pytest.fixture
def shop(tmp_path):
    return Shop(tmp_path)


def summarize(result):
    return result.headline, [(entry.cause.commit, bool(entry.cause.revert)) for entry in result.problems]


@pytest.mark.parametrize("part", PARTS)
def test_a_fault_stays_open_with_its_commit_through_a_wrong_fix_and_its_revert(part, shop):
    fault = shop.commit("web", **{part: "bad"})
    assert summarize(shop.push()) == ("1 new problem", [(fault, True)])
    first = shop.values["web", part]
    for value, is_revertible in (("bad", False), (first, True)):
        shop.commit("web", **{part: value})
        result = shop.push()
        assert (*summarize(result), result.mended) == ("1 problem still open", [(fault, is_revertible)], ())
    shop.commit("web", **{part: "good-0"})
    result = shop.push()
    assert (result.colour, len(result.mended)) == ("green", 1)


def test_a_repeated_verification_of_a_wrong_fix_resolves_nothing(shop):
    fault = shop.commit("web", source="bad")
    shop.push()
    shop.commit("web", source="bad")
    shop.push()
    result = shop.push()
    assert (*summarize(result), result.mended) == ("1 problem still open", [(fault, False)], ())


@pytest.mark.parametrize(("created", "is_open"), [("incomplete", True), ("complete", False)])
def test_creating_the_missing_object_resolves_the_problem_only_if_it_has_the_key(created, is_open, shop):
    fault = shop.commit("web", source="bad")
    shop.push()
    shop.commit("web", created=created)
    result = shop.push()
    assert [(entry.cause.commit, entry.is_carried) for entry in result.problems] == [(fault, True)] * is_open
    assert bool(result.mended) is not is_open


@pytest.mark.parametrize(
    ("old", "repair", "new"),
    [
        ("source", "good-0", "source"),
        ("source", "good", "image"),
        ("image", "good", "source"),
        ("image", "good", "node"),
        ("node", "good-0", "node"),
        ("backend", "good-0", "backend"),
    ],
)
def test_a_fault_after_a_right_fix_of_the_same_application_is_new(old, repair, new, shop):
    shop.commit("web", **{old: "bad"})
    shop.push()
    shop.commit("web", **{old: repair})
    fault = shop.commit("web", **{new: "bad"})
    result = shop.push()
    assert (result.headline, [entry.cause.commit for entry in result.problems]) == ("1 new problem", [fault])


@pytest.mark.parametrize("is_one_push", [True, False])
def test_a_changed_port_of_a_called_application_is_no_candidate_for_a_target_port(is_one_push, shop):
    shop.commit("api", port="good")
    if not is_one_push:
        shop.commit("api", backend="bad")
        shop.push()
        shop.commit("api", backend="good-0")
    fault = shop.commit("web", target="bad")
    assert summarize(shop.push()) == ("1 new problem", [(fault, True)])


def test_an_edit_is_ruled_out_by_a_check_although_the_host_was_down(shop):
    shop.commit("web", port="good")
    shop.commit("api", backend="bad")
    shop.push()
    fault = shop.commit("web", target="bad")
    assert summarize(shop.push())[1][0] == (fault, True)


def test_a_changed_port_of_the_selected_pods_remains_a_candidate_in_the_same_push(shop):
    commits = shop.commit("web", port="good"), shop.commit("web", target="bad")
    (problem,) = shop.push().problems
    assert (set(problem.commits), problem.cause.revert) == (set(commits), "")


def test_a_fault_that_another_one_has_hidden_keeps_its_commit(shop):
    shop.commit("web", source="bad")
    shop.push()
    hidden = shop.commit("web", image="bad")
    shop.push()
    shop.commit("web", source="good")
    assert summarize(shop.push()) == ("1 new problem", [(hidden, True)])


def test_a_resolved_problem_is_not_listed_again_when_its_check_next_fails(shop):
    for source in ("bad", "good"):
        shop.commit("web", source=source)
        result = shop.push()
    shop.commit("api", source="bad")
    assert (len(result.mended), shop.push().mended) == (1, ())


HOST = "shop.example.org"
LOST_URL = Cause("Ingress shop/web", "NoLongerServed", hosts=(HOST,))
HOST_DOWN = Cause("Service shop/api", "TargetPortNotFound", affects=(HOST,))


def build_result(scenario, *causes):
    verdict = Verdict.FAIL if causes else Verdict.PASS
    return Scenario(scenario, "", "", verdict, steps=(Step("Then", "", verdict),), diagnosis=causes)


@pytest.mark.parametrize("is_down", [True, False])
def test_a_lost_url_is_resolved_only_if_its_host_responds(is_down, shop):
    shop.commit("web", image="good")
    shop.push(build_result(STILL_SERVED, LOST_URL))
    shop.commit("api", target="bad")
    result = shop.push(build_result(STILL_SERVED), build_result(HOSTS_RESPOND, *[HOST_DOWN] * is_down))
    assert (result.carried, len(result.mended)) == (is_down, not is_down)


def test_a_lost_url_ends_with_its_cause_although_another_fault_takes_the_host_down(shop):
    shop.commit("web", image="bad")
    shop.push(build_result(STILL_SERVED, LOST_URL))
    shop.commit("web", image="good")
    fault = shop.commit("api", target="bad")
    result = shop.push(build_result(STILL_SERVED), build_result(HOSTS_RESPOND, HOST_DOWN))
    assert summarize(result) == ("1 new problem", [(fault, True)])


@pytest.mark.parametrize("images", [("good", "bad"), ("bad", "good")], ids=["pods fail", "pods recover"])
def test_a_url_that_stays_lost_is_one_open_problem_whether_or_not_its_pods_run(images, shop):
    fault = shop.commit("web", image=images[0])
    shop.push(build_result(STILL_SERVED, LOST_URL))
    shop.commit("web", image=images[1])
    result = shop.push(build_result(STILL_SERVED, LOST_URL))
    assert (*summarize(result), result.mended) == ("1 problem still open", [(fault, False)], ())


@pytest.mark.parametrize("is_down", [True, False])
def test_an_earlier_edit_is_a_candidate_for_a_lost_url_only_if_the_host_was_down(is_down, shop):
    other = replace(LOST_URL, object="Ingress shop/other", affects=(HOST,) * is_down)
    served = build_result(STILL_SERVED, other)
    seen = Step("Then", "", Verdict.FAIL, observations=(Observation(HOST, "HTTP 200"),))
    earlier = shop.commit("web", port="good")
    shop.push(replace(served, steps=(seen,)))
    fault = shop.commit("web", image="good")
    result = shop.push(build_result(STILL_SERVED, LOST_URL))
    (problem,) = (entry for entry in result.problems if entry.cause.object == LOST_URL.object)
    assert set(problem.commits) == ({earlier, fault} if is_down else {fault})


@pytest.mark.parametrize("is_one_push", [True, False])
@pytest.mark.parametrize(("route", "count"), [("Ingress shop/web", 1), ("Ingress shop/api", 2)])
def test_a_url_that_stays_lost_after_a_revert_is_an_effect_of_a_fault_behind_its_route(
    route, count, is_one_push, shop
):
    shop.commit("web", backend="bad")
    shop.push(build_result(STILL_SERVED, LOST_URL))
    fault = shop.commit("web", image="bad")
    if not is_one_push:
        shop.push(build_result(STILL_SERVED, LOST_URL))
    shop.commit("web", backend="good-0")
    path = (Hop(route, "ok"), Hop("Deployment shop/web", "broken"))
    failed_request = Cause("Deployment shop/web", "ImagePullBackOff", path=path)
    result = shop.push(build_result(HOSTS_RESPOND, failed_request), build_result(STILL_SERVED, LOST_URL))
    (problem,) = (entry for entry in result.problems if entry.cause.commit == fault)
    assert (len(result.problems), problem.is_carried) == (count, not is_one_push)


STEPS = st.tuples(st.sampled_from(["break", "break", "fix", "harmless"]), st.sampled_from(PARTS))


@settings(derandomize=True, database=None, max_examples=int(os.environ.get("SERIES", "8")))
@given(pushes=st.lists(st.dictionaries(st.sampled_from(APPS), STEPS, min_size=1), min_size=3, max_size=6))
def test_random_series_with_wrong_fixes_blame_the_commit_that_began_each_outage(pushes, tmp_path_factory):
    shop, faults = Shop(tmp_path_factory.mktemp("series")), {}
    for steps in pushes:
        earlier = dict(faults)
        for app, (action, part) in steps.items():
            if action == "break":  # For a broken application, this is a wrong fix.
                broken = faults.get(app, (part,))[0]
                faults.setdefault(app, (broken, shop.commit(app, **{broken: "bad"})))
            elif action == "fix" and app in faults:
                shop.commit(app, **{faults.pop(app)[0]: "good"})
            else:
                shop.commit(app, port="good")
        result = shop.push()
        assert sorted((entry.cause.commit, entry.is_carried) for entry in result.problems) == sorted(
            (commit, app in earlier) for app, (_, commit) in faults.items()
        )
        assert all(entry.cause.revert for entry in result.problems if not entry.is_carried)
        assert len(result.mended) == len(earlier.keys() - faults.keys())
