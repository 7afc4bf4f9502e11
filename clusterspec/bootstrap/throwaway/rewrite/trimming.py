"""Remove the settings that reach external systems from objects that a throwaway cluster otherwise deploys.

Senders such as alert receivers are deleted, network volumes become local, and addresses become `LEFT_OUT_HOST`. Each
`_trim_*` generator edits its argument in place, and yields a label such as "webhook URL" for each removal.
"""

import base64
import contextlib
import json
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Any

from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.rewrite import outside, secret_stores, yaml_files
from clusterspec.core.jsonobjects import filter_mappings

LEFT_OUT_HOST = "left-out.invalid"
LEFT_OUT_URL = f"http://{LEFT_OUT_HOST}/"
_SERVICE_URL = re.compile(
    r"https://(?:hooks\.slack\.com|(?:\w+\.)?discord(?:app)?\.com/api/webhooks|hc-ping\.com|api\.telegram\.org"
    r"|ntfy\.sh|api\.pushover\.net|events\.(?:eu\.)?pagerduty\.com|api\.(?:eu\.)?opsgenie\.com|nosnch\.in"
    r"|[\w.-]+\.webhook\.office\.com|uptime\.betterstack\.com|cronitor\.link|heartbeat\.uptimerobot\.com"
    r"|[\w.-]+\.grafana\.net/(?:api|loki|otlp)|acme(?:-staging)?-v02\.api\.letsencrypt\.org|acme\.zerossl\.com)"
    r"(?![\w.-])[\w./:?=%~+-]*"
)
"""Public services at which the URL alone is enough to send something."""
_ADDRESS_SETTINGS = {
    "webhook URL": re.compile(
        r"(web_?hook|heartbeat|healthchecks?|ping|push|notif[a-z]+)_?(ur[il]|endpoint)$"
    ),
    "object store": re.compile(
        r"(^|_)(s3|object_?stor[a-z]+|bucket|minio|aws)_?(\w+_)?(endpoint|endpoint_?url)$|(^|_)s3_?(url|host)$"
    ),
    "mail server": re.compile(
        r"(smtp|(^|_)e?mail)_?(\w+_)?(host|hostname|smarthost|server)$|smtp_?(addr|address|url)$"
    ),
}
"""Matched against the last two keys of a setting, in lower case and joined by an underscore."""
_ADDRESS = re.compile(
    r"""(?P<before>["']?(?:\w+://)?)(?:[^/@\s]*@)?(?P<host>[^\s/:@"']+)(?P<port>:\d+)?(?:/\S*?)?(?P<after>["']?)"""
)
_RECEIVER_BLOCK = re.compile(
    r"^( +)(?:discord|email|msteams\w*|opsgenie|pagerduty|pushover|slack|sns|telegram|victorops|webex|webhook)"
    r"_configs: *\n(?:\1[ -].*(?:\n|\Z)| *\n)*",
    re.MULTILINE,
)
"""An integration in a template of Alertmanager's configuration, which is not YAML yet."""
_ASSIGNMENT = re.compile(r"^(\w+)=(\S+)$", re.MULTILINE)
_YAML_KEY = re.compile(r"\.ya?ml$|^(values|patch)$")  # keys whose text is embedded YAML
_YAML_HINT = re.compile(
    r"(?i)://|nfs|iscsi|cephfs|csi:|receivers|alerting|remote_?write|notifiers|resolvers|barman|backup|s3|smtp|mail|containers"
)
"""Embedded YAML without any of these words has nothing to remove, and is not parsed."""
_REMOTE_VOLUME_KEYS = ("nfs", "iscsi", "cephfs", "rbd", "glusterfs", "azureFile", "awsElasticBlockStore")
_SENDING_KEYS = {
    "remoteWrite": "remote write",
    "remote_write": "remote write",
    "certResolvers": "ACME resolver",
    "certificatesResolvers": "ACME resolver",
    "barmanObjectStore": "backup store",
    "backupTarget": "backup store",
    "defaultBackupStore": "backup store",
    "notifiers": "notification settings",
    "objectStorageConfig": "object store",
}
_GATUS_PROVIDERS = frozenset(
    {"custom", "discord", "email", "gotify", "matrix", "ntfy", "pushover", "slack", "telegram"}
)
VOLUME_FOLDER = "/var/local/clusterspec"


@dataclass(frozen=True, slots=True)
class Trimmer:
    """Trims manifests and Helm values, but keeps the addresses that stay inside the cluster.

    These include the `hosts` of the throwaway ingress, and SERVICE.NAMESPACE for any of the `namespaces`.
    """

    hosts: Collection[str] = ()
    namespaces: Collection[str] = ()
    replacer: secret_stores.Replacer | None = None

    def trim(self, body: Any) -> list[str]:
        """Change a manifest or Helm values in place. Return what was removed."""
        if get(body, "kind") == "CustomResourceDefinition":
            return []
        removed = [*_trim_persistent_volume(body), *_trim_database(body)]
        for mapping in yaml_files.iter_nested_mappings(body):
            removed += (*_trim_volume(mapping), *_trim_sidecars(mapping), *self._trim_senders(mapping))
            removed += (*_trim_backups(mapping), *self._trim_embedded(mapping))
        removed += self._trim_texts(body, "")
        if get(body, "kind") == "Secret":
            removed += self._trim_encoded(get(body, "data", default={}))
        return list(dict.fromkeys(removed))

    def trim_file(self, name: str, text: str, keep: str) -> str:
        """Return a file that is not YAML without its outside addresses, except those that occur in `keep`."""

        def replace_assignment(match: re.Match[str]) -> str:
            key, value = match[1], match[2]
            new_value = value if value in keep else self._trim_address(key, value)[0]
            return f"{key}={new_value}"

        text = _RECEIVER_BLOCK.sub(lambda match: match[0] if json.dumps(match[0])[1:-1] in keep else "", text)
        text = _SERVICE_URL.sub(lambda match: match[0] if match[0] in keep else LEFT_OUT_URL, text)
        return text if name.endswith((".sh", ".md")) else _ASSIGNMENT.sub(replace_assignment, text)

    def _is_external(self, address: object) -> bool:
        match = _ADDRESS.fullmatch(str(address))
        if match is None:
            return "://" in str(address) and "{{" not in str(address)
        host = match["host"].lower()
        is_service = host.partition(".")[2] in self.namespaces and "https" not in match["before"]
        return not (is_service or host in self.hosts or outside.is_internal_host(host))

    def _trim_embedded(self, mapping: dict[str, Any]) -> Iterator[str]:
        """Leave out or replace the manifests in a value such as `extraObjects`, like any other."""
        parents: list[Any] = [mapping, *(value for value in mapping.values() if isinstance(value, list))]
        for parent in parents:
            for key, value in reversed(_list_children(parent)):
                for manifest in list_embedded(value) if key != "patch" else ():
                    label = f"{manifest['kind']} {get(manifest, 'metadata', 'name', default='')}".strip()
                    if outside.explain_writer(manifest):
                        del parent[key]
                        if key == "manifest":  # the chart app-template requires one
                            mapping.update(enabled=False, manifest={"apiVersion": "v1", "kind": "ConfigMap"})
                        yield label
                    elif self.replacer and secret_stores.describe_replacement(manifest):
                        self.replacer.replace(manifest)
                        parent[key] = (
                            yaml_files.format_documents([manifest]) if isinstance(value, str) else manifest
                        )
                        yield f"real {label}"

    def _trim_senders(self, mapping: dict[str, Any]) -> Iterator[str]:
        for key in [key for key in _SENDING_KEYS if _is_set(mapping.get(key))]:
            entries = [mapping[key]] if isinstance(mapping[key], dict) else filter_mappings(mapping[key])
            urls = [entry.get("url") or entry.get("endpointURL") for entry in entries]
            if not urls or any(url is None or self._is_external(url) for url in urls):
                del mapping[key]
                yield _SENDING_KEYS[key]
        for receiver in filter_mappings(mapping.get("receivers")):
            for key in [key for key in receiver if key.endswith("_configs")]:
                del receiver[key]
                yield "alert receiver"
        is_gatus = "endpoints" in mapping or _GATUS_PROVIDERS & get(mapping, "alerting", default={}).keys()
        if is_gatus and get(mapping, "alerting", default={}):
            del mapping["alerting"]
            yield "alert receiver"
        if get(mapping, "alertmanagerConfiguration", "name"):
            del mapping["alertmanagerConfiguration"]
            yield "alert receiver"

    def _trim_texts(self, parent: Any, parent_key: str) -> Iterator[str]:
        """Trim all nested strings. A setting is named PARENT_KEY, or by `name` in a name/value pair such as `env`."""
        for key, value in _list_children(parent):
            name = str(key) if isinstance(parent, dict) else parent_key
            if not isinstance(value, str):
                yield from self._trim_texts(value, name)
                continue
            setting = (
                str(get(parent, "name", default=parent_key)) if key == "value" else f"{parent_key}_{name}"
            )
            text, removed = self._trim_text(setting, value)
            if removed:
                parent[key] = text
                yield from removed

    def _trim_encoded(self, data: dict[str, Any]) -> Iterator[str]:
        for key, value in data.items():
            with contextlib.suppress(ValueError):
                text, removed = self._trim_text(key, base64.b64decode(str(value), validate=True).decode())
                if removed:
                    data[key] = base64.b64encode(text.encode()).decode()
                    yield from removed

    def _trim_text(self, setting: str, text: str) -> tuple[str, list[str]]:
        """Return the new value of a setting, and what was removed from it."""
        if _YAML_KEY.search(setting.rpartition("_")[2]) and _YAML_HINT.search(text):
            documents = yaml_files.parse_if_valid(text)
            if documents and all(isinstance(document, dict | list) for document in documents):
                removed = [removal for document in documents for removal in self.trim(document)]
                return yaml_files.format_documents(documents) if removed else text, removed
        if "_configs:" in text and _RECEIVER_BLOCK.search(text):
            return _SERVICE_URL.sub(LEFT_OUT_URL, _RECEIVER_BLOCK.sub("", text)), ["alert receiver"]
        if urls := _SERVICE_URL.findall(text):
            names = ["ACME server" if url.startswith("https://acme") else "webhook URL" for url in urls]
            return _SERVICE_URL.sub(LEFT_OUT_URL, text), names
        if match := _ASSIGNMENT.fullmatch(text):  # a KEY=VALUE literal of a Kustomize generator
            value, removed = self._trim_address(match[1], match[2])
            return f"{match[1]}={value}", removed
        return self._trim_address(setting, text)

    def _trim_address(self, setting: str, text: str) -> tuple[str, list[str]]:
        match = _ADDRESS.fullmatch(text) if "." in text or "${" in text else None
        if match is None:
            return text, []
        words = re.sub(r"[^a-z0-9]+", "_", setting.lower())
        labels = [label for label, pattern in _ADDRESS_SETTINGS.items() if pattern.search(words)]
        if re.search(r"(smtps?|submissions?)://", match["before"]):
            labels = ["mail server"]
        if not (labels and self._is_external(text)):
            return text, []
        return f"{match['before']}{LEFT_OUT_HOST}{match['port'] or ''}{match['after']}", labels[:1]


def list_embedded(value: Any) -> list[dict[str, Any]]:
    """Return the manifest that a value is, as a mapping or as text, in a list of at most one."""
    is_text = isinstance(value, str) and "apiVersion:" in value and "\n---" not in value
    candidates = yaml_files.parse_if_valid(value) if is_text else [value]
    return [
        body
        for body in filter_mappings(candidates)
        if {"apiVersion", "kind"} <= body.keys() and {"metadata", "spec"} & body.keys()
    ]


def _trim_backups(mapping: dict[str, Any]) -> Iterator[str]:
    """Switch off the section of a chart's values that archives to an object store, and the recovery from it."""
    for key in ("backup", "backups"):
        section = get(mapping, key, default={})
        if str(section.get("enabled")).lower() == "true" and re.search(
            r"(?i)://|bucket|objectstore", str(section)
        ):
            mapping[key] = {"enabled": False}
            yield "backup store"
    if mapping.get("mode") == "recovery" and get(mapping, "recovery", default={}):
        del mapping["recovery"]
        mapping["mode"] = "standalone"
        yield "recovery from a backup"


def _list_children(parent: Any) -> list[tuple[Any, Any]]:
    """Return the keys and values of a mapping, or the indexes and items of a list."""
    if isinstance(parent, dict):
        return list(parent.items())
    return list(enumerate(parent)) if isinstance(parent, list) else []


def _is_set(value: Any) -> bool:
    is_off = str(value).lower() == "false" or str(get(value, "enabled")).lower() == "false"
    return bool(value) and not is_off


def _trim_persistent_volume(body: Any) -> Iterator[str]:
    spec = get(body, "spec", default={}) if get(body, "kind") == "PersistentVolume" else {}
    keys = [key for key in _REMOTE_VOLUME_KEYS if key in spec]
    keys += ["csi"] if outside.REMOTE_DRIVER.search(str(get(spec, "csi", "driver", default=""))) else []
    if keys:
        for key in (*keys, "mountOptions"):
            spec.pop(key, None)
        spec["hostPath"] = {
            "path": f"{VOLUME_FOLDER}/{get(body, 'metadata', 'name')}",
            "type": "DirectoryOrCreate",
        }
        yield "network volume"


def _trim_database(body: Any) -> Iterator[str]:
    """Remove the archiving of a CloudNativePG cluster, and its recovery from that archive."""
    if get(body, "kind") != "Cluster" or "cnpg.io" not in str(get(body, "apiVersion")):
        return
    spec = get(body, "spec", default={})
    for key in ("backup", "plugins", "externalClusters"):
        if "barman" in str(spec.get(key)):
            del spec[key]
            yield "backup store"
    if "externalClusters" not in spec and get(spec, "bootstrap", "recovery", "source"):
        recovery = spec["bootstrap"].pop("recovery")
        spec["bootstrap"]["initdb"] = {
            key: recovery[key] for key in ("database", "owner", "secret") if key in recovery
        }
        yield "recovery from a backup"


def _trim_volume(mapping: dict[str, Any]) -> Iterator[str]:
    keys = [
        key
        for key in _REMOTE_VOLUME_KEYS
        if {"server", "targetPortal", "monitors"} & {*get(mapping, key, default={})}
    ]
    keys += ["csi"] if outside.REMOTE_DRIVER.search(str(get(mapping, "csi", "driver", default=""))) else []
    if keys:
        for key in keys:
            del mapping[key]
        mapping["emptyDir"] = {}
        yield "network volume"
    elif mapping.get("type") == "nfs" and "server" in mapping:  # the chart app-template
        for key in ("server", "path"):
            mapping.pop(key, None)
        mapping["type"] = "emptyDir"
        yield "network volume"
    if outside.classify_kind("outside", {"apiVersion": f"{get(mapping, 'dataSourceRef', 'apiGroup')}/v1"}):
        del mapping["dataSourceRef"]
        yield "recovery from a backup"


def _drop_dependencies(container: dict[str, Any], removed: Collection[str]) -> None:
    """The chart app-template rejects a `dependsOn` that names no container."""
    names = container.pop("dependsOn", None) or []
    if kept := [name for name in ([names] if isinstance(names, str) else names) if name not in removed]:
        container["dependsOn"] = kept


def _trim_sidecars(mapping: dict[str, Any]) -> Iterator[str]:
    """Remove the containers that reach external systems, unless no main container would remain."""
    if all(map(outside.classify_container, outside.list_containers(mapping.get("containers")))):
        return
    for key in ("containers", "initContainers"):
        for container in filter(outside.classify_container, outside.list_containers(mapping.get(key))):
            containers = mapping[key]
            if isinstance(containers, dict):
                mapping[key] = {name: other for name, other in containers.items() if other is not container}
                for other in filter_mappings([*mapping[key].values()]):
                    _drop_dependencies(other, containers.keys() - mapping[key].keys())
            else:
                mapping[key] = [other for other in containers if other is not container]
            yield f"container that {outside.classify_container(container)}"
