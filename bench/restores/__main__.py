"""``python -m bench.restores``: real tools back up and restore in the running variant `backups`.

The restored marker data is compared with the rows of `clusterspec backups`. Exits with 1 if a target is missed.
"""

import argparse
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench.restores import judge, k8up, kubectl, postgres, results, site, velero
from bench.restores.kubectl import Failed
from bench.restores.results import Result
from bench.restores.story import Story, StoryScript
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import lab_name

_STORIES = {"CloudNativePG": postgres.STORIES, "Velero": velero.STORIES, "K8up": k8up.STORIES}


def _run_in_parallel[T](action: str, stories: Sequence[Story], step: Callable[[Story], T]) -> list[T]:
    start_time = time.monotonic()

    def run_and_report(story: Story) -> T:
        try:
            outcome = step(story)
        except Failed as error:
            print(f"{story.name}: {error}", file=sys.stderr, flush=True)
            raise
        print(f"{action} after {time.monotonic() - start_time:.0f} s: {story.name}", flush=True)
        return outcome

    with ThreadPoolExecutor(len(stories)) as pool:
        return list(pool.map(run_and_report, stories))


def _run_stories(lab: site.Site, seed: int) -> list[Story]:
    scripts: dict[Story, StoryScript] = {
        Story(lab, tool, script.__name__, seed): script
        for tool, tool_scripts in _STORIES.items()
        for script in tool_scripts
    }

    def run_story(story: Story) -> None:
        lab.namespace(story.namespace, story.name)
        scripts[story](story)

    velero.add_location(lab)
    _run_in_parallel("backed up", [*scripts], run_story)
    return [*scripts]


def _take_snapshot(workstation: Path, file: Path) -> None:
    file.unlink(missing_ok=True)
    argv = [workstation, sys.executable, "-m", "clusterspec", "snapshot", file]
    process = subprocess.run(argv, capture_output=True, text=True, check=False)
    if process.returncode:
        raise Failed(f"`clusterspec snapshot` has failed: {process.stdout}{process.stderr}")


def _restore_story(story: Story) -> list[Result]:
    cases = [*story.cases.values()]
    verdicts = judge.RESTORE_FUNCTIONS[story.tool](story.site, story.name, cases)
    return [
        Result(case.tool, case.state, case.namespace, case.name, verdict.returned, verdict.how)
        for case in cases
        for verdict in [verdicts[case.name]]
    ]


def _measure(args: argparse.Namespace) -> None:
    workstation = LABS_DIR / lab_name() / "workstation"
    if not workstation.exists():
        raise Failed("no lab is running; start one with `clusterspec lab up --variant=backups`")
    args.out.mkdir(parents=True, exist_ok=True)
    (args.out / results.VERDICTS).unlink(missing_ok=True)
    with kubectl.connect_to_lab(workstation) as cluster:
        site.clear(cluster)
        try:
            stories = _run_stories(site.prepare(cluster), args.seed)
            # Take the snapshot first, so that the restores cannot influence the verdicts.
            _take_snapshot(workstation, args.out / results.SNAPSHOT)
            restored = _run_in_parallel("restored", stories, _restore_story)
            results.save(args.out, (result for story_results in restored for result in story_results))
        finally:
            if not args.keep:
                site.clear(cluster)


def main() -> int:
    """Run the benchmark and return the exit status."""
    parser = argparse.ArgumentParser(prog="python -m bench.restores", description=__doc__)
    parser.add_argument(
        "--seed", type=int, default=1, help="random seed for names, markers and the PVCs of each pod"
    )
    parser.add_argument("--out", type=Path, default=results.OUT, help="the folder for snapshot and verdicts")
    parser.add_argument("--score", action="store_true", help="only score that folder again; needs no lab")
    parser.add_argument("--record", action="store_true", help="renew the recording that the quick tests read")
    parser.add_argument("--keep", action="store_true", help="leave the originals, until the next run")
    args = parser.parse_args()
    try:
        if not args.score:
            _measure(args)
        elif not (args.out / results.VERDICTS).exists():
            parser.error(f"{args.out} has no finished run")
        score = results.score(args.out)
        print(*score.lines(), sep="\n")
        if args.record:
            results.record(args.out)
    except Failed as error:
        print(error, file=sys.stderr)
        return 2
    return 0 if score.meets_targets else 1


if __name__ == "__main__":
    sys.exit(main())
