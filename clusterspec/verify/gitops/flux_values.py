"""Determines whether a HelmRelease has been released with the edited values of its ``valuesFrom``.

Secrets are usually not read, so the time at which one was written is known only as a span. A release within that span
counts if its digest of the values differs from the baseline's. A producer is an object, such as an ExternalSecret,
from which a controller writes a Secret.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from clusterspec.check.health.backups.objects import texts_at
from clusterspec.check.health.fields import get_owner
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_string
from clusterspec.core.kube import flux
from clusterspec.verify.changes import fields
from clusterspec.verify.gitops.change import NO_FILES, FileSet
from clusterspec.verify.gitops.flux_inputs import ChangedInputs, EditedConfig
from clusterspec.verify.verdicts.write_times import find_write_span

_NOT_ABOUT_VALUES = re.compile(
    r"(?:^|\.)(?:metadata|refresh\w+|resyncInterval|suspend|secretStoreRef|vaultAuthRef|(?:creation|deletion)Policy)\b"
)
_TEMPLATE_KEY = "spec.target.template.data."
_SECRET_NAME_FIELDS = ("spec.secretTemplates.name", "spec.managedSecretReference.secretName")
"""Where a SopsSecret and an InfisicalSecret name their Secrets."""


@dataclass(frozen=True, slots=True)
class EditedValues:
    """A ConfigMap or Secret in ``valuesFrom`` that was written between ``earliest`` and ``latest``, where known."""

    object: Ref
    files: FileSet
    earliest: datetime | None
    latest: datetime | None


def find_edited_values(inputs: ChangedInputs, release: flux.HelmRelease) -> Iterator[EditedValues]:
    """Yield the values that the change has edited, directly or through a producer."""
    snapshot = inputs.snapshot
    for ref, key in release.values_from:
        written = text.parse_utc_time(fields.find_last_write(snapshot.get(ref))[0])
        for config in inputs.settings([(ref, key)]):
            yield EditedValues(ref, config.edit.files, *find_write_span(inputs, config))
        for config in inputs.settings((producer, "") for producer in _list_producers(snapshot, ref)):
            if not _may_change_values(inputs, config, key):
                continue
            if written and _has_synced(snapshot.get(config.object)):
                yield EditedValues(ref, config.edit.files, written, written)
            else:
                yield EditedValues(ref, config.edit.files, find_write_span(inputs, config)[0], None)


def find_unreleased(
    inputs: ChangedInputs, ref: Ref, edited: Sequence[EditedValues], last_attempt: datetime | None
) -> Ref | None:
    """Return a ConfigMap or Secret whose new values a HelmRelease has not used yet."""
    # `flux reconcile` makes helm-controller read the values, but equal values lead to no release.
    requested = text.parse_utc_time(flux.HelmRelease(inputs.snapshot.get(ref)).last_request)
    has_new_digest = _has_new_values_digest(inputs, ref)
    for values in edited:
        if values.earliest is None or (requested and requested >= (values.latest or values.earliest)):
            continue
        if last_attempt and last_attempt >= values.earliest:
            # A release inside the span counts unless its values are known to be the old ones (None is unknown).
            is_released = has_new_digest is not False or bool(values.latest and last_attempt >= values.latest)
        else:
            # A later commit to the same Kustomization moves the span past the release.
            is_estimate = values.earliest != values.latest
            is_released = has_new_digest and is_estimate and _is_only_edit(inputs, ref, edited)
        if not is_released:
            return values.object
    return None


def _has_new_values_digest(inputs: ChangedInputs, ref: Ref) -> bool | None:
    """Whether a HelmRelease has attempted other values than in the baseline; None if that is unknown."""
    comparison = inputs.change.comparison
    if not (comparison and comparison.before and comparison.before.key == comparison.now.key):
        return None
    old, new = comparison.before.objects.get(ref), comparison.now.objects.get(ref)
    return old.values_digest != new.values_digest if old and new and old.values_digest else None


def _is_only_edit(inputs: ChangedInputs, ref: Ref, edited: Sequence[EditedValues]) -> bool:
    """Whether a single commit to a single object is the only possible source of a release's new values."""
    change, files = inputs.change, edited[0].files
    if len(edited) > 1 or inputs.find_spec_edits(ref) != NO_FILES or not (files and change.history):
        return False
    paths = (f":(top,literal){file}" for file in files)
    commits = change.history.git_output("rev-list", f"{change.since}..{change.commit}", "--", *paths)
    return len(commits.split()) == 1


def _list_producers(snapshot: Snapshot, secret: Ref) -> list[Ref]:
    """Return the objects from which a Secret is written, and the ConfigMaps that hold their templates."""
    if secret.kind != "Secret":
        return []
    candidates = (
        get_owner(snapshot, secret),
        Ref("OnePasswordItem", secret.namespace, secret.name),
        *snapshot.derived(ReferenceIndex).makers.get(secret, ()),
        *(
            ref
            for kind in ("SopsSecret", "InfisicalSecret")
            for ref, item in snapshot.of(kind, secret.namespace).items()
            if secret.name in texts_at(item, *_SECRET_NAME_FIELDS)
        ),
    )
    # The edit of a SealedSecret is already found, key by key, as an edit of its Secret.
    producers = {ref for ref in candidates if ref and ref in snapshot.objects and ref.kind != "SealedSecret"}
    templates = {
        Ref("ConfigMap", secret.namespace, name)
        for producer in producers
        for name in texts_at(snapshot.get(producer), "spec.target.template.templateFrom.configMap.name")
    }
    return sorted(producers | templates)


def _may_change_values(inputs: ChangedInputs, producer: EditedConfig, key: str) -> bool:
    differences = inputs.change.comparison.differences if inputs.change.comparison else ()
    paths = [
        field.path for change in differences if change.object == producer.object for field in change.fields
    ]
    edited = paths or producer.edit.keys
    other_fields = [path for path in edited if not path.startswith(_TEMPLATE_KEY)]
    return f"{_TEMPLATE_KEY}{key}" in edited or not all(map(_NOT_ABOUT_VALUES.search, other_fields))


def _has_synced(producer: JsonObject) -> bool:
    """Whether a producer reports its current generation. External Secrets writes "GENERATION-HASH"."""
    synced = get_string(producer, "status", "syncedResourceVersion").partition("-")[0]
    generation = synced or get_string(producer, "status", "observedGeneration")
    return bool(generation) and generation == get_string(producer, "metadata", "generation")
