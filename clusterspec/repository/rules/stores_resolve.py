"""Every referenced SecretStore exists."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.repository import Repository
from clusterspec.repository.rule import Finding, Rule, Unsure
from clusterspec.repository.rules import _parked, _secrets, _unseen
from clusterspec.repository.rules._secrets import Use


def check(repo: Repository) -> Iterator[Finding | Unsure]:
    """References to stores and generators that no manifest defines."""
    known = {(each.kind, each.namespace, each.name) for each in (*repo.manifests, *repo.written)}
    wide = {(kind, name) for kind, namespace, name in known if not namespace or kind.startswith("Cluster")}
    for one in _secrets.external(repo):
        for use in _secrets.stores(one):
            if use.kind == "ClusterSecretStore":
                if (use.kind, use.name) not in wide:
                    yield from _missing(repo, use)
            elif not _is_there(use, known, wide):
                yield from _missing(repo, use)
        for use in _secrets.generators(one):
            if not _is_there(use, known, wide) and ("ClusterGenerator", use.name) not in wide:
                yield from _missing(repo, use)


def _is_there(use: Use, known: set[tuple[str, str, str]], wide: set[tuple[str, str]]) -> bool:
    # What is written without a namespace gets one by Flux or Kustomize.
    if not use.one.namespace:
        return any((kind, name) == (use.kind, use.name) for kind, _, name in known)
    return (use.kind, use.one.namespace, use.name) in known or (use.kind, use.name) in wide


def _missing(repo: Repository, use: Use) -> Iterator[Finding | Unsure]:
    within = "" if use.kind.startswith("Cluster") else f"{use.one.namespace}/"
    if repo.is_provided(f"{use.kind} {within}{use.name}"):
        return
    if "${" in use.name:
        yield Unsure(use.place, str(use.one), f"which {use.kind} {use.name} will be", cause=use.name)
        return
    same = sorted(
        {each.kind for each in repo.written if each.name == use.name and each.kind.endswith("SecretStore")}
    )
    hint = f"; there is a {same[0]} of that name" if same else ""
    finding = Finding(
        use.place,
        str(use.one),
        f"it refers to {use.kind} {use.name}, which nothing defines{hint}",
        f"a {use.kind} of that name, or the name and kind of one that is there",
        cause=f"{use.kind} {use.name}",
    )
    yield _unseen.unless_unseen(repo, finding, use.kind, use.name)


RULE = Rule(
    slug="stores-resolve",
    signs="(?i)storeRef|generatorRef",
    incident="store-missing",
    applies=_secrets.none_external,
    check=_parked.only_applied(check),
)
