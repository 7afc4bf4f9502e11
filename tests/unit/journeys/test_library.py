"""The step library's comparisons, substitution, host restrictions and reference."""

import json
from types import SimpleNamespace

import jmespath
import pytest
from pytest_bdd.parser import FeatureParser

from clusterspec.cli.results import step_reference
from clusterspec.journeys.steps import cleanup, placeholders
from clusterspec.journeys.steps.comparisons import parse_comparison
from clusterspec.journeys.steps.journey import JOURNEY
from clusterspec.runner import verdicts
from clusterspec.runner.collection import scenarios
from clusterspec.runner.linting import library_lint, library_steps
from clusterspec.target.inventory.users import is_allowed

AWKWARD = "a b/'\"`\\{id}&$(x)"
LOOKUP = {"id": 7, "text": AWKWARD, "dot": ".", "extra.url": "https://wiki.test/"}.__getitem__


def parse_steps(folder, text):
    (folder / "a.feature").write_text(f"Feature: A\nScenario: A\nGiven a step\n{text}\n", encoding="utf-8")
    return FeatureParser(str(folder), "a.feature").parse().scenarios["A"].render({}).steps


@pytest.mark.parametrize(
    ("written", "passing", "failing"),
    [
        ('is "1.10"', "1.10", "1.1"),
        ("is 1", "1.0", True),
        ("is true", True, 1),
        ('is "{id}"', 7, 77),
        ('is not "a"', "b", None),
        ('contains "admin"', ["admin"], ["administrators"]),
        ('does not contain "a"', [], None),
        ('matches "^\\d{2}{dot}$"', "12.", "123"),
        ("is at least 3", "10", float("nan")),
        ("is less than 3", 2.5, 3),
        ("is empty", [], 0),
        ("exists", False, None),
        ("does not exist", None, ""),
    ],
)
def test_comparison_accepts_and_rejects_the_expected_values(written, passing, failing):
    comparison = parse_comparison(written, LOOKUP)
    assert (comparison.holds(passing), comparison.holds(failing)) == (True, False)


def test_placeholder_value_is_escaped_for_text_argv_url_json_and_jmespath():
    assert placeholders.expand_text("{text} {{id}} ${id}", LOOKUP) == AWKWARD + " {id} ${id}"
    assert placeholders.expand_argv("echo {text}", LOOKUP) == ["echo", AWKWARD]
    assert (
        placeholders.expand_url("{extra.url}/{text}", LOOKUP)
        == "https://wiki.test/a%20b%2F%27%22%60%5C%7Bid%7D%26%24%28x%29"
    )
    assert json.loads(placeholders.expand_json('{"{text}":{"id":{id}}}', LOOKUP)) == {AWKWARD: {"id": 7}}
    expression = placeholders.expand_jmespath("""['{text}', {id}, `{id}`, "{text}"]""", LOOKUP)
    assert jmespath.search(expression, {AWKWARD: 1}) == [AWKWARD, 7, 7, 1]


def test_placeholder_is_allowed_as_a_shell_argument_but_not_in_the_script():
    assert placeholders.expand_argv("sh -c 'echo $1' sh {text}", LOOKUP)[-1] == AWKWARD
    with pytest.raises(ValueError, match="the shell would interpret"):
        placeholders.expand_argv("/bin/bash -ec 'echo {text}'", LOOKUP)


@pytest.mark.parametrize(
    ("host", "allowed", "refused"),
    [
        ("git.test", "https://GIT.test:8443/a", "http://git.test/"),
        ("git.test", "https://git.test", "https://git.test.other.test/"),
        ("git.test:443", "https://git.test", "https://git.test:8443/"),
        ("http://git.test", "http://git.test", "http://other.test\\@git.test/"),
        ("localhost", "http://localhost:3000", "http://a.localhost/"),
    ],
)
def test_secret_is_allowed_only_for_urls_of_its_listed_hosts(host, allowed, refused):
    assert (is_allowed(allowed, [host]), is_allowed(refused, [host])) == (True, False)


@pytest.mark.parametrize(("method", "is_refused"), [("GET", False), ("POST", True)])
def test_only_a_scenario_that_writes_is_blocked_from_being_retried(monkeypatch, tmp_path, method, is_refused):
    scenario = SimpleNamespace(steps=parse_steps(tmp_path, f'When she sends {method} to "/"'))
    item = SimpleNamespace(stash=pytest.Stash())
    with monkeypatch.context() as patch:
        patch.setattr(scenarios, "template", lambda _item: scenario)
        patch.setattr(scenarios, "render_scenario", lambda _item: scenario)
        library_lint.pytest_runtest_call(item)
    assert (verdicts.NOT_RUN in item.stash) is is_refused


def test_every_cleanup_runs_after_an_interruption_even_if_one_fails():
    removed, item = [], SimpleNamespace(stash=pytest.Stash())
    item.stash[JOURNEY] = SimpleNamespace(
        cleanups=[("works", lambda: removed.append("data")), ("fails", [].pop)],
        get_value=str,
        record=SimpleNamespace(),
    )
    try:
        raise KeyboardInterrupt  # noqa: TRY301 - the hook reads the current exception
    except KeyboardInterrupt:
        cleanup.pytest_bdd_after_scenario(SimpleNamespace(node=item))
    assert removed == ["data"]


def test_every_step_has_a_description_and_valid_examples(tmp_path):
    for declarations in step_reference.group_declarations().values():
        for declaration in declarations:
            assert declaration.summary
            assert declaration.examples
            for example in declaration.examples:
                (call,) = library_steps.find_calls(parse_steps(tmp_path, example))
                assert call.declaration is declaration or call.is_deferred, example
                assert list(library_lint.check_arguments([call])) == []


def test_the_generated_step_reference_is_up_to_date():
    assert step_reference.PAGE.read_text(encoding="utf-8") == step_reference.render_page(), (
        "run `make reference`"
    )
