"""Tests that start programs; the related unit tests are in tests/unit/bootstrap/rebuild/test_rebuild_streams.py."""

import os
from pathlib import Path

from clusterspec.bootstrap.rebuild import streams
from clusterspec.bootstrap.rebuild.streams import StreamCollector
from clusterspec.target import watched_commands
from clusterspec.target.watched_commands import TimeLimits
from tests.unit.bootstrap.rebuild.test_rebuild_streams import ONE, TWO


def test_second_apply_that_truncates_the_file_keeps_the_first_stream(tmp_path: Path) -> None:
    """`-json-into` opens its file as the shell's `>` does, and writes to it for as long as the command takes."""
    found = StreamCollector(tmp_path)
    found.into.write_text("left by a run that was killed")
    found.forget()
    for name, lines in (("one", ONE), ("two", TWO)):
        (tmp_path / name).write_text("\n".join(lines))
    apply = f"{{ sleep 0.5; cat %s; }} > '{found.into}'"
    script = f"{apply % 'one'}; {apply % 'two'}"
    done = watched_commands.run(
        ["sh", "-c", script], tmp_path, os.environ, tmp_path / "log", TimeLimits(60, 60), tick=found.tick
    )
    assert done.code == 0
    assert [file.read_text() for file in found.taken] == ["\n".join(ONE), "\n".join(TWO)]
    assert [len(list(streams.split_applies(file))) for file in found.taken] == [1, 1]
