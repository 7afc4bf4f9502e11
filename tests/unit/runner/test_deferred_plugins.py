"""Deferred loading gives the same result as importing everything first, and the lazy tables are current."""

import itertools
import sys
from types import ModuleType

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from clusterspec.check import health
from clusterspec.probes.products import catalogue
from clusterspec.runner.loading import deferred_plugins, modules, plugin_table
from clusterspec.verify import changes


def test_table_of_fixtures_and_steps_is_current():
    # Else: make reference
    assert plugin_table.FILE.read_text(encoding="utf-8") == plugin_table.render_table(modules.ALL_MODULES)


def test_redacted_session_cookies_match_the_application_adapters():
    cookies = [name for application in catalogue.APPLICATIONS.values() for name in application.cookies]
    assert catalogue.list_session_cookies() == cookies


@pytest.mark.parametrize("package", [changes, health])
def test_every_export_of_a_lazy_package_resolves(package):
    assert [name for name in package.__all__ if not hasattr(package, name)] == []


_COUNTER = itertools.count()
_HEADER = "import pytest\nfrom pytest_bdd import parsers, step, then\n"
_FIXTURE_FORMS = {
    "plain": "@pytest.fixture\ndef {name}():\n    return [{owner!r}]",
    "extending": "@pytest.fixture\ndef {name}({name}):\n    return [{owner!r}, {name} if type({name}) is list else 0]",
    "session": "@pytest.fixture(scope='session', name={name!r})\n"
    "def _{name}(request):\n    yield [{owner!r}, request.scope]",
}
_STEP_FORMS = (
    "then('tea is served')",
    "step(parsers.re('(?:tea|milk) is served'))",
    "then(parsers.parse('milk is {}'))",
)
# pytest itself defines `cache`.
_MODULES = st.tuples(
    st.dictionaries(st.sampled_from(["cache", "record"]), st.sampled_from(sorted(_FIXTURE_FORMS))),
    st.lists(st.sampled_from(_STEP_FORMS), max_size=2, unique=True),
)
_OWNERS = ("installed plugin", "our first", "our second", "later plugin", "conftest")


def write_source(owner, fixtures, steps):
    parts = [_FIXTURE_FORMS[form].format(name=name, owner=owner) for name, form in fixtures.items()]
    parts += [
        f"@{step}\ndef _(request):\n    request.config.seen.append([{owner!r}, {step!r}])" for step in steps
    ]
    return _HEADER + "\n".join(parts) + "\n"


def create_module(name, source):
    module = ModuleType(name)
    exec(source, vars(module))
    return module


class Loader:
    """Registers the plugins in order. Ours, which `sys.modules` holds, are deferred if `entries` lists them."""

    def __init__(self, modules, entries):
        self.modules, self.entries, self.seen = modules, entries, []

    def pytest_addhooks(self, pluginmanager):
        self.deferred = deferred_plugins.DeferredPlugins(pluginmanager)
        for module in self.modules:
            if module.__name__ in self.entries:
                self.deferred.defer(module.__name__, self.entries[module.__name__])
            else:
                pluginmanager.register(module, module.__name__)

    def pytest_sessionstart(self, session):
        session.config.seen = self.seen
        self.deferred.add_fixtures(import_all=False)

    def pytest_bdd_before_scenario(self, scenario):
        for step in scenario.steps:
            self.deferred.load_step(step.name)

    def pytest_runtest_logreport(self, report):
        self.seen.append([report.nodeid, report.when, report.outcome])


def run_suite(pytester, monkeypatch, sources, selection, *, is_deferred):
    modules = [create_module(f"plugin_{next(_COUNTER)}", source) for source in sources]
    ours = modules[1:3] if is_deferred else []
    for module in ours:
        monkeypatch.setitem(sys.modules, module.__name__, module)
    loader = Loader(modules, {module.__name__: plugin_table.describe_module(module) for module in ours})
    pytester.inline_run(
        *(
            "--disable-plugin-autoload",
            "-ppytest_bdd.plugin",
            "--assert=plain",
            "--tb=no",
            "-k",
            " or ".join(selection),
        ),
        plugins=[loader],
    )
    return loader.seen


@settings(max_examples=15, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))
@given(
    definitions=st.tuples(*[_MODULES] * len(_OWNERS)),
    selection=st.lists(st.sampled_from(["cache", "record", "tea", "milk"]), min_size=1, unique=True),
)
@example([({"record": "plain"}, _STEP_FORMS[:1])] * 2 + [({}, [])] * 3, ["record", "tea"])
@example([({}, []), ({"cache": "plain"}, [])] + [({"cache": "extending"}, [])] * 3, ["cache"])
def test_any_suite_plugins_and_selection_give_the_result_of_loading_everything(
    pytester, monkeypatch, definitions, selection
):
    *sources, conftest = (
        write_source(owner, *parts) for owner, parts in zip(_OWNERS, definitions, strict=True)
    )
    pytester.makeconftest(conftest)
    pytester.makefile(
        ".feature",
        drinks="Feature: a\n Scenario: tea\n  Then tea is served\n Scenario: milk\n  Then milk is served",
    )
    pytester.makepyfile(
        test_all="import pytest_bdd\npytest_bdd.scenarios('drinks.feature')\n"
        "def test_cache(request, cache): request.config.seen.append(cache if type(cache) is list else 0)\n"
        "def test_record(request, record): request.config.seen.append(record)\n"
    )

    expected = run_suite(pytester, monkeypatch, sources, selection, is_deferred=False)

    assert len(expected) >= 2 * len(selection)
    assert run_suite(pytester, monkeypatch, sources, selection, is_deferred=True) == expected


def test_module_that_differs_from_the_table_is_refused_with_the_command_to_run(monkeypatch):
    monkeypatch.setitem(
        sys.modules, "ours", create_module("ours", write_source("ours", {"record": "plain"}, []))
    )
    deferred = deferred_plugins.DeferredPlugins(pytest.PytestPluginManager())
    deferred.defer("ours", [])

    with pytest.raises(pytest.UsageError, match="make reference"):
        deferred.load_all()


@pytest.mark.parametrize(
    "source",
    [
        "def pytest_configure(): ...",
        "@pytest.fixture(autouse=True)\ndef always(): ...",
        "@pytest.fixture(params=[1])\ndef number(): ...",
    ],
)
def test_module_that_affects_every_run_is_not_deferred(source):
    assert plugin_table.describe_module(create_module("ours", _HEADER + source)) is None
