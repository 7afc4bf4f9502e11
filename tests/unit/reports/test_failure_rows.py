"""The first screen of the HTML report, its screenshots, and text in backticks."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.attachments import AttachmentWriter
from clusterspec.reports.record.model import Cause, Scenario, Verdict
from clusterspec.reports.text import console
from tests.unit.reports.made import picture, run, scenario, step
from tests.unit.reports.test_page import Page, rendered

CRASH = Cause("Pod mail/imap-0", "CrashLoopBackOff", "exits with 1", affects=("mail.example.org",))
WARNING = Cause("Node n1", "DiskFillsUp", "is 85 % full", warning=True)


def make_journey(folder: Path, name: str = "Alice sends a mail", **more: object) -> Scenario:
    writer = AttachmentWriter(folder, Redactor())
    steps = (
        step('Given afterwards, she clicks "Delete"', Verdict.UNKNOWN, error="The clean-up failed"),
        step(
            'When she clicks "Send"',
            attachments=(writer.attach(name, "after the action.jpg", b"\xff\xd8 pixels", "image/jpeg"),),
        ),
        step(
            'Then she sees "Sent"',
            Verdict.FAIL,
            error="expected: the page shows 'Sent'",
            expected="the page shows 'Sent'",
            observed="alert: SMTP error 451",
            line=9,
            attachments=(writer.attach(name, "window 1 (alice).png", picture(4, 4), "image/png"),),
        ),
    )
    details = {"feature": "Mail", "is_custom": True, "diagnosis": (CRASH,), "causes": (CRASH.reason,), **more}
    return scenario(name, Verdict.FAIL, steps=steps, **details)


def list_rows(source: str) -> list[str]:
    return re.findall(r'<li class="failure .*?</li>', source, re.DOTALL)


def test_a_failure_row_shows_feature_step_values_and_screenshot_after_the_cause(tmp_path: Path) -> None:
    source = rendered(
        run(make_journey(tmp_path, warnings=(WARNING,), clean_up="the draft u1 is left")), tmp_path
    )
    (row,) = list_rows(source)
    assert " ".join(Page(row.replace("</d", " </d")).text.split()) == (
        'fail: Mail: Alice sends a mail Step Then she sees "Sent" features/dns/made.feature:9 '
        "Expected the page shows 'Sent' Observed alert: SMTP error 451 Clean-up the draft u1 is left "
        "Cause Pod mail/imap-0 CrashLoopBackOff Since 2025-12-10 21:04 UTC. No saved run has a pass. "
        "Rerun clusterspec lab run 'steps/made.py::Alice sends a mail' "
        "steps/made.py::Alice sends a mail Permanent link"
    )
    assert [uri[:15] for uri in Page(row).sources] == ["data:image/png;"]
    assert Page(source).headings[0] == ("h1", "Red:“Mail” fails.")
    assert source.index('id="cause-1"') < source.index(row) < source.index("Node n1")
    assert '<details><summary><h2 id="warnings-title">1 unrelated warning' in source


def test_a_hundred_failures_with_one_cause_are_folded_without_hiding_other_failures(tmp_path: Path) -> None:
    journey = make_journey(tmp_path)
    many = (replace(journey, id=f"mail-{number}") for number in range(100))
    twice = replace(journey, id="twice", diagnosis=(CRASH, replace(CRASH, object="Pod mail/smtp-0")))
    source = rendered(
        run(*many, twice, scenario("other", Verdict.FAIL), scenario("x", Verdict.NOT_RUN)), tmp_path
    )
    unfolded = list_rows(source.partition("98 more scenarios")[0])
    assert (len(list_rows(source)), len(unfolded)) == (102, 4)
    assert ">other</a>" in unfolded[1]


def test_screenshots_of_actions_are_beside_their_steps_and_failures_take_precedence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("clusterspec.reports.pages.pictures._MAX_BYTES", 20)
    failed, other = make_journey(tmp_path), make_journey(tmp_path, "passes")
    passed = replace(other, verdict=Verdict.PASS, steps=other.steps[1:2], diagnosis=(), causes=())
    source = rendered(run(passed, failed), tmp_path)
    (pictured,) = re.findall(r'<li class="step pass pictured">.*?</li>', source, re.DOTALL)
    assert "data:image/jpeg;base64," in pictured
    assert source.index(pictured) > source.index("<h4>Alice sends a mail")
    assert '<a href="./evidence/passes' in source
    assert '<a href="./evidence/alice-sends-a-mail' in list_rows(source)[0]


@pytest.mark.parametrize(
    ("note", "markup"),
    [
        ("Run `a <b> & c`, then `d`.", "Run <code>a &lt;b&gt; &amp; c</code>, then <code>d</code>."),
        ("`</code><img src=x>`", "<code>&lt;/code&gt;&lt;img src=x&gt;</code>"),
        ("An odd ` stays.", "An odd ` stays."),
        ("A ```fence``` stays.", "A ```fence``` stays."),
    ],
)
def test_text_in_backticks_becomes_escaped_code(note: str, markup: str) -> None:
    assert f"<li>{markup}</li>" in rendered(run(scenario("a"), notes=(note,)))


def test_backticks_stay_in_steps_evidence_titles_and_scripts(tmp_path: Path) -> None:
    log = AttachmentWriter(tmp_path, Redactor()).attach("a", "`log`", "echo `date`")
    typed = step('Then she sees "`raw`"', attachments=(log,))
    source = rendered(run(scenario("a", steps=(typed,)), cluster="`c`"), tmp_path)
    assert 'she sees "`raw`"' in Page(source).text
    for unchanged in (
        "echo `date`</pre>",
        "<title>Green: `c`</title>",
        "`${count} of ${scenarios.length} shown`",
    ):
        assert unchanged in source


def test_the_headline_counts_only_the_selected_scenarios() -> None:
    named = run(scenario("a"), selection="-m conformance --scenario=a", left_out=566)
    source = rendered(named)
    assert Page(source).headings[0] == ("h1", "Green:The selected scenario passes.")
    assert source.count("566 scenarios outside the selection were left out.") == 1
    assert "-m conformance" not in source

    partial = replace(named, scenarios=(scenario("a"), scenario("b", Verdict.UNSUPPORTED)))
    lines = console.format_digest(build_digest(partial, evaluate_run(partial)), console.Style())
    assert lines[0] == "test-cluster: no problems in 1 scenario (1 unsupported)"
    assert lines[-3:] == [
        "566 scenarios outside the selection were left out.",
        "",
        "green: 1 of 1 scenario passed; 1 unsupported",
    ]


def test_the_page_of_a_run_without_a_cluster_does_not_mention_a_cluster() -> None:
    words = Page(rendered(run(scenario("a"), provider="none"))).text
    assert [each for each in (", none", "cluster's", "was recorded for", "pinned") if each in words] == []


def test_steps_are_shown_in_the_order_in_which_they_ran(tmp_path):
    texts = ("afterwards, close one", "afterwards, close two", "open", "afterwards, close three", "look")
    steps = tuple(step(f"And {text}", Verdict.FAIL if text == "look" else Verdict.PASS) for text in texts)
    source = rendered(run(scenario("journey", Verdict.FAIL, steps=steps, is_custom=True)), tmp_path)
    assert list(dict.fromkeys(re.findall(r"close \w+", source))) == ["close three", "close one", "close two"]
    assert source.rindex(" look") < source.index("close three")
