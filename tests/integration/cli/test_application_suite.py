"""A suite for one application needs no cluster, and a simple run imports little, from a checkout and from a wheel."""

import os
import re

import pytest

from tests import warm, wheels
from tests.apiserver.notes_app import reply, serve_notes_with_tls
from tests.integration.cli import application_suite
from tests.integration.cli.application_suite import REQUEST
from tests.ports import free_port
from tests.unit.probes.servers import Authority

HEAVY_MODULES = re.compile(
    r"(cryptography|dns|hvac|joserfc|kubernetes|playwright|rich|websocket)\b"
    r"|clusterspec\.(verify\.changes\.|probes\.(products\.gitea|kubernetes)|lab\.(lab|provider|faults\.(injection|kinds))"
    r"|check\.(tracing|health\.(analysis|causes|pods|scenarios|snapshots\.live)|diagnosis\.(causes|chapters|snapshot))"
    r"|bootstrap\.repository\.checking|journeys\.(shared\.any_|steps\.browser_))"
)
empty, suite = application_suite.empty, application_suite.suite  # fixtures


@pytest.fixture(scope="module", params=["checkout", "wheel"])
def installed_python(request, tmp_path_factory):
    if request.param == "checkout":
        return None
    folder = tmp_path_factory.mktemp("venv")
    wheels.install(wheels.build(tmp_path_factory.mktemp("dist")), folder)
    return folder / "bin/python"


def test_a_new_suite_with_a_private_ca_passes_without_further_edits(empty, tmp_path):
    authority = Authority.made(tmp_path, "notes")
    with serve_notes_with_tls(authority.server("localhost", days=60)) as (_, port):
        status, output = empty.run("init", f"https://localhost:{port}/")
        assert status != 0
        assert "--ca-file" in output
        assert not any(empty.folder.iterdir())
        assert empty.run("init", f"https://localhost:{port}/", "--ca-file", str(authority.file))[0] == 0
        status, output = empty.run("run")
    assert (status, empty.read_verdicts()) == (0, {"app-responds": "pass"}), output


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["localhost:3000"], "must begin with http://"),
        (["http://ada:hunter2@127.0.0.1/"], "no user name, password or query"),
        (["http://127.0.0.1:{closed}"], "start the application"),
        (["http://127.0.0.1:{closed}", "--context=home"], "--context cannot be used with a URL"),
        (["--user=ada"], "--user needs a URL"),
    ],
)
def test_init_with_bad_arguments_writes_nothing(empty, words, message):
    status, output = empty.run("init", *(word.format(closed=free_port()) for word in words))
    assert status != 0
    assert message in output
    assert "hunter2" not in output
    assert not any(empty.folder.iterdir())


@pytest.mark.parametrize("provider", ['provider = "none"', ""])
def test_without_a_kubeconfig_only_scenarios_with_a_cluster_step_do_not_run(suite, provider):
    inventory = suite.folder / "inventory.toml"
    inventory.write_text(inventory.read_text().replace('provider = "none"', provider))
    suite.write_feature("request", f'Given "tester" uses basic authentication; {REQUEST}')
    suite.write_feature("workload", 'Then the Deployment "wiki/wiki" is available', "@readonly")
    suite.write_feature("source", 'Then port 80 of "wiki" is open from the Pod "wiki/wiki"', "@readonly")
    step = 'the field "spec.clusterIP" of the Service "wiki/wiki" is not empty'
    suite.write_feature("deferred", f"Given afterwards, {step}; {REQUEST}")
    status, output = suite.run("run", "request", "workload", "source", "deferred")
    assert status != 0
    assert suite.read_verdicts() == {
        "request": "pass",
        "workload": "not-run",
        "source": "not-run",
        "deferred": "not-run",
    }, output
    assert "needs a cluster" in output


def test_a_canary_is_recorded_locally_and_its_failure_mentions_no_cluster(suite):
    suite.write_feature(
        "kept",
        'Given the canary is created once; When the client sends POST to "{extra.app.url}/{unique}"; '
        'When the canary is checked in every run; When the client sends GET to "{extra.app.url}/{unique}"; '
        "Then the response status is 200",
        "@canary",
    )
    stored = set()

    def respond(_server, path, *_):
        is_first = not stored
        stored.add(path if is_first else "")
        return reply("", 200 if path in stored else 404)

    suite.app.respond = respond
    assert suite.run("run", "--create-canaries")[0] == 0
    assert suite.run("run")[0] == 0
    suite.app.respond = lambda *_: reply("", 404)
    status, output = suite.run("run")
    assert (status, suite.read_verdicts()) == (1, {"kept": "fail"})
    assert not re.search(r"(?i)cluster(?!spec)|kubectl|roadmap", output.replace(str(suite.folder), ""))


@pytest.mark.parametrize("options", [(), ("-n", "2"), ("good", "typo", "garbled")])
def test_a_mistake_in_one_feature_fails_the_run_but_the_others_run(suite, options):
    suite.write_feature("good", REQUEST)
    suite.write_feature("typo", REQUEST.replace("status is", "statsu is"))
    suite.write_feature("garbled", f"{REQUEST}; this is no step")
    status, output = suite.run("run", *options)
    assert (status, suite.read_verdicts()) == (1, {"good": "pass"}), output
    assert "did you mean “Then the response status is 200”" in output
    assert "features/garbled.feature" in output


def test_a_nightly_run_without_a_cluster_is_green(suite):
    suite.write_feature("request", REQUEST)
    status, output = suite.run("nightly", "--profile=conformance")
    assert (status, "is green" in output) == (0, True), output


def test_fixtures_and_steps_of_a_user_plugin_override_those_that_load_later(suite):
    (suite.folder / "conftest.py").write_text(
        """
import pytest
from pytest_bdd import parsers, then

pytest_plugins = ["clusterspec.plugin"]

@pytest.fixture
def timeouts(timeouts):
    timeouts["mine"] = timeouts["workload"]
    return timeouts

@then(parsers.parse("the response status is {status:d}"))
def check_status(request, timeouts, status):
    assert "mine" in timeouts
    assert request.getfixturevalue("workstation").name
    assert request.getfixturevalue("strange_certificate")
"""
    )
    suite.write_feature("own", f'{REQUEST.replace("200", "299")}; And the response body contains "Welcome"')
    process = suite.start("pytest")
    assert suite.read_verdicts() == {"own": "pass"}, process.stdout


def test_step_text_in_a_description_is_an_error_even_if_its_step_module_is_unused(suite):
    suite.write_feature("hidden", REQUEST)
    feature = suite.folder / "features/hidden.feature"
    title = "Scenario: hidden\n"
    feature.write_text(feature.read_text().replace(title, f'{title}    the Deployment "a/b" is available\n'))
    status, output = suite.run("run")
    assert status != 0
    assert "features/hidden.feature:7" in output


def test_a_passing_request_imports_no_heavy_package(suite):
    suite.write_feature("request", REQUEST)
    suite.write_feature("other", 'Given "tester" is signed in to "{extra.app.url}"; Then she sees "Notes"')
    (suite.folder / "run_and_list.py").write_text(
        "import sys\nfrom clusterspec.cli import main\nassert main(['run', 'request']) == 0\n"
        "print(*sys.modules, file=sys.stderr)\n"
    )
    process = suite.start("run_and_list", start=warm.run_cold)
    assert process.returncode == 0, process.stdout + process.stderr
    assert "clusterspec.journeys.steps.http_responses" in process.stderr.split()
    assert [name for name in process.stderr.split() if HEAVY_MODULES.match(name)] == []


def test_a_step_argument_named_target_needs_no_cluster(suite):
    (suite.folder / "conftest.py").write_text(
        """
from pytest_bdd import parsers, then

pytest_plugins = ["clusterspec.plugin"]

@then(parsers.parse('the link leads to "{target}"'))
def check_link(target):
    assert target == "/notes"
"""
    )
    suite.write_feature("link", 'Then the link leads to "/notes"')
    status, output = suite.run("run")
    assert (status, suite.read_verdicts()) == (0, {"link": "pass"}), output


@pytest.mark.parametrize("command", ["pytest", "clusterspec run"])
def test_a_fixture_of_an_installed_plugin_does_not_replace_ours(suite, tmp_path, command):
    metadata = tmp_path / "site/tape-1.0.dist-info"
    metadata.mkdir(parents=True)
    (metadata / "METADATA").write_text("Metadata-Version: 2.1\nName: tape\nVersion: 1.0\n")
    (metadata / "entry_points.txt").write_text("[pytest11]\ntape = tape\n")
    (tmp_path / "site/tape.py").write_text(
        "import pytest\nopen('loaded', 'w').close()\n@pytest.fixture\ndef record():\n    return {}\n"
    )
    suite.environment["PYTHONPATH"] = f"{tmp_path / 'site'}{os.pathsep}{suite.environment['PYTHONPATH']}"
    suite.write_feature("front", REQUEST)
    process = suite.start(*command.split(), start=warm.run_cold)
    assert (suite.folder / "loaded").exists()
    assert (process.returncode, suite.read_verdicts()) == (0, {"front": "pass"}), process.stdout
