"""Replace Sealed Secrets, external secret stores and ACME issuers by equivalents that need nothing outside."""

import base64
import json
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from functools import cached_property
from typing import Any

from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.rewrite import outside, sops, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.placeholders import CA_NAME, Placeholders
from clusterspec.core.jsonobjects import filter_mappings, walk_values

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
_KEYS_BY_TYPE = {
    "kubernetes.io/tls": ("tls.crt", "tls.key"),
    "kubernetes.io/basic-auth": ("username", "password"),
    "kubernetes.io/dockerconfigjson": (".dockerconfigjson",),
}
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


def name_created_secret(obj: RenderedObject) -> str:
    """Return the name of the Secret that an operator creates from an object, or ""."""
    if obj.kind in _SECRET_NAME_PATHS:
        return str(obj.get(*_SECRET_NAME_PATHS[obj.kind], default=obj.name))
    if obj.kind not in {"ExternalSecret", "ClusterExternalSecret"}:
        return ""
    spec = obj.get("spec", "externalSecretSpec") or obj.get("spec")
    return str(get(spec, "target", "name") or obj.get("spec", "externalSecretName") or obj.name)


def find_expected_keys(objects: Iterable[RenderedObject]) -> defaultdict[str, set[str]]:
    """Return the keys that objects read, by Secret name."""
    keys = defaultdict[str, set[str]](set)
    for obj in (obj for obj in objects if obj.kind != "CustomResourceDefinition"):
        for path, value in walk_values(obj.body):
            is_reference = path and "secret" in str(path[-1]).lower() and isinstance(value, dict)
            if is_reference and isinstance(value.get("key"), str):
                keys[str(value.get("name"))].add(value["key"])
    return keys


class Replacer:
    """Rewrites manifests, with the keys that the deployed objects expect."""

    def __init__(
        self, objects: Iterable[RenderedObject], placeholders: Placeholders, hosts: Collection[str] = ()
    ) -> None:
        self._objects, self._placeholders, self._hosts = tuple(objects), placeholders, hosts

    @cached_property
    def server_pair(self) -> dict[str, str]:
        """A certificate for all hosts, as the data of a TLS Secret."""
        return self._placeholders.issue_server_pair(self._hosts)

    @cached_property
    def usernames(self) -> dict[tuple[str, str], str]:
        """The user names that CloudNativePG requires, by the namespace and name of their Secret."""
        names: dict[tuple[str, str], str] = {}
        for obj in (obj for obj in self._objects if obj.group == "postgresql.cnpg.io"):
            initdb = obj.get("spec", "bootstrap", "initdb") or obj.get("spec", "bootstrap", "recovery")
            users = [
                (get(initdb, "secret"), get(initdb, "owner") or get(initdb, "database") or "app"),
                (obj.get("spec", "superuserSecret"), "postgres"),
                *(
                    (get(role, "passwordSecret"), role.get("name"))
                    for role in filter_mappings(obj.get("spec", "managed", "roles"))
                ),
            ]
            names |= {
                (obj.namespace, str(get(secret, "name"))): str(user) for secret, user in users if secret
            }
        return names

    def _find_values(self, namespace: str, name: str, username_key: str = "username") -> dict[str, str]:
        """Return the values that a Secret's consumer or the user prescribes."""
        users = (
            user
            for (where, secret), user in self.usernames.items()
            if secret == name and namespace in {where, ""}
        )
        return {username_key: user for user in users} | self._placeholders.find_given(namespace, name)  # noqa: B035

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
            *(entry.get("secretKeyName") for entry in filter_mappings(get(manifest, "spec", "map"))),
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
        sops.set_secret_values(manifest, values | self._find_values(namespace, name))

    @cached_property
    def _expected_keys(self) -> defaultdict[str, set[str]]:
        return find_expected_keys(self._objects)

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
        properties = {
            str(mapping.get("property"))
            for obj in self._objects
            if obj.kind.endswith("ExternalSecret")
            for mapping in yaml_files.iter_nested_mappings(obj.body)
        }
        return [
            {
                "key": key,
                "value": _encode_entry(fields, properties),
                **({"version": version} if version else {}),
            }
            for (key, version), fields in fields_by_entry.items()
        ]

    def _list_remote_values(self, obj: RenderedObject) -> Iterator[tuple[dict[str, Any], str, str | None]]:
        """Yield (remote reference, property or "" for the whole value, value or None to generate one)."""
        if obj.kind not in {"ExternalSecret", "ClusterExternalSecret"}:
            return
        spec = obj.get("spec", "externalSecretSpec", default={}) or obj.get("spec", default={})
        name = name_created_secret(obj)
        template = get(spec, "target", "template", default={})
        # A template may take the value of a key such as "username" from a field with another name.
        fields = {key: _list_fields(str(text)) for key, text in get(template, "data", default={}).items()}
        sources = {key: names[0] for key, names in fields.items() if len(names) == 1}
        prescribed = self._find_values(obj.namespace, name, sources.get("username", "username"))
        if template.get("type") == "kubernetes.io/tls" or "tls.key" in fields:
            prescribed = {
                sources.get(key, key): value for key, value in self.server_pair.items()
            } | prescribed
        decoded = {
            key
            for action in _TEMPLATE_ACTION.findall(str(template))
            if "b64dec" in action
            for key in _list_fields(f"{{{{{action}}}}}")
        }

        def choose_value(reference: dict[str, Any], key: str) -> str | None:
            if key not in decoded and reference.get("decodingStrategy") not in {"Base64", "Base64URL"}:
                return prescribed.get(key)
            value = prescribed[key] if key in prescribed else self._placeholders.generate(key)
            return base64.b64encode(value.encode()).decode()

        for entry in filter_mappings(spec.get("data")):
            reference, key = get(entry, "remoteRef", default={}), str(entry.get("secretKey"))
            field, value = str(reference.get("property") or ""), choose_value(reference, key)
            yield reference, field, self._placeholders.generate(key) if value is None and not field else value
        # `dataFrom.extract` names no keys, so infer them from the templates, or else from the type and the readers.
        inferred = self._find_template_keys(template) or {
            *self._expected_keys[name],
            *_KEYS_BY_TYPE.get(str(template.get("type")), ()),
        }
        for entry in filter_mappings(spec.get("dataFrom")):
            if reference := get(entry, "extract", default={}):
                prefix = _find_added_prefix(entry)
                keys = sorted(key for key in {*prescribed, *inferred} if key.startswith(prefix))
                for key in keys or [f"{prefix}password"]:
                    yield reference, key.removeprefix(prefix), choose_value(reference, key)

    def _find_template_keys(self, template: dict[str, Any]) -> set[str]:
        """Return the keys that an ExternalSecret's Go templates read, inline or from ConfigMaps."""
        names = [get(entry, "configMap", "name") for entry in get(template, "templateFrom", default=[])]
        config_maps = [obj.body for obj in self._objects if obj.kind == "ConfigMap" and obj.name in names]
        texts: list[Any] = []
        for holder in (template, *config_maps):
            texts += get(holder, "data", default={}).values()
        return {*_list_fields(" ".join(map(str, texts)))}


def _list_fields(template: str) -> list[str]:
    actions = _TEMPLATE_ACTION.findall(template)
    return [dotted or indexed for action in actions for dotted, indexed in _TEMPLATE_FIELD.findall(action)]


def _find_added_prefix(entry: dict[str, Any]) -> str:
    """Return the text that `rewrite` puts before every key, as with the target "db_$1"."""
    match = re.fullmatch(r"([\w.-]*)\$\{?1\}?", str(get(entry, "rewrite", 0, "regexp", "target")))
    is_whole_key = str(get(entry, "rewrite", 0, "regexp", "source")).strip("^$") in {"(.*)", "(.+)"}
    return match[1] if match and is_whole_key else ""


def _encode_entry(fields: dict[str, str], paths: Collection[str]) -> str:
    properties: dict[str, Any] = {key: value for key, value in fields.items() if key}
    for key, value in list(properties.items()):
        # The provider reads a property such as "tls.crt" as a path.
        *parents, last = key.split(".")
        if key in paths and parents and all(parents) and parents[0] not in fields:
            yaml_files.ensure_mapping(properties, *parents)[last] = value
    return json.dumps(properties) if properties else fields[""]
