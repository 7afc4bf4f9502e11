"""``clusterspec decisions``, and the hook and the workflows that call it."""

import json
import os
import shlex
import signal
import subprocess
import sys
import time

import pytest
import yaml

from clusterspec import cli
from clusterspec.bootstrap.repository.decision import discover
from clusterspec.core import paths
from tests.unit.bootstrap.repository.made import config_map, deployment, secret, with_flux, write

LATEST = {"web.yaml": deployment(image="example/web:latest")}
WAIVER = '[[waiver]]\nrule = "versions-are-pinned"\nobject = "*/web"\nreason = "ours"\nexpires = 2999-01-01\n'
ENVIRONMENT = {**os.environ, "PYTHONPATH": str(paths.ROOT)}


@pytest.fixture
def run(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def of(files, *words):
        write(tmp_path, files)
        status = cli.main(["decisions", *words])
        said = capsys.readouterr()
        return status, said.out + said.err

    return of


def test_a_finding_line_has_the_relative_path_the_rule_and_the_message(run):
    status, said = run({"cluster/web.yaml": LATEST["web.yaml"]}, "cluster")
    assert status == 1
    assert said.startswith(
        "cluster/web.yaml:11: versions-are-pinned Deployment default/web: image example/web:latest"
    )


@pytest.mark.parametrize(
    ("files", "status", "verdict"),
    [
        ({"web.yaml": deployment()}, 0, "green"),
        (LATEST, 1, "red"),
        ({}, 2, "unknown"),
        ({"web.yaml": deployment(), "notes.yaml": "<<: 1"}, 2, "unknown"),
        (LATEST | {"clusterspec-waivers.toml": f"\ufeff{WAIVER}"}, 0, "green"),
        (LATEST | {"clusterspec-waivers.toml": f"schema = 1\n{WAIVER}".replace("2999", "1999")}, 1, "red"),
    ],
)
def test_exit_status_matches_the_verdict(run, files, status, verdict):
    found, said = run(files, "--output=json")
    assert (found, json.loads(said)["verdict"]) == (status, verdict)


def test_a_baseline_accepts_existing_findings_but_not_new_ones(run, tmp_path):
    files = LATEST | {"login.yaml": secret(), "notes.yaml": "a: [", "up.sh": "curl -k https://a\n"}
    assert run(files, "--write-baseline", "--enable=tls-is-verified")[0] == 0
    assert "hunter2" not in (tmp_path / "clusterspec-baseline.toml").read_text()
    status, said = run({"web.yaml": f"# moved\n{LATEST['web.yaml']}"})
    assert (status, "0 violations, 4 in the baseline." in said) == (0, True)
    assert run({}, "--no-baseline")[0] == 1
    status, said = run({"up.sh": "curl -k https://a\n" * 2, "web.yaml": deployment(image="other:latest")})
    assert (status, [each.partition(" ")[0] for each in said.splitlines()[:2]]) == (
        1,
        ["up.sh:2:", "web.yaml:11:"],
    )
    status, said = run({"up.sh": "", "web.yaml": deployment()})
    assert (status, "Baseline entries no longer found: 2." in said) == (0, True)


@pytest.mark.parametrize(
    ("files", "words", "why"),
    [
        ({}, "gone", "gone is not a folder"),
        ({}, "--baseline=gone.toml", "gone.toml is not a file"),
        ({}, "--write-baseline", "no baseline is written: there is nothing to check"),
        ({}, "--enable=only-dns", "did you mean only-dns01?"),
        ({"clusterspec-decisions.toml": 'disable = ["one-ownr"]'}, "", "did you mean one-owner?"),
        ({"clusterspec-decisions.toml": 'enable = "all"'}, "", "'enable' is not a list of strings"),
        ({"clusterspec-decisions.toml": "schema = 2"}, "", "this version reads up to 1"),
        ({"clusterspec-waivers.toml": "schema = 2"}, "", "this version reads up to 1"),
        ({"clusterspec-baseline.toml": "findings = [1]"}, "", "not a valid baseline"),
    ],
)
def test_invalid_input_prints_a_one_line_usage_error(run, files, words, why):
    status, said = run(files, *words.split())
    assert (status, len(said.splitlines()), why in said) == (4, 1, True), said


def test_sarif_omits_waived_findings_and_reports_unread_files(run, tmp_path):
    files = LATEST | {"clusterspec-waivers.toml": WAIVER, "login.yaml": secret("a: [")}
    assert run(files, "--sarif=out/found.sarif")[0] == 2
    (only,) = json.loads((tmp_path / "out/found.sarif").read_text())["runs"]
    assert [(each["ruleId"], each["level"]) for each in only["results"]] == [("unread", "warning")]
    unread, rule = only["invocations"][0]["toolExecutionNotifications"]
    assert unread["message"]["text"].startswith("login.yaml: it is not YAML")
    assert rule["associatedRule"] == {"id": "secrets-not-literal"}


def test_control_characters_from_the_repository_are_not_printed(run):
    _, said = run({"web.yaml": deployment(name='"a\\n::error::b\\e[2J"', image="web")})
    assert "\x1b" not in said
    assert not [each for each in said.splitlines() if each.startswith("::")]


def test_every_rule_is_listed_explained_and_in_the_manual(run, capsys):
    rows = [each.split()[:2] for each in run({}, "--rules")[1].splitlines()]
    states = {
        slug: "off" if each.optional else "warn" if each.warns else "on" for slug, each in discover().items()
    }
    assert rows == [[state, slug] for slug, state in states.items()]
    manual = (paths.ROOT / "docs/verify/decisions.md").read_text(encoding="utf-8")
    assert [
        slug for slug, each in discover().items() if not each.optional and f"`{slug}`" not in manual
    ] == []
    for slug in ("only-dns01", "one-owner", "unread"):
        assert cli.main(["explain", slug]) == 0
        assert capsys.readouterr().out.startswith(f"{slug}: ")


def test_command_works_in_the_c_locale_without_importing_pytest(tmp_path):
    write(tmp_path, with_flux({"apps/é.yaml": deployment(name="é", image="web")}))
    program = (
        "import sys; from clusterspec.cli import main; print(main(['decisions']), 'pytest' in sys.modules)"
    )
    plain = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}
    done = subprocess.run(
        [sys.executable, "-c", program],
        cwd=tmp_path,
        env=ENVIRONMENT | plain,
        capture_output=True,
        check=False,
    )
    assert (done.stdout.splitlines()[-1:], done.stderr) == ([b"1 False"], b"")
    assert b".yaml:11: versions-are-pinned" in done.stdout


def test_sigterm_stops_child_processes_and_removes_the_temporary_copy(tmp_path):
    slow = f"#!/bin/sh\ncd '{tmp_path}'\necho $$ > pid.new\nmv pid.new pid\nexec sleep 600\n"
    write(tmp_path, {"bin/kustomize": slow, "tmp/.keep": ""})
    (tmp_path / "bin/kustomize").chmod(0o755)
    root = write(tmp_path / "cluster", with_flux({"apps/one.yaml": config_map("one")}))
    own = {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "TMPDIR": f"{tmp_path}/tmp"}
    with subprocess.Popen(
        [sys.executable, "-m", "clusterspec", "decisions", root], env=ENVIRONMENT | own
    ) as child:
        while child.poll() is None and not (tmp_path / "pid").exists():
            time.sleep(0.05)
        child.send_signal(signal.SIGTERM)
    assert child.returncode == 130
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "pid").read_text()), 0)
    assert list((tmp_path / "tmp").glob("*/*")) == []


def steps(name):
    return yaml.safe_load((paths.DEPLOY / f"ci/{name}.yaml").read_text())["jobs"]["decisions"]["steps"]


def test_the_workflows_check_a_repository_and_annotate_its_lines(tmp_path):
    (install, check), same = (
        [each["run"] for each in steps(name) if "run" in each] for name in ("github", "forgejo")
    )
    assert [install, check] == same
    write(
        tmp_path, {"clusterspec/bin/clusterspec": f'#!/bin/sh\nexec "{sys.executable}" -m clusterspec "$@"\n'}
    )
    (tmp_path / "clusterspec/bin/clusterspec").chmod(0o755)
    root, environment = (
        write(tmp_path / "cluster", LATEST),
        ENVIRONMENT | {"RUNNER_TEMP": str(tmp_path), "CLUSTERSPEC": "", "BASE": ""},
    )
    unset, done = (
        subprocess.run(
            ["bash", "-ec", each], cwd=root, env=environment, capture_output=True, text=True, check=False
        )
        for each in (install, check)
    )
    assert (unset.returncode != 0, "set this variable" in unset.stderr) == (True, True)
    assert done.returncode == 1, done.stderr
    assert "::error file=web.yaml,line=11,title=versions-are-pinned::" in done.stdout
    assert '"version": "2.1.0"' in (tmp_path / "decisions.sarif").read_text()


@pytest.mark.parametrize(("image", "status"), [("example/new:1.0.0", 0), ("example/new:latest", 1)])
def test_the_workflows_check_a_pull_request_against_its_base(tmp_path, image, status):
    for name in ("github", "forgejo"):
        (check,) = (step for step in steps(name) if "--against" in step.get("run", ""))
        assert (steps(name)[0]["with"], check["env"]) == (
            {"fetch-depth": 0},
            {"BASE": "${{ github.base_ref }}", "CLUSTERSPEC_DOWNLOAD_PROGRAMS": "1"},
        )
    write(
        tmp_path, {"clusterspec/bin/clusterspec": f'#!/bin/sh\nexec "{sys.executable}" -m clusterspec "$@"\n'}
    )
    (tmp_path / "clusterspec/bin/clusterspec").chmod(0o755)
    base, root = write(tmp_path / "base", LATEST), tmp_path / "cluster"
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org"]
    for words in (["init", "-b", "trunk"], ["add", "."], ["commit", "-m", "a"], ["clone", ".", root]):
        subprocess.run([*git, *words], cwd=base, capture_output=True, check=True)
    write(root, {"new.yaml": deployment("new", image)})
    environment = ENVIRONMENT | {"RUNNER_TEMP": str(tmp_path), "BASE": "trunk"}
    done = subprocess.run(
        ["bash", "-ec", check["run"]], cwd=root, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == status, done.stderr
    assert ("Compared with origin/trunk" in done.stdout, "web.yaml" in done.stdout) == (True, False)


def test_unverifiable_references_are_counted_and_leave_the_run_green(run, tmp_path):
    files = with_flux({"apps/web.yaml": deployment(more="          envFrom: [{secretRef: {name: login}}]\n")})
    status, said = run(files, "--annotations=github")
    assert (status, "web.yaml" in said) == (0, False)
    assert "Not checked, because the files alone are not enough: 1 of targets-exist. -v lists" in said
    status, said = run({}, "-v")
    assert (status, said.startswith("apps/web.yaml:12: targets-exist not checked: ")) == (0, True)
    data = json.loads(run({}, "--output=json")[1])
    assert (data["verdict"], data["findings"], data["rules"]["targets-exist"]) == ("green", [], "pass")
    assert [finding["object"] for finding in data["outside"]] == ["Deployment default/web"]
    run({}, "--write-baseline")
    assert "targets-exist" not in (tmp_path / "clusterspec-baseline.toml").read_text()


def test_pre_commit_hook_can_write_sarif_into_the_repository(run, tmp_path):
    (hook,) = yaml.safe_load((paths.ROOT / ".pre-commit-hooks.yaml").read_text())
    program, command, *words = shlex.split(hook["entry"])
    assert (program, command) == ("clusterspec", "decisions")
    assert run(LATEST, *words, "--sarif=decisions.sarif")[0] == 1
    assert (tmp_path / "decisions.sarif").is_file()


TALOS = 'schema = 1\n[node]\nservices = "talos"\n[credentials]\nkubeconfig.file = "destroyed"\n'


@pytest.mark.parametrize(
    ("files", "options", "is_on"),
    [
        ({}, (), False),
        ({"inventory.toml": TALOS}, (), True),
        ({"inventory.toml": f"{TALOS}[cluster]\nconventions = false\n"}, (), False),
        ({"inventory.toml": "[all.hosts]\nweb = {}\n"}, (), False),
        ({"suite/mine.toml": "[cluster]\nconventions = true\n"}, ("--inventory=suite/mine.toml",), True),
        ({"inventory.toml": TALOS, "clusterspec-decisions.toml": 'disable = ["only-dns01"]\n'}, (), False),
    ],
)
def test_conventions_enable_the_platform_rules_unless_the_repository_disables_them(
    run, files, options, is_on
):
    rules = {
        row["rule"]: row for row in json.loads(run(files, "--rules", "--output=json", *options)[1])["rules"]
    }
    assert (rules["only-dns01"]["on"], rules["secrets-not-literal"]["warns"]) == (is_on, True)


def test_an_invalid_value_of_conventions_is_an_error(run):
    status, said = run({"inventory.toml": '[cluster]\nconventions = "yes"\n'})
    assert (status, "cluster.conventions" in said) == (4, True)
