"""Turn the SOPS files in the copy of a repository into plain files with test values, without decrypting anything."""

import posixpath
import re
from collections.abc import Mapping
from typing import Any

from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import folder_of, join_path
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.rewrite import filtered_files, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.placeholders import Placeholders
from clusterspec.bootstrap.throwaway.rewrite.working_tree import (
    AGE_KEY,
    PRIVATE_KEY,
    TLS_KEY,
    Copy,
    describe_access,
)
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.text import decode_base64, encode_base64

_ENCRYPTED = re.compile(r"ENC\[AES256_GCM,data:[^\]]*?,type:(\w+)\]")  # captures the type of the value
_ASSIGNMENT = re.compile(rf"^([^=\n#]+?)( *= *){_ENCRYPTED.pattern}", re.MULTILINE)
_METADATA_LINES = re.compile(r"^sops_\w+=.*\n?|^\[sops\]\n(?:[^\[\n].*\n?)*|^[#;] ?ENC\[.*\n?", re.MULTILINE)
_SECRET_KIND = re.compile(r"kind[\"']?: *[\"']?Secret\b")
_REFERENCE = re.compile(r"^(?:\{\{ *)?(?:ref\+\w+|op)://")
"""A value that a bootstrap script fills in with vals or 1Password's CLI."""
_SEALING_KEY_LABEL = "sealedsecrets.bitnami.com/sealed-secrets-key"
_VALUES_BY_TYPE = {"int": 1, "float": 1.0, "bool": False}  # placeholders for types other than str


def replace_encrypted_values(copy: Copy, placeholders: Placeholders) -> dict[str, str]:
    """Write generated values in place of encrypted values and decryption keys. Return what changed, by file."""
    replaced = filtered_files.generate_files(copy, placeholders)
    for name, original in copy.iter_texts():
        if name in copy.filtered:
            continue
        text = AGE_KEY.sub(lambda _: placeholders.get_age_key(), original)
        if "ENC[AES256_GCM," in text and "lastmodified" in text:  # a key of the SOPS metadata
            copy.write(name, _replace_in_file(name, text, placeholders))
            replaced[name] = "its encrypted values are replaced by placeholders"
        elif (text := _replace_keys_in_secrets(name, text, placeholders)) != original:
            copy.write(name, text)
            replaced[name] = "its keys, kubeconfigs or secret references are replaced by placeholders"
    _inline_ksops_generators(copy)
    return replaced


def _replace_keys_in_secrets(name: str, text: str, placeholders: Placeholders) -> str:
    """Replace the keys in a Secret that is not encrypted, such as the output of `kubectl create secret`."""
    documents = yaml_files.parse_if_valid(text) if _SECRET_KIND.search(text) else []
    is_changed = False
    for secret in yaml_files.iter_manifests(documents):
        if secret.get("kind") != "Secret":
            continue
        is_sealing_key = _SEALING_KEY_LABEL in get(secret, "metadata", "labels", default={})
        values = {key: decode_base64(str(value)) for key, value in get(secret, "data", default={}).items()}
        values |= get(secret, "stringData", default={})
        is_pair = TLS_KEY in values or any("BEGIN CERTIFICATE" in str(value) for value in values.values())
        written = {**get(secret, "data", default={}), **get(secret, "stringData", default={})}
        references = {key for key, value in written.items() if _REFERENCE.search(str(value))}
        for key, value in values.items():
            access_kind = describe_access(str(value))
            if is_sealing_key or access_kind not in {"", PRIVATE_KEY} or key in references:
                set_secret_values(secret, {key: placeholders.generate(key)})
                is_changed = True
            elif access_kind and not is_pair:  # a key that must match its certificate stays
                set_secret_values(secret, {key: placeholders.get_private_key()})
                is_changed = True
    return yaml_files.format_file(name, documents) if is_changed else text


def _replace_in_file(name: str, text: str, placeholders: Placeholders) -> str:
    test_values = placeholders.find_given("", name)

    def choose_value(key: str, hint: str) -> str:
        return test_values[key] if key in test_values else placeholders.generate(hint)

    documents = yaml_files.parse_if_valid(text)
    if not any(get(document, "sops", "mac") for document in documents):  # a dotenv or INI file
        return _ASSIGNMENT.sub(
            lambda match: match[1] + match[2] + choose_value(match[1], match[1]).replace("\n", "\\n"),
            _METADATA_LINES.sub("", text),
        )
    for document in filter_mappings(documents):
        document.pop("sops", None)
    has_only_data_key = text.lstrip().startswith("{") and list(documents[0]) == ["data"]
    if has_only_data_key and isinstance(documents[0]["data"], str) and not name.lower().endswith(".json"):
        # SOPS stores a file of any other format as JSON with the single value "data".
        return choose_value("data", re.sub(r"\.(sops|enc|encrypted)\b", "", posixpath.basename(name)))
    for manifest in yaml_files.iter_manifests(documents):
        _replace_in_manifest(manifest, name, placeholders)
    return yaml_files.format_file(name, documents)


def _replace_in_manifest(manifest: dict[str, Any], file: str, placeholders: Placeholders) -> None:
    test_values = placeholders.find_given("", file)
    if manifest.get("kind") == "Secret":
        test_values |= placeholders.find_given(*get_secret_name(manifest))
        data = get(manifest, "data", default={})
        encrypted = (key for key, value in data.items() if _ENCRYPTED.match(str(value)))
        set_secret_values(manifest, {key: placeholders.generate(key) for key in encrypted} | test_values)
    for mapping in yaml_files.iter_nested_mappings(manifest):
        for key, value in mapping.items():
            mapping[key] = _replace_value(key, value, test_values, placeholders)


def _replace_value(key: str, value: Any, test_values: Mapping[str, str], placeholders: Placeholders) -> Any:
    if isinstance(value, list):
        return [_replace_value(key, item, test_values, placeholders) for item in value]
    if not isinstance(value, str) or not (match := _ENCRYPTED.fullmatch(value)):
        return value
    value_type = match[1]
    if value_type in _VALUES_BY_TYPE:
        return yaml_files.Plain(test_values[key]) if key in test_values else _VALUES_BY_TYPE[value_type]
    return test_values[key] if key in test_values else placeholders.generate(key)


def get_secret_name(manifest: Mapping[str, Any]) -> tuple[str, str]:
    """Return the namespace and name in a manifest."""
    return str(get(manifest, "metadata", "namespace", default="")), str(get(manifest, "metadata", "name"))


def set_secret_values(secret: dict[str, Any], values: Mapping[str, str]) -> None:
    """Set keys of a Secret, each in the field that already has it."""
    for key, value in values.items():
        if key in get(secret, "stringData", default={}):
            secret["stringData"][key] = value
        else:
            yaml_files.ensure_mapping(secret, "data")[key] = encode_base64(value)


def _inline_ksops_generators(copy: Copy) -> None:
    """Replace KSOPS generators by Kustomize's own fields, because Argo CD has no plugin to run."""
    for name in [name for name in copy.names if posixpath.basename(name) in KUSTOMIZATION_FILE_NAMES]:
        for kustomization in filter_mappings(copy.load(name) if "generators" in copy.read(name) else []):
            entries = get(kustomization, "generators", default=[])
            kept: list[str] = []
            for entry in entries:
                file = join_path(folder_of(name), str(entry))  # an entry is a path or inline YAML
                documents = copy.load(file) or yaml_files.parse_if_valid(str(entry))
                generators = [document for document in documents if get(document, "kind") == "ksops"]
                for generator in generators:
                    _inline_generator(kustomization, generator)
                if not generators:
                    kept.append(entry)
            if kept != entries:
                copy.save(name, [{**kustomization, "generators": kept}])


def _inline_generator(kustomization: dict[str, Any], generator: Mapping[str, Any]) -> None:
    secrets = [_build_secret_generator(entry) for entry in filter_mappings(generator.get("secretFrom"))]
    for key, additions in (("resources", get(generator, "files", default=[])), ("secretGenerator", secrets)):
        if additions:
            kustomization[key] = [*get(kustomization, key, default=[]), *additions]


def _build_secret_generator(secret_from: dict[str, Any]) -> dict[str, Any]:
    metadata = get(secret_from, "metadata", default={})
    return {
        **{key: metadata[key] for key in ("name", "namespace") if metadata.get(key)},
        "type": secret_from.get("type") or "Opaque",
        "files": [*get(secret_from, "files", default=[]), *get(secret_from, "binaryFiles", default=[])],
        "envs": get(secret_from, "envs", default=[]),
        "options": {"labels": get(metadata, "labels", default={}), "disableNameSuffixHash": True},
    }
