"""Data classes for fingerprints and their differences."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import flattening
from clusterspec.core.kube.objects import ALL_NAMESPACES

HIDDEN_PREFIX = flattening.HIDDEN_PREFIX
"""The prefix of a hidden value. The keyed digest follows if a key was available."""
PRESENCE_MARKER = flattening.PRESENCE_MARKER
"""The placeholder for a field whose presence alone is recorded."""
SHORT_COMMIT_LENGTH = 10
_FIELDS_SHOWN = 4
ChangeAction = Literal["added", "removed", "changed"]
_INTERACTIVE_FIELD_MANAGERS = ("kubectl", "k9s", "headlamp", "node-fetch", "Mozilla")
"""Field manager prefixes of interactive tools."""
_HASH_SUFFIX = re.compile(r"-[2456789bcdfghkmt]{10}$")


def strip_kustomize_hash(name: str) -> str:
    """Return the name of a ConfigMap or a Secret without the hash that kustomize appends to it."""
    return _HASH_SUFFIX.sub("", name)


@dataclass(frozen=True, slots=True)
class BoundVolume:
    """The PersistentVolume of a PVC. `uid` and `reclaim_policy` are "" if the volume was not read.

    `database_uid` identifies the replicated database of which the PVC holds one instance, if any.
    """

    name: str
    uid: str = ""
    reclaim_policy: str = ""
    database_uid: str = ""


@dataclass(frozen=True, slots=True)
class DesiredState:
    """The desired state of one object.

    Attributes:
        fields: values by path, such as "spec.template.spec.containers[web].image".
        version: changes with every write, even one that restores an earlier value.
        written: the time of the last write in ISO 8601; "" if unknown.
        by: the field manager of the last write; "" if unknown.
        applier: the Kustomization, HelmRelease or Application that applies the object.
        uses: the objects that it needs or that configure it.
        calls: the Services whose hostnames appear in its configuration.
        hosts: a route's hostnames, or a Service's load balancer addresses.
        group: the API group of a custom resource.
        rollout: the revision of a Deployment, as ``kubectl rollout undo`` takes it.
        volume: the volume that holds a PVC's data.
        mounts: a workload's writable persistent volumes, by "CONTAINER:PATH".
        data_settings: keyed digests of the settings that select where a workload keeps its data.
        values_digest: a keyed digest of the values that a HelmRelease last tried to release.

    """

    fields: Mapping[str, str] = field(default_factory=dict[str, str])
    version: str = ""
    written: str = ""
    by: str = ""
    applier: Ref | None = None
    owner: Ref | None = None
    uses: tuple[Ref, ...] = ()
    calls: tuple[Ref, ...] = ()
    hosts: tuple[str, ...] = ()
    group: str = ""
    rollout: str = ""
    volume: BoundVolume | None = None
    mounts: Mapping[str, str] = field(default_factory=dict[str, str])
    data_settings: Mapping[str, str] = field(default_factory=dict[str, str])
    values_digest: str = ""


@dataclass(frozen=True, slots=True)
class Revision:
    """The revisions of one source of a Flux Kustomization or an Argo CD Application.

    A revision is a commit hash, another source-specific identifier, or "".

    Attributes:
        applied: The last revision that was applied successfully.
        attempted: The last revision that was tried. Its objects may be in the cluster even if the attempt failed.
        url: The source URL without credentials.
        path: The directory in the source.

    """

    applier: Ref
    applied: str = ""
    attempted: str = ""
    url: str = ""
    path: str = ""


@dataclass(frozen=True, slots=True)
class Fingerprint:
    """The desired state of a cluster, without secrets.

    Attributes:
        taken: the capture time in ISO 8601.
        key: identifies the digest key without revealing it; "" if there are no digests.
        objects: all objects except transient ones, such as pods, and test objects.
        complete: for each kind, the namespaces that were listed completely.
        controllers: the workloads that act on the custom resources of each API group.
        scrubbed: whether the fingerprint was built from a snapshot, from which most values have been removed.
        cluster: the UID of the namespace kube-system; "" if the user cannot read it.
        records_volumes: false for the fingerprints of older releases, which lack `DesiredState.volume`.
        records_all_paths: false if, as in older releases, `data_settings` lack most paths outside a volume.

    """

    taken: str
    key: str = ""
    objects: Mapping[Ref, DesiredState] = field(default_factory=dict[Ref, DesiredState])
    complete: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])
    revisions: tuple[Revision, ...] = ()
    controllers: Mapping[str, tuple[Ref, ...]] = field(default_factory=dict[str, tuple[Ref, ...]])
    scrubbed: bool = False
    cluster: str = ""
    records_volumes: bool = False
    records_all_paths: bool = False

    def lacks(self, ref: Ref) -> bool:
        """Whether an object is known not to exist."""
        namespaces = self.complete.get(ref.kind, ())
        return ref not in self.objects and (ALL_NAMESPACES in namespaces or ref.namespace in namespaces)

    def __repr__(self) -> str:
        return f"Fingerprint({len(self.objects)} objects at {self.taken})"


@dataclass(frozen=True, slots=True)
class FieldChange:
    """A changed field. `before` and `after` are "" if the value is absent or hidden."""

    path: str
    action: ChangeAction
    before: str = ""
    after: str = ""

    def __str__(self) -> str:
        path = self.path.removeprefix("spec.template.spec.")
        if self.action == "changed":
            known = self.before and self.after
            return f"{path}: {self.before} → {self.after}" if known else f"{path} changed"
        value = self.before or self.after
        return f"{path}{f'={value}' if value else ''} {self.action}"


@dataclass(frozen=True, slots=True)
class Difference:
    """How one object differs between two fingerprints.

    Attributes:
        fields: The changed fields. Empty if the object was added or removed, or if only its version changed.
        between: The capture times of the two fingerprints.
        at: The time at which the change was written; "" if unknown, as for a removal.
        by: The field manager that wrote the change; "" if unknown.
        applier: The Kustomization or Application that applies the object or the object's HelmRelease.
        declared_by: The objects whose manifests define this object: first the object itself, then its owners, its
            HelmRelease and the sources of the Helm values.
        revisions: The source revisions before and after the change. None if they are equal, or if a client other than
            the GitOps controller wrote the object.
        rollout: A Deployment's rollout revision before the change.
        cleared: The number of further changed fields that were ruled out as the cause of a failure.

    """

    object: Ref
    action: ChangeAction
    fields: tuple[FieldChange, ...] = ()
    between: tuple[str, str] = ("", "")
    at: str = ""
    by: str = ""
    applier: Ref | None = None
    declared_by: tuple[Ref, ...] = ()
    revisions: tuple[Revision, Revision] | None = None
    rollout: str = ""
    cleared: int = 0

    @property
    def range(self) -> tuple[str, str] | None:
        """The last revision without the change and the first revision with it."""
        if self.revisions is None:
            return None
        before, after = self.revisions
        return before.applied, after.attempted or after.applied

    @property
    def is_by_hand(self) -> bool:
        """Whether the change was made with an interactive tool such as kubectl."""
        return self.by.startswith(_INTERACTIVE_FIELD_MANAGERS)

    @property
    def what(self) -> str:
        """A readable summary of the changed fields."""
        if self.action != "changed":
            return "created" if self.action == "added" else "deleted"
        descriptions = [str(changed) for changed in self.fields[:_FIELDS_SHOWN]]
        if rest := len(self.fields) - len(descriptions) + self.cleared:
            descriptions.append(text.pluralize(rest, "more field"))
        return ", ".join(descriptions) or "a value that is not recorded was updated"

    @property
    def when(self) -> str:
        """The time and the writer, in words."""
        if self.at:
            return f"at {text.format_display_time(self.at)}{self.by and f' by {self.by}'}"
        return f"between {text.format_display_time(self.between[0])} and {text.format_display_time(self.between[1])}"

    def __str__(self) -> str:
        return f"{self.object}: {self.what}; {self.when}"
