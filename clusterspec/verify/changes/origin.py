"""Traces a finding to the relevant changes in its dependencies and the commit that made them."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from clusterspec.core.findings import catalogue as findings_catalogue
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes import admission, commits, diff, fields, paths, reverts
from clusterspec.verify.changes.checkout import Checkout, Commit, GitFailed
from clusterspec.verify.changes.commits import Blame
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.changes.model import Difference, FieldChange, Fingerprint
from clusterspec.verify.changes.suspect_fields import filter_relevant, is_decided_by_kubernetes, is_inert

_APPLIERS = frozenset({"Application", "Kustomization"})
_COMPARISON_KEY = HmacKey(b"these digests are compared, and not kept")


@dataclass(frozen=True, slots=True)
class FindingOrigin:
    """The changes behind a finding, reduced to their relevant fields, and their combined blame."""

    changes: tuple[Difference, ...] = ()
    blame: Blame = Blame()  # noqa: RUF009 - it is frozen

    def __bool__(self) -> bool:
        return bool(self.changes or self.blame.range)


def find_changes(before: Fingerprint, after: Fingerprint, cause: Cause) -> list[Difference]:
    """Return all changes to a finding's dependencies, and to the referrers of a broken reference."""
    if not cause.object:
        return []
    subject = parse_finding_object(cause.object)
    changes = [*paths.list_changes_on_path(before, after, [subject])]
    workloads = (subject, *map(Ref.read, cause.effects))
    settings = {
        ref for workload in workloads for ref in admission.find_admission_settings(workload, cause.message)
    }
    changes += filter(None, (diff.diff_object(before, after, ref) for ref in sorted(settings)))
    rule = findings_catalogue.find_rule(cause.reason)
    if rule and rule.check == "references":
        referrers = (ref for ref, state in after.objects.items() if subject in state.uses)
        changes += filter(None, (diff.diff_object(before, after, referrer) for referrer in referrers))
    return list({changed.object: changed for changed in changes}.values())


def parse_finding_object(name: str) -> Ref:
    """Return the object of a finding, which may also be a bare host name."""
    ref = Ref.read(name)
    return ref if ref.name else Ref("Host", "", name)


def trace_finding(
    before: Fingerprint, after: Fingerprint, cause: Cause, checkout: Checkout | None = None
) -> FindingOrigin:
    """Return a finding's likely origin. A commit is named only if it made all relevant changes."""
    if cause.object and (failed := trace_failed_apply(before, after, cause, checkout)):
        return failed
    all_changes = find_changes(before, after, cause)
    changes = filter_relevant(all_changes, cause.reason, cause.message, after) or all_changes
    if changes and is_decided_by_kubernetes(cause.reason):
        changes = _filter_direct(changes, before, after, parse_finding_object(cause.object)) or changes
    return FindingOrigin(tuple(changes), blame_changes(changes, checkout))


def _filter_direct(
    changes: Sequence[Difference], before: Fingerprint, after: Fingerprint, subject: Ref
) -> list[Difference]:
    """Keep the fields that name a missing object. Otherwise, drop the applications that are used indirectly."""
    if subject not in after.objects and all(changed.object != subject for changed in changes):
        naming = (
            replace(changed, fields=tuple(field for field in changed.fields if field.after == subject.name))
            for changed in changes
        )
        return [changed for changed in naming if changed.fields]
    indirect = {
        changed.object
        for changed, distance in paths.list_changes_with_distances(before, after, [paths.PathStart(subject)])
        if distance > 1 and changed.object.kind in {*CONTROLLER_KINDS, "ConfigMap", "Service"}
    }
    return [changed for changed in changes if changed.object not in indirect]


def blame_changes(changes: Sequence[Difference], checkout: Checkout | None) -> Blame:
    """Return the combined blame of the changes. It names a commit only if that commit made them all."""
    return _merge_blames([_blame_by_field(changed, checkout) for changed in changes])


def trace_failed_apply(
    before: Fingerprint, after: Fingerprint, cause: Cause, checkout: Checkout | None
) -> FindingOrigin | None:
    """Return the commits behind a revision that failed to apply, or None if the finding has another cause.

    Such a revision leaves no changed object to trace. If the error message names the objects that were rejected, the
    commits that edited those objects are blamed; otherwise the commits that edited the applied directory.
    """
    applier = parse_finding_object(cause.object)
    revisions = diff.find_revision_change(before, after, applier) if applier.kind in _APPLIERS else None
    if revisions is None or revisions[1].applied == revisions[1].attempted:
        return None  # there is no new revision, or it was applied successfully
    rejected_changes = [
        Difference(ref, "changed", declared_by=(ref,), revisions=revisions)
        for ref, state in after.objects.items()
        if state.applier == applier and f"{ref.kind}/{ref.namespace}/{ref.name} " in cause.message
    ]
    if rejected_changes:
        blame = _merge_blames([commits.blame_change(changed, checkout) for changed in rejected_changes])
    else:
        blame = commits.blame_folder(Difference(applier, "changed", revisions=revisions), checkout)
    return FindingOrigin(blame=blame)


def _blame_by_field(changed: Difference, checkout: Checkout | None) -> Blame:
    """Blame a change. If several commits edited the manifest, choose the newest writer of each changed field."""
    blame = commits.blame_change(changed, checkout)
    if blame.commit or not (checkout and blame.range and blame.candidates and changed.fields):
        return blame
    try:
        written = {
            commit: _list_written_fields(checkout, commit, changed.object) for commit in blame.candidates
        }
        cosmetic = {
            commit for commit in written if _is_cosmetic_commit(checkout, commit, changed, written[commit])
        }
        in_effect = {commit for commit in written if reverts.is_in_effect(checkout, commit, blame.range[1])}
    except GitFailed:
        return blame
    effective_fields = [field for field in changed.fields if not is_inert(changed, field)]
    if not all(written.values()):
        # A candidate's fields are unknown, as for a template, so only the cosmetic commits can be ruled out.
        if effective_fields and cosmetic:
            return commits.blame_change(changed, checkout, cleared=cosmetic)
        return blame
    writers = _find_writers(effective_fields or changed.fields, written, in_effect)
    if len(writers) != 1:
        candidates = tuple(commit for commit in blame.candidates if commit in writers)
        return replace(blame, candidates=candidates or blame.candidates)
    return commits.build_blame(checkout, blame.range, tuple(writers), is_known=True)


def _find_writers(
    changed_fields: Sequence[FieldChange], written: dict[Commit, set[str]], in_effect: set[Commit]
) -> set[Commit]:
    """Return the newest writer of each field. A field that no commit has written is a default of the API."""
    writers = set[Commit]()
    for field in changed_fields:
        editors = [commit for commit, written_paths in written.items() if field.path in written_paths]
        writers.update(editors[:1])
        # Several commits can each change their own line of a file in a ConfigMap.
        if field.path.startswith("data."):
            writers.update(in_effect.intersection(editors))
    return writers


def _is_cosmetic_commit(
    checkout: Checkout, commit: Commit, changed: Difference, written_paths: set[str]
) -> bool:
    """Whether a commit changed only plain manifests, and only fields with no effect on this object."""
    if not (written_paths and all(is_inert(changed, FieldChange(path, "changed")) for path in written_paths)):
        return False
    parsed_files = (checkout.manifests(commit.id, file) for file in commit.files)
    return all(
        documents and all(mapping_or_empty(manifest, "metadata").get("name") for manifest in documents)
        for documents in parsed_files
    )


def _list_written_fields(checkout: Checkout, commit: Commit, ref: Ref) -> set[str]:
    """Return the field paths that a commit changes in an object's manifest.

    The result is empty if none of the commit's files contains a plain YAML manifest of the object.
    """
    old = _flatten_manifests(checkout, commit.parents[0], commit.files, ref)
    new = _flatten_manifests(checkout, commit.id, commit.files, ref)
    return {path for path in {*old, *new} if old.get(path) != new.get(path)}


def _flatten_manifests(checkout: Checkout, revision: str, files: Sequence[str], ref: Ref) -> dict[str, str]:
    values: dict[str, str] = {}
    for file in files:
        for manifest in checkout.manifests(revision, file) or ():
            kind, name = manifest.get("kind"), mapping_or_empty(manifest, "metadata").get("name")
            if (kind, name) != (ref.kind, ref.name):
                continue
            if ref.kind == "Secret":
                values |= _flatten_secret(manifest)
            else:
                values |= fields.flatten_object(ref, manifest, _COMPARISON_KEY)
    return values


def _flatten_secret(manifest: JsonObject) -> dict[str, str]:
    values = {**mapping_or_empty(manifest, "data"), **mapping_or_empty(manifest, "stringData")}
    return {**{f"data.{name}": "" for name in values}, "data": _COMPARISON_KEY.digest(str(values))}


def _merge_blames(blames: Sequence[Blame]) -> Blame:
    if len(blames) <= 1:
        return next(iter(blames), Blame())
    from_git = [blame for blame in blames if blame.range]
    candidates = tuple(dict.fromkeys(commit for blame in from_git for commit in blame.candidates))
    if not candidates:
        return from_git[0] if len({blame.range for blame in from_git}) == 1 else Blame()
    if len(candidates) == 1 and all(blame.commit for blame in blames):
        return min(blames, key=lambda blame: blame.revert)  # no revert command unless all have one
    # The ranges differ if some changes are from an earlier push, so none of them need contain all candidates.
    return Blame(from_git[0].range, candidates)
