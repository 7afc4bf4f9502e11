"""Runs tests as somebody else would: in another place, zone and locale, on another day, and not as root.

libfaketime does not shift the clock of files, Chromium or programs in Go, so tests/apiserver cannot run here. Code that
computes with dates has a test in tests/unit/core/dates.
"""

import argparse
import calendar
import os
import shlex
import shutil
import site
import subprocess
import sys
import sysconfig
import tempfile
import time
import venv
from datetime import UTC, date, datetime
from pathlib import Path

from clusterspec.lab.artifacts import tools
from tests.architecture.code import copy_files, tracked

HERE = Path(__file__).parent
ZONE = "Pacific/Kiritimati"
HOUR = 12
"""In UTC. It is then the next day in that zone."""
NOT_ROOT = ("unshare", "--user", "--map-user=1000", "--map-group=1000")
WITH_THE_REAL_CLOCK = ("chromium", "chromium-headless-shell")


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.elsewhere", description=__doc__, allow_abbrev=False
    )
    parser.add_argument("--day", type=day_of, default="leap", help="leap, new-years-eve or YYYY-MM-DD")
    given, for_pytest = parser.parse_known_args()
    if not any(word.startswith("tests") for word in for_pytest):
        for_pytest.append(f"@{HERE / 'quick.txt'}")
    with (
        tempfile.TemporaryDirectory(prefix=".clusterspec-", dir=Path.home()) as folder,
        # The machine's real user 1000 may own the per-user folders in /tmp, such as pytest's.
        tempfile.TemporaryDirectory() as temporary_folder,
    ):
        checkout = Path(folder, "my code", "clusterspec")
        copy_checkout(checkout)
        command = [*other_user(), python_in(checkout / ".venv"), "-m", "pytest", *for_pytest]
        search = os.pathsep.join((launchers(Path(folder, "bin")), os.environ["PATH"]))
        variables = {**environment(given.day), "PATH": search, "TMPDIR": temporary_folder}
        print(f"in {checkout}, on {given.day}, with TZ={ZONE} and LANG=C", flush=True)
        return subprocess.run(command, cwd=checkout, env=variables, check=False).returncode


def day_of(word: str) -> date:
    """The named days are at least five years ahead, so that what expires is noticed in time."""
    year = datetime.now(UTC).year + 5
    if word == "new-years-eve":
        return date(year, 12, 31)
    if word == "leap":
        return date(next(filter(calendar.isleap, range(year + 1, year + 9))), 2, 29)
    return date.fromisoformat(word)


def copy_checkout(checkout: Path) -> None:
    copy_files(tracked(), checkout)
    for command in (("init", "--quiet"), ("add", "--intent-to-add", ".")):
        subprocess.run(["git", *command], cwd=checkout, check=True)


def python_in(folder: Path) -> Path:
    """Make an environment with the packages and programs of this one; return its interpreter."""
    venv.create(folder, symlinks=True)
    for program in Path(sys.executable).parent.iterdir():
        if not (link := folder / "bin" / program.name).exists():
            link.symlink_to(program)
    packages = Path(sysconfig.get_path("purelib", "venv", {"base": str(folder)}))
    shutil.copy(HERE / "shifted_clock.py", packages)
    (packages / "elsewhere.pth").write_text("\n".join([*site.getsitepackages(), "import shifted_clock"]))
    return folder / "bin/python"


def other_user() -> tuple[str, ...]:
    """Root's files are those of that user, who has none of its privileges."""
    if os.geteuid() != 0:
        return ()
    if subprocess.run([*NOT_ROOT, "true"], check=False).returncode:
        print("note: without user namespaces these tests run as root", flush=True)
        return ()
    return NOT_ROOT


def launchers(folder: Path) -> str:
    """Make a folder for PATH, by which some programs keep the real clock."""
    folder.mkdir()
    for program in filter(None, map(shutil.which, WITH_THE_REAL_CLOCK)):
        launcher = folder / Path(program).name
        launcher.write_text(f'#!/bin/sh\nunset LD_PRELOAD\nexec {shlex.quote(program)} "$@"\n')
        launcher.chmod(0o755)
    return str(folder)


def environment(day: date) -> dict[str, str]:
    libraries = [*(tools.system() / "usr/lib").glob("*/faketime/libfaketimeMT.so.1")]
    if not libraries:
        sys.exit("error: libfaketime is missing\n  to do: make setup-test")
    ahead = datetime(day.year, day.month, day.day, HOUR, tzinfo=UTC).timestamp() - time.time()
    return {
        **{name: value for name, value in os.environ.items() if not name.startswith(("LC_", "PYTHON"))},
        "TZ": ZONE,
        "LANG": "C",
        "LD_PRELOAD": str(libraries[0]),
        "FAKETIME": f"{ahead:+.0f}",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }


if __name__ == "__main__":
    sys.exit(main())
