"""With the real fixtures and steps, a user's names and plugins have the same effect however little a run imports."""

import random

import pytest

from tests import warm
from tests.integration.cli import application_suite
from tests.integration.cli.application_suite import REQUEST

empty, suite = application_suite.empty, application_suite.suite  # fixtures
installed_python = application_suite.installed_python

HEADER = "import pytest\nfrom pytest_bdd import given, parsers, then\n"
LOAD_ON_DEMAND = 'pytest_plugins = ["clusterspec.plugin"]\n'
LOAD_EVERYTHING = f"""{LOAD_ON_DEMAND}
from clusterspec.runner.loading import modules

def pytest_addhooks(pluginmanager):
    modules.register(pluginmanager, modules.ALL_MODULES)
"""
OWN_PRODUCTS = """
@pytest.fixture
def products():
    return ["tea"]

@given("the shop has a target", target_fixture="target")
def choose_target():
    return 3

@given("the shop has an API", target_fixture="api")
def choose_api():
    return "v2"

@then("tea is a product")
def check_products(products):
    assert products == ["tea"]

@then("the target is three")
def check_target(target):
    assert target == 3

@then("the API is the second")
def check_api(api):
    assert api == "v2"
"""
EXTENDED_API = """
@pytest.fixture
def flux(flux):
    return flux

@then("Flux is there")
def check_flux(flux):
    assert flux
"""
SHARED_TEXT = """
@then(parsers.parse('"{url}" answers with "{text}"'))
def check_answer(url, text):
    assert text
"""
LIBRARY_TEXT = """
@then("the response status is 404")
def accept_any_status():
    assert True
"""
SCENARIOS = {
    "request": REQUEST,
    "name": 'Then the name "localhost" resolves',
    "answer": 'Then "{extra.app.url}" answers with "anything"',
    "status": REQUEST.replace("200", "404"),
    "products": "Then tea is a product",
    "flux": "Then Flux is there",
    "typo": REQUEST.replace("response", "respnse"),
    "clean-up": f'Given afterwards, the client sends GET to "{{extra.app.url}}"; {REQUEST}',
}


def install_plugin(suite, *fixture_names):
    site = suite.folder.parent / "site"
    (site / "tape-1.dist-info").mkdir(parents=True)
    (site / "tape-1.dist-info/METADATA").write_text("Metadata-Version: 2.1\nName: tape\nVersion: 1\n")
    (site / "tape-1.dist-info/entry_points.txt").write_text("[pytest11]\ntape = tape\n")
    fixtures = (f"@pytest.fixture\ndef {name}():\n    return {{}}\n" for name in fixture_names)
    (site / "tape.py").write_text(HEADER + "".join(fixtures))
    suite.environment["PYTHONPATH"] += f":{site}"


def run_pytest(suite, conftest, *options):
    """Return the exit status, the verdicts, and the lines that report a mistake in a feature."""
    (suite.folder / "conftest.py").write_text(HEADER + conftest)
    (suite.folder / "reports/out/results.json").unlink(missing_ok=True)
    process = suite.start("pytest", *options, start=warm.run_cold)
    mistakes = {line for line in process.stdout.splitlines() if " definition" in line}
    has_results = (suite.folder / "reports/out/results.json").exists()
    return process.returncode, suite.read_verdicts() if has_results else {}, mistakes


def test_fixtures_of_an_installed_plugin_do_not_replace_ours(suite):
    install_plugin(suite, "record", "eventually")
    suite.write_feature("request", REQUEST)

    assert run_pytest(suite, LOAD_ON_DEMAND, "features/request.feature")[:2] == (0, {"request": "pass"})


def test_only_our_own_fixture_of_a_name_makes_a_scenario_need_a_cluster(suite):
    (suite.folder / "conftest.py").write_text(HEADER + LOAD_ON_DEMAND + OWN_PRODUCTS + EXTENDED_API)
    suite.write_feature("own-fixture", "Then tea is a product")
    suite.write_feature("earlier-value", "Given the shop has an API; Then the API is the second")
    suite.write_feature("earlier-target", "Given the shop has a target; Then the target is three")
    suite.write_feature("no-value", "Then the API is the second")
    suite.write_feature("extended", "Then Flux is there")

    output = suite.run("run")[1]

    assert suite.read_verdicts() == {
        **dict.fromkeys(["own-fixture", "earlier-value", "earlier-target"], "pass"),
        **dict.fromkeys(["no-value", "extended"], "not-run"),
    }, output


def test_step_with_the_text_of_a_shared_step_is_ambiguous_with_and_without_workers(suite):
    (suite.folder / "conftest.py").write_text(HEADER + LOAD_ON_DEMAND + SHARED_TEXT)
    suite.write_feature("answer", SCENARIOS["answer"])

    for options in ((), ("-n", "2")):
        status, output = suite.run("run", "answer", *options)
        assert status != 0
        assert "2 definitions match" in output


@pytest.mark.parametrize("seed", range(3))
def test_random_suite_gives_the_result_of_loading_everything(suite, seed):
    choose = random.Random(seed).sample
    install_plugin(suite, *choose(["record", "eventually", "api", "journey", "workstation", "sentence"], 3))
    definitions = "".join(choose([OWN_PRODUCTS, EXTENDED_API, SHARED_TEXT, LIBRARY_TEXT], 3))
    for name, steps in SCENARIOS.items():
        suite.write_feature(name, steps)
    selection = [f"features/{name}.feature" for name in choose(sorted(SCENARIOS), 5)]

    expected = run_pytest(suite, definitions + LOAD_EVERYTHING, *selection)

    assert expected[1], expected
    assert run_pytest(suite, definitions + LOAD_ON_DEMAND, *selection) == expected
