"""Replace Sealed Secrets, external secret stores and ACME issuers by equivalents that need nothing outside."""

from __future__ import annotations

import base64
import json
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import Any

from clusterspec._throwaway import outside, sops, yaml_files
from clusterspec._throwaway.placeholders import CA_NAME, Placeholders
from clusterspec.repository.values import RenderedObject, get, iter_mappings, walk_values

_SECRET_NAME_PATHS = {
    "BitwardenSecret": ("spec", "secretName"),
    "DopplerSecret": ("spec", "managedSecret", "name"),
    "InfisicalSecret": ("spec", "managedSecretReference", "secretName"),
    "OnePasswordItem": ("metadata", "name"),
    "SealedSecret": ("spec", "template", "metadata", "name"),
    "VaultSecret": ("metadata", "name"),
    "VaultStaticSecret": ("spec", "destination", "name"),
}
"""Kinds from which an operator creates one Secret, with the path of that Secret's name."""
_LOCAL_PROVIDERS = frozenset({"fake", "kubernetes"})
_TEMPLATE_ACTION = re.compile(r"\{\{(.*?)\}\}", re.DOTALL)
_TEMPLATE_FIELD = re.compile(r'(?<![\w)\]])\.([A-Za-z_]\w*)|index \. "([^"]+)"')


def describe_replacement(body: Any) -> str:
    """Return what `Replacer.replace` does with an object, or "" if it leaves the object alone."""
    kind = get(body, "kind")
    if kind in _SECRET_NAME_PATHS:
        return "replaced by a Secret with generated values"
    providers = get(body, "spec", "provider", default={})
    server = str(get(providers, "kubernetes", "server", "url", default="kubernetes"))
    is_remote = providers.keys() - _LOCAL_PROVIDERS or not outside.is_own_api_server(server)
    if kind in {"SecretStore", "ClusterSecretStore"} and is_remote:
        return "its provider is replaced by generated values"
    if kind in {"Issuer", "ClusterIssuer"} and get(body, "spec", "acme"):
        return "its ACME server is replaced by the test CA"
    return ""


class Replacer:
    """Rewrites manifests, with the keys that the deployed objects expect."""

    def __init__(self, objects: Iterable[RenderedObject], placeholders: Placeholders) -> None:
        self._objects, self._placeholders = tuple(objects), placeholders

    def replace(self, manifest: dict[str, Any]) -> None:
        """Change a manifest as `describe_replacement` says."""
        if not describe_replacement(manifest):
            return
        if manifest["kind"] in _SECRET_NAME_PATHS:
            self._convert_to_secret(manifest)
        elif manifest["kind"].endswith("Issuer"):
            manifest["spec"] = {"ca": {"secretName": CA_NAME}}
        else:
            manifest["spec"]["provider"] = {"fake": {"data": self._store_entries}}

    def _convert_to_secret(self, manifest: dict[str, Any]) -> None:
        namespace, own_name = sops.get_secret_name(manifest)
        name = str(get(manifest, *_SECRET_NAME_PATHS[manifest["kind"]], default=own_name))
        template = get(manifest, "spec", "template", default={})
        keys = (
            *get(manifest, "spec", "encryptedData", default={}),
            *get(template, "data", default={}),
            *(entry.get("secretKeyName") for entry in iter_mappings(get(manifest, "spec", "map"))),
        )
        values = {
            str(key): self._placeholders.generate(str(key)) for key in keys or self._expected_keys[name]
        }
        metadata = get(manifest, "metadata", default={})
        for field in ("labels", "annotations"):
            if template_entries := get(template, "metadata", field, default={}):
                yaml_files.ensure_mapping(metadata, field).update(template_entries)
        secret_type = template.get("type") or manifest.get("type") or "Opaque"
        manifest.clear()
        manifest.update(apiVersion="v1", kind="Secret", metadata={**metadata, "name": name}, type=secret_type)
        sops.set_secret_values(manifest, values | self._placeholders.find_given(namespace, name))

    @cached_property
    def _expected_keys(self) -> defaultdict[str, set[str]]:
        """The keys that objects read, by Secret name."""
        keys = defaultdict[str, set[str]](set)
        for obj in self._objects:
            for path, value in walk_values(obj.body):
                is_reference = path and "secret" in str(path[-1]).lower() and isinstance(value, dict)
                if is_reference and isinstance(value.get("key"), str):
                    keys[str(value.get("name"))].add(value["key"])
        return keys

    @cached_property
    def _store_entries(self) -> list[dict[str, str]]:
        """An entry of the provider `fake` for every remote key of every ExternalSecret."""
        fields_by_entry = defaultdict[tuple[str, str], dict[str, str]](dict)
        for obj in self._objects:
            for reference, field, value in self._list_remote_values(obj):
                remote_key = str(reference.get("key"))
                fields = fields_by_entry[remote_key, str(reference.get("version") or "")]
                if value is not None:
                    fields[field] = value
                elif field not in fields:
                    fields[field] = self._placeholders.generate(field or remote_key)
        return [
            {"key": key, "value": _encode_entry(fields), **({"version": version} if version else {})}
            for (key, version), fields in fields_by_entry.items()
        ]

    def _list_remote_values(self, obj: RenderedObject) -> Iterator[tuple[dict[str, Any], str, str | None]]:
        """Yield (remote reference, property or "" for the whole value, value or None to generate one)."""
        if obj.kind not in {"ExternalSecret", "ClusterExternalSecret"}:
            return
        spec = obj.get("spec", "externalSecretSpec", default={}) or obj.get("spec", default={})
        name = str(get(spec, "target", "name", default=obj.name))
        test_values = self._placeholders.find_given(obj.namespace, name)
        for entry in iter_mappings(spec.get("data")):
            reference, key = get(entry, "remoteRef", default={}), str(entry.get("secretKey"))
            field = str(reference.get("property") or "")
            if reference.get("decodingStrategy") in {"Base64", "Base64URL"}:
                value = test_values[key] if key in test_values else self._placeholders.generate(key)
                yield reference, field, base64.b64encode(value.encode()).decode()
            elif field or key in test_values:
                yield reference, field, test_values.get(key)
            else:
                yield reference, "", self._placeholders.generate(key)
        # `dataFrom.extract` names no keys, so infer them from the templates, or else from the Secret's readers.
        template_keys = self._find_template_keys(get(spec, "target", "template", default={}))
        for entry in iter_mappings(spec.get("dataFrom")):
            if reference := get(entry, "extract", default={}):
                prefix = _find_added_prefix(entry)
                keys = {*test_values, *(template_keys or self._expected_keys[name])}
                for key in sorted(key for key in keys if key.startswith(prefix)) or [f"{prefix}password"]:
                    yield reference, key.removeprefix(prefix), test_values.get(key)

    def _find_template_keys(self, template: dict[str, Any]) -> set[str]:
        """Return the keys that an ExternalSecret's Go templates read, inline or from ConfigMaps."""
        names = [get(entry, "configMap", "name") for entry in get(template, "templateFrom", default=[])]
        config_maps = [obj.body for obj in self._objects if obj.kind == "ConfigMap" and obj.name in names]
        texts: list[Any] = []
        for holder in (template, *config_maps):
            texts += get(holder, "data", default={}).values()
        actions = _TEMPLATE_ACTION.findall(" ".join(map(str, texts)))
        return {
            dotted or indexed for action in actions for dotted, indexed in _TEMPLATE_FIELD.findall(action)
        }


def _find_added_prefix(entry: dict[str, Any]) -> str:
    """Return the text that `rewrite` puts before every key, as with the target "db_$1"."""
    match = re.fullmatch(r"([\w.-]*)\$\{?1\}?", str(get(entry, "rewrite", 0, "regexp", "target")))
    is_whole_key = str(get(entry, "rewrite", 0, "regexp", "source")).strip("^$") in {"(.*)", "(.+)"}
    return match[1] if match and is_whole_key else ""


def _encode_entry(fields: dict[str, str]) -> str:
    properties: dict[str, Any] = {key: value for key, value in fields.items() if key}
    for key, value in list(properties.items()):
        # The provider reads a property such as "tls.crt" as a path.
        *parents, last = key.split(".")
        if parents and all(parents) and parents[0] not in fields:
            yaml_files.ensure_mapping(properties, *parents)[last] = value
    return json.dumps(properties) if properties else fields[""]
