"""What a drill asks of a file in the copy, with the programs of a small image."""

import shutil
from types import SimpleNamespace

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import questions
from tests.unit.journeys.restores.paper import local_shell
from tests.unit.journeys.restores.sides import restored


@pytest.mark.parametrize(("text", "is_found"), [("https://git.example", True), ("https://wiki", False)])
def test_busybox_finds_text_after_a_nul_byte(tmp_path, text, is_found):
    for program in ("sh", "grep", "tr"):
        (tmp_path / program).symlink_to(shutil.which("busybox"))
    (tmp_path / "database").write_bytes(b"H:2\0\0https://git.example/callback\0\n")
    shell = local_shell(PATH=str(tmp_path))
    origin = SimpleNamespace(
        applications=(),
        data=SimpleNamespace(ref=Ref("PersistentVolumeClaim", "shop", "web")),
        backup=SimpleNamespace(plan=Ref("CronJob", "shop", "backup")),
    )
    drill = SimpleNamespace(
        copy=SimpleNamespace(origin=origin, files=restored(tmp_path), dump=None, name=""),
        site=SimpleNamespace(shell=lambda _place: shell, watches=(), without_secrets=str),
    )
    assert (questions.check_file(drill, "database", text) == []) == is_found
