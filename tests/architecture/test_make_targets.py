"""The Makefile divides the tests among its targets without losing any."""

import re

from tests.architecture.code import ROOT

MAKEFILE = (ROOT / "Makefile").read_text(encoding="utf-8")


def test_every_test_folder_is_in_a_make_target():
    folders = {file.relative_to(ROOT).parts[1] for file in (ROOT / "tests").rglob("test_*.py")}
    assert folders <= set(re.findall(r"\btests/(\w+)\s", MAKEFILE))


def test_each_test_id_in_the_makefile_matches_one_test():
    # --deselect matches prefixes, so a test with a longer name would run in no target.
    test_ids = re.findall(r"(tests/apiserver/\S+\.py)::(\w+)", MAKEFILE)
    assert test_ids
    for file, name in test_ids:
        assert re.findall(rf"def ({name}\w*)", (ROOT / file).read_text(encoding="utf-8")) == [name]
