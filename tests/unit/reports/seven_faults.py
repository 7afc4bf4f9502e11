"""The record of a run with seven faults at once, of real types: most of what is red is only a consequence.

    python -m tests.unit.reports.seven_faults OUT     write it as a saved run, for `clusterspec report OUT`

A record of a real run replaces it as soon as ``seven_faults.tar.xz`` is beside this file: its ``run.json``, and the
evidence that ends in ``facts.json``.
"""

import json
import re
import sys
import tarfile
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from clusterspec.check.diagnosis import facts, snapshot
from clusterspec.check.diagnosis.causes import FACTS_ATTACHMENT_SUFFIX
from clusterspec.check.diagnosis.chapters import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.transfer import Record
from clusterspec.probes.outcomes import CannotObserve, TimedOut
from clusterspec.probes.pki.tls import Handshake
from clusterspec.reports.record.model import Attachment, Observation, Run, Scenario, Step, Verdict
from clusterspec.reports.record.store import RUN_FILE, load
from clusterspec.runner.evidence.assertion_values import format_comparison
from tests.unit.check.diagnosis import by_hand_identity as identity
from tests.unit.check.diagnosis import by_hand_names as names
from tests.unit.check.diagnosis import by_hand_nodes as nodes
from tests.unit.check.diagnosis import by_hand_platform as platform
from tests.unit.reports.made import INTERNET, WORKSTATION, at, run, save

ROOT = Path(__file__).parents[3]
REAL = Path(__file__).with_suffix(".tar.xz")
CAUSES = (
    "external-dns-private-target",
    "tls-secret-missing",
    "node-cordoned",
    "store-kv-version",
    "ds-left-at-parent",
    "worker-dual-ip",
    "forward-missing",
)
PARTIES = ("Gitea", "Matrix", "Test", "Vault")
_SCENARIO = re.compile(r"@id:(\S+).*\n(?:\s*@.*\n)*\s*Scenario(?: Outline)?: (.+)")
_GONE = "the users of this run are removed, within 0 s"
_SITES = ("auth", "git", "matrix", "vault")
_PRIVATE = frozenset(Record(f"{each}.{names.ZONE}.", "A", 60, "10.0.3.2") for each in _SITES)


@dataclass(frozen=True)
class Red:
    """A contradiction of the specification: the compared values, and the probe's value."""

    observed: object
    expected: object
    fact: object = None
    what: str = "what the scenario looks at"


def _looks() -> Mapping[str, Any]:
    """The looks of the chapters that the seven faults change, by chapter."""
    assert isinstance(nodes.NODES.nodes, tuple)
    cordoned = tuple(
        replace(each, schedulable=False, taints=(nodes.CORDONED,)) if each.name in nodes.WORKERS else each
        for each in nodes.NODES.nodes
    )
    interfaces = {**nodes.NODES.interfaces, "worker0": nodes._card("10.0.2.1", nodes.SPARE)}  # type: ignore[dict-item]
    published = replace(names.TRANSFER, records=names.RECORDS | _PRIVATE)
    return {
        "nodes": replace(nodes.NODES, nodes=cordoned, interfaces=interfaces),
        "control_plane": nodes.CONTROL_PLANE,
        "networking": nodes.NETWORKS,
        "dns": names._names(
            transfers={dns.VPS: published, dns.WORKSTATION: published},
            chain={dns.PARENT: names._answer(names.ZONE, "DS", "12345 13 2 5e5e")},
            forwarded="",
        ),
        "public_path": names.PATH,
        "certificates": names.CERTIFICATES,
        "ingress": names._with(names.INGRESS, without_secret={names.SITE: "test-app/does-not-exist"}),
        "identity": replace(
            identity.LOOK,
            shown=TimedOut(3.0),
            described={identity.ISSUER: TimedOut(3.0)},
            logins={},
            exchanges={},
        ),
        "secrets": replace(
            platform.SECRETS,
            stores=(replace(platform.STORE, version="v1"),),
            external_secrets=(platform.MISSED, platform.DRAWN),
        ),
        "platform": platform.PLATFORM,
    }


DEFAULT: Handshake = names.DEFAULT
REDS: Mapping[str, Red] = {
    "public-names-reachable": Red({each.name: each.data for each in _PRIVATE}, {}, tuple(_PRIVATE)),
    "website-chain-of-environment": Red({names.SITE: "certificate of CN=a default"}, {}, DEFAULT),
    "certificate-names-website": Red({names.SITE: "certificate for no name"}, {}, DEFAULT),
    "websites-answer-visitor": Red({names.SITE: "unable to get local issuer certificate"}, {}, DEFAULT),
    "nodes-have-roles": Red(
        {"worker0": (nodes.CORDONED,), "worker1": (nodes.CORDONED,)}, {"worker0": (), "worker1": ()}
    ),
    "external-secrets-synced": Red([str(platform.MISSED)], [], platform.MISSED),
    "vault-change-reaches-pods": Red("the old value", "the new value"),
    "zonemaster-clean": Red(["DNSSEC: DS12345 has no DNSKEY"], [], Answer("NOERROR")),
    "node-card-single-ipv4": Red(
        {"worker0": ("10.0.2.1/16", f"{nodes.SPARE}/16")}, {"worker0": ("10.0.2.1/16",)}
    ),
    "pods-resolve-owner-names": Red("the public resolver", "10.0.3.3"),
}
"""The scenarios that contradict the specification, by id."""


def made(folder: Path, parties: Sequence[str] = PARTIES) -> Run:
    """The run; its evidence is written into ``folder``. Without a real record, one scenario of each login a party."""
    if REAL.is_file() and parties is PARTIES:
        with tarfile.open(REAL) as packed:
            packed.extractall(folder, filter="data")
        return load(folder)
    evidence = tuple(_evidence(folder))
    scenarios = tuple(_scenario(each, evidence, known) for known, each in specification(parties))
    problems = tuple(f"The clean-up of “{each.name}” failed: {_GONE}" for each in scenarios if each.clean_up)
    return run(*scenarios, problems=problems, seconds=2712.0)


def _evidence(folder: Path) -> Iterator[Attachment]:
    log = "\n".join(
        f"21:04:{second % 60:02d} worker0 kubelet: syncing pod {second}" for second in range(2000)
    )
    found = {"events": log}
    for name, each in _looks().items():
        found |= {
            name: snapshot.format_snapshot(each),
            f"{name}{FACTS_ATTACHMENT_SUFFIX}": json.dumps(facts.encode(each)),
        }
    for name, content in found.items():
        kind = "application/json" if name.endswith(FACTS_ATTACHMENT_SUFFIX) else "text/plain"
        path = Path("evidence") / f"{name.replace(': ', '-')}.{'json' if 'json' in kind else 'txt'}"
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(content)
        yield Attachment(name, kind, path=path.as_posix(), size=len(content))


def specification(parties: Sequence[str] = PARTIES) -> Iterator[tuple[str, Scenario]]:
    """Every scenario of the specification before it runs, with its id without parties."""
    for file in sorted((ROOT / "features").rglob("*.feature")):
        source = file.read_text()
        place = file.relative_to(ROOT)
        title = source.partition("Feature: ")[2].partition("\n")[0]
        logins = place.parts[1] == "identity"
        for known, name in _SCENARIO.findall(source):
            for party in parties if logins else ("",):
                yield (
                    known,
                    Scenario(
                        id=f"{known}[{party}]" if party else known,
                        feature=title,
                        name=name.replace("<party>", party) + (f" [{party}]" if party else ""),
                        chapter=place.parts[1],
                        feature_file=place.as_posix(),
                        tags=("planned",) if "planned" in place.parts else ("conformance",),
                        started=at(len(known)),
                        node=f"steps/{'/'.join(place.with_suffix('.py').parts[1:])}::test_{known}",
                    ),
                )


def _scenario(one: Scenario, evidence: tuple[Attachment, ...], known: str) -> Scenario:
    if one.chapter == "identity":
        error = CannotObserve(f"the user clusterspec-{known}", INTERNET, "no answer within 5.0 s")
        step = Step("Given", "a user", Verdict.UNKNOWN, error=str(error), fact=facts.encode(error))
        waits = replace(one, verdict=Verdict.UNKNOWN, reason=str(error), clean_up=_GONE)
        return replace(
            waits, steps=(step, Step("Then", "the user is signed in", Verdict.NOT_RUN)), attachments=evidence
        )
    red = REDS.get(known)
    if red is None:
        verdict = Verdict.PLANNED if "planned" in one.tags else Verdict.PASS
        return replace(one, verdict=verdict, steps=(Step("Then", "it is as planned", Verdict.PASS),))
    observed, expected = format_comparison("==", red.observed, red.expected)
    seen = Observation(red.what, str(red.observed), WORKSTATION, fact=facts.encode(red.fact))
    said = "it is as the inventory has it"
    step = Step(
        "Then", said, Verdict.FAIL, WORKSTATION, error=observed, observed=observed, observations=(seen,)
    )
    step = replace(step, expected="" if expected == "nothing" else f"{said}: {expected}")
    return replace(one, verdict=Verdict.FAIL, reason=observed, steps=(step,), attachments=evidence)


if __name__ == "__main__":
    out = Path(sys.argv[1])
    place = save(out, run())
    (place / RUN_FILE).unlink()
    save(out, made(place, PARTIES if len(sys.argv) == 2 else tuple(map(str, range(int(sys.argv[2]))))))
