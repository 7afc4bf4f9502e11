"""Find objects with two writers, both of which may report success."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from clusterspec.check.health.gitops.appliers import list_status_inventory
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.core.kube import flux
from clusterspec.core.text import join_with_and

WRITTEN_TWICE = Rule(
    "WrittenTwice",
    summary="Several Certificates write the same Secret.",
    remediation="Give each Certificate a secretName of its own. If the Secret then still holds the wrong "
    "certificate, issue it again with `cmctl renew`; a revert alone does not replace it.",
    failing="Two Certificates of a namespace have `secretName: tls`.",
    harmless="An ExternalSecret merges further keys into the Secret of a Certificate.",
    check="references",
    needs=("Certificate",),
    own_reasons=("SeveralCertificates",),
)
APPLIED_TWICE = Rule(
    "AppliedTwice",
    summary="Several Kustomizations or Argo CD Applications apply the same object and keep overwriting each other.",
    remediation="Keep the object in only one Kustomization or Application. Disable pruning while you remove it "
    "from the others.",
    failing="Two Kustomizations manage the same object, which has just been changed for the 17th time.",
    harmless="Two Kustomizations apply identical manifests, so the object's generation stays at 1.",
    check="conditions",
)

_MIN_CONFLICT_GENERATION = 3
"""The generation of an object that was created, changed and changed back.

Applying identical manifests does not increase the generation.
"""


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report objects applied by two Kustomizations, and Secrets written by two Certificates."""
    yield from _check_applied_twice(snapshot)
    for secret, producers in snapshot.derived(ReferenceIndex).makers.items():
        # An ExternalSecret may merge into a Secret, and reports ownership conflicts itself.
        certificates = [producer for producer in producers if producer.kind == "Certificate"]
        if len(certificates) > 1:
            names = join_with_and([*map(str, certificates)])
            message = f"{names} have the same secretName, but the Secret can hold only one certificate"
            yield Finding.of(WRITTEN_TWICE, secret, message, related=certificates, latent=True)


def _check_applied_twice(snapshot: Snapshot) -> Iterator[Finding]:
    appliers = defaultdict[Ref, list[Ref]](list)
    for kustomization, item in snapshot.of("Kustomization").items():
        if not flux.Resource(item).is_suspended:
            for applied in dict.fromkeys(list_status_inventory(item)):
                appliers[applied].append(kustomization)
    for ref, kustomizations in appliers.items():
        generation = mapping_or_empty(snapshot.get(ref), "metadata").get("generation", 0)
        is_contested = len(kustomizations) > 1 and generation >= _MIN_CONFLICT_GENERATION
        if is_contested and _was_just_written(snapshot, ref, kustomizations):
            yield Finding.of(
                APPLIED_TWICE,
                ref,
                f"{join_with_and([*map(str, kustomizations)])} each apply it and overwrite each other; "
                f"it is at generation {generation}",
                *(Evidence(f"inventory of {kustomization}", str(ref)) for kustomization in kustomizations),
                related=kustomizations,
                latent=True,
            )


def _was_just_written(snapshot: Snapshot, ref: Ref, kustomizations: Sequence[Ref]) -> bool:
    """Whether the object was last changed within two intervals of the slowest Kustomization."""
    writes = filter_mappings(mapping_or_empty(snapshot.get(ref), "metadata").get("managedFields"))
    ages = (snapshot.age(write.get("time")) for write in writes if not write.get("subresource"))
    intervals = (flux.Resource(snapshot.get(kustomization)).interval for kustomization in kustomizations)
    return min(ages, default=0) < 2 * max(intervals).total_seconds()
