"""Repository rule: every referenced SecretStore exists."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import parked, secrets, unseen
from clusterspec.bootstrap.repository.analysis.secrets import SourceReference
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report references to SecretStores and generators that no manifest defines."""
    defined_objects = {(obj.kind, obj.namespace, obj.name) for obj in (*repo.manifests, *repo.written)}
    cluster_scoped = {
        (kind, name)
        for kind, namespace, name in defined_objects
        if not namespace or kind.startswith("Cluster")
    }
    for secret in secrets.list_external_secrets(repo):
        for reference in secrets.list_store_refs(secret):
            if reference.kind == "ClusterSecretStore":
                if (reference.kind, reference.name) not in cluster_scoped:
                    yield from _report_missing(repo, reference)
            elif not _is_defined(reference, defined_objects, cluster_scoped):
                yield from _report_missing(repo, reference)
        for reference in secrets.list_generator_refs(secret):
            if (
                not _is_defined(reference, defined_objects, cluster_scoped)
                and ("ClusterGenerator", reference.name) not in cluster_scoped
            ):
                yield from _report_missing(repo, reference)


def _is_defined(
    reference: SourceReference,
    defined_objects: set[tuple[str, str, str]],
    cluster_scoped: set[tuple[str, str]],
) -> bool:
    # Flux or Kustomize sets the namespace of a manifest that has none.
    if not reference.owner.namespace:
        return any((kind, name) == (reference.kind, reference.name) for kind, _, name in defined_objects)
    is_in_namespace = (reference.kind, reference.owner.namespace, reference.name) in defined_objects
    return is_in_namespace or (reference.kind, reference.name) in cluster_scoped


def _report_missing(repo: Repository, reference: SourceReference) -> Iterator[Violation | Undetermined]:
    prefix = "" if reference.kind.startswith("Cluster") else f"{reference.owner.namespace}/"
    if repo.is_provided(f"{reference.kind} {prefix}{reference.name}"):
        return
    if "${" in reference.name:
        yield Undetermined(
            reference.place,
            str(reference.owner),
            f"cannot determine which {reference.kind} {reference.name} resolves to",
            cause=reference.name,
        )
        return
    other_kinds = sorted(
        {obj.kind for obj in repo.written if obj.name == reference.name and obj.kind.endswith("SecretStore")}
    )
    hint = f"; there is a {other_kinds[0]} of that name" if other_kinds else ""
    violation = Violation(
        reference.place,
        str(reference.owner),
        f"it refers to {reference.kind} {reference.name}, which nothing defines{hint}",
        f"a {reference.kind} of that name, or the name and kind of an existing one",
        cause=f"{reference.kind} {reference.name}",
    )
    yield unseen.unless_source_unread(repo, violation, reference.kind, reference.name)


DECISION = Decision(
    slug="stores-resolve",
    signs="(?i)storeRef|generatorRef",
    incident="store-missing",
    applies=secrets.why_not_applicable,
    check=parked.downgrade_unapplied(check),  # Findings in files that are not deployed count as minor.
)
