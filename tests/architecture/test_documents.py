"""What the documents say about the code is true."""

from __future__ import annotations

import re

from tests.architecture import diagrams
from tests.architecture.code import PACKAGES, ROOT, features, tracked

LINK = re.compile(r"\]\((?!https?:|#)([^)#]+)")


def test_the_diagrams_are_current() -> None:
    # Else: make architecture
    assert diagrams.PAGE.read_text(encoding="utf-8") == diagrams.generated()


def test_the_table_of_packages_has_every_package() -> None:
    text = diagrams.PAGE.read_text(encoding="utf-8")
    assert sorted(re.findall(r"^\| `(?:clusterspec/)?(\w+)/` \|", text, re.MULTILINE)) == sorted(
        [*PACKAGES, "features"]
    )


def test_no_package_but_those_of_faults_and_causes_names_a_scenario() -> None:
    """So an existing probe, a feature and its steps are enough for every scenario."""
    others = tuple(
        f"{above}{package}/"
        for package in PACKAGES
        if package not in {"diagnosis", "faults", "fixtures", "runner"}
        for above in ("", "clusterspec/")
    )
    # It gives a file's findings the verdicts of scenarios, without running them.
    offline = "clusterspec/health/judging.py"
    ids = {
        found
        for path in features()
        for found in re.findall(r"@id:([\w-]+)", path.read_text(encoding="utf-8"))
    }
    assert {
        name: found & ids
        for name, found in words().items()
        if name.startswith(others) and name != offline and found & ids
    } == {}


def words() -> dict[str, set[str]]:
    """The words of each file, without documents, pins, and recorded rights and durations."""
    return {
        path.relative_to(ROOT).as_posix(): set(re.findall(r"[\w-]+", path.read_text("utf-8", "replace")))
        for path in tracked()
        if path.suffix not in {".ini", ".md", ".pins", ".png", ".tsv"} and path.name != "reference.json"
    }


def test_links_between_documents_lead_somewhere() -> None:
    wrong = [
        f"{path.relative_to(ROOT)}: {link}"
        for path in tracked()
        if path.suffix == ".md" and "tests/repository" not in path.as_posix()
        for link in LINK.findall(path.read_text(encoding="utf-8"))
        if not (path.parent / link).exists()
    ]
    assert wrong == []
