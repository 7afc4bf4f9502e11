"""Reads the verdict of the newest run from each stored file, without the code that derives it."""

import json
import re
from pathlib import Path
from xml.etree import ElementTree as ET

import jsonschema

from clusterspec.cli import main
from clusterspec.reports.exports.results import SCHEMA_FILE

COLOURS = {0: "green", 1: "red"}
"""The colour of an exit status. Every other status is unknown."""
_VALIDATOR = jsonschema.Draft202012Validator(json.loads(SCHEMA_FILE.read_text()))


def read_colours(out: Path) -> dict[str, str]:
    results = json.loads((out / "results.json").read_text())
    _VALIDATOR.validate(results)
    junit = ET.parse(out / "junit.xml")
    outcomes = {"red": "failure", "unknown": "error"}
    seal = re.search(r'<h1>.*?class="unseen">(Green|Red|Unknown):', (out / "index.html").read_text())
    return {
        "results.json": {"pass": "green", "fail": "red"}.get(results["verdict"], "unknown"),
        "brief": results["brief"]["verdict"],
        "junit.xml": next((one for one, tag in outcomes.items() if junit.findall(f".//{tag}")), "green"),
        "index.html": seal[1].lower() if seal else "unknown",  # the live page has no verdict
    }


def assert_agreement(out: Path, colour: str) -> None:
    """Require one colour in all files, also after `clusterspec report` has written them again."""
    for options in (["--require-finished"], []):
        colours = read_colours(out)
        assert colours == dict.fromkeys(colours, colour), (colour, colours)
        assert json.loads((out / "results.json").read_text())["red"] is (colour != "green")
        if colour != "green":
            assert "Everything tested works" not in (out / "status.html").read_text()
            assert "#1b6e46" not in (out / "badge.svg").read_text()
        assert COLOURS.get(main(["report", f"--run-dir={out}", *options]), "unknown") == colour
    assert set(read_colours(out).values()) == {colour}
