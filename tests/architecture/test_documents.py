"""What the documents say about the code is true."""

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from clusterspec.cli.results.step_headings import LIBRARY_HEADINGS, OTHER_STEPS
from tests.architecture.code import PACKAGES, ROOT, features, tracked

LINK = re.compile(r"\]\((?!https?:)(?P<file>[^)#]*)(?:#(?P<anchor>[^)]*))?\)")
CODE = re.compile(r"^ *```.*?^ *```", re.DOTALL | re.MULTILINE)


def test_the_table_of_packages_has_every_package() -> None:
    text = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
    assert sorted(re.findall(r"^\| \d \| \[`(\w+)`", text, re.MULTILINE)) == list(PACKAGES)


def test_scenario_ids_appear_only_in_the_packages_that_may_declare_them() -> None:
    """So an existing probe, a feature and its steps are enough for every scenario."""
    may_name_ids = ("clusterspec/check/diagnosis/", "clusterspec/lab/faults/", "clusterspec/runner/")
    # They declare the scenarios that a check decides without running them.
    declaring = {
        "clusterspec/check/health/scenarios/definitions.py",
        "clusterspec/check/websites/promises.py",
        "clusterspec/core/former_scenarios.py",
        "clusterspec/core/former_scenarios.toml",
        "clusterspec/core/scenario_ids.py",
    }
    written = {
        name: found for name, found in words(("clusterspec/",)).items() if not name.startswith(may_name_ids)
    }
    # A released known-issue slug happens to equal this scenario id.
    written["clusterspec/core/findings/slugs.py"].discard("kubelet-read-only-port")
    # A backlog item lists the scenarios that it implements.
    declaring |= {name for name in written if name.endswith("/variant.toml")}
    ids = {
        found
        for path in features()
        for found in re.findall(r"@id:([\w-]+)", path.read_text(encoding="utf-8"))
    }
    assert {
        name: found & ids for name, found in written.items() if name not in declaring and found & ids
    } == {}


def words(folders: tuple[str, ...]) -> dict[str, set[str]]:
    """The words of each file in these folders, without documents, pins, and recorded rights and durations."""
    return {
        name: set(re.findall(r"[\w-]+", path.read_text("utf-8", "replace")))
        for path in tracked()
        if (name := path.relative_to(ROOT).as_posix()).startswith(folders)
        if path.suffix not in {".ini", ".md", ".pins", ".png", ".tsv"} and path.name != "reference.json"
    }


def pages() -> list[Path]:
    return [path for path in tracked() if path.suffix == ".md" and "tests/repository" not in path.as_posix()]


def anchors(text: str) -> set[str]:
    """Return the anchors that GitHub gives a page's headings: a repeated one ends with -1."""
    seen, found = Counter[str](), set[str]()
    for heading in re.findall(r"^#+ (.*)", CODE.sub("", text), re.MULTILINE):
        anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        found.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
        seen[anchor] += 1
    return found


def dead_links(page: Path) -> Iterator[str]:
    for link in LINK.finditer(CODE.sub("", page.read_text(encoding="utf-8"))):
        target = page.parent / link["file"] if link["file"] else page
        if not target.exists() or (
            link["anchor"] and link["anchor"] not in anchors(target.read_text("utf-8"))
        ):
            yield link[0].strip("]()")


def test_documents_have_no_dead_links() -> None:
    assert [f"{page.relative_to(ROOT)}: {link}" for page in pages() for link in dead_links(page)] == []


def test_a_link_to_a_missing_file_or_heading_is_detected_as_dead(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    links = ("#probe", "page.md#probe-1", "#probe-2", "page.md#comment", "other.md")
    headings = "# `[probe]`\n## Probe\n```sh\n# comment\n```\n"
    page.write_text(headings + "".join(f"[a]({link})" for link in links), encoding="utf-8")
    assert list(dead_links(page)) == ["#probe-2", "page.md#comment", "other.md"]


def linked_files(page: Path) -> set[Path]:
    return {page.parent / link["file"] for link in LINK.finditer(page.read_text(encoding="utf-8"))}


def test_the_readme_links_to_an_index_that_lists_every_page() -> None:
    index = ROOT / "docs/README.md"
    assert index in linked_files(ROOT / "README.md")
    assert set(index.parent.rglob("*.md")) - linked_files(index) == {index}


def test_each_declared_step_heading_is_in_the_reference_once() -> None:
    found = Counter(
        re.findall(r"(?m)^### (.*)", (ROOT / "docs/journeys/steps.md").read_text(encoding="utf-8"))
    )
    declared = [*LIBRARY_HEADINGS.values(), *(heading for heading, _ in OTHER_STEPS.values())]
    assert [heading for heading in declared if found[heading] != 1] == []
