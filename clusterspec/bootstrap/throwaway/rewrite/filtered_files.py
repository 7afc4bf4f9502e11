"""Generate the content of the files that a Git filter encrypts.

Anything in such a file may be secret. Only its keys and the fields that tie objects together are kept. A locked file
has no readable structure, so it gets only the user's test values.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Any

from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import folder_of, join_path
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.placeholders import Placeholders
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.redaction import names
from clusterspec.core.text import encode_base64

_YAML_NAME = re.compile(r"\.(ya?ml|json)(\.\w+)?$|^Kustomization$", re.IGNORECASE)
_ASSIGNMENTS_NAME = re.compile(r"\.(env|ini|properties|toml)(\.\w+)?$", re.IGNORECASE)
_ASSIGNMENT = re.compile(r"((?:export +)?([A-Za-z_][\w.-]{0,79}) *= *)(?!=)(.*)")
_SECTION = re.compile(r"\[[\w. -]{1,80}\]")
_HARMLESS_SCALAR = re.compile(r"(?i)true|false|yes|no|on|off|")
_SMALL_NUMBER = re.compile(r"\d{1,5}")
_STRUCTURAL_FIELDS = frozenset(
    {
        *("apiVersion", "kind", "name", "namespace", "labels", "selector", "matchLabels", "type", "protocol"),
        *(
            "image",
            "tag",
            "chart",
            "version",
            "interval",
            "timeout",
            "mountPath",
            "subPath",
            "storageClassName",
        ),
        *(
            "accessModes",
            "resources",
            "components",
            "files",
            "envs",
            "behavior",
            "dependsOn",
            "targetNamespace",
        ),
        *("secretName", "claimName", "serviceAccountName", "ingressClassName", "pathType", "restartPolicy"),
    }
)
"""Fields of manifests that hold no secret, and without which an object is invalid or refers to nothing."""
_VALUES_FIELDS = frozenset({"values", "valuesObject", "data", "stringData", "binaryData"})
"""Fields below which the user chooses the keys, so that even `name` or `resources` may lead to a secret."""
_CHART_SETTINGS = frozenset({"image", "repository", "tag", "pullPolicy", "existingSecret", "storageClass"})


def generate_files(copy: Copy, placeholders: Placeholders) -> dict[str, str]:
    """Write the files of `copy.filtered` with generated values. Return what changed, by file."""
    if not copy.filtered:
        return {}
    texts = {name: file.text for name, file in copy.filtered.items()}
    uses = dict(_iter_generator_files(copy, texts))
    changes: dict[str, str] = {}
    for name, file in copy.filtered.items():
        text, is_readable = _generate_text(name, file.text, uses.get(name), placeholders)
        copy.write(name, text)
        changes[name] = f"the Git filter {file.filter} encrypts it, so " + (
            "its values are replaced by placeholders"
            if is_readable
            else "it is empty, as it is locked or cannot be parsed; unlock it, or set throwaway.secrets"
        )
    return changes


def _iter_generator_files(copy: Copy, texts: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield each file of a Kustomize generator with its key, which is "" for a file of assignments."""
    for name in (name for name in copy.names if posixpath.basename(name) in KUSTOMIZATION_FILE_NAMES):
        for document in yaml_files.parse_if_valid(texts.get(name) or copy.read(name)):
            for field in ("secretGenerator", "configMapGenerator"):
                for generator in filter_mappings(get(document, field)):
                    for entry in get(generator, "files", default=[]):
                        key, _, path = str(entry).rpartition("=")
                        yield join_path(folder_of(name), path), key or posixpath.basename(path)
                    for path in filter(None, (*get(generator, "envs", default=[]), generator.get("env"))):
                        yield join_path(folder_of(name), str(path)), ""


def _generate_text(name: str, text: str, key: str | None, placeholders: Placeholders) -> tuple[str, bool]:
    """Return the new content, and whether it has the structure of the original."""
    given, base = placeholders.find_given("", name), posixpath.basename(name)
    if key == "" or _ASSIGNMENTS_NAME.search(base):
        lines = [*_generate_assignments(text, given, placeholders, is_quoted=base.endswith(".toml"))]
        return "".join(f"{line}\n" for line in lines), bool(lines)
    documents = yaml_files.parse_if_valid(text)
    is_yaml = bool(_YAML_NAME.search(base)) or any(get(document, "apiVersion") for document in documents)
    if not is_yaml:
        return given.get("data", placeholders.generate(key or base)), True
    if not documents or not all(isinstance(document, dict) for document in documents):
        return yaml_files.format_file(name, [given]) if given else "{}\n" * base.endswith(".json"), False
    for document in documents:
        document.pop("sops", None)  # a filter may call SOPS
    for manifest in yaml_files.iter_manifests(documents):
        is_manifest = "apiVersion" in manifest or base in KUSTOMIZATION_FILE_NAMES
        _generate_manifest(manifest, given, placeholders, is_manifest=is_manifest)
    return yaml_files.format_file(name, documents), True


def _generate_assignments(
    text: str, given: Mapping[str, str], placeholders: Placeholders, *, is_quoted: bool
) -> Iterator[str]:
    """Yield the sections and assignments. Comments and the further lines of a value are dropped."""
    missing, quote = dict(given), '"' * is_quoted
    for line in map(str.strip, text.splitlines()):
        if _SECTION.fullmatch(line):
            yield line
        # A line of base64, such as the last one of a key or of a locked file, may end in "=".
        elif (match := _ASSIGNMENT.fullmatch(line)) and (match[3] or match[2].isupper() or "_" in match[2]):
            value = missing.pop(match[2], None) or given.get(match[2]) or placeholders.generate(match[2])
            yield match[1] + quote + value.replace("\n", "\\n") + quote
    yield from (f"{key}={quote}{value.replace('\n', '\\n')}{quote}" for key, value in missing.items())


def _generate_manifest(
    manifest: dict[str, Any], given: Mapping[str, str], placeholders: Placeholders, *, is_manifest: bool
) -> None:
    is_secret = manifest.get("kind") == "Secret"
    if is_secret:
        namespace, name = (str(get(manifest, "metadata", key, default="")) for key in ("namespace", "name"))
        given = {**given, **placeholders.find_given(namespace, name)}

    def choose(key: str) -> str:
        return given[key] if key in given else placeholders.generate(key)

    def generate(value: Any, path: tuple[str, ...]) -> Any:
        if isinstance(value, dict):
            variable = str(
                value.get("name", "value")
            )  # an environment variable has its name beside its value
            return {
                key: generate(child, (*path, variable, key) if key == "value" else (*path, key))
                for key, child in value.items()
            }
        if isinstance(value, list):
            return [generate(child, path) for child in value]
        key = path[-2] if path[-1] == "value" else path[-1]
        if path[0] == "binaryData" or (is_secret and path[0] == "data"):
            return encode_base64(choose(key))
        if path[-1] == "literals":
            key = str(value).partition("=")[0]
            return f"{key}={choose(key)}"
        is_kept = not (is_secret and path[0] == "stringData") and key not in given
        return value if is_kept and _is_harmless(value, key, path, is_manifest=is_manifest) else choose(key)

    manifest.update(generate(manifest, ()))


def _is_harmless(value: Any, key: str, path: tuple[str, ...], *, is_manifest: bool) -> bool:
    """Return whether a scalar is a switch, a port or a count, or a part of an object's structure."""
    if value is None or _HARMLESS_SCALAR.fullmatch(value):
        return True
    if isinstance(value, yaml_files.Plain) and _SMALL_NUMBER.fullmatch(value):
        return not names.may_be_secret(key)
    if path[-1] == "value" or "://" in value:
        return False
    if not is_manifest or _VALUES_FIELDS.intersection(path):
        return (
            path[-1] in _CHART_SETTINGS
            or path[-2:] == ("env", "name")
            or path[-2:-1] in {("limits",), ("requests",)}
        )
    return (
        path[-1] in _STRUCTURAL_FIELDS
        or any(field in {"labels", "selector", "matchLabels", "limits", "requests"} for field in path[-2:-1])
        or any(field.endswith("Ref") for field in path[-2:-1])
    )
