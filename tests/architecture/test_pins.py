"""The lab's pins are those that `make pin` writes: a line that it would drop makes the next contributor's run red."""

import shutil
from pathlib import Path

from tests import warm
from tests.architecture.code import ROOT


def test_regenerating_the_pins_file_of_the_lab_changes_nothing(tmp_path: Path) -> None:
    for name in ("lab.toml", "lab.pins"):
        shutil.copy(ROOT / "inventories" / name, tmp_path)
    pin = ("pytest", "-p", "no:cacheprovider", "--pin", f"--inventory={tmp_path / 'lab.toml'}")
    warm.run(pin, cwd=ROOT).check_returncode()
    assert (tmp_path / "lab.pins").read_text() == (ROOT / "inventories/lab.pins").read_text()
