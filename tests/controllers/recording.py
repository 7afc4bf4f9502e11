"""What real controllers have written, moment by moment, and the commits that they wrote it for.

A proof in tests/products records a story with `recording`; `RECORD=1 make proof-variants NAME=…` keeps it as
PRODUCT/STORY.jsonl beside this file. A quick test reads it with `Recording`. The objects are as the API lists them, so
they still have to pass the scrubbing. Each moment is followed by those that differ from the moment before.
"""

import copy
import hashlib
import json
import os
import re
import subprocess
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.check import health
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage

HERE = Path(__file__).parent
_TIME = re.compile(r'(?<=")\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?=(?:\.\d+)?Z")')
_BUILD_FOLDER = re.compile(r'(?<= )/[^" ]*/(?=kustomization-\d)')
"""Where kustomize-controller builds on this machine; in its pod that is /tmp."""
_SIGNED = re.compile(r"(?m)^((?:author|committer) .*> )(\d+)")
_ID = re.compile(r"\b[0-9a-f]{12,40}\b")


def _git(checkout, *arguments, given=None):
    command = ["git", "-C", checkout, *arguments]
    return subprocess.run(command, input=given, capture_output=True, text=True, check=True).stdout


def _key(item):
    metadata = item["metadata"]
    return " ".join((item["apiVersion"], item["kind"], metadata.get("namespace", ""), metadata["name"]))


class Recorder:
    """Lists the objects as a check does, and keeps those of some namespaces, but no Secret."""

    def __init__(self, kubeconfig, namespaces, checkout):
        self._api = Api(kubeconfig, LocalVantage("here"), timeout=300)
        self._namespaces, self._checkout = set(namespaces), checkout
        self._last, self.lines = {}, []

    def moment(self, name):
        """Record the objects as they are now, and the commit that the checkout is at."""
        now = {}

        def keep(items):
            now.update((_key(item), copy.deepcopy(item)) for item in items if self._keeps(item))

        taken = health.capture_snapshot(self._api, secrets="none", logs=False, before_scrubbing=keep).taken
        commit = _git(self._checkout, "rev-parse", "HEAD").strip()
        gone = sorted(self._last.keys() - now.keys())
        self.lines.append({"moment": name, "taken": f"{taken:%FT%TZ}", "commit": commit, "gone": gone})
        self.lines += (item for key, item in sorted(now.items()) if item != self._last.get(key))
        self._last = now

    def _keeps(self, item):
        return (
            item["metadata"].get("name" if item["kind"] == "Namespace" else "namespace") in self._namespaces
        )


@contextmanager
def recording(story, written_by, kubeconfig, namespaces, checkout):
    """Yield a `Recorder`. story: such as "argocd/revert". written_by: the programs, with their versions."""
    recorder = Recorder(kubeconfig, namespaces, checkout)
    yield recorder
    if os.environ.get("RECORD"):
        ids = _git(checkout, "rev-list", "--topo-order", "--reverse", "--branches", "--tags").split()
        head = {
            "written_by": written_by,
            "git": _git(checkout, "fast-export", "--branches", "--tags"),
            "commits": {commit: _git(checkout, "cat-file", "commit", commit) for commit in ids},
        }
        file = HERE / f"{story}.jsonl"
        file.parent.mkdir(exist_ok=True)
        lines = (json.dumps(line, separators=(",", ":")) for line in (head, *recorder.lines))
        file.write_text(_BUILD_FOLDER.sub("/tmp/", "".join(f"{line}\n" for line in lines)))


@dataclass
class Moment:
    """It serves as a site of tests/unit/verify/story.py."""

    taken: datetime
    commit: str
    items: list
    logs: tuple = ()

    def item(self, kind, name):
        (found,) = (item for item in self.items if (item["kind"], item["metadata"]["name"]) == (kind, name))
        return found

    def snapshot(self, later=None):
        """Return it scrubbed. later: a timedelta, for which nothing has changed since."""
        return health.snapshot_from_objects(self.items, taken=self.taken + later if later else self.taken)


class Recording:
    """A story. All its times are moved by as much that it has just ended, which gives its commits new ids."""

    def __init__(self, story):
        head, *lines = (HERE / f"{story}.jsonl").read_text().splitlines()
        head, self._moments, ids = json.loads(head), {}, {}
        ended = max(json.loads(line)["taken"] for line in lines if line.startswith('{"moment"'))
        shift = datetime.now(UTC).replace(microsecond=0) - datetime.fromisoformat(ended)

        def moved(found):
            time = datetime.fromisoformat(found[0])
            # Go writes the year 1 or 1970 for no time.
            return (time + shift).isoformat() if time.year > 1970 else found[0]

        def signed_later(text):
            return _SIGNED.sub(lambda found: f"{found[1]}{int(found[2]) + int(shift.total_seconds())}", text)

        def renamed(found):
            return next(
                (new[: len(found[0])] for old, new in ids.items() if old.startswith(found[0])), found[0]
            )

        self._git = signed_later(head["git"])
        for old, text in head["commits"].items():
            fields, gap, message = text.partition("\n\n")
            content = (_ID.sub(renamed, signed_later(fields)) + gap + message).encode()
            ids[old] = hashlib.sha1(
                b"commit %d\0%s" % (len(content), content), usedforsecurity=False
            ).hexdigest()
        objects = {}
        for line in (json.loads(_ID.sub(renamed, _TIME.sub(moved, line))) for line in lines):
            if "moment" in line:
                objects = {key: item for key, item in objects.items() if key not in line["gone"]}
                self._moments[line["moment"]] = (line, objects)
            else:
                objects[_key(line)] = line

    def __getitem__(self, name):
        """Return a moment, whose objects the caller may change."""
        line, objects = self._moments[name]
        return Moment(
            datetime.fromisoformat(line["taken"]), line["commit"], copy.deepcopy([*objects.values()])
        )

    def checkout(self, folder):
        """Make a repository with all its commits; return the folder."""
        _git(folder, "init", "--quiet", "--initial-branch=main")
        _git(folder, "fast-import", "--quiet", given=self._git)
        _git(folder, "reset", "--quiet", "--hard")
        return folder
