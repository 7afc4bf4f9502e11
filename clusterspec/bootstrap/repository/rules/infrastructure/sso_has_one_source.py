"""Repository rule: SSO client credentials have one source.

The application and the identity provider must read the same OIDC client secret, or signing in fails.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import PurePosixPath

from clusterspec.bootstrap.repository.analysis import secrets
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Expression, FileLocation, RenderedObject
from clusterspec.core.jsonobjects import walk_strings

CREDENTIAL = re.compile(r"client[_-]?secret|oidc|oauth", re.IGNORECASE)
PROVIDERS = re.compile(r"^(authentik_provider_oauth2|keycloak_openid_client|zitadel_application_oidc)$")
SATISFIES = "one Vault path that Terraform writes and that both the client and the provider read"


def check(repo: Repository) -> Iterator[Violation]:
    """Report SSO credentials that are generated for one side only, or that have two sources."""
    for external_secret in secrets.list_external_secrets(repo):
        if _is_credential(external_secret):
            for generator in secrets.list_generator_refs(external_secret):
                message = f"{generator.kind} {generator.name} generates credentials that differ from the SSO provider's"
                yield Violation(generator.place, str(external_secret), message, SATISFIES)
    yield from _check_store_paths(repo)
    yield from _check_terraform(repo)


def _is_credential(external_secret: RenderedObject) -> bool:
    target = str(external_secret.get(*secrets.spec_path(external_secret), "target", "name", default=""))
    keys = [key for key, _, _ in secrets.list_remote_keys(external_secret)] + list(
        external_secret.get("spec", "target", "template", "data", default={})
    )
    return any(re.search(r"client[_-]?secret", key, re.IGNORECASE) for key in keys) or bool(
        re.search(
            r"(oidc|oauth).*(client|secret)|client-secret", f"{external_secret.name} {target}", re.IGNORECASE
        )
    )


def _check_store_paths(repo: Repository) -> Iterator[Violation]:
    """Report Secrets whose client credentials come from two different paths in the store."""
    sources: dict[tuple[str, str], list[tuple[str, FileLocation, RenderedObject]]] = defaultdict(list)
    for external_secret in secrets.list_external_secrets(repo):
        target = str(external_secret.get("spec", "target", "name", default=external_secret.name))
        for key, path, place in secrets.list_remote_keys(external_secret):
            if re.search(r"client[_-]?(secret|id)", key, re.IGNORECASE):
                sources[external_secret.namespace, target].append(
                    (path.removeprefix("kv/"), place, external_secret)
                )
    for entries in sources.values():
        first = entries[0][0]
        for path, place, external_secret in entries[1:]:
            if path != first:
                yield Violation(
                    place,
                    str(external_secret),
                    f"the client credentials come from both {first} and {path}",
                    SATISFIES,
                )


def _check_terraform(repo: Repository) -> Iterator[Violation]:
    """Report OIDC clients in Terraform whose secret is hard-coded, or is generated but not stored in Vault."""
    for block in repo.blocks:
        if block.kind != "resource" or not block.labels or not PROVIDERS.match(block.labels[0]):
            continue
        secret = block.body.get("client_secret")
        if isinstance(secret, str) and not isinstance(secret, Expression) and "${" not in secret:
            yield Violation(
                block.at("client_secret"), str(block), "its client_secret is in plain text", SATISFIES
            )
            continue
        random_resource = re.search(r"random_(?:password|string|id)\.\w+", str(secret))
        if random_resource and not _is_stored(repo, block, random_resource[0]):
            message = f"{random_resource[0]} generates its secret, but nothing stores the secret in Vault"
            yield Violation(block.at("client_secret"), str(block), message, SATISFIES)


def _is_stored(repo: Repository, block: Block, random_resource: str) -> bool:
    folder = PurePosixPath(block.file).parent
    return any(
        random_resource in text
        for other in repo.blocks
        if PurePosixPath(other.file).parent == folder and other.labels and "vault" in other.labels[0]
        for _, text in walk_strings(other.body)
    )


def _skip_reason(repo: Repository) -> str:
    if any(
        block.labels and PROVIDERS.match(block.labels[0]) for block in repo.blocks if block.kind == "resource"
    ):
        return ""
    has_credentials = any(
        _is_credential(external_secret) for external_secret in secrets.list_external_secrets(repo)
    )
    return "" if has_credentials else "this repository manages no SSO client credentials"


DECISION = Decision(
    slug="sso-has-one-source",
    optional=True,
    signs=r"(?i)client.?secret|oauth|oidc",
    incident="sso-two-sources",
    reads=("yaml", "rendered", "hcl"),
    applies=_skip_reason,
    check=check,
)
