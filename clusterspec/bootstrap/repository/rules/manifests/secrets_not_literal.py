"""Repository rule: manifests contain no literal secrets.

A value is reported if it passes three tests:

1. It is in a Secret (`_find_literals`), or its key suggests a secret and it is not a name (`_is_secret_setting`).
2. It is plain text, rather than a variable, a ciphertext or a lookup such as ``vault:path`` (`_is_literal`).
3. It is written in the file, and is not a sample such as ``<password>`` (`_is_hardcoded`).

Likely placeholders are only minor violations. `cause` holds hashes of the secrets until `_group_by_file` runs.
"""

import base64
import hmac
import os
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any, TypeGuard

from clusterspec.bootstrap.repository.analysis import parked, pod_templates, secret_names, secret_samples
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER
from clusterspec.bootstrap.repository.decision import Decision, Violation, build_kind_pattern
from clusterspec.bootstrap.repository.reading import argo, flux
from clusterspec.bootstrap.repository.reading.hcl import Block, all_blocks
from clusterspec.bootstrap.repository.reading.helm import HelmRelease, ValuesLayer
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES as KUSTOMIZATIONS
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, file_name_of
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Expression, FileLocation, Map, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty, walk_values
from clusterspec.core.redaction import names
from clusterspec.core.text import decode_base64_strictly
from clusterspec.probes.secret_stores.forms import SECRET_IN_URL, find_captures, holds_secret

_HMAC_KEY = os.urandom(32)
REFERENCE_KEY = re.compile(
    r"(?:existing|vault|ref$|name$|path$|file$|policy|field|property|enabled|create|mount|class|audiences?|ttl|type)",
    re.IGNORECASE,
)
"""Keys that refer to or describe a secret, rather than hold one."""
REFERENCE_FIELDS = {
    "secretKeys",
    "secretKeyRef",
    "remoteRef",
    "passwordSecretRef",
    "match",
    "rewrite",
    "keys",
    "secretRef",
}
"""Fields whose nested strings are key names, not secret values."""
NON_SECRET_KEY = re.compile(
    r"(?:user(name)?|host(name)?|url|uri|endpoint|port|email|name|domain|region|bucket|database|db|"
    r"address|client.?id|project|repository|schema|server|type|(?<![a-z])ip)$",
    re.IGNORECASE,
)
"""Secret keys whose values are not confidential."""
# Keys that hold an identifier, such as ALEXA_SKILL_ID, tenantId or volumeHandle.
_IDENTIFIER_KEY = re.compile(
    r"(?:^|[_.-])(?i:u?u?id|gu?id|arn)$|[a-z](?:I[dD]|Arn|ARN)$|(?i:handle|identifier)$"
)
SATISFIES = "an ExternalSecret or a SealedSecret, and a reference to it"
NOT_SECRET = re.compile(
    r"^(?:(?i:true|false|yes|off|none|null)|disabled|enabled|\d{1,6})?$|^[A-Z][A-Z0-9_]+$|^[./]|^-----BEGIN CERT"
)
"""Booleans, small numbers, variable names, paths and public certificates."""
SWITCH = re.compile(r"true|false|yes|off", re.IGNORECASE)
FILE = re.compile(r"\.(?:cfg|conf|config|env|ini|json|properties|sh|toml|xml|ya?ml)$")
LINE = re.compile(
    rf"^[ \t]{{0,80}}[\"']?[\w.-]{{0,80}}{names.CREDENTIAL_PATTERN}"
    r"[\"']?[ \t]*[:=][ \t]*[\"']?([^\"'\n]+)",
    re.IGNORECASE | re.MULTILINE,
)
"""Matches a line that assigns a secret in an embedded configuration file, and captures the value."""
MIN_SECRET_LENGTH = 3
"""The minimum length of a value that counts as a secret."""
_CREDENTIAL_LOOKALIKE = re.compile(r"trustStorePassword=\S+|^(?:mailto|static):[^\s:@]+@")
"""Text that only resembles credentials: a Java trust store password, or an email address."""
SAMPLE = re.compile(
    r"^<.*>$|^\[.*\]$|^(?:x+|\*+|\.+|__\w+__)$|example|placeholder|dummy|redacted|^your[-_ ]|^todo|^insert|^replace",
    re.IGNORECASE,
)
"""Placeholders that tell the reader to insert a secret."""
EXAMPLE_SECRET = re.compile(
    r"change.?(?:me|it|this)|^(?:my|test|fake|sample|super|some)|password|secret|token|^admin$", re.IGNORECASE
)
"""Typical example passwords. In a manifest that may be applied, they count as real secrets."""
SIGNS = (
    build_kind_pattern("Secret")
    + rf"|secretGenerator|(?i:{names.CREDENTIAL_PATTERN})"
    + r"[\"']?\s{0,40}(?:value)?[:=] *[\"']?(?!op://|ref\+)[\w+/]"
)


def check(repo: Repository) -> Iterator[Violation]:
    """Report plaintext secrets in Secrets, Helm values, container environments and Terraform.

    Git keeps every file, so unapplied files and values that a patch replaces count too.
    """
    # Report each secret once, however often it is rendered.
    violations = {
        (violation.place, violation.found): violation for violation in reversed(list(_scan_repository(repo)))
    }
    return _group_by_file(
        [
            replace(violation, minor=violation.minor or secret_samples.is_allowed(repo, violation.place))
            for violation in violations.values()
        ]
    )


def _group_by_file(violations: list[Violation]) -> Iterator[Violation]:
    """Group violations by file, and merge files that share a secret, because they are fixed together."""
    groups: list[set[str]] = []
    for violation in (violation for violation in violations if not violation.minor):
        members = {violation.place.file, *violation.cause.split()}
        shared = [group for group in groups if not members.isdisjoint(group)]
        groups = [*(group for group in groups if members.isdisjoint(group)), members.union(*shared)]
    causes = {member: min(group) for group in groups for member in group}
    for violation in violations:
        yield replace(violation, cause=causes.get(violation.place.file, violation.place.file))


def _scan_repository(repo: Repository) -> Iterator[Violation]:
    yield from _scan_objects(repo)
    yield from _scan_charts(repo)
    for block in all_blocks(repo.blocks):
        yield from _scan_terraform(block)


def _scan_objects(repo: Repository) -> Iterator[Violation]:
    """Scan the objects as they are written, then the rendered objects for secrets that were not reported yet."""
    rendered = {obj.at(): obj for obj in reversed(repo.manifests) if obj.source}
    reported: set[tuple[str, str, str]] = set()
    reported_secret_places: set[FileLocation] = set()
    for obj in (*repo.written, *_build_generated_secrets(repo)):
        is_sample = obj.at() not in rendered and bool(NOT_APPLIED_PATH.search(obj.file))
        for violation in _scan_object(repo, obj, str(rendered.get(obj.at(), obj)), is_sample=is_sample):
            reported.add((obj.kind, obj.name, violation.found))
            if obj.kind == "Secret" and obj.source:
                reported_secret_places.add(obj.at())
            yield violation
    # Rendering may add more secrets through variables, generators, templates or inline patches.
    for obj in repo.manifests:
        if obj.kind != "Secret" or obj.at() not in reported_secret_places:
            violations = _scan_object(repo, obj, str(obj), is_sample=False)
            yield from (
                candidate for candidate in violations if (obj.kind, obj.name, candidate.found) not in reported
            )


def _scan_object(repo: Repository, obj: RenderedObject, name: str, *, is_sample: bool) -> Iterator[Violation]:
    is_real_secret = partial(_is_hardcoded, obj.template, is_sample=is_sample)
    if obj.kind == "Secret" and not obj.group:
        yield from _scan_secret(repo, obj, name, is_real_secret)
    elif obj.kind == "HelmRelease":
        yield from _scan_values(
            repo, obj.get("spec", "values"), partial(obj.at, "spec", "values"), name, is_real_secret
        )
    elif flux.is_kustomization(obj):
        at = ("spec", "postBuild", "substitute")
        yield from _scan_values(repo, obj.get(*at), partial(obj.at, *at), name, is_real_secret)
    elif is_sample and argo.is_application(obj):
        yield from _scan_values(repo, obj.body, obj.at, name, is_real_secret)
    yield from _scan_environment(repo, obj, name, is_real_secret)


def _build_generated_secrets(repo: Repository) -> Iterator[RenderedObject]:
    """Yield the Secrets that the secretGenerator literals of unrendered kustomizations would create."""
    rendered = {obj.generated_in for obj in repo.manifests}
    for document in repo.documents:
        if document.file in rendered:
            continue
        for generator in filter_mappings(get(document.body, "secretGenerator")):
            body = Map()
            literals = (str(literal).partition("=") for literal in get(generator, "literals", default=[]))
            body["stringData"] = {key: value for key, _, value in literals}
            yield RenderedObject(
                "v1", "Secret", "", str(generator.get("name")), body, generated_in=document.file
            )


def _scan_charts(repo: Repository) -> Iterator[Violation]:
    releases = (*repo.releases, *repo.unused_releases)
    for release in releases:
        # Skip a HelmRelease's inline values, which were checked with the object.
        layers = release.layers[:-1] if release.object.kind == "HelmRelease" else release.layers
        if release.object.kind != "Chart" or file_name_of(release.place.file) in KUSTOMIZATIONS:
            for layer in layers:
                yield from _scan_values(
                    repo, layer.values, layer.at, str(release), _is_hardcoded_in_values, release.values
                )
    for document in repo.documents:
        is_real_secret = partial(_is_hardcoded, "", is_sample=bool(NOT_APPLIED_PATH.search(document.file)))
        if "values" in file_name_of(document.file).lower() and not get(document.body, "apiVersion"):
            yield from _scan_values(repo, document.body, document.at, document.file, is_real_secret)
    yield from _scan_template_inputs(repo, releases)


def _is_hardcoded(template: str, value: str, *, is_sample: bool) -> bool:
    """Whether a value is neither a sample nor computed by its chart `template`, which is "" for a plain file."""
    text = value.strip()
    if SAMPLE.search(text) or (is_sample and EXAMPLE_SECRET.search(text)):
        return False
    return (
        not template
        or text in template
        or base64.b64encode(value.encode(errors="replace")).decode() in template
    )


_is_hardcoded_in_values = partial(_is_hardcoded, "", is_sample=False)


def _rendered_secret_values(release: HelmRelease) -> set[str]:
    return {
        value for obj in release.rendered or () if obj.kind == "Secret" for _, _, value in _find_literals(obj)
    }


def _scan_template_inputs(repo: Repository, releases: Iterable[HelmRelease]) -> Iterator[Violation]:
    """Report Helm values that a local chart puts into a Secret, whatever their key is called."""
    for release in releases:
        literals = _rendered_secret_values(release)
        if not literals:
            continue
        layers = list(release.layers)
        if release.local and (defaults := release.local.values):
            layers.insert(0, ValuesLayer(defaults.body, defaults.at))
        for layer in layers:
            for path, value in walk_values(layer.values):
                if (
                    isinstance(value, str)
                    and value in literals
                    and _is_hardcoded_in_values(value)
                    and not _is_secret_setting(path, value)
                ):
                    yield Violation(
                        layer.at(*path),
                        str(release),
                        f"{_format_path(path)} is in plain text in its values",
                        SATISFIES,
                        cause=_fingerprint_secret(value),
                        minor=_is_placeholder(repo, layer.at(*path).file, value),
                    )


def _scan_secret(
    repo: Repository, obj: RenderedObject, name: str, is_real_secret: Callable[[str], bool]
) -> Iterator[Violation]:
    if obj.get("metadata", "annotations", "replicator.v1.mittwald.de/replicate-from"):
        return
    literals = [(field, key, value) for field, key, value in _find_literals(obj) if is_real_secret(value)]
    if literals:
        cause = " ".join(_fingerprint_secret(value) for _, _, value in literals)
        message = f"it has unencrypted values: {', '.join((key for _, key, _ in literals))}"
        is_minor = all(
            _is_placeholder(repo, obj.file, value) or secret_samples.is_setting(key, value)
            for _, key, value in literals
        )
        yield Violation(obj.at(*literals[0][:2]), name, message, SATISFIES, cause=cause, minor=is_minor)


def _is_placeholder(repo: Repository, file: str, value: str) -> bool:
    """Whether a value is a filler, or a typical example in a file that is edited before use."""
    if secret_samples.is_filler(value):
        return True
    if parked.is_applied(repo, file):
        return False
    if parked.is_left_over(repo, file) or secret_samples.is_named_as_sample(file):
        return bool(EXAMPLE_SECRET.search(value))
    # A user who runs Helm manually supplies the real secret at that point.
    return "values" in file_name_of(file) and bool(secret_samples.CHANGE_ME_PATTERN.fullmatch(value))


def _find_literals(obj: RenderedObject) -> Iterator[tuple[str, str, str]]:
    """Yield the field, key and value of each confidential plaintext entry in a Secret."""
    for field in ("data", "stringData"):
        for key, value in mapping_or_empty(obj.get(field)).items():
            decoded = decode_base64_strictly(str(value)) if field == "data" else None
            text = value if decoded is None else decoded
            if not isinstance(text, str) or "ENC[" in text:
                continue
            if (_is_literal(text) and holds_secret(text)) or (
                not NON_SECRET_KEY.search(key) and not _is_identifier(key) and _is_secret(key, text)
            ):
                yield field, key, text


def _is_identifier(key: str) -> bool:
    # Some identifiers grant access, such as Vault's secret-id or a webhook's ID.
    return bool(_IDENTIFIER_KEY.search(key)) and not names.may_be_secret(key) and "hook" not in key.lower()


def _is_secret(key: str, value: str) -> bool:
    """Whether a Secret entry is a plaintext secret. An embedded file counts if any line sets a secret."""
    if (
        not names.is_credential(key)
        and not key.endswith("dockerconfigjson")
        and (FILE.search(key) or value.lstrip().startswith(("{", "#!")))
    ):
        return any(_is_literal(assigned) for assigned in LINE.findall(value))
    return _is_literal(value) and not SWITCH.fullmatch(value)


def _is_literal(value: Any) -> TypeGuard[str]:
    return (
        isinstance(value, str)
        and not isinstance(value, Expression)
        and len(value.strip()) >= MIN_SECRET_LENGTH
        and not PLACEHOLDER.search(value.strip())
        and not secret_names.is_reference(value.strip())
        and not value.strip().startswith("-----BEGIN CERTIFICATE")
    )


def _scan_values(
    repo: Repository,
    values: Any,
    locate: Callable[..., FileLocation],
    name: str,
    is_real_secret: Callable[[str], bool],
    merged: Any = None,
) -> Iterator[Violation]:
    """Report plaintext secrets in one layer of values. ``merged`` holds all values of the release."""
    rendered_secrets = repo.once(
        "in Secrets of charts", lambda: set[str]().union(*map(_rendered_secret_values, repo.releases))
    )
    for path, value in walk_values(values):
        if isinstance(get(value, "name"), str) and path and isinstance(path[-1], int):
            # A container environment variable.
            setting, secret = value["name"], value.get("value")
            is_secret = _is_secret_setting((setting,), secret)
        else:
            setting, secret = "", value
            is_secret = bool(path) and _is_secret_setting(path, value)
        if not is_secret or not is_real_secret(secret):
            continue
        if secret_names.is_map_of_keys(values, path) or secret_names.is_key_in_git(repo, secret):
            continue
        siblings = get(merged, *path[:-1], default={}) | get(values, *path[:-1], default={})
        is_plain_key = not setting
        if is_plain_key and secret_names.is_name(str(path[-1]), secret, siblings):
            continue
        place, message = locate(*path), f"{setting or _format_path(path)} is in plain text in its values"
        is_minor = (
            _is_placeholder(repo, place.file, secret)
            or secret_samples.is_default(values, path, secret)
            or (
                is_plain_key
                and secret_names.may_be_name(str(path[-1]), secret)
                and secret not in rendered_secrets
            )
        )
        yield Violation(place, name, message, SATISFIES, cause=_fingerprint_secret(secret), minor=is_minor)


def _fingerprint_secret(secret: str) -> str:
    """Return a key that groups uses of the same password. The HMAC key is random, so nothing is revealed."""
    password = next(iter(find_captures(SECRET_IN_URL, secret)), secret)
    return hmac.new(_HMAC_KEY, password.encode(errors="replace"), "sha256").hexdigest()


def _is_secret_setting(path: tuple[str | int, ...], value: Any) -> bool:
    key = str(path[-1])
    if not isinstance(value, str) or not names.is_credential(key) or REFERENCE_KEY.search(key):
        return False
    parent_keys = {str(parent) for parent in path[:-1]}
    if parent_keys & REFERENCE_FIELDS or any(
        str(parent).lower().endswith(("secretref", "keyref", "secretkeys", "fromsecret"))
        for parent in parent_keys
    ):
        return False
    return _is_literal(value) and not _looks_like_name(key, value)


def _looks_like_name(key: str, value: str) -> bool:
    """Whether a value looks like the name of a Secret, a Secret key or a variable, rather than a credential."""
    text = value.strip()
    if NOT_SECRET.search(text) or " " in text or "://" in text:
        return True
    if re.search(r"(?:kube|operator|pull|tls)_?secret$", key, re.IGNORECASE):
        return True
    if key.endswith("Key") and re.fullmatch(r"(?:[a-z]+_)+(?:key|password|secret|token)", text):
        return True
    # Lower-case words with dashes ("secret: my-app-tls") are object names, unless the key says "pass".
    words = re.fullmatch(r"[a-z0-9]+(?:-[a-z0-9]+)+", text) is not None
    return (words and not names.is_password(key)) or text.lower() == key.lower()


def _format_path(path: tuple[str | int, ...]) -> str:
    return ".".join(map(str, path))


def _scan_environment(
    repo: Repository, obj: RenderedObject, object_name: str, is_real_secret: Callable[[str], bool]
) -> Iterator[Violation]:
    for path, container in pod_templates.list_containers(obj):
        for number, variable in enumerate(get(container, "env", default=[])):
            name, value = str(get(variable, "name", default="")), get(variable, "value")
            if (
                _is_literal(value)
                and (holds_secret(_CREDENTIAL_LOOKALIKE.sub("", value)) or _is_secret_setting((name,), value))
                and is_real_secret(value)
            ):
                place, message = obj.at(*path, "env", number), f"{name} is in plain text"
                is_minor = _is_placeholder(repo, obj.file, value)
                yield Violation(
                    place, object_name, message, SATISFIES, cause=_fingerprint_secret(value), minor=is_minor
                )


def _scan_terraform(block: Block) -> Iterator[Violation]:
    body = {key: value for key, value in block.body.items() if key != "default"}
    if block.kind == "variable" and block.labels and names.is_credential(block.labels[0]):
        body = {block.labels[0]: block.body.get("default")}
    for key, value in body.items():
        if (
            names.is_credential(key)
            and not REFERENCE_KEY.search(key)
            and _is_literal(value)
            and not _looks_like_name(key, value)
            and _is_hardcoded("", value, is_sample=bool(NOT_APPLIED_PATH.search(block.file)))
        ):
            place = block.at(key if key in block.body else "default")
            message, expected = f"{key} is in plain text", "a variable without a default, or Vault"
            is_minor = bool(secret_samples.CHANGE_ME_PATTERN.fullmatch(value))
            yield Violation(
                place, str(block), message, expected, cause=_fingerprint_secret(value), minor=is_minor
            )


DECISION = Decision(
    slug="secrets-not-literal",
    signs=SIGNS,
    warns=True,  # Violations are warnings by default.
    incident="secret-in-git",
    reads=("yaml", "rendered", "hcl"),
    check=check,
)
