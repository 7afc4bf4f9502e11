"""What can be known of the benchmark of `verify` without a lab: its list, its edits, its Git and its scores."""

import re
import shutil
import subprocess
from collections import Counter
from types import SimpleNamespace

import pytest
import yaml

from bench.commits import __main__ as command
from bench.commits import cases, repositories, results, trials, unseen_table, unseen_trials, workstation
from bench.commits.cases import DEPOT, HARMFUL, HARMLESS, NOT_APPLIED, PLATFORM, SHOP, Case, Edit
from bench.commits.results import INVENTORY, NETWORK, REFERENCE, Result, Verdict
from clusterspec.core import paths
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.lab import REPOSITORY
from clusterspec.probes.waiting import Timeouts
from clusterspec.reports.record.model import Cause
from clusterspec.target import inventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda
from clusterspec.verify.memory import state_file

CASES = cases.load()
SEEDS = {PLATFORM: REPOSITORY, SHOP: cases.HERE / SHOP, DEPOT: cases.HERE / DEPOT}
VALUES = dict.fromkeys(("commit", "domain", "image", "other_url"), "any")


def of(kind):
    return [case for case in CASES if case.kind == kind]


def test_benchmark_has_enough_commits_of_each_kind():
    pushes = Counter(kind for case in CASES for kind in case.pushes.values())
    assert pushes[HARMFUL] >= 40
    assert sum(case.ready for case in of(HARMFUL)) >= 25
    assert pushes[NOT_APPLIED] >= 15
    assert pushes[HARMLESS] >= 100
    assert len({case.name for case in CASES}) == len(CASES)
    assert sum(case.scenarios for case in CASES) == 10


def test_each_harmful_commit_has_a_distinct_source_and_a_known_journey():
    assert len({case.source for case in of(HARMFUL) if case.source.startswith("https://")}) == len(
        of(HARMFUL)
    )
    assert [
        case.name for case in of(HARMFUL) if case.witness not in repositories.JOURNEYS[case.repository]
    ] == []
    assert all(case.witness for case in CASES if case.repository == DEPOT)


def test_each_witness_script_is_valid_bash_and_calls_existing_journeys():
    witnesses = {case.witness for case in CASES if case.witness}.union(*repositories.JOURNEYS.values())
    script = workstation.JOURNEYS.read_text(encoding="utf-8")
    subprocess.run(["bash", "-n"], input="\n".join([script, *witnesses]), text=True, check=True)
    called = {part.split()[0] for witness in witnesses for part in witness.split("&&")}
    assert called <= set(re.findall(r"^(\w+)\(\)", script, re.MULTILINE))


def applied_folders(repository):
    """The folders that Flux renders."""
    if repository == PLATFORM:
        return [f"k8s/{folder.name}" for folder in (REPOSITORY / "k8s").iterdir() if folder.is_dir()]
    objects = yaml.safe_load_all(repositories.flux_objects(repository, **VALUES))
    return [one["spec"]["path"].removeprefix("./") for one in objects if one["kind"] == "Kustomization"]


def rendered(tree, folders):
    """The objects of these folders, as Flux has kustomize build them."""
    for folder in folders:
        if not (tree / folder / "kustomization.yaml").exists():
            files = sorted(file.name for file in (tree / folder).glob("*.yaml"))
            (tree / folder / "kustomization.yaml").write_text(yaml.safe_dump({"resources": files}))
    (tree / "kustomization.yaml").write_text(yaml.safe_dump({"resources": folders}))
    build = [
        conda.programs("kustomize") / "kustomize",
        "build",
        "--load-restrictor=LoadRestrictionsNone",
        tree,
    ]
    done = subprocess.run(build, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def copied(repository, folders, to):
    for folder in folders if repository == PLATFORM else ["."]:
        shutil.copytree(SEEDS[repository] / folder, to / folder)
    return to


@pytest.mark.parametrize("repository", cases.REPOSITORIES)
def test_each_commit_applies_renders_and_changes_an_object(repository, tmp_path):
    unchanged, originals, every = [], {}, applied_folders(repository)
    for number, case in enumerate(case for case in CASES if case.repository == repository):
        touched = [one for one in every if any(edit.file.startswith(f"{one}/") for edit in case.edits)]
        folders = every if repository == DEPOT else touched
        if (key := tuple(folders)) not in originals:
            originals[key] = rendered(copied(repository, folders, tmp_path / f"{number}-before"), folders)
        tree = copied(repository, {*folders, "k8s/test-app"}, tmp_path / str(number))
        for edit in case.edits:
            edit.apply(tree)
        if rendered(tree, folders) == originals[key]:
            unchanged.append(case.name)
        for edit in repositories.NEIGHBOURS[repository] if case.kind == HARMFUL else ():
            edit.apply(tree)
    # Kustomize does not read a chart.
    meant = [
        "a chart's template without a new version",
        "a manifest that its kustomization does not list",
        "a chart's template with a new version",
    ]
    assert unchanged == (meant if repository == DEPOT else [])


def test_depot_repository_contains_every_object_that_the_cases_reference(tmp_path):
    objects = [
        *yaml.safe_load_all(repositories.flux_objects(DEPOT, **VALUES)),
        *yaml.safe_load_all(rendered(copied(DEPOT, [], tmp_path / DEPOT), applied_folders(DEPOT))),
    ]
    names = {f"{one['kind'].lower()}/{one['metadata']['name']}" for one in objects}
    assert set(repositories.SUSPENDED) <= names
    assert {f"gitrepository/{case.also_told}" for case in CASES if case.also_told} <= names
    witnessed = {name for case in CASES for name in re.findall(r"(?:stays|follows) (\S+)", case.witness)}
    # The charts' ConfigMap has the name of its release.
    assert [name for name in witnessed if not {f"configmap/{name}", f"helmrelease/{name}"} & names] == []


def test_the_inventory_with_the_shop_is_valid(tmp_path):
    labs = (paths.ROOT / "inventories/lab.toml").read_text(encoding="utf-8")
    (tmp_path / "shop.toml").write_text(repositories.with_shop(repositories.with_unowned(labs, "commits")))
    described = inventory.load(tmp_path / "shop.toml")
    assert described.services["outlet"].host == f"outlet.{described.cluster.domain}"
    assert "* commits/*" in described.gitops.unowned


def test_an_edit_whose_text_is_not_found_is_an_error(tmp_path):
    (tmp_path / "a.yaml").write_text("port: 80")
    with pytest.raises(UserError, match="0 times"):
        Edit("a.yaml", "port: 81", "port: 82").apply(tmp_path)


def test_selected_cases_keep_their_order_from_the_full_run():
    whole = cases.select(CASES, [], None, 1)
    assert sorted(whole, key=CASES.index) == CASES
    assert whole != cases.select(CASES, [], None, 2)
    assert cases.select(CASES, ["selector"], None, 1) == [case for case in whole if "selector" in case.name]
    assert [case.kind for case in cases.select(CASES, ["refuses"], 0, 1)] == [HARMFUL]
    assert Counter(case.kind for case in cases.select(CASES, ["refuses"], 4, 1)) == {HARMFUL: 1, HARMLESS: 4}
    assert set(cases.select(CASES, [NOT_APPLIED], None, 1)) == set(of(NOT_APPLIED))


def test_a_filter_that_matches_no_commit_is_an_error(capsys):
    assert command.main(["--list", "selector", "teapot"]) == 1
    assert "no commit has 'teapot'" in capsys.readouterr().err


def verdict(word, *commits, late=None):
    return Verdict({"verdict": word, "problems": [{"commit": commit} for commit in commits]}, 30, late)


@pytest.mark.parametrize(
    ("kind", "answer", "score", "miss"),
    [
        (HARMFUL, verdict("red", "abc123", None), "right", False),
        (HARMFUL, verdict("red", "abc123", "def456"), "wrong", True),
        (HARMFUL, verdict("red", None), "no commit", True),
        (HARMFUL, verdict("unknown"), "unknown", True),
        (HARMLESS, verdict("green"), "green", False),
        (HARMLESS, verdict("unknown"), "unknown", True),
        (NOT_APPLIED, verdict("unknown"), "unknown", False),
        (NOT_APPLIED, verdict("green"), "green", True),
        (NOT_APPLIED, Verdict({"error": "Traceback"}, 1), "no verdict", True),
    ],
)
def test_score_depends_on_the_commit_kind_verdict_and_blamed_commit(kind, answer, score, miss):
    result = Result("one", kind, "abc123", verdicts={NETWORK: answer})
    assert (result.score(NETWORK), result.is_miss(NETWORK)) == (score, miss)


def test_the_table_counts_an_error_as_incorrect_and_lists_it():
    right, green = verdict("red", "abc"), verdict("green")
    lines = list(
        results.table([
            Result("found", HARMFUL, "abc", ready=False, verdicts={NETWORK: right, INVENTORY: right}),
            Result("missed", HARMFUL, "abc", verdicts={NETWORK: green, INVENTORY: right}),
            Result("no harm", HARMFUL, "abc", verdicts={NETWORK: right}, error="shop still works"),
            Result("outdated", HARMFUL, error="the text is gone"),
            Result("held", NOT_APPLIED, verdicts={NETWORK: green}),
            Result("quick", HARMLESS, verdicts={NETWORK: verdict("green", late=4)}),
            Result("slow", HARMLESS, verdicts={NETWORK: verdict("red", late=9), INVENTORY: verdict("green", late=50)}),
        ])
    )  # fmt: skip
    assert [line.split(" | ")[1:3] for line in lines[2:8]] == [
        ["1 of 1 (100 %)", "not run"],
        ["1 of 4 (25 %)", "2 of 2 (100 %)"],
        ["0 of 3 (0 %)", "1 of 1 (100 %)"],
        ["1 of 4 (25 %)", "0 of 2 (0 %)"],
        ["1 of 2 (50 %)", "0 of 1 (0 %)"],
        ["6.5 s", "50.0 s"],
    ]
    assert [line[18:].partition("  ")[0] for line in lines[10:]] == [
        "missed",
        "no harm",
        "outdated",
        "held",
        "slow",
    ]


def test_results_file_tolerates_a_truncated_line_and_keeps_the_first_result(tmp_path):
    file = tmp_path / "results.jsonl"
    first, second = (Result(name, HARMLESS, verdicts={NETWORK: verdict("red")}) for name in ("one", "two"))
    results.append(file, first)
    file.write_text(file.read_text() + '\n{"name": "tw')
    results.append(file, Result("one", HARMLESS, verdicts={NETWORK: verdict("green")}))
    results.append(file, second)
    assert results.read(file) == [first, second]


def item(kind, name, spec, **status):
    metadata = {"name": name, "namespace": "shop", "generation": 2}
    return {"kind": kind, "metadata": metadata, "spec": spec, "status": {"observedGeneration": 2, **status}}


def test_lagging_kustomizations_and_unfinished_rollouts_are_unsettled():
    ours, other = ({"sourceRef": {"name": name}} for name in ("shop", "slow"))
    items = [
        item("Kustomization", "done", ours, lastAppliedRevision="main@sha1:new"),
        item("Kustomization", "behind", ours, lastAppliedRevision="main@sha1:old"),
        item("Kustomization", "held", {**ours, "suspend": True}),
        item("Kustomization", "elsewhere", other),
        item("Deployment", "ready", {"replicas": 2}, replicas=2, updatedReplicas=2, readyReplicas=2),
        item("Deployment", "rolling", {"replicas": 2}, replicas=3, updatedReplicas=2, readyReplicas=2),
        item("Deployment", workstation.BROKEN, {"replicas": 1}),
    ]
    assert list(workstation.find_unsettled(items, "new", "shop", pods=True)) == [
        "Kustomization shop/behind",
        "Deployment shop/rolling",
    ]
    assert list(workstation.find_unsettled(items, "new", "", pods=False)) == [
        "Kustomization shop/behind",
        "Kustomization shop/elsewhere",
    ]


def git(*arguments):
    author = ("-c", "user.name=operator", "-c", "user.email=operator@example.org")
    return workstation.run(["git", *author, *map(str, arguments)]).strip()


class Desk:
    """A workstation whose cluster is the branch itself: the website is down while that has the word "broken"."""

    def __init__(self, folder, remote):
        folder.mkdir()
        self.folder, self._remote, self.lab = folder, remote, SimpleNamespace(inventory=folder / "lab.toml")
        self.lab.inventory.touch()

    def kubectl(self, *_arguments, **_options):
        return ""

    def settle(self, *_arguments, **_options):
        return 0.0

    def run_journey(self, journey, _namespace=""):
        site = git(f"--git-dir={self._remote}", "show", "main:k8s/test-app/site.yaml")
        return "website: 404" if journey == "website" and "broken" in site else ""


@pytest.fixture
def server(tmp_path):
    seed = copied(PLATFORM, ["k8s/test-app"], tmp_path / "seed")
    git("init", "--quiet", "--initial-branch=main", seed)
    git("-C", seed, "add", "--all")
    git("-C", seed, "commit", "--quiet", "--message=seed")
    git("clone", "--quiet", "--bare", seed, tmp_path / "platform.git")
    return tmp_path / "platform.git"


@pytest.fixture
def playing(server, tmp_path, monkeypatch):
    monkeypatch.setattr(trials, "_BREAKAGE_TIMEOUT", Timeouts(0))
    monkeypatch.setattr(trials.Trials, "_clusterspec", lambda *_: verdict("green"))
    monkeypatch.setattr(trials, "run", lambda *_, **__: "")
    platform = repositories.create_repository(PLATFORM, Desk(tmp_path / "desk", server), server)
    platform.open()
    played = trials.Trials(platform, trials.Options(tmp_path / "runs"))
    list(played.begin())
    return played


def harmful(old, new):
    return Case(PLATFORM, HARMFUL, "harm", (Edit("k8s/test-app/site.yaml", old, new),), "website")


def test_a_harmful_commit_is_pushed_between_two_others_and_reverted(playing, server):
    harm, revert = playing.run_case(harmful("Talos", "broken"))
    assert [(one.error, list(one.verdicts)) for one in (harm, revert)] == [
        ("", [NETWORK, INVENTORY]),
        ("", [NETWORK]),
    ]
    assert git(f"--git-dir={server}", "rev-parse", "main~2") == harm.commit
    assert git(f"--git-dir={server}", "diff", "main~4", "main") == ""


@pytest.mark.parametrize(("old", "error"), [("Talos", "website still works"), ("Windows", "0 times")])
def test_a_harmful_case_that_breaks_nothing_is_an_error(playing, old, error):
    harm, _ = playing.run_case(harmful(old, "Another"))
    assert error in harm.error


def test_the_next_run_restores_the_platform_repository_after_a_kill(playing, server, tmp_path):
    original = git(f"--git-dir={server}", "rev-parse", "main")
    next(playing.run_case(harmful("Talos", "broken")))
    assert git(f"--git-dir={server}", "rev-parse", "main") != original
    repositories.create_repository(PLATFORM, Desk(tmp_path / "next", server), server).close()
    assert git(f"--git-dir={server}", "for-each-ref", "--format=%(objectname)") == original


def test_an_open_problem_does_not_carry_over_to_the_next_case(tmp_path):
    file = state_file.locate_state(tmp_path, "lab")
    problem = state_file.OpenProblem(Cause("Deployment shop/api", "CrashLoopBackOff"))
    state_file.save_state(file, state_file.VerificationState("last-run", (problem,)), Redactor())
    assert state_file.load_state(file).problems == (problem,)
    trials.forget_open_problems(tmp_path)
    assert state_file.load_state(file) == state_file.VerificationState("last-run")


UNSEEN = cases.load(unseen=True)


def test_the_unseen_cases_have_new_sources_and_existing_witness_scripts():
    assert Counter(kind for case in UNSEEN for kind in case.pushes.values()) == {HARMFUL: 20, HARMLESS: 20}
    assert len({case.name for case in UNSEEN}) == 40
    assert len({case.source for case in UNSEEN} - {case.source for case in CASES}) == 20
    functions = workstation.run(["bash", "-ec", '. "$0"; compgen -A function', str(workstation.JOURNEYS)])
    assert {part.split()[0] for case in UNSEEN for part in case.witness.split("&&")} <= set(functions.split())


def render_by_name(tree, folder):
    objects = {}
    for manifest in yaml.load_all(rendered(tree, [folder]), yaml.CSafeLoader):
        name = "/".join(filter(None, map(manifest["metadata"].get, ("namespace", "name"))))
        objects[f"{manifest['kind']} {name}"] = manifest
        for key, text in manifest.get("data", {}).items():
            if key.endswith((".yaml", ".yml")):
                yaml.load(re.sub(r"\$\{\w+\}", "value", text), yaml.CSafeLoader)
    return objects


@pytest.mark.parametrize("case", UNSEEN, ids=lambda case: case.name)
def test_an_unseen_commit_applies_after_the_harmless_ones_and_changes_its_objects(case, tmp_path):
    folder = case.edits[0].file.rpartition("/")[0]
    tree = copied(PLATFORM, [folder], tmp_path)
    earlier_edits = [
        edit for other in UNSEEN if other.kind == HARMLESS and other != case for edit in other.edits
    ]
    for edit in (*earlier_edits, *repositories.NEIGHBOURS[PLATFORM]):
        if edit.file.startswith(f"{folder}/"):
            edit.apply(tree)
    before = render_by_name(tree, folder)
    for edit in case.edits:
        edit.apply(tree)
    after = render_by_name(tree, folder)
    assert {name for name in before | after if before.get(name) != after.get(name)} == set(case.objects)


def make_green_verdict(untested=(), warnings=(), seconds=30):
    objects = [{"object": name, "evidence": "ready"} for name in untested]
    coverage = {"complete": not untested, "objects": objects}
    return Verdict({"verdict": "green", "headline": "", "warnings": warnings, "coverage": coverage}, seconds)


def test_the_unseen_table_ignores_findings_of_neighbours_and_times_only_green_pairs():
    green, right = make_green_verdict, verdict("red", "abc")
    runs = [
        (HARMFUL, green(["Service a/neighbour"], [{"commit": "def"}]), right),
        (HARMFUL, green(["Service a/changed"]), green(warnings=[{"commit": "abc"}])),
        (HARMLESS, verdict("unknown"), green(), green(seconds=60)),
        (HARMLESS, green(), green(["Service a/changed"]), verdict("red")),
    ]
    listed = [
        Case(PLATFORM, kind, str(number), (), objects=("Service a/changed",), application="gitea")
        for number, (kind, *_) in enumerate(runs)
    ]
    saved = [
        Result(
            str(number),
            kind,
            "abc1",
            verdicts=dict(zip((NETWORK, INVENTORY, REFERENCE), verdicts, strict=False)),
        )
        for number, (kind, *verdicts) in enumerate(runs)
    ]
    figures = [line.split(" | ")[1] for line in list(unseen_table.format_table(listed, saved))[2:10]]
    assert figures == [
        "1 of 2",
        "0 of 2",
        "1 of 2",
        "1 of 2",
        "1 of 2",
        "1 of 2",
        "0 of 2",
        "0.50 (1 of 2 pairs)",
    ]


@pytest.mark.parametrize("witness_only", [False, True])
def test_unseen_trials_revert_only_harmful_commits_and_run_each_mode_separately(
    witness_only, server, tmp_path, monkeypatch
):
    desk, commands = Desk(tmp_path / "desk", server), []
    desk.lab.kubeconfig, desk.lab_inventory = "kubeconfig", SimpleNamespace(public_roots="roots")
    desk.lab.inventory.write_text('[cluster]\ncanaries = "automatic"')
    (desk.folder / "lab.settings.json").touch()
    (desk.folder / "suite").mkdir()
    (desk.folder / "suite/inventory.settings.json").touch()

    def execute(_trials, arguments, checkout, _timeout):
        run_dir = tmp_path / re.search(r"--run-dir=(.*)", "\n".join(arguments))[1]
        (run_dir / f"runs/{len(commands)}").mkdir(parents=True)
        commands.append(f"{arguments[0]} {run_dir.name}")
        assert (checkout == tmp_path) == (run_dir.name == "reference")
        return make_green_verdict()

    monkeypatch.setattr(trials.Trials, "_execute", execute)
    monkeypatch.setattr(unseen_trials, "_BREAKAGE_TIMEOUT", Timeouts(0))
    monkeypatch.setattr(unseen_trials, "run", lambda *_, **__: "")
    platform = repositories.create_repository(PLATFORM, desk, server)
    options = trials.Options(tmp_path / "runs", witness_only=witness_only, against=tmp_path)
    playing = unseen_trials.UnseenTrials(platform, options)
    platform.open()
    list(playing.begin())
    scaling = next(case for case in UNSEEN if case.timed and case.application == "website")
    (kept,), (harm,) = playing.run_case(scaling), playing.run_case(harmful("Talos", "broken"))
    assert (kept.error, harm.error, harm.harm) == ("", "", "website: 404")
    assert git(f"--git-dir={server}", "diff", kept.commit, "main") == ""
    assert "canaries" in desk.lab.inventory.read_text()
    expected = [
        *("run inventory", "run inventory", "check network", "check network", "check reference"),
        *("verify network", "verify reference", "verify inventory", "verify network", "verify inventory"),
    ]
    assert commands == ([] if witness_only else expected)
