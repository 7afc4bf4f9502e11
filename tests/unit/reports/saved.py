"""A folder of runs that grows by one run each hour, for the tests of the history."""

import json
import re
from dataclasses import replace
from datetime import timedelta

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports import publish
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Verdict
from tests.unit.reports.made import BEGAN, run, scenario
from tests.unit.reports.test_page import Page

SPECIFICATION = ("a", "b", "c")


class Saved:
    def __init__(self, out):
        self.out, self.count = out, 0

    def add(self, *scenarios, specification=SPECIFICATION, schedule="", minutes=60, **more):
        """Save a run and write its reports. A scenario may be given as "a" (it passes) or "a:fail"."""
        self.count += 1
        began = BEGAN + timedelta(minutes=minutes * self.count)
        stamp = text.format_timestamp(began)
        recorded = [replace(_parse(entry), started=stamp) for entry in scenarios]
        unselected = dict.fromkeys(
            (name for name in specification if name not in {s.id for s in recorded}), "conformance"
        )
        usual = {
            "id": f"{began:%Y%m%dT%H%M%SZ}-0000",
            "started": stamp,
            "finished": stamp,
            "updated": stamp,
            "provider": "existing",
            "target": "inventory",
            "identity": "uid-1",
            "suites": ("built-in",),
            "unselected": unselected,
            "selection": "-k some" if unselected else "",
            "inventory": "inventory.toml",
        }
        made = run(*recorded, **usual | more)
        out = self.out / store.SCHEDULES / schedule if schedule else self.out
        (self.out / "runs").mkdir(parents=True, exist_ok=True)
        assert publish.save_run(out, made, Redactor()) == ()
        return made

    def read(self, name="index.html"):
        return (self.out / name).read_text()

    def words(self, name="index.html"):
        return " ".join(Page(self.read(name)).text.split())

    @property
    def results(self):
        return json.loads(self.read("results.json"))

    def list_green_pages(self):
        signs = {
            "index.html": r'class="hero (green|attention|pass)',
            "status.html": 'class="state pass"',
            "badge.svg": "#1b6e46",
        }
        return [name for name, sign in signs.items() if re.search(sign, self.read(name))]


def _parse(entry):
    if not isinstance(entry, str):
        return entry
    name, _, verdict = entry.partition(":")
    return scenario(name, Verdict(verdict or "pass"), id=name)
