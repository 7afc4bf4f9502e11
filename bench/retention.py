"""Measure the disk use of frequent runs: python -m bench.retention OUT RUN_FOLDER...

Stores the files of the given real runs in turn, under new ids at five-minute intervals, and prunes them as a schedule
does. OUT must not exist. Reports are copied rather than rendered again, and pruning is daily, to save CPU time.
"""

# ruff: noqa: T201 - a command prints

import argparse
from datetime import UTC, datetime, timedelta
from itertools import cycle
from pathlib import Path

from clusterspec.core.state import atomic
from clusterspec.nightly import schedules
from clusterspec.reports.record import archive, store

RUNS_PER_DAY = 288
START = datetime(2025, 1, 1, tzinfo=UTC)


def read_files(folder: Path) -> dict[Path, bytes]:
    """Return the files of a run in the order in which they were written."""
    files = sorted(filter(Path.is_file, folder.rglob("*")), key=lambda file: file.stat().st_mtime_ns)
    return {file.relative_to(folder): file.read_bytes() for file in files}


def measure_mebibytes(folder: Path) -> float:
    """Return the allocated size of a folder, as `du` does."""
    return sum(path.stat().st_blocks for path in (folder, *folder.rglob("*"))) * 512 / 2**20


def main() -> None:
    """Run the simulation, and print the disk use every ten days."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    parser.add_argument("runs", type=Path, nargs="+")
    parser.add_argument("--days", type=int, default=30)
    args = parser.parse_args()
    args.out.mkdir()
    print("one run:", ", ".join(f"{measure_mebibytes(folder):.2f} MiB" for folder in args.runs))
    originals = cycle([(folder.name, read_files(folder)) for folder in args.runs])
    for number in range(1, args.days * RUNS_PER_DAY + 1):
        original_id, files = next(originals)
        run_id = store.new_run_id(START + timedelta(minutes=5 * (number - 1)))
        for name, content in files.items():
            is_record = name.name in {store.RUN_FILE, store.RESULTS_FILE}
            stored = content.replace(original_id.encode(), run_id.encode()) if is_record else content
            atomic.write(store.run_folder(args.out, run_id) / name, stored)
        if number % RUNS_PER_DAY == 0:
            archive.prune_runs(args.out)  # as the recorder of each run does
            schedules.prune_frequent_runs(args.out)
        if number % (10 * RUNS_PER_DAY) == 0:
            saved, full = store.list_saved_runs(args.out), store.list_run_folders(args.out)
            size = measure_mebibytes(args.out)
            print(f"{number} runs: {size:.1f} MiB; {len(saved)} are kept, {len(full)} in full", flush=True)


if __name__ == "__main__":
    main()
