"""Reports what a change did to persistent data, with the responsible commit."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice

from clusterspec.check.health.settings.acceptance import Acceptance, find_matching_entries
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings import catalogue
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.evaluation.findings import get_finding_key
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes import Blame, Checkout, Difference, Fingerprint, data_risks, diff, origin
from clusterspec.verify.changes.model import BoundVolume
from clusterspec.verify.memory import original_values, undoing
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.faults import AttributedEntry

_CHANGES_SHOWN = 3
_MAX_UNVERIFIED_RUNS = 20
_MAX_ALLOWED_LOSSES = 1000
_MOVED_BACK_ADVICE = (
    "This restores an earlier location. Copy any data that was written to the other location."
)
Binding = tuple[str, BoundVolume]
"""A PVC and its volume."""


@dataclass(frozen=True, slots=True)
class DataReview:
    """The findings about data, and the new values of the `VerificationState` fields with the same names."""

    problems: tuple[DigestEntry, ...]
    warnings: tuple[DigestEntry, ...]
    notes: tuple[str, ...]
    volumes: tuple[Binding, ...]
    allowed_losses: tuple[Binding, ...]


def review_data(
    observation: ClusterObservation,
    checkout: Checkout,
    accepted: Sequence[Acceptance],
    allowed: Collection[str],
) -> DataReview:
    """Find lost and endangered data. ``allowed`` holds the PVCs, as "namespace/name", that may be lost."""
    snapshot, comparison = observation.snapshot, observation.comparison
    volumes, allowed_losses = [*_list_bindings(comparison.now)], [*comparison.state.allowed_losses]
    risks: list[data_risks.DataRisk] = []
    notes: list[str] = []
    # `volumes` also keeps PVCs that were not read, and lost volumes, so that the next verification checks them.
    for name, volume in _list_expected_volumes(comparison):
        pvc = Ref.read(name)
        finding = data_risks.check_volume(snapshot, pvc, volume)
        if finding is None:
            if not (snapshot.get(pvc) or snapshot.lacks(pvc)):
                volumes.append((name, volume))
            continue
        is_allowed = f"{pvc.namespace}/{pvc.name}" in allowed
        if is_allowed or is_suppressed(snapshot, finding_to_cause(finding), accepted):
            allowed_losses.append((name, volume))
            notes.append(f"The removal of {pvc} is intended.")
        else:
            if not finding.warning:
                volumes.append((name, volume))
            risks.append((finding, [change for change in comparison.differences if change.object == pvc]))
    if comparison.before and comparison.differences:
        risks += data_risks.find_risks(snapshot, comparison.before, comparison.now, comparison.differences)
    problems: list[DigestEntry] = []
    warnings: list[DigestEntry] = []
    for finding, differences in {get_finding_key(risk[0]): risk for risk in risks}.values():
        entry = _attribute_risk(finding, differences, comparison, checkout)
        if not is_suppressed(snapshot, entry.cause, accepted):
            (warnings if entry.cause.warning and not snapshot.expectations.strict else problems).append(entry)
    return DataReview(
        tuple(problems),
        tuple(warnings),
        tuple(notes),
        tuple(volumes),
        tuple(allowed_losses[-_MAX_ALLOWED_LOSSES:]),
    )


def _attribute_risk(
    finding: Finding, differences: Sequence[Difference], comparison: Comparison, checkout: Checkout
) -> DigestEntry:
    cause, before = finding_to_cause(finding), comparison.before
    if finding.rule is data_risks.DATA_LOCATION_CHANGED and _has_moved_back(comparison, finding.object):
        cause = describe_change(cause, differences, origin.blame_changes(differences, checkout))
        return DigestEntry(replace(cause, revert="", remediation=_MOVED_BACK_ADVICE), ())
    # An earlier commit and its revert in this push cancel out.
    reverted = undoing.find_reverted_edits(comparison, checkout)
    if before := comparison.series.rewind(lambda _, edit: edit in reverted):
        net_changes = (diff.diff_object(before, comparison.now, change.object) for change in differences)
        differences = [*filter(None, net_changes)] or differences
    blame = origin.blame_changes(differences, checkout)
    cause = describe_change(cause, differences, blame)
    if finding.rule in {data_risks.VOLUME_DELETED, data_risks.VOLUME_RETAINED}:
        cause = replace(cause, revert="")  # a revert would start the application on an empty volume
    return AttributedEntry(
        cause,
        (),
        original_values=original_values.read_original_values(before, differences) if before else None,
        commits=tuple(commit.id for commit in blame.candidates),
        is_on_path=True,
    )


def _has_moved_back(comparison: Comparison, workload: Ref) -> bool:
    """Whether a recent run saw a workload with its current data locations, as after a revert."""
    earlier, current = comparison.earlier, comparison.now.objects[workload]
    if earlier is None:
        return False
    fingerprints = filter(None, map(earlier.load_fingerprint, earlier.folders[:_MAX_UNVERIFIED_RUNS]))
    states = filter(None, (fingerprint.objects.get(workload) for fingerprint in fingerprints))
    return any((old.mounts, old.data_settings) == (current.mounts, current.data_settings) for old in states)


def _list_expected_volumes(comparison: Comparison) -> list[Binding]:
    """Return the volumes that the baseline, the last verification or any run between them has seen."""
    state, earlier = comparison.state, comparison.earlier
    fingerprints = [comparison.before]
    if earlier:
        folders = (folder for folder in earlier.folders if folder.name > state.last_settled)
        unverified = filter(None, map(earlier.load_fingerprint, islice(folders, _MAX_UNVERIFIED_RUNS)))
        fingerprints += (
            other for other in unverified if other.cluster and other.cluster == comparison.now.cluster
        )
    bindings = list(state.volumes)
    for fingerprint in filter(None, reversed(fingerprints)):
        bindings += _list_bindings(fingerprint)
    # The newest record wins, because the reclaim policy can change.
    newest = {(name, volume.name, volume.uid): (name, volume) for name, volume in bindings}
    allowed = {(name, volume.name, volume.uid) for name, volume in state.allowed_losses}
    return [binding for key, binding in newest.items() if key not in allowed]


def _list_bindings(fingerprint: Fingerprint) -> Iterator[Binding]:
    for ref, state in fingerprint.objects.items():
        if state.volume:
            yield str(ref), state.volume
        elif not (fingerprint.records_volumes or state.owner) and "spec.volumeName" in state.fields:
            yield str(ref), BoundVolume(state.fields["spec.volumeName"])


def is_suppressed(snapshot: Snapshot, cause: Cause, accepted: Sequence[Acceptance]) -> bool:
    """Whether the user has accepted a finding or disabled its rule."""
    rule = catalogue.find_rule(cause.rule or cause.reason)
    entries = find_matching_entries(cause.object, cause.reason, accepted, rule, cause.slug)
    is_accepted = any(entry.expires >= snapshot.taken.date() for entry in entries)
    return is_accepted or snapshot.expectations.is_disabled(cause.reason, rule, cause.slug)


def describe_change(cause: Cause, differences: Sequence[Difference], blame: Blame) -> Cause:
    """Return a finding with the changes and the commit that caused it."""
    edits = [f"{difference.object}: {difference.what}" for difference in differences[:_CHANGES_SHOWN]]
    when = differences[0].when if differences and not blame.range else ""
    return replace(
        cause,
        change="; ".join(filter(None, (*edits, when, str(blame)))),
        commit=blame.commit.id if blame.commit else "",
        revert=blame.revert,
    )
