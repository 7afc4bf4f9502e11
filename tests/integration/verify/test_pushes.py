"""Over a series of pushes, each fault is one problem with the right commit, and no printed revert does harm."""

import copy
import os
import shlex
import subprocess
from dataclasses import replace

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from clusterspec.check.websites import promises
from clusterspec.reports.record.model import Cause, Scenario, Step, Verdict
from clusterspec.verify.memory import state_file
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago
from tests.integration.verify.workstation import Workstation
from tests.unit.verify.story import APPLIED_BY, Repository, flux, named

APPS = ("wiki", "blog")
FAULTS = [(app, part) for app in APPS for part in ("route", "login", "data")]
"""The check finds a wrong route, but only the application's journey finds a wrong login setting, and only its canary
a wrong data setting."""


def build_manifests(app, values):
    """Return an application's objects. A value that begins with "bad" is a fault, and "theme" is harmless."""
    route, login, theme, data = (
        values.get((app, part), "good-0") for part in ("route", "login", "theme", "data")
    )
    env = [
        {"name": "LOGIN", "value": login},
        {"name": "TZ", "value": "UTC"},
        {"name": "THEME", "value": theme},
        {"name": "LANG", "value": "C"},
        {"name": "FORMAT", "value": data},
    ]
    site = Site("shop")
    site.workload(app, READY, app={"env": env}, status={"updatedReplicas": 1})
    site.service(app)
    port = {"number": 1000 + int(route[4:])} if route.startswith("bad") else {"number": 80}
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": app, "port": port}}}
    spec = {"rules": [{"host": f"{app}.example.org", "http": {"paths": [path]}}]}
    site.add("Ingress", app, metadata={"annotations": {"example.org/route": route}}, spec=spec)
    for item in site.items:
        if item["kind"] in {"Deployment", "Ingress"}:
            item["metadata"]["labels"] = dict(APPLIED_BY)
    return site.items


def read_faults(folder):
    """Return the faults in a checkout, from its files alone."""
    faults = set()
    for app in APPS:
        deployment, ingress = yaml.safe_load_all((folder / f"apps/{app}.yaml").read_text())
        env = deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        faults |= {
            (app, part)
            for part, index in (("login", 0), ("data", -1))
            if env[index]["value"].startswith("bad")
        }
        if ingress["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["port"]["number"] != 80:
            faults.add((app, "route"))
    return faults


class Operator:
    """Commits to a repository, and verifies each push to a simulated cluster."""

    def __init__(self, folder):
        (folder / "git").mkdir()
        self.repository, self.workstation = Repository(folder / "git"), Workstation(folder / "git")
        self.workstation.out, self.clone = folder / "out", folder / "clone"
        self.values, self.undo, self.harmful, self.count, self.selected = {}, {}, {}, 0, set()
        self.only_harmful = set()
        self.commit()
        self.workstation.check(self.build_site(), *self.run_journeys(APPS))

    def commit(self, *edits):
        """Commit edits such as ("break", "wiki", "login"), and return the commit."""
        self.count += 1
        was_good = all(self.values.get(edit[1:], "good").startswith("good") for edit in edits)
        for action, *key in edits:
            stack = self.undo.setdefault(key := tuple(key), [])
            if action == "revert":
                self.values[key] = stack.pop() if stack else "good-0"
            else:
                stack.append(self.values.get(key, "good-0"))
                self.values[key] = f"{'bad' if action == 'break' else 'good'}-{self.count}"
        files = {"README": str(self.count)} if not edits else {}
        for app in APPS:
            manifests = [
                item
                for item in build_manifests(app, self.values)
                if item["kind"] in {"Deployment", "Ingress"}
            ]
            files[f"apps/{app}.yaml"] = yaml.safe_dump_all(
                {
                    "kind": item["kind"],
                    "metadata": {key: item["metadata"].get(key, {}) for key in ("name", "annotations")},
                    "spec": item["spec"],
                }
                for item in manifests
            )
        self.head = self.repository.commit(files, f"change {self.count}")
        if was_good and all(action == "break" for action, *_ in edits):
            self.only_harmful.add(self.head)
        for _, *key in edits:
            if self.values[tuple(key)].startswith("bad"):
                self.harmful.setdefault(tuple(key), set()).add(self.head)
        return self.head

    def build_site(self):
        site = Site("shop")
        for app in APPS:
            site.items += copy.deepcopy(
                [item for item in build_manifests(app, self.values) if item not in site.items]
            )
        flux(site, self.head)
        return site

    def run_journeys(self, selected):
        results = []
        self.selected = {app for app in APPS if any(name.endswith(app) for name in selected)}
        for app in sorted(self.selected):
            results.append(self.run_canary(app))
            host = (f"Host {app}.example.org",)
            result = Scenario(app, "", app, Verdict.PASS, steps=(Step("Then", "it works", Verdict.PASS),))
            result = replace(result, is_custom=True, subjects=host, contacted=host)
            # A journey ends at its first failure.
            if self.values.get((app, "route"), "").startswith("bad"):
                cause = Cause(f"Ingress shop/{app}", "ServicePortNotFound")
                result = replace(result, verdict=Verdict.FAIL, diagnosis=(cause,))
            elif self.values.get((app, "login"), "").startswith("bad"):
                cause = Cause(f"Deployment shop/{app}", "LoginRefused")
                result = replace(result, verdict=Verdict.FAIL, diagnosis=(cause,))
            results.append(result)
        return results

    def run_canary(self, app):
        host = (f"Host {app}.example.org",)
        steps = (Step("When", "it is read", Verdict.PASS), Step("Then", "it is complete", Verdict.PASS))
        result = Scenario(f"canary-{app}", "", app, Verdict.PASS, steps=steps, subjects=host, contacted=host)
        if self.values.get((app, "route"), "").startswith("bad"):
            cause, failed_step = Cause(f"Ingress shop/{app}", "ServicePortNotFound"), 0
        elif self.values.get((app, "data"), "").startswith("bad"):
            cause, failed_step = Cause(f"Application {app}", "DataLost", blamed=True), 1
        else:
            return result
        steps = (*steps[:failed_step], replace(steps[failed_step], verdict=Verdict.FAIL))
        return replace(result, verdict=Verdict.FAIL, diagnosis=(cause,), steps=steps)

    def load_state(self):
        return state_file.load_state(state_file.locate_state(self.workstation.out, "cluster"))

    def push(self, *results, **options):
        self.selected = set()
        options = {"journeys": self.run_journeys, **options}
        result = self.workstation.verify(self.build_site(), *results, commit=self.head, **options)
        for entry in (*result.problems, *result.warnings):
            if entry.cause.revert:
                self.require_harmless(entry.cause.revert)
        return result

    def try_revert(self, command):
        """Run a revert command in a clone, and return whether it applies."""
        if not self.clone.exists():
            self.repository.git("clone", "--quiet", ".", self.clone)
        git = ["git", "-c", "user.name=x", "-c", "user.email=x@example.org", "-C", self.clone]
        for arguments in (["fetch", "--quiet"], ["reset", "--quiet", "--hard", self.head]):
            subprocess.run([*git, *arguments], check=True, capture_output=True)
        return (
            subprocess.run([*git, *shlex.split(command)[1:]], check=False, capture_output=True).returncode
            == 0
        )

    def require_harmless(self, command):
        assert self.try_revert(command), command
        assert read_faults(self.clone) <= read_faults(self.repository.folder), command

    def follow_revert(self, command):
        """Run a revert command in the repository, and apply the resulting files."""
        self.repository.git(*shlex.split(command)[1:])
        self.head = self.repository.git("rev-parse", "HEAD")
        for app in APPS:
            deployment, ingress = yaml.safe_load_all(
                (self.repository.folder / f"apps/{app}.yaml").read_text()
            )
            env = deployment["spec"]["template"]["spec"]["containers"][0]["env"]
            self.values[app, "route"] = ingress["metadata"]["annotations"]["example.org/route"]
            self.values |= {
                (app, part): env[index]["value"] for part, index in (("login", 0), ("theme", 2), ("data", 4))
            }


def get_fault(entry):
    kind, name = getattr(entry, "cause", entry).object.split()
    return name.rpartition("/")[2], {"Ingress": "route", "Deployment": "login", "Application": "data"}[kind]


def list_blame(result):
    return [(get_fault(entry), entry.cause.commit, bool(entry.cause.revert)) for entry in result.problems]


@pytest.fixture
def operator(tmp_path):
    return Operator(tmp_path)


EDITS = st.one_of(
    st.builds(
        lambda action, fault: (action, *fault),
        st.sampled_from(["break", "revert", "break", "fix"]),
        st.sampled_from(FAULTS),
    ),
    st.builds(lambda app: ("fix", app, "theme"), st.sampled_from(APPS)),
)
COMMITS = st.lists(EDITS, max_size=2, unique_by=lambda edit: edit[1:])


@settings(derandomize=True, database=None, max_examples=int(os.environ.get("SERIES", "12")))
@given(pushes=st.lists(st.lists(COMMITS, min_size=1, max_size=2), min_size=3, max_size=5))
def test_random_series_report_each_fault_once_offer_each_safe_revert_and_resolve_only_fixed_faults(
    pushes, tmp_path_factory
):
    operator, reported = Operator(tmp_path_factory.mktemp("series")), set()
    for commits in (*pushes, [[]]):
        for edits in commits:
            operator.commit(*edits)
            reported &= read_faults(operator.repository.folder)
        result, faults = operator.push(), read_faults(operator.repository.folder)
        edited = {edit[1:] for edits in commits for edit in edits}
        for entry in result.problems:
            fault = get_fault(entry)
            assert fault in faults or entry.cause.message.startswith("not checked again")
            assert entry.is_carried or (fault in faults and (fault not in reported or fault in edited))
            assert entry.cause.commit in {"", *operator.harmful[fault]}
            require_safe_revert(operator, entry)
        assert faults.isdisjoint(map(get_fault, result.mended))
        assert operator.only_harmful.isdisjoint(operator.load_state().fixes)
        assert result.colour == "red" or not faults
        reported |= set(map(get_fault, result.problems))
    visible = {(app, part) for app, part in faults if part == "route" or (app, "route") not in faults}
    assert {app for app, _ in map(get_fault, result.problems)} >= {app for app, _ in visible}
    assert {get_fault(problem) for problem in operator.load_state().problems} >= visible
    assert result.colour == ("red" if faults else "green")
    # Following the advice changes the next result.
    for entry in [entry for entry in result.problems if entry.cause.revert][:1]:
        operator.follow_revert(entry.cause.revert)
        assert entry.cause.commit not in {problem.cause.commit for problem in operator.push().problems}
    operator.push(journeys=None, accepts_changes=True)
    assert not any("--accept-changes" in line for line in operator.push(accepts_changes=True).remarks())


def require_safe_revert(operator, entry):
    """A commit that only breaks things gets its revert command, unless it edits an object with an unchecked problem."""
    commit = entry.cause.commit
    attempts = {attempt for problem in operator.load_state().problems for attempt in problem.attempts}
    if commit in operator.only_harmful - attempts and not entry.cause.revert:
        is_applicable = operator.try_revert(f"git revert --no-edit {commit}")
        assert not (is_applicable and read_faults(operator.clone) < read_faults(operator.repository.folder))


@pytest.mark.parametrize("repair", ["revert", "fix"])
def test_a_change_skipped_by_an_early_stop_is_checked_and_blamed_in_the_next_run(repair, operator):
    route, login = operator.commit(("break", "wiki", "route")), operator.commit(("break", "blog", "login"))
    assert list_blame(operator.push()) == [(("wiki", "route"), route, True)]
    operator.commit((repair, "wiki", "route"))
    result = operator.push()
    assert (result.headline, list_blame(result)) == ("1 new problem", [(("blog", "login"), login, True)])


def test_an_open_problem_does_not_block_the_scenarios_of_a_later_change(operator):
    route = operator.commit(("break", "wiki", "route"))
    operator.push()
    login = operator.commit(("break", "blog", "login"))
    result = operator.push()
    assert (result.headline, operator.selected) == ("1 new problem, 1 still open", {"blog"})
    assert list_blame(result) == [(("blog", "login"), login, True), (("wiki", "route"), route, True)]
    assert operator.push().headline == result.headline, "a repetition gives the same result"


def test_a_revert_and_a_new_fault_in_one_file_blame_only_the_new_commit(operator):
    operator.commit(("break", "wiki", "login"))
    operator.push()
    operator.commit(("revert", "wiki", "login"))
    again = operator.commit(("break", "wiki", "login"))
    result = operator.push()
    assert (result.headline, list_blame(result)) == ("1 new problem", [(("wiki", "login"), again, True)])


@pytest.mark.parametrize("repair", ["revert", "fix"])
def test_a_commit_that_also_resolves_a_problem_gets_no_revert_command(repair, operator):
    operator.commit(("break", "wiki", "route"))
    operator.push()
    both = operator.commit((repair, "wiki", "route"), ("break", "blog", "route"))
    assert list_blame(operator.push()) == [(("blog", "route"), both, False)]


def test_a_reverted_problem_is_dropped_although_its_scenario_does_not_run(operator):
    operator.commit(("break", "wiki", "login"))
    operator.push()
    operator.commit(("revert", "wiki", "login"))
    operator.commit(("fix", "wiki", "theme"))
    route = operator.commit(("break", "blog", "route"))
    result = operator.push()
    assert (result.headline, list_blame(result)) == ("1 new problem", [(("blog", "route"), route, True)])


def test_a_problem_that_outlasts_its_revert_is_not_new(operator):
    bad = operator.commit(("break", "wiki", "login"))
    operator.push()
    failure = operator.run_journeys(["wiki"])
    operator.commit(("revert", "wiki", "login"))
    result = operator.push(journeys=lambda _: failure)
    assert (result.headline, list_blame(result)) == (
        "1 problem still open",
        [(("wiki", "login"), bad, False)],
    )
    assert result.problems[0].cause.change.startswith("not fixed by the revert")


def test_a_field_that_the_cluster_keeps_after_a_revert_is_not_blamed_on_another_edit(operator):
    bad = operator.commit(("break", "wiki", "login"))
    operator.push()
    kept = operator.values["wiki", "login"]
    operator.commit(("revert", "wiki", "login"))
    operator.commit(("fix", "wiki", "theme"))
    operator.values["wiki", "login"] = kept
    result = operator.push()
    assert (result.headline, list_blame(result)) == (
        "1 problem still open",
        [(("wiki", "login"), bad, False)],
    )


def test_a_revert_does_not_make_older_edits_of_its_object_candidates_again(operator):
    operator.commit(("fix", "wiki", "theme"))
    operator.push(journeys=lambda _: [])
    operator.commit(("break", "wiki", "login"))
    operator.push()
    operator.commit(("revert", "wiki", "login"))
    route = operator.commit(("break", "wiki", "route"))
    assert list_blame(operator.push()) == [(("wiki", "route"), route, True)]


def test_an_added_service_account_gets_advice_instead_of_a_revert_command(operator):
    operator.commit(("break", "wiki", "login"))
    site = operator.build_site()
    wiki = next(
        item for item in site.items if (item["kind"], item["metadata"]["name"]) == ("Deployment", "wiki")
    )
    wiki["spec"]["template"]["spec"]["serviceAccountName"] = "wiki"
    result = operator.workstation.verify(site, commit=operator.head, journeys=operator.run_journeys)
    (problem,) = result.problems
    assert (problem.cause.commit, problem.cause.revert) == (operator.head, "")
    assert problem.cause.change.endswith("so set it to default instead")


def test_two_candidate_commits_are_named_without_a_revert_command(operator):
    commits = operator.commit(("fix", "wiki", "theme")), operator.commit(("break", "wiki", "login"))
    (problem,) = operator.push().problems
    assert (problem.cause.commit, problem.cause.revert) == ("", "")
    assert all(commit[:10] in problem.cause.change for commit in commits)


def test_an_earlier_unexercised_change_is_not_blamed_for_a_later_problem(operator):
    operator.commit(("fix", "wiki", "route"))
    operator.push(journeys=None)
    bad = operator.commit(("break", "wiki", "route"))
    assert list_blame(operator.push(journeys=None)) == [(("wiki", "route"), bad, True)]


@pytest.mark.parametrize(
    ("edits", "options"),
    [
        ((), {}),
        ((), {"journeys": None, "accepts_changes": True}),
        ([("revert", "wiki", "theme")], {"journeys": None}),
    ],
    ids=["exercised", "accepted", "reverted"],
)
def test_unexercised_object_stays_a_coverage_gap_until_exercised_accepted_or_reverted(
    edits, options, operator
):
    operator.commit(("fix", "wiki", "theme"))
    operator.push(journeys=None)
    operator.commit()
    assert operator.push(journeys=None).coverage.summary == "1 of 1 changed object was not exercised"
    operator.commit(*edits)
    operator.push(**options)
    operator.commit()
    assert operator.push(journeys=None).coverage.objects == ()


def test_a_failure_without_an_earlier_result_or_a_related_commit_is_only_a_warning(operator):
    drift = Scenario("drift", "", "", Verdict.FAIL, diagnosis=(Cause("User alice", "SettingAdded"),))
    operator.commit(("fix", "wiki", "theme"))
    result = operator.push(drift)
    assert (result.colour, named(result.warnings), operator.selected) == (
        "green",
        ["User alice: SettingAdded"],
        {"wiki"},
    )


def test_a_controller_warning_names_the_commit_and_is_kept_until_it_stops_occurring(operator):
    served = Scenario(promises.STILL_SERVED, "", "", Verdict.PASS, steps=(Step("Then", "", Verdict.PASS),))
    warning = Cause("Service edge/proxy", "RedirectBroken", "http://wiki.example.org: HTTP 404", warning=True)
    bad = operator.commit(("fix", "wiki", "route"))
    for since, results in (("", 1), (ago(0), 1), ("", 0)):
        reports = [replace(served, warnings=(replace(warning, since=since),))] * results
        result = operator.push(*reports)
        assert (result.colour, [(entry.cause.commit, entry.cause.revert) for entry in result.warnings]) == (
            "green",
            [(bad, "")],
        )
        operator.commit()
    assert not operator.push(served).warnings
