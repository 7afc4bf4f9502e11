"""The exit status of `run`, `pytest` and `nightly` agrees with every stored file, however the run ends."""

import shutil

import pytest

from tests import warm
from tests.agreement import COLOURS, assert_agreement
from tests.integration.cli.application_suite import REQUEST, empty, installed_python, suite  # noqa: F401

COMMANDS = {"run": ["clusterspec", "run"], "pytest": ["pytest", "-q"], "nightly": ["clusterspec", "nightly"]}
OTHER_TABLE = 'When the client sends GET to "{extra.zebra.url}"; Then the response status is 200'
JOURNEY = 'When a visitor opens "{extra.app.url}"; Then she sees "Notes"'
OWN_STEP = """
import os, signal
import pytest
from pytest_bdd import given
from clusterspec.testing import Unsupported

@given("it does not apply")
def declared():
    raise Unsupported("there is no printer")

@given("the process is killed")
def killed():
    os.kill(os.getpid(), signal.SIGKILL)
"""


def append(suite, name, text):  # noqa: F811
    with (suite.folder / name).open("a") as file:
        file.write(text)


def call(suite, command):  # noqa: F811
    process = warm.run(COMMANDS[command], cwd=suite.folder, env=suite.environment)
    return process.returncode, process.stdout + process.stderr


@pytest.fixture
def green(suite):  # noqa: F811
    """A suite whose newest run is green."""
    suite.write_feature("responds", REQUEST)
    append(suite, "conftest.py", OWN_STEP)
    assert suite.run("run")[0] == 0
    return suite


@pytest.fixture
def no_browser(green, tmp_path):
    (programs := tmp_path / "bin").mkdir()
    for name in ("env", "git", "sh"):
        (programs / name).symlink_to(shutil.which(name))
    green.environment |= {"PATH": str(programs)}
    return green


ENDINGS = {
    "a failure": (
        lambda one: one.write_feature("other", REQUEST.replace("200", "418 within 1 seconds")),
        "red",
    ),
    "a missing table": (lambda one: one.write_feature("other", OTHER_TABLE), "unknown"),
    "a killed scenario": (
        lambda one: one.write_feature("other", f"Given the process is killed; {REQUEST}"),
        "unknown",
    ),
    "a killed collection": (
        lambda one: append(one, "conftest.py", "\ndef pytest_collection():\n    killed()\n"),
        "unknown",
    ),
    "a wrong inventory": (lambda one: append(one, "inventory.toml", "\n[nonsense]\n"), "unknown"),
    "no scenario": (lambda one: (one.folder / "features/responds.feature").unlink(), "unknown"),
}


@pytest.mark.parametrize(("spoil", "colour"), ENDINGS.values(), ids=ENDINGS)
def test_no_ending_leaves_the_earlier_green_result(green, tmp_path, spoil, colour):
    out = green.folder / "reports/out"
    shutil.move(out, tmp_path / "green")
    spoil(green)
    for command in COMMANDS:
        shutil.copytree(tmp_path / "green", out)
        status, output = call(green, command)
        assert status != 0, output
        assert command == "pytest" or COLOURS.get(status, "unknown") == colour, output
        assert_agreement(out, colour)
        shutil.rmtree(out)


def test_a_published_page_is_not_green_after_a_nightly_run_without_a_result(green, tmp_path):
    append(green, "inventory.toml", f'\n[nightly]\npages = "{tmp_path / "pages"}"\n')
    (tmp_path / "pages").mkdir()
    assert call(green, "nightly")[0] == 0
    assert "Everything tested works" in (tmp_path / "pages/status.html").read_text()
    assert_agreement(green.folder / "reports/out", "green")
    kill_nightly = "\ndef pytest_collection():\n    os.kill(os.getppid(), signal.SIGKILL)\n    killed()\n"
    append(green, "conftest.py", kill_nightly)
    assert call(green, "nightly")[0] != 0
    assert "The newest test has no result" in (tmp_path / "pages/status.html").read_text()
    assert_agreement(green.folder / "reports/out", "unknown")


def test_a_report_that_cannot_be_published_is_unknown_in_the_stored_files_too(green, tmp_path):
    (tmp_path / "pages/junit.xml").mkdir(parents=True)
    append(green, "inventory.toml", f'\n[nightly]\npages = "{tmp_path / "pages"}"\n')
    assert call(green, "nightly")[0] == 2
    assert "Everything tested works" not in (tmp_path / "pages/status.html").read_text()
    assert_agreement(green.folder / "reports/out", "unknown")


def test_a_gate_stores_its_own_verdict_although_a_scenario_fails_before_and_after(green):
    ENDINGS["a failure"][0](green)
    for step in ("before", "after"):
        assert green.run("nightly", f"--gate={step}")[0] == 0
        assert_agreement(green.folder / "reports/out", "green")
        assert "Everything tested works" not in (green.folder / "reports/out/status.html").read_text()


def test_a_failed_test_that_is_no_scenario_is_red_in_the_stored_files_too(green):
    (green.folder / "test_plain.py").write_text("def test_plain():\n    assert False\n")
    process = warm.run(["pytest", "-q", "."], cwd=green.folder, env=green.environment)
    assert process.returncode == 1
    assert_agreement(green.folder / "reports/out", "red")


def test_only_a_declared_gap_is_unsupported(no_browser):
    no_browser.write_feature("table", OTHER_TABLE)
    no_browser.write_feature("table-declared", OTHER_TABLE, "@needs:extra.zebra")
    no_browser.write_feature("other-table-declared", OTHER_TABLE, "@needs:extra.app")
    no_browser.write_feature("browser", JOURNEY, "@browser")
    no_browser.write_feature("browser-declared", JOURNEY, "@browser @needs:program=chromium")
    no_browser.write_feature("step", f"Given it does not apply; {REQUEST}")
    status, output = no_browser.run("run")
    assert (status, no_browser.read_verdicts()) == (
        2,
        {
            "responds": "pass",
            **dict.fromkeys(("table", "other-table-declared", "browser"), "not-run"),
            **dict.fromkeys(("table-declared", "browser-declared", "step"), "unsupported"),
        },
    )
    assert "`@needs:extra.zebra`" in output


def test_automatic_pins_do_not_hide_a_missing_browser_but_the_printed_setting_accepts_it(no_browser):
    no_browser.write_feature("browser", JOURNEY, "@browser")
    pins = no_browser.folder / "reports/out/nights/inventory-conformance.pins"
    pins.parent.mkdir()
    pins.write_text(
        "[conformance]\nresponds: run\nbrowser: unsupported as seen in a run: chromium is not installed\n"
    )
    status, output = call(no_browser, "nightly")
    assert (status, no_browser.read_verdicts()["browser"]) == (2, "not-run")
    assert 'programs = ["chromium"]' in output
    append(no_browser, "inventory.toml", '\n[out_of_reach]\nprograms = ["chromium"]\n')
    assert (call(no_browser, "nightly")[0], no_browser.read_verdicts()["browser"]) == (0, "unsupported")
