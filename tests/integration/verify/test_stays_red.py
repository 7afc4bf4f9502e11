"""A problem that a change caused keeps `verify` red until it is fixed or accepted."""

import shutil
from dataclasses import replace
from datetime import date
from pathlib import Path
from types import SimpleNamespace

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from clusterspec.check.websites import promises
from clusterspec.reports.record.model import Cause, Scenario, Step, Verdict
from clusterspec.verify.memory import state_file
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended
from tests.integration.verify.workstation import Workstation
from tests.unit.verify.story import Repository, named, shop

LEGACY = "Deployment shop/legacy: CrashLoopBackOff"
JOURNEY_PASSES = Scenario("journey", "", "", Verdict.PASS, steps=(Step("Then", "it works", Verdict.PASS),))
JOURNEY_FAILS = Scenario(
    "journey", "", "", Verdict.FAIL, diagnosis=(Cause("Deployment shop/web", "ErrorAnswer"),)
)


def build_site(route=0, crash=0, note=0, tag=0, legacy_tag=0):
    """A nonzero `route` or `crash` selects one of many wrong specs. The Deployment legacy has always crashed."""
    site = Site("shop")
    site.web(READY, app={"image": f"example.org/web:{tag}"})
    site.item("Ingress")["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["port"]["number"] += (
        route
    )
    failure = ended() if crash % 2 else ended(137, "OOMKilled")
    site.workload(
        "worker", failure if crash else READY, app={"envFrom": [{"configMapRef": {"name": "worker"}}]}
    )
    site.add("ConfigMap", "worker", data={"setting": str(crash)})
    site.add("ConfigMap", "note", data={"text": str(note)})
    site.workload("legacy", ended(), app={"image": f"example.org/legacy:{legacy_tag}"})
    return site


@pytest.fixture
def workstation(tmp_path):
    workstation = Workstation(tmp_path)
    workstation.check(build_site(), JOURNEY_PASSES)
    return workstation


CHANGES = st.sampled_from(["break route", "break crash", "edit note", "fix route", "fix crash", "keep all"])
COMMANDS = st.sampled_from(["", "check", "verify", "wrap", "check verify", "verify check"])


@settings(derandomize=True, database=None, max_examples=15)
@given(steps=st.lists(st.tuples(CHANGES, COMMANDS), min_size=2, max_size=6))
@example(steps=[("break route", "wrap"), ("break route", "wrap"), ("fix route", "wrap")])
@example(steps=[("break crash", "check"), ("edit note", "check"), ("edit note", "wrap")])
def test_verify_is_red_exactly_while_a_change_has_left_something_broken(steps, tmp_path_factory):
    workstation, spec = Workstation(tmp_path_factory.mktemp("runs")), {}
    workstation.check(build_site())
    for number, (change, commands) in enumerate([*steps, ("keep all", "verify")], start=1):
        before = workstation.check(build_site(**spec)) if commands == "wrap" else None
        action, subject = change.split()
        if action != "keep":
            spec[subject] = 0 if action == "fix" else number
        objects = {"route": "Ingress shop/web", "crash": "Deployment shop/worker"}
        broken = {name for key, name in objects.items() if spec.get(key)}
        for command in commands.split():
            if command == "check":
                workstation.check(build_site(**spec))
                continue
            result = workstation.verify(build_site(**spec), before=before)
            assert sorted(entry.cause.object for entry in result.problems) == sorted(broken)
            assert (result.colour, named(result.still_there)) == ("red" if broken else "green", [LEGACY])


@pytest.mark.parametrize("is_checked", [False, True])
def test_an_old_problem_is_red_once_its_object_is_edited(is_checked, workstation):
    if is_checked:
        workstation.check(build_site(legacy_tag=1))
    assert named(workstation.verify(build_site(legacy_tag=1, note=1)).problems) == [LEGACY]


def test_a_label_change_does_not_make_an_old_problem_red(workstation):
    site = build_site()
    site.item("Deployment")["metadata"]["labels"] = {"team": "shop"}
    assert workstation.verify(site).colour == "green"


def test_a_failure_that_no_change_caused_does_not_fail_later_changes(workstation):
    def crash_worker(site):
        next(item for item in site.items if item["metadata"]["name"] == "worker-0")["status"] = ended()
        return site

    workstation.check(crash_worker(build_site(note=1)))
    result = workstation.verify(crash_worker(build_site(note=2)))
    assert (result.colour, len(result.still_there)) == ("green", 2)


def test_an_open_problem_stays_red_after_the_saved_runs_are_deleted(workstation):
    workstation.verify(build_site(crash=1))
    shutil.rmtree(workstation.out / "runs")
    workstation.check(build_site(crash=1))
    assert workstation.verify(build_site(crash=1, note=1)).colour == "red"


@pytest.mark.parametrize("is_verified", [True, False])
def test_an_open_problem_is_not_blamed_on_a_later_harmless_commit(is_verified, tmp_path):
    repository, workstation = Repository(tmp_path), Workstation(tmp_path)
    manifest = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web, namespace: shop}\nspec: "
    good, bad = (repository.commit({"apps/web.yaml": f"{manifest}{{image: {tag}}}"}) for tag in "ab")
    harmless = repository.commit({"apps/README": "text"})
    workstation.check(shop(revision=good))
    broken = shop(ended(), revision=bad, image="example.org/app:2")
    workstation.verify(broken, commit=bad) if is_verified else workstation.check(broken)
    (problem,) = workstation.verify(
        shop(ended(), revision=harmless, image="example.org/app:2"), commit=harmless
    ).problems
    assert (problem.cause.commit, problem.cause.revert) == (bad, f"git revert --no-edit {bad[:10]}")
    assert problem.cause.change.startswith("not fixed since an earlier change; Deployment shop/web: ")


@pytest.mark.parametrize(
    ("tag", "results", "colour"),
    [(1, (), "red"), (2, (JOURNEY_FAILS,), "red"), (2, (JOURNEY_PASSES,), "green"), (0, (), "green")],
    ids=["not run", "wrong fix", "fixed", "reverted"],
)
def test_a_failed_journey_stays_red_until_it_passes_or_is_reverted(tag, results, colour, workstation):
    assert workstation.verify(build_site(tag=1), JOURNEY_FAILS).colour == "red"
    assert workstation.verify(build_site(tag=tag, note=1), *results).colour == colour


@pytest.mark.parametrize(
    ("tag", "results", "headline"),
    [(1, (), "1 problem still open"), (2, (JOURNEY_PASSES,), "no new problem"), (0, (), "no new problem")],
    ids=["not run", "fixed", "reverted"],
)
def test_the_state_file_of_an_earlier_release_keeps_its_problem(tag, results, headline, tmp_path):
    """The release 05f5ecf0 wrote the file, after JOURNEY_FAILS with the tag 1."""
    workstation = Workstation(tmp_path)
    workstation.check(build_site(tag=1))
    file = state_file.locate_state(workstation.out, "cluster")
    file.parent.mkdir()
    shutil.copy(Path(__file__).with_name("earlier_states") / "05f5ecf0.json", file)
    assert workstation.verify(build_site(tag=tag, note=1), *results).headline == headline
    assert workstation.verify(build_site(tag=tag, note=2)).headline == headline


def test_an_acceptance_suspends_an_open_problem_until_it_expires(workstation):
    workstation.verify(build_site(tag=1), JOURNEY_FAILS)
    for expires, colour in ((date.max, "green"), (date.min, "red")):
        entry = SimpleNamespace(object="Deployment shop/web", finding="*", reason="known", expires=expires)
        assert workstation.verify(build_site(tag=1), accepted=[entry]).colour == colour


@pytest.mark.parametrize("first_command", ["check", "verify"])
def test_a_lost_url_stays_red_although_later_checks_only_warn(first_command, workstation):
    served = replace(JOURNEY_PASSES, id=promises.STILL_SERVED)
    cause = Cause("Host shop.example.org", "PathLost")
    workstation.check(build_site(), served)
    getattr(workstation, first_command)(
        build_site(tag=1), replace(served, verdict=Verdict.FAIL, diagnosis=(cause,))
    )
    warned = replace(served, warnings=(replace(cause, warning=True, since=ago(0)),))
    result = workstation.verify(build_site(tag=2), warned)
    assert (named(result.problems), named(result.warnings)) == (named([cause]), [])
    assert workstation.verify(build_site(tag=3), served).colour == "green"
