"""The runs of the fault matrix: which faults share one, and which scenarios observe them.

The groups are written down in `batches.txt` and not computed: otherwise each new fault would regroup the others, and
the matrix would consist of combinations that have never run.
"""

import itertools
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.files import FileChanged
from clusterspec.lab.faults.symptoms import API_UNREACHABLE

FILE = Path(__file__).with_suffix(".txt")
VARIABLE = "CLUSTERSPEC_PROOF"
"""Has "all", or the slugs of the faults whose runs are wanted, with commas. Without it the proof is the short one."""
Batch = tuple[Fault, ...]
FEW = 5
"""A fault that turns at most so many scenarios red runs with all of them."""


def batches(faults: Iterable[Fault]) -> tuple[Batch, ...]:
    """Return the listed groups, and then one for each other of these faults. Raises KeyError for an unknown slug."""
    known, text = discover(), re.sub(r"#.*", "", FILE.read_text(encoding="utf-8"))
    listed = [tuple(known[slug] for slug in each.split()) for each in text.split("\n\n") if each.strip()]
    return (*listed, *((fault,) for fault in faults if fault.slug not in text.split()))


def observers(faults: Sequence[Fault], names: Sequence[Name]) -> Mapping[str, list[Name]]:
    """Return the scenarios that run with each fault, by its slug.

    Each scenario runs with the fault that turns the fewest red. A fault with more than ``FEW`` also runs with the first
    scenario of each other feature that it turns red; without an API of each chapter: all fail alike.
    """
    turned = {fault.slug: list(filter(fault.is_expected_to_fail, names)) for fault in faults}
    widest_first = sorted(turned, key=lambda slug: -len(turned[slug]))
    narrowest = {name: slug for slug in widest_first for name in turned[slug]}
    found: dict[str, list[Name]] = {}
    for fault in faults:
        every = turned[fault.slug]
        chosen = [name for name in every if narrowest[name] == fault.slug or len(every) <= FEW]
        for name in every:
            if all(_part(fault, name) != _part(fault, each) for each in chosen):
                chosen.append(name)
        found[fault.slug] = chosen
    return found


def _part(fault: Fault, name: Name) -> str:
    return name.feature.partition("/")[0] if fault.shows is API_UNREACHABLE else name.feature


def conflicts(batch: Batch, names: Sequence[Name]) -> Iterator[str]:
    """Yield why a red scenario of this run could not be attributed to one of its faults."""
    turned = {fault.slug: list(filter(fault.is_expected_to_fail, names)) for fault in batch}
    for one, two in itertools.permutations(batch, 2):
        if one.alone:
            yield f"{one.slug} needs a run of its own"
        # Then the controllers have stale caches for a minute, and cert-manager may request a certificate twice.
        if isinstance(one.kind, FileChanged) and one.kind.api:
            yield f"{one.slug} restarts the API servers"
        for place in one.kind.places & two.kind.places:
            yield f"{one.slug} and {two.slug} both change {place}"
        # A scenario that any fault may turn red must still name the object of the one that it is run for.
        for name in turned[one.slug]:
            if any(map(name.matches, (*two.must_fail, *two.may_fail))):
                yield f"{two.slug} may turn {name} red, which must notice {one.slug}"
