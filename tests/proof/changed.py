"""Run the slow tests that slow_tests.toml lists for the files that this checkout has changed."""

import argparse
import subprocess
import sys
import tomllib
from pathlib import Path

ROOT = Path(__file__).parents[2]
TABLE = tomllib.loads(Path(__file__).with_name("slow_tests.toml").read_text(encoding="utf-8"))


def list_changed_files(base):
    commands = (
        ["diff", "--name-only", "--no-renames", "--merge-base", base, "--"],
        ["ls-files", "--others", "--exclude-standard"],
    )
    outputs = (subprocess.check_output(["git", *command], cwd=ROOT, text=True) for command in commands)
    return [file for output in outputs for file in output.splitlines()]


def select(files):
    """Return the arguments of each call of make, with the first file that needs it."""
    selected = {}
    for file in (file for file in files if file in TABLE or not file.endswith(".md")):
        names = [name for start, names in TABLE.items() if file.startswith(start) for name in names]
        if file.startswith("tests/products/") and Path(file).match("test_*.py"):
            names.append(Path(file).stem.removeprefix("test_"))
        for name in names:
            selected.setdefault(name if name.startswith("proof-") else f"proof-variants NAME={name}", file)
    return selected


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.proof.changed", description=__doc__)
    parser.add_argument("--base", default="main", help="the branch to compare with (default: main)")
    parser.add_argument("--dry-run", action="store_true", help="only list the tests")
    args = parser.parse_args()
    try:
        selected = select(list_changed_files(args.base))
    except subprocess.CalledProcessError:
        parser.exit(2, f"cannot compare with {args.base}: name another branch, as in BASE=origin/main\n")
    sys.stdout.write(
        "".join(f"make {call}: for {file}\n" for call, file in selected.items()) or "nothing to run\n"
    )
    sys.stdout.flush()
    statuses = [subprocess.call(["make", *call.split()], cwd=ROOT) for call in selected if not args.dry_run]
    return int(any(statuses))


if __name__ == "__main__":
    sys.exit(main())
