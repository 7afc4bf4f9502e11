"""``python -m bench.commits``: pushes commits to the running lab, and scores ``clusterspec verify`` after each push.

A trial is four harmless pushes, then one push of a bad commit between two harmless ones, then its revert, which is the
fifth harmless push. One application crashes all the time. A miss is a figure, not an error.
"""

from __future__ import annotations

import argparse
import copy
import itertools
import json
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from bench.blind.lab import Failed, RunningLab
from bench.commits import edits
from bench.commits.shop import NAMESPACE, Shop
from clusterspec import inventory, paths
from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.lab.provider import LabProvider
from clusterspec.provisioning.lab.units.layer_01_infrastructure import git_server
from clusterspec.provisioning.provider import Options

# The workstation is only a network namespace, so it has the resolver of the host.
_WITH_RESOLVER = ("unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"')


@dataclass(frozen=True, slots=True)
class Result:
    """One verdict. bad: the commit that broke something; "" for a harmless push. late: seconds after settling.

    waits: what the command has printed meanwhile.
    """

    title: str
    bad: str
    answer: dict[str, Any]
    seconds: float
    late: float
    waits: str = ""

    @property
    def score(self) -> str:
        """The verdict on a harmless push; for a bad one "right", "wrong", "no commit", or its verdict if not red."""
        verdict = self.answer.get("verdict", "error")
        if not self.bad or verdict != "red":
            return verdict
        named = {finding["commit"] for finding in self.answer["problems"] if finding.get("commit")}
        if any(not self.bad.startswith(commit) for commit in named):
            return "wrong"
        return "right" if named else "no commit"


class Trials:
    """The pushes to one shop."""

    def __init__(self, shop: Shop, folder: Path, given: argparse.Namespace) -> None:
        self.shop, self.folder, self._harmless_pushes = shop, folder, given.harmless
        self._random, self._numbers = random.Random(given.seed), itertools.count(1)  # noqa: S311 - no secret
        self._options = [
            "--network",
            "--secrets=keys",
            *([f"--namespace={NAMESPACE}"] if given.shared else ()),
        ]
        self._described = inventory.load(shop.lab.inventory)
        (folder / "resolv.conf").write_text(f"nameserver {self._described.node.resolvers[0]}\n")

    def verify(self, title: str, bad: str = "") -> Result:
        """Push, and judge the newest commit."""
        shop, began = self.shop, time.time()
        shop.push()
        command = [
            *(*shop.lab.workstation, *_WITH_RESOLVER, str(self.folder / "resolv.conf")),
            *(
                sys.executable,
                "-m",
                "clusterspec",
                "verify",
                "--output=json",
                "--revision=HEAD",
                *self._options,
            ),
            *(f"--kubeconfig={shop.lab.kubeconfig}", f"--run-dir={self.folder / 'runs'}"),
        ]
        environment = {**os.environ, "PYTHONPATH": str(paths.ROOT), "no_proxy": "*"}
        environment["SSL_CERT_FILE"] = str(self._described.public_roots)
        done = subprocess.run(
            command, cwd=shop.folder, env=environment, capture_output=True, text=True, check=False
        )
        ended = time.time()
        answer = json.loads(done.stdout or "{}") or {"error": done.stderr[-2000:]}
        return Result(title, bad, answer, ended - began, ended - max(began, self._settled()), done.stderr)

    def _settled(self) -> float:
        """Return when Flux last applied a revision, or a pod last became ready."""
        listed = self.shop.kubectl("-n", NAMESPACE, "get", "kustomizations,pods", "-o", "json")
        conditions = (
            said for item in json.loads(listed)["items"] for said in item["status"].get("conditions", ())
        )
        ready = (said for said in conditions if (said["type"], said["status"]) == ("Ready", "True"))
        return max(datetime.fromisoformat(said["lastTransitionTime"]).timestamp() for said in ready)

    def _harmless(self, after: edits.Edit | None = None) -> str:
        """Commit a harmless edit; one that leaves a bad edit in place."""
        while True:
            title, edited = self._random.choice(list(edits.HARMLESS)), copy.deepcopy(self.shop.objects)
            with suppress(KeyError):  # the bad edit has removed its object
                edits.HARMLESS[title](edited, next(self._numbers))
                if after is None or edits.is_applied(after, edited):
                    self.shop.objects = edited
                    self.shop.commit(title)
                    return title

    def run(self, titles: Sequence[str]) -> Iterator[Result]:
        """Yield the results of a trial for each bad commit, in a random order."""
        for title in self._random.sample(titles, len(titles)):
            for _ in range(self._harmless_pushes):
                yield self.verify(self._harmless())
            self._harmless()
            before = copy.deepcopy(self.shop.objects)
            edits.BAD[title](self.shop.objects, 0)
            bad = self.shop.commit(title)
            self._harmless(after=edits.BAD[title])
            yield self.verify(title, bad)
            self.shop.objects = before
            self.shop.commit(f"revert {title}")
            yield self.verify(f"revert {title}")


def _summary(results: Sequence[Result]) -> Iterator[str]:
    for name, group in (
        ("bad", [r for r in results if r.bad]),
        ("harmless", [r for r in results if not r.bad]),
    ):
        scores = sorted(result.score for result in group)
        counts = ", ".join(f"{len(list(same))} {score}" for score, same in itertools.groupby(scores))
        yield f"{len(group)} {name} pushes: {counts}; median {statistics.median(r.seconds for r in group):.0f} s"
    late = [result.late for result in results if not result.bad]
    yield f"from the settled cluster to the verdict: median {statistics.median(late):.1f} s, highest {max(late):.1f} s"


def _measure(given: argparse.Namespace) -> None:
    lab = RunningLab(patience=180)
    remote = git_server.repository(LabProvider(inventory.load(lab.inventory), Options(build="up")).lab())
    titles = [title for title in edits.BAD if not given.only or any(word in title for word in given.only)]
    if not titles:
        raise Problem("no bad commit has these words", "choose from bench/commits/edits.py")
    results: list[Result] = []
    with lab.alone(), tempfile.TemporaryDirectory(prefix="clusterspec-commits-") as folder:
        shop = Shop(lab, Path(folder, "checkout"), remote)
        shop.remove()
        try:
            shop.create()
            trials = Trials(shop, Path(folder), given)
            print(f"at the start: {trials.verify('open the shop').answer.get('headline')}", flush=True)
            for result in trials.run(titles):
                results.append(result)
                print(
                    f"{result.score:<9} {result.seconds:4.0f} s {result.late:4.0f} s  {result.title}",
                    flush=True,
                )
                if given.verbose or result.score not in {"right", "green" * (not result.bad)}:
                    print(result.waits, json.dumps(result.answer), sep="", flush=True)
        finally:
            shop.remove()
    print("\n".join(_summary(results)))


def main() -> int:
    """Run the trials; 1 if that is not possible."""
    parser = argparse.ArgumentParser(prog="python -m bench.commits", description=__doc__)
    parser.add_argument("only", nargs="*", help="only the bad commits with one of these words in their title")
    parser.add_argument("--seed", type=int, default=1, help="of the order and of the harmless commits (1)")
    parser.add_argument(
        "--shared", action="store_true", help="others use the lab: judge only the shop's namespace"
    )
    parser.add_argument("--harmless", type=int, default=4, help="pushes before each bad one (4)")
    parser.add_argument("-v", "--verbose", action="store_true", help="print every answer")
    try:
        _measure(parser.parse_args())
    except (Problem, Failed) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
