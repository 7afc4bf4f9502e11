"""The runs of the fault matrix: which faults share one, and which scenarios observe them.

The groups are written down in `batches.txt` and not computed: otherwise each new fault would regroup the others, and
the matrix would consist of combinations that have never run.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from diagnosis.scenario import Name
from faults.fault import Fault, discover

FILE = Path(__file__).with_suffix(".txt")
Batch = tuple[Fault, ...]


def batches(faults: Iterable[Fault]) -> tuple[Batch, ...]:
    """Return the listed groups, and then one for each other of these faults. Raises KeyError for an unknown slug."""
    known, text = discover(), re.sub(r"#.*", "", FILE.read_text(encoding="utf-8"))
    listed = [tuple(known[slug] for slug in each.split()) for each in text.split("\n\n") if each.strip()]
    return (*listed, *((fault,) for fault in faults if fault.slug not in text.split()))


def conflicts(batch: Batch, names: Sequence[Name]) -> Iterator[str]:
    """Yield why a red scenario of this run could not be attributed to one of its faults."""
    turned = {fault.slug: list(filter(fault.turns, names)) for fault in batch}
    for one, two in itertools.permutations(batch, 2):
        if one.alone:
            yield f"{one.slug} needs a run of its own"
        for place in one.kind.places & two.kind.places:
            yield f"{one.slug} and {two.slug} both change {place}"
        for name in itertools.filterfalse(two.spares, turned[one.slug]):
            yield f"{two.slug} may turn {name} red, which must notice {one.slug}"
