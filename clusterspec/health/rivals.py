"""Objects that two others write, while both may report success."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from clusterspec.health.gitops import inventory
from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.reading import table, tables
from clusterspec.health.references import References
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import duration
from clusterspec.text import listed

_CHANGED_BACK = 3
"""The generation of an object that was created, changed, and changed back. Equal manifests leave it alone."""


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield all these findings."""
    yield from _applied_twice(snapshot)
    for secret, makers in snapshot.derived(References).makers.items():
        # An ExternalSecret may merge into a Secret, and says itself when it cannot own one.
        own = [one for one in makers if one.kind == "Certificate"]
        if own[1:]:
            yield Defect(
                secret,
                "WrittenTwice",
                f"{listed([*map(str, own)])} have the same secretName, so it has the certificate of only one",
                remediation="Give each Certificate a Secret of its own.",
                check="references",
                related=tuple(own),
                latent=True,
            )


def _applied_twice(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield each object that is in the inventories of several Kustomizations, and has just been changed again."""
    appliers = defaultdict[Ref, list[Ref]](list)
    for ref, item in snapshot.of("Kustomization").items():
        for one in () if table(item, "spec").get("suspend") else dict.fromkeys(inventory(item)):
            appliers[one].append(ref)
    for ref, own in appliers.items():
        metadata = table(snapshot.get(ref), "metadata")
        if not own[1:] or metadata.get("generation", 0) < _CHANGED_BACK:
            continue
        writes = (one for one in tables(metadata.get("managedFields")) if not one.get("subresource"))
        intervals = (duration(table(snapshot.get(one), "spec").get("interval")) for one in own)
        if (
            min((snapshot.age(one.get("time")) for one in writes), default=0)
            < 2 * max(intervals).total_seconds()
        ):
            yield Defect(
                ref,
                "AppliedTwice",
                f"{listed([*map(str, own)])} each apply it and overwrite each other; "
                f"it is at generation {metadata['generation']}",
                tuple(Evidence(f"inventory of {one}", str(ref)) for one in own),
                "Remove it from all but one, with prune switched off for that change.",
                "conditions",
                tuple(own),
                latent=True,
            )
