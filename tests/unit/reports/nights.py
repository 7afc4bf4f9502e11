"""A history of 90 nights with everything that the pages show: a regression, scenarios that flap, an upgrade.

    python -m tests.unit.reports.nights OUT          write it as saved runs, the last one green
    python -m tests.unit.reports.nights OUT --red    the last one with seven faults at once

Then `clusterspec report OUT` writes the pages.
"""

import random
import sys
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

from clusterspec.core import text
from clusterspec.reports.record.model import Incident, Observation, Phase, Pin, Run, Scenario, Step, Verdict
from clusterspec.reports.record.store import RUN_FILE
from tests.unit.reports import seven_faults
from tests.unit.reports.made import BEGAN, UNITS, WORKSTATION, run, save

NIGHTS = 90
REGRESSED, FLAPPING, MENDED = "public-names-reachable", "secondary-within-refresh", "storage-class-default"
CAUSES = (
    Incident(
        "worker-dual-ip", cause="The card has a static address and one by DHCP", reproduce="pytest --fault x"
    ),
)
WAITS: Mapping[str, tuple[str, float, float]] = {
    "secondary-within-refresh": ("within the refresh interval the VPS has the primary's serial", 9.0, 20.0),
    "worker-lost": ("within 90 seconds it alone is NotReady", 44.0, 90.0),
    "vault-leader-killed": ("another leader accepts writes within 30 seconds", 11.0, 30.0),
    "ingress-node-lost": ("within 90 seconds every website answers again", 37.0, 90.0),
}
"""What some scenarios wait for, about how many seconds, and the time limit."""


def nights(count: int = NIGHTS) -> Iterator[Run]:
    """So many runs, one each night, oldest first."""
    chance = random.Random(17)
    every = [each for _, each in seven_faults.specification()]
    expected = {each.id: Pin(each.tags[0], "planned" if "planned" in each.tags else "run") for each in every}
    for back in reversed(range(count)):
        began = datetime(2025, 12, 10, 3, 0, tzinfo=UTC) - timedelta(days=back)
        scenarios = tuple(_scenario(each, back, chance) for each in every)
        upgraded = back < 5
        yield run(
            *scenarios,
            id=f"{began:%Y%m%dT%H%M%SZ}-0000",
            started=text.format_timestamp(began),
            seconds=1250 + chance.uniform(-40, 60),
            incidents=CAUSES,
            pins=expected,
            phases=tuple(_phases(began, back, chance)),
            versions={
                "kubernetes": "v1.36.3" if upgraded else "v1.36.2",
                "external-dns": f"v0.{20 - back // 40}.0",
            },
            settings={
                "ingress.replicas": "2",
                "vips.api": "10.0.3.1",
                "dns.refresh": "10s" if upgraded else "20s",
            },
        )


def _phases(began: datetime, back: int, chance: random.Random) -> Iterator[Phase]:
    for layer, unit, start, seconds in UNITS:
        slower = 2.4 if unit == "images" and back < 4 else 1.0
        took = seconds * slower * chance.uniform(0.9, 1.2)
        yield Phase(
            layer,
            unit,
            text.format_timestamp(began + timedelta(seconds=start)),
            took,
            "ready",
            build="first build",
        )


def _scenario(one: Scenario, back: int, chance: random.Random) -> Scenario:
    seconds = (len(one.name) % 17) ** 2 / 8 * chance.uniform(0.85, 1.25)
    if "planned" in one.tags:
        return replace(one, verdict=Verdict.FAIL, steps=(Step("Then", "it is built", Verdict.FAIL),))
    red = (
        (one.id == REGRESSED and 0 < back < 6)
        or (one.id == FLAPPING and back % 9 in {2, 3})
        or (one.id == MENDED and 30 <= back < 44)
        or (one.chapter == "nodes" and back == 61)
        or (back and chance.random() < 0.0002)
    )
    if red:
        step = Step(
            "Then", "it holds", Verdict.FAIL, WORKSTATION, expected="it holds", observed="it does not"
        )
        causes = ("worker-dual-ip",) if one.chapter == "nodes" else ()
        return replace(
            one, verdict=Verdict.FAIL, reason="it does not", seconds=seconds, steps=(step,), causes=causes
        )
    return replace(one, verdict=Verdict.PASS, seconds=seconds, steps=(_step(one, chance),))


def _step(one: Scenario, chance: random.Random) -> Step:
    if one.id.startswith("sso-user["):
        login = Observation(
            f"the login to {one.name.partition(' ')[0]}", "signed in", waited=chance.uniform(1.5, 3)
        )
        return Step("When", "the user signs in in a browser", Verdict.PASS, observations=(login,))
    said, waited, within = WAITS.get(one.id, ("it holds", 0.0, 0.0))
    seen = Observation("it", "is there", waited=waited * chance.uniform(0.8, 1.3), within=within)
    return Step("Then", said, Verdict.PASS, observations=(seen,) if within else ())


def main(out: Path, *, red: bool) -> None:
    """Write the saved runs."""
    *history, last = nights()
    for each in history:
        save(out, each)
    folder = save(out, last)
    if red:
        (folder / RUN_FILE).unlink()
        began = BEGAN.replace(hour=3, minute=0, second=0)
        faults = seven_faults.made(folder)
        save(
            out,
            replace(
                faults,
                id=last.id,
                started=text.format_timestamp(began),
                versions=last.versions,
                settings=last.settings,
            ),
        )


if __name__ == "__main__":
    main(Path(sys.argv[1]), red="--red" in sys.argv)
