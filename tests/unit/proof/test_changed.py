"""`make proof-changed` selects slow tests by a table."""

from tests.proof.changed import ROOT, TABLE, select


def test_the_table_names_only_paths_and_tests_that_exist():
    variants = {file.stem.removeprefix("test_") for file in (ROOT / "tests/products").rglob("test_*.py")}
    assert [start for start in TABLE if not (ROOT / start).exists()] == []
    assert {name for names in TABLE.values() for name in names} - variants == {
        "proof-all",
        "proof-builds",
        "proof-lab",
    }


def test_a_file_selects_the_tests_of_all_its_folders_and_a_document_selects_none():
    file = "clusterspec/check/health/backups/data.py"
    assert select(["deploy/README.md", file, "tests/products/test_zot.py"]) == {
        "proof-all": file,
        "proof-lab": file,
        "proof-variants NAME=backups": file,
        "proof-variants NAME=zot": "tests/products/test_zot.py",
    }


def test_a_guide_selects_the_test_that_follows_it():
    guide = "docs/bootstrap/reference-platform.md"
    assert select([guide]) == {"proof-variants NAME=reference_platform": guide}
