"""Compares two fingerprints of a cluster to find which objects changed, and whether GitOps changed them.

Values that may be secret are stored as keyed digests, which can be compared only if both fingerprints used the same
key.
"""

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.core.findings.ref import Ref
from clusterspec.verify.changes import fields
from clusterspec.verify.changes.model import (
    HIDDEN_PREFIX,
    PRESENCE_MARKER,
    ChangeAction,
    DesiredState,
    Difference,
    FieldChange,
    Fingerprint,
    Revision,
    strip_kustomize_hash,
)

_MAX_OWNER_DEPTH = 6
"""Limits how many appliers and owners are followed, because they can form a cycle."""
_GITOPS_FIELD_MANAGERS = ("kustomize-controller", "argocd")
_HELM_INPUT_KINDS = frozenset({"ConfigMap", "Secret", "OCIRepository", "HelmRepository", "GitRepository"})


def list_differences(before: Fingerprint, after: Fingerprint) -> tuple[Difference, ...]:
    """Return the added, removed and changed objects. Skip objects that either run could not read."""
    changes = (diff_object(before, after, ref) for ref in sorted({*before.objects, *after.objects}))
    return tuple(filter(None, changes))


def diff_object(before: Fingerprint, after: Fingerprint, ref: Ref) -> Difference | None:
    """Return how one object differs; None if it does not, or if that is not known."""
    old, new = before.objects.get(ref), after.objects.get(ref)
    # A generated ConfigMap whose hash suffix changed counts as one changed object, under its new name.
    if not (old and new) and strip_kustomize_hash(ref.name) != ref.name:
        if old and _find_other_generation(after, ref):
            return None  # reported under the new name
        old = old or _find_other_generation(before, ref)
    changed_fields: tuple[FieldChange, ...] = ()
    action: ChangeAction = "changed"
    if old and new:
        if ref.kind == "Secret" and not all(
            fields.DATA_WRITE_TIME_FIELD in state.fields for state in (old, new)
        ):
            return None  # only the write time shows a change of a Secret, and one run lacks it
        has_digests = bool(before.key) and before.key == after.key
        if old.fields != new.fields:
            same_scrubbing = before.scrubbed == after.scrubbed
            changed_fields = tuple(
                _diff_fields(old, new, has_digests=has_digests, same_scrubbing=same_scrubbing)
            )
        may_have_hidden_change = not has_digests and _has_new_version(old, new)
        if not (changed_fields or may_have_hidden_change):
            return None
    elif (new and before.lacks(ref)) or (old and after.lacks(ref)):
        action = "added" if new else "removed"
    else:
        return None  # the run without the object did not list its kind or namespace
    # The removal of a field, or a change of a label, may leave the time of the last write as it was.
    written_at, field_manager = "", ""
    if new and (not old or new.written > old.written):
        written_at, field_manager = new.written, new.by
    declared_by, applier = _trace_origin(after if new else before, ref)
    change = Difference(
        ref,
        action,
        changed_fields,
        between=(before.taken, after.taken),
        at=written_at,
        by=field_manager,
        applier=applier,
        declared_by=declared_by,
        rollout=old.rollout if old else "",
    )
    if applier and _came_from_git(change, before, after):
        return replace(change, revisions=find_revision_change(before, after, applier))
    return change


def _came_from_git(changed: Difference, before: Fingerprint, after: Fingerprint) -> bool:
    """Whether GitOps made the change. A new revision alone does not rule out another writer."""
    if sources := changed.declared_by[1:]:  # the first entry is the object itself
        # The object is rendered by a chart or an operator, whose output can change without a commit. Blame Git only
        # if an input object changed, or if the chart itself is stored in a GitRepository.
        old, new = (
            [fingerprint.objects.get(source, DesiredState()).fields for source in sources]
            for fingerprint in (before, after)
        )
        return not changed.is_by_hand and (old != new or any(ref.kind == "GitRepository" for ref in sources))
    if changed.by:
        return changed.by.startswith(_GITOPS_FIELD_MANAGERS)
    # No new write was recorded. Assume GitOps, unless Flux applies the object and its last write time is known:
    # Flux uses server-side apply, which records the time of every change.
    is_applied_by_flux = changed.applier is not None and changed.applier.kind == "Kustomization"
    last_write = after.objects.get(changed.object, DesiredState()).written
    # Write times have whole seconds. If the earlier snapshot is from the same second, Flux may have written again.
    is_ambiguous = before.taken.startswith(last_write.removesuffix("Z"))
    return not (is_applied_by_flux and last_write) or is_ambiguous


def _find_other_generation(fingerprint: Fingerprint, ref: Ref) -> DesiredState | None:
    """Return the newest version of a generated ConfigMap that has a different hash suffix."""
    name = strip_kustomize_hash(ref.name)
    others = (
        state
        for other, state in fingerprint.objects.items()
        if (other.kind, other.namespace) == (ref.kind, ref.namespace)
        and name == strip_kustomize_hash(other.name) != other.name
    )
    return max(others, key=lambda state: state.written, default=None)


def _diff_fields(
    old: DesiredState, new: DesiredState, *, has_digests: bool, same_scrubbing: bool
) -> Iterator[FieldChange]:
    """Yield the changed fields, metadata last.

    `has_digests` means that both states have digests made with the same key. `same_scrubbing` means that both or
    neither were scrubbed; only then is a missing field a real difference.
    """
    was_written = (old.version, old.written) != (new.version, new.written)
    for path in sorted({*old.fields, *new.fields}, key=lambda path: (path.startswith("metadata."), path)):
        old_value, new_value = old.fields.get(path), new.fields.get(path)
        if old_value == new_value:
            continue
        action: ChangeAction = "changed"
        if old_value is None or new_value is None:
            action = "added" if old_value is None else "removed"
            is_real = same_scrubbing
        elif old_value.startswith(HIDDEN_PREFIX) != new_value.startswith(HIDDEN_PREFIX):
            is_real = same_scrubbing and was_written  # without a write, only the redaction rules have changed
        else:
            is_real = has_digests or not old_value.startswith(HIDDEN_PREFIX)
        if is_real and action == "changed" and path == fields.DATA_WRITE_TIME_FIELD:
            yield FieldChange("data", "changed")
        elif is_real:
            yield FieldChange(path, action, _format_value(old_value), _format_value(new_value))


def _format_value(value: str | None) -> str:
    return "" if value is None or value == PRESENCE_MARKER or value.startswith(HIDDEN_PREFIX) else value


def _has_new_version(old: DesiredState, new: DesiredState) -> bool:
    """Return whether the object's version changed, so that a value that was not recorded may differ."""
    return bool(old.version and new.version) and old.version != new.version


def _trace_origin(fingerprint: Fingerprint, ref: Ref) -> tuple[tuple[Ref, ...], Ref | None]:
    """Return the objects whose manifests define an object, and their Kustomization or Application."""
    declared_by = [ref]
    for _ in range(_MAX_OWNER_DEPTH):
        state = fingerprint.objects.get(ref, DesiredState())
        if ref.kind == "HelmRelease" and len(declared_by) > 1:
            declared_by += (used for used in state.uses if used.kind in _HELM_INPUT_KINDS)
        if state.applier and state.applier.kind != "HelmRelease":
            return tuple(dict.fromkeys(declared_by)), state.applier
        if (parent := state.applier or state.owner) is None:
            break
        declared_by.append(ref := parent)
    return tuple(dict.fromkeys(declared_by)), None


def find_revision_change(
    before: Fingerprint, after: Fingerprint, applier: Ref
) -> tuple[Revision, Revision] | None:
    """Return an applier's old and new revision, if exactly one of its sources advanced."""
    old = [revision for revision in before.revisions if revision.applier == applier]
    new = [revision for revision in after.revisions if revision.applier == applier]
    for added in new[len(old) :]:
        # A new applier has no old revision, so use the revision of other appliers of the same source.
        siblings = {
            revision.applied for revision in before.revisions if added.url and revision.url == added.url
        }
        applied = siblings.pop() if len(siblings) == 1 else ""
        old.append(Revision(applier, applied, url=added.url, path=added.path))
    advanced_revisions = [
        (old_revision, new_revision)
        for old_revision, new_revision in zip(old, new, strict=False)
        if old_revision.applied
        and new_revision.attempted
        and old_revision.applied != new_revision.attempted
        and old_revision.url == new_revision.url
    ]
    return advanced_revisions[0] if len(advanced_revisions) == 1 else None
