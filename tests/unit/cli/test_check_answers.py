"""What `clusterspec check` says of a snapshot: problems, warnings, what it has not judged, and in which form."""

import io
import json
import re
from datetime import UTC, datetime

import jsonschema
import pytest

from clusterspec.check import health
from clusterspec.check.health import Ref
from clusterspec.check.health.snapshot import UnreadLog
from clusterspec.cli import main
from clusterspec.cli.results import reference
from clusterspec.core.findings import catalogue
from clusterspec.reports.evaluation.digest import NextStep
from clusterspec.reports.exports import brief, results
from clusterspec.reports.text import console
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended, running

KINDS = ("Deployment", "Pod", "Service", "Ingress", "IngressClass", "Secret", "ConfigMap")
ROOT_URL = {"env": [{"name": "ROOT_URL", "value": "http://localhost:3000"}]}


def website(name, *pods, **more):
    site = Site(name)
    site.add("IngressClass", "public")
    site.web(*pods, **more)
    return site


def crashing(name="photos"):
    site = website(name, ended())
    site.log('starting\nFATAL: password authentication failed for user "immich"')
    return site


@pytest.fixture
def check(tmp_path, capsys, monkeypatch):
    """Save a snapshot of sites as `clusterspec snapshot` does, and return status and output of its check."""
    monkeypatch.chdir(tmp_path)

    def run(sites, *options, kinds=KINDS, unread=None, unread_logs=()):
        snapshot = health.snapshot_from_objects(
            [item for site in sites for item in site.items],
            [log for site in sites for log in site.logs],
            taken=datetime.now(UTC),
            complete={kind: ["*"] for kind in kinds},
        )
        snapshot.unread, snapshot.unread_logs = unread or {}, unread_logs
        health.save(snapshot, tmp_path / "home.json")
        status = main(["check", "--snapshot=home.json", *options])
        return status, "".join(capsys.readouterr())

    return run


@pytest.fixture
def check_dump(tmp_path, capsys):
    """The same for what kubectl prints of some kinds."""

    def run(sites, *kinds):
        items = [item for site in sites for item in site.items if item["kind"] in kinds]
        (tmp_path / "dump.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        status = main(["check", f"--snapshot={tmp_path / 'dump.json'}", "-o", "json"])
        answer = json.loads(capsys.readouterr().out)
        return (
            status,
            {scenario["id"]: scenario["verdict"] for scenario in answer["scenarios"]},
            answer["brief"],
        )

    return run


def test_output_lists_outages_then_other_problems_warnings_and_passes(check):
    idle = Site("batch")
    idle.workload("worker", ended(137, "OOMKilled"))
    status, said = check([idle, crashing(), website("wiki", READY, app=ROOT_URL)])
    assert status == 1
    pytest.LineMatcher(said.splitlines()).fnmatch_lines(
        [
            "home.json (*): 2 problems, 1 warning",
            "✖ photos.example.org is down*",
            "  Deployment photos/web  CrashLoopBackOff",
            '  *password authentication failed for user "immich"',
            "  Next: *",
            "✖ Deployment batch/worker  OOMKilled*",
            "▲ Deployment wiki/web  PublicUrlInternal  (warning)",
            "not checked: * objects: *",
            "red: * scenarios passed; * unsupported",
        ]
    )
    assert said.count("CrashLoopBackOff") == 1
    assert "\x1b" not in said


def test_a_host_is_not_down_while_one_of_its_backends_works(check):
    site = Site("shop")
    for name, pod in (("web", READY), ("api", ended())):
        site.workload(name, pod)
        site.service(name)
    rules = [{"backendRefs": [{"name": name, "port": 80}]} for name in ("web", "api")]
    site.add("HTTPRoute", "web", spec={"hostnames": [site.host], "rules": rules})
    status, said = check([site])
    assert (status, "is down" in said, "✖ Deployment shop/api  CrashLoopBackOff" in said) == (1, False, True)


@pytest.mark.parametrize(
    ("options", "status", "headline"),
    [
        ([], 0, "no problems, 1 warning"),
        (["--strict"], 1, "1 problem"),
        (["--strict", "--disable", "PublicUrlInternal"], 0, "no problems"),
    ],
)
def test_warning_fails_the_check_only_with_strict(check, options, status, headline):
    answer = check([website("wiki", READY, app=ROOT_URL)], *options)
    assert (answer[0], answer[1].splitlines()[0].rpartition("): ")[2]) == (status, headline)
    assert ("note: Switched off: PublicUrlInternal." in answer[1]) == ("--disable" in options)


def test_disabling_an_unknown_rule_is_an_error_with_a_suggestion(check):
    status, said = check([crashing()], "--disable=CrashLoopBackoff")
    assert (status, said) == (
        4,
        "error: no rule is called CrashLoopBackoff; did you mean CrashLoopBackOff?\n",
    )


def test_website_rule_can_be_disabled(check):
    _, said = check([crashing()], "--disable=PathWithoutLogin")
    assert "Switched off: PathWithoutLogin." in said


def accepting(folder, subject, finding, expires="2999-01-01"):
    entry = f'object = "{subject}"\nfinding = "{finding}"\nreason = "it moves"\nexpires = {expires}'
    (folder / "accepted.toml").write_text(f"[[accepted]]\n{entry}\n")
    return "--accepted=accepted.toml"


@pytest.mark.parametrize(
    ("subject", "finding"),
    [("Deployment photos/web", "CrashLoopBackOff"), ("Deployment photos/*", "Crash*"), ("* photos/web", "*")],
)
def test_acceptance_pattern_covers_a_finding_and_its_effects(check, tmp_path, subject, finding):
    status, said = check([crashing()], accepting(tmp_path, subject, finding))
    assert status == 0, said
    assert "accepted: Deployment photos/web: CrashLoopBackOff (accepted until 2999-01-01: it moves)" in said
    assert "matches nothing" not in said


@pytest.mark.parametrize(
    ("subject", "finding"),
    [
        ("Deployment photos/web", "CrashLoopBackoff"),
        ("deployment photos/web", "CrashLoopBackOff"),
        ("Deployment web", "CrashLoopBackOff"),
        ("Deployment photos/w?b", "CrashLoopBackOff"),
    ],
)
def test_unmatched_acceptance_is_reported_with_a_suggestion(check, tmp_path, subject, finding):
    status, said = check([crashing()], accepting(tmp_path, subject, finding))
    assert status == 1
    assert (
        f"“{subject}: {finding}” matches nothing in this check; did you mean “Deployment photos/web: CrashLoopBackOff”?"
    ) in said


def test_expired_acceptance_matches_but_does_not_accept_the_finding(check, tmp_path):
    status, said = check([crashing()], accepting(tmp_path, "Deployment *", "CrashLoopBackOff", "2020-01-01"))
    assert (status, "accepted only until 2020-01-01" in said, "matches nothing" in said) == (1, True, False)


def starting(name="new"):
    site = Site(name)
    site.workload("web", running(3))
    for item in site.items:
        item["metadata"]["creationTimestamp"] = ago(3)
    return site


def test_starting_workloads_and_forbidden_logs_are_listed_as_not_checked(check):
    unread = [UnreadLog(Ref("Pod", "wiki", "web-0"), "app", "the user may not read them")]
    status, said = check([website("wiki", READY), starting()], unread_logs=unread)
    assert status == 0
    assert "not checked: 1 workload: still starting (Deployment new/web)" in said
    assert "not checked: 1 log: the user may not read them" in said


def test_result_is_unknown_if_the_only_workload_is_still_starting(check):
    status, said = check([starting()])
    assert (status, said.splitlines()[-1].partition(":")[0]) == (2, "unknown")


def test_reference_check_is_unsupported_if_secrets_cannot_be_read(check):
    site = website("wiki", READY, app={"envFrom": [{"secretRef": {"name": "login"}}]})
    kinds = [kind for kind in KINDS if kind != "Secret"]
    status, said = check([site], "-o", "json", kinds=kinds, unread={"Secret": "forbidden: no"})
    answer = json.loads(said)
    scenario = next(scenario for scenario in answer["scenarios"] if scenario["id"] == "references-resolve")
    assert (status, scenario["verdict"]) == (0, "unsupported")
    assert ["Secret wiki/login"] in [gap["names"] for gap in scenario["not_judged"]]
    jsonschema.validate(
        {
            key: answer[key]
            for key in answer.keys() & json.loads(results.SCHEMA_FILE.read_text())["properties"]
        },
        json.loads(results.SCHEMA_FILE.read_text()),
    )


def test_dump_without_a_required_kind_does_not_pass_the_checks_that_need_it(check_dump):
    site = website("wiki", READY, app={"envFrom": [{"secretRef": {"name": "login"}}]})
    site.item("Service")["status"] = {"loadBalancer": {}}
    site.item("Service")["metadata"] |= {"uid": "1", "creationTimestamp": ago(600)}
    status, verdicts, _ = check_dump([site], "Service")
    assert (status, verdicts["services-have-endpoints"]) == (2, "unknown")
    status, verdicts, short = check_dump([site], "Service", "Deployment", "Pod")
    assert (status, verdicts["services-have-endpoints"], verdicts["references-resolve"]) == (
        0,
        "pass",
        "unsupported",
    )
    assert "1 reference: the file lacks the kind Secret" in short["not_judged"]
    status, verdicts, _ = check_dump([site, starting()], "Service", "Deployment", "Pod")
    assert (status, verdicts["workloads-available"]) == (2, "unknown")


def test_short_output_is_small_and_matches_its_schema(check):
    schema = json.loads(brief.SCHEMA_FILE.read_text())
    _, green = check([website(f"site{number}", READY) for number in range(40)], "--short")
    status, red = check([crashing(f"site{number}") for number in range(40)], "-o", "json", "--short")
    for said in (green, red):
        jsonschema.validate(json.loads(said), schema)
    assert len(green.encode()) < 2000
    assert (len(red.encode()) - len(green.encode())) / 40 < 550
    first = json.loads(red)["problems"][0]
    assert (status, first["down"][0], first["reason"]) == (1, "site0.example.org", "CrashLoopBackOff")
    assert (first["count"], len(first["similar"])) == (40, 5)


def test_long_message_is_truncated_unless_verbose(check):
    site = website("photos", ended())
    site.log(f"FATAL: {'and so on ' * 20}in the middle {'and so on ' * 20}the disk is gone")
    brief_text, whole = (check([site], *options)[1] for options in ([], ["-v"]))
    assert ("in the middle" in brief_text, "the disk is gone" in brief_text) == (False, True)
    assert "in the middle" in whole


class Terminal(io.StringIO):
    encoding = "utf-8"

    def isatty(self):
        return True


@pytest.mark.parametrize(("no_color", "coloured"), [("", True), ("1", False)])
def test_terminal_output_respects_no_color_and_the_terminal_width(check, monkeypatch, no_color, coloured):
    terminal, site = Terminal(), website("photos", ended())
    site.log(f"FATAL: \x1b[2J{'and so on ' * 12}")
    for name, value in {"NO_COLOR": no_color, "COLUMNS": "60", "TERM": "xterm"}.items():
        monkeypatch.setenv(name, value)
    with monkeypatch.context() as patch:
        patch.setattr("sys.stdout", terminal)
        check([site])
    said = terminal.getvalue()
    assert ("\x1b[1;31m✖" in said, "\x1b[2J" in said) == (coloured, False)
    body = re.sub(r"\x1b\[[\d;]*m", "", said).splitlines()[1:]
    assert [line for line in body if len(line) > 60 and "kubectl" not in line] == []


@pytest.mark.parametrize(
    ("remediation", "step"),
    [
        ("Read its log: `kubectl logs web`", NextStep("Read its log", "kubectl logs web")),
        ("`kubectl logs web`", NextStep("", "kubectl logs web")),
        ("Set `a b` in the chart.", NextStep("Set `a b` in the chart.")),
        ("Remove the key: `debug`", NextStep("Remove the key: `debug`")),
    ],
)
def test_remediation_is_split_into_text_and_a_trailing_command(remediation, step):
    assert NextStep.from_remediation(remediation) == step


def test_since_shows_the_date_only_for_times_older_than_a_day():
    now = datetime(2030, 6, 30, 12, tzinfo=UTC)
    assert re.fullmatch(r"since \d\d:\d\d", console.format_since("2030-06-30T10:00:00Z", now))
    assert console.format_since("2030-06-20T12:00:00Z", now).startswith("since 2030-06-2")
    assert console.format_since("1970-01-01T00:00:00Z", now) == console.format_since("", now) == ""


def test_every_rule_is_listed_explained_and_in_the_manual(capsys):
    assert main(["check", "--rules", "-o", "json"]) == 0
    assert [rule["reason"] for rule in json.loads(capsys.readouterr().out)["rules"]] == list(
        catalogue.all_rules()
    )
    for reason in ("KeyNotFound", "ImagePullBackoff", "ErrorAnswer"):
        assert main(["explain", reason]) == 0
        assert "Not reported:" in capsys.readouterr().out
    assert reference.PAGE.read_text() == reference.render_page(), "run `make reference`"


@pytest.mark.parametrize(("slug", "status"), [("out-of-memory", 0), ("workload-image-missing", 1)])
def test_a_known_issue_can_be_disabled_by_its_slug(check, slug, status):
    site = Site("batch")
    site.workload("worker", ended(137, "OOMKilled"))
    assert check([site], f"--disable={slug}")[0] == status


def test_accepting_one_of_several_equal_findings_leaves_the_others(check, tmp_path):
    sites = [crashing(name) for name in ("blog", "photos", "wiki")]
    assert "Same for 2 more: " in check(sites)[1]
    status, said = check(sites, accepting(tmp_path, "Deployment blog/web", "CrashLoopBackOff"))
    assert status == 1
    assert "Same for 1 more: Deployment wiki/web" in said
