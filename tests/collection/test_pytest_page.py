"""pytest-html's page of every run. `test_leaks.py` looks for secrets in it, as in every file of a run."""

import html
import json
import re
from urllib.parse import unquote

from tests.collection.conftest import STEPS

FEATURE = """\
@conformance
Feature: Water boils

  Scenario Outline: It is hot
    Given a kettle
    Then it is hot in <place>

    Examples:
      | place                     |
      | <img src=x onerror=go()/> |
"""
MORE = """

@then(__import__("pytest_bdd").parsers.parse("it is hot in {place}"))
def hot_in(kettle, attach, place):
    attach("the <b>log", "bubbles " * 9000)
    assert kettle["degrees"] > 200
"""


def test_report_links_to_the_pytest_page_which_links_to_the_evidence(suite, monkeypatch):
    monkeypatch.setenv("GITLAB_CI", "true")
    monkeypatch.setenv("CI_REPOSITORY_URL", "https://ci:token-of-the-job@git.example")
    suite.add("water/kettle", FEATURE, STEPS + MORE)
    assert suite.run().ret == 1
    out = suite.root / "reports/out"
    (page,) = out.glob("runs/*/pytest.html")
    for report in (out / "index.html", page.with_name("index.html")):
        (link,) = re.findall(r'href="([^"]*pytest\.html)"', report.read_text())
        assert report.parent / link == page
    assert "token-of-the-job" not in page.read_text()
    data = json.loads(html.unescape(re.search(r'data-jsonblob="([^"]*)"', page.read_text())[1]))
    ((test,),) = data["tests"].values()
    assert (test["result"], "assert 100 &gt; 200" in test["log"]) == ("Failed", True)
    row = "".join(test["resultsTableRow"])
    assert set(re.findall(r"<(\w+)", row)) == {"td", "a"}
    scenario, evidence, *_ = re.findall(r'href="([^"]+)"', row)
    assert f'id="{scenario.partition("#")[2]}"' in page.with_name("index.html").read_text()
    assert "bubbles" in (page.parent / unquote(evidence)).read_text()
