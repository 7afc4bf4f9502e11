"""Removes secrets from objects and logs.

No pattern recognizes every secret, so free-form values are reduced to what the analyzers need: names, small numbers
and hostnames. Secrets and ConfigMaps keep their keys. Messages and logs are kept, but likely secrets, the values of
the cluster's Secrets, and token-like words from any setting are redacted.
"""

import base64
import json
import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from datetime import UTC, datetime
from enum import Enum, auto
from typing import Any, cast
from urllib.parse import parse_qsl, quote, quote_plus, unquote

from clusterspec.check.health.backups import tools as backup_tools
from clusterspec.check.health.certificates.x509 import parse_public_fields
from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.check.health.logs import signatures
from clusterspec.check.health.network import corefile, port_variables
from clusterspec.check.health.network.addresses import (
    extract_addresses,
    extract_listen_ports,
    is_address_variable,
    parse_host_ports,
)
from clusterspec.check.health.operators.status_parts import Part, has_standard_conditions
from clusterspec.check.health.pods import probe_commands
from clusterspec.check.health.references.index import SECRET_ANNOTATION_PATTERN
from clusterspec.check.health.secrets.values import FLAWS_FIELD, detect_flaws
from clusterspec.check.health.snapshot import Log, Snapshot
from clusterspec.check.health.snapshots import free_text, kept_fields, tokens
from clusterspec.check.health.snapshots.deduplication import PodFieldDeduplicator
from clusterspec.check.health.snapshots.masking import SecretMasker
from clusterspec.check.health.storage import data_paths
from clusterspec.check.health.workloads import history
from clusterspec.core.jsonobjects import JsonObject, get_mapping, mapping_or_empty
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.redaction import connections
from clusterspec.core.redaction.fields import list_secret_values
from clusterspec.core.redaction.names import is_credential, may_be_secret
from clusterspec.core.redaction.redactor import MIN_DISTINCTIVE_LENGTH
from clusterspec.probes.capacity import counts

REDACTED = free_text.REDACTED
_BUILT_IN_API_VERSION = re.compile(r"(?:(?:apps|batch|policy|autoscaling|[a-z.]+\.k8s\.io)/)?v\w+")
_NON_SECRET_NAME = re.compile(
    r"(?i)(?:^|[-_.])(?:user(?:name)?|host(?:name)?|port|(?:db)?name|database|namespace|type)$"
)
_HARMLESS = re.compile(r"(?i)\d{0,5}|true|false|\[redacted\](?: //[a-z0-9.:-]+| :\d+)*")
_OPTION = re.compile(r"--[a-z][a-z.-]{0,60}(?:=|$)|--[a-z]+(?:\.[a-z][a-zA-Z]{0,40}){1,6}(?:=|$)|-[a-zA-Z]$")
_OBJECT_NAME = re.compile(r"(?:[a-z0-9-]+/)?[a-z0-9.-]+")
_NAMES = re.compile(r"[a-z0-9, -]+")
_PROGRAM = re.compile(r"[\w./+-]{1,80}")
_KEPT_ANNOTATION = re.compile(
    r"(?:[\w.-]+\.)?(?:kubernetes\.io|k8s\.io|cert-manager\.io|fluxcd\.io|helm\.sh|metallb\.(?:io|universe\.tf)|"
    r"argoproj\.io|bitnami\.com)/(?!.*(?:snippet|change-cause|description|url|header|config|auth))"
)
_KEPT_FIELD = re.compile(
    r"(?i:.*(?:name|names|namespace|namespaces|ref|kind|class|policy|interval|timeout|version|hosts?|port|mode|"
    r"schedule|selector|labels|time|timestamp))|key|property|group|apiGroup|type|path|chart|branch|tag|semver|"
    r"operator|from|image|protocol|provider|duration|renewBefore|addresses|ipAddressPools|match|storage|size|role|"
    r"podCIDRs|time[zZ]one|cron|schedules|defaultAction|mergeType|sourceRange|clientCIDRs"
)
_DROPPED_FIELDS = frozenset(
    {
        "values",
        "valuesObject",
        "parameters",
        "substitute",
        "patches",
        "encryptedData",
        "stringData",
        "volumeAttributes",
        "options",
        "mountOptions",
        "httpHeaders",
        "openAPIV3Schema",
        "caBundle",
        "request",
        "certificate",
        "images",
    }
)
_SETTING_MAPS = frozenset({"data", "env", "config"})
_LABEL_MAPS = frozenset({"labels", "matchLabels", "nodeSelector"})
_POSSIBLE_MEMBER_NAMES = (_DROPPED_FIELDS - {"valuesObject"}).union(
    _SETTING_MAPS, _LABEL_MAPS, ("annotations", "args", "command")
)
"""Fields with a treatment of their own. In a custom status, a user may have given such a name to a disk or a pool."""
_STATE_WORDS = re.compile(r"[A-Za-z_ -]{1,60}")
_HEADER_LISTS = frozenset({"headers", "queryParams", "set", "add"})
"""Gateway API route fields that list the names and values of headers or query parameters."""
_PLAIN = re.compile(r"(?!.*://)[\w./:-]*")
_DATA_KEY = re.compile(r"[^\n=]{0,253}")
_LISTS_SHARED_BY_PODS = frozenset({"args", "command", "containers", "env", "initContainers", "tolerations"})
_MESSAGE_FIELDS = frozenset({"message", "note", "error", "lastError", "reason"})
_SHORTEST_PASSWORD = 4
_LONGEST_VALUE = 8192


class _Section(Enum):
    """The part of an object that is being scrubbed."""

    BUILT_IN = auto()  # fields that Kubernetes defines
    CUSTOM_SPEC = auto()  # arbitrary values from the user
    CUSTOM_STATUS = auto()  # arbitrary text from a controller


class Scrubber:
    """Scrubs objects in place. Pass all objects to `objects`, then call `finish` once.

    Each string is treated in one of three ways:

    * A setting (any free-form value) is reduced to its addresses: "postgres://app:pw@db" becomes "[redacted] //db".
    * A kept value (a field that Kubernetes defines, or that `_KEPT_FIELD` matches) loses only embedded credentials.
    * A message may quote a secret of any object. `objects` collects the secrets; `finish` redacts messages and logs.
    """

    def __init__(self) -> None:
        self._services: set[str] = set()
        self._names: set[str] = set()
        self._secret_names_by_value: dict[str, str] = {}
        self._message_fields: list[tuple[Any, str | int]] = []  # (container, key or index) of each message
        self._scrubbed_lists: dict[int, object] = {}  # by id, because pods share lists
        self._scrubbed_settings: dict[str, str] = {}  # a cache, by original value
        self._kept_values: dict[str, str] = {}  # the same for fields that stay visible
        self._queries: set[str] = set()  # query strings of probes and hooks
        self._settings: set[str] = set()  # original values, which may contain tokens
        self._public_names: set[str] = set()  # images and hostnames
        # (mapping, key, value without the hosts, hosts) of each setting that may be a login rather than an address
        self._ambiguous_hosts: list[tuple[JsonObject, str, str, list[str]]] = []
        self._lookup_snapshot = Snapshot((), datetime.now(UTC), {})  # for resolving Service names

    def objects(self, items: Collection[JsonObject]) -> None:
        """Remove all free-form values from the objects."""
        for item in items:
            metadata = item["metadata"]
            self._names.update((metadata["name"], metadata.get("namespace") or ""))
            if item["kind"] == "Pod":
                probe_commands.record_probe_programs(item)
            elif item["kind"] == "Service":
                self._services.update((metadata["name"], f"{metadata['name']}.{metadata.get('namespace')}"))
        self._lookup_snapshot = Snapshot(
            (item for item in items if item["kind"] in {"Service", "Namespace", "Secret"}),
            datetime.now(UTC),
            {},
        )
        rollouts = [*history.compare_all_revisions(items)]
        deduplicate = PodFieldDeduplicator()
        for item in items:
            deduplicate(item)
        for item in items:
            preserved_fields = kept_fields.extract_fields(item)
            self._scrub_object(item)
            for parent, key, value in preserved_fields:
                parent[key] = (
                    self._scrub_address(value)
                    if isinstance(value, str)
                    else [*map(self._scrub_address, value)]
                )
        for workload, rollout in rollouts:
            workload["metadata"][history.ROLLOUT_FIELD] = rollout
            self._message_fields += ((rollout["changes"], index) for index in range(len(rollout["changes"])))

    def add_secrets(self, secrets: Collection[JsonObject]) -> None:
        """Scrub Secrets that were read after the call of `objects`."""
        for secret in secrets:
            self._names.add(secret["metadata"]["name"])
            self._scrub_object(secret)

    def redact_lines(self, log: str) -> str:
        """Redact only the lines of a long log that contain a known secret. An alternative to `finish`."""
        secrets = self._select_secrets(log)
        if not secrets:
            return log
        masker = SecretMasker(secrets, {*self._names, *self._public_names}, self._kept_values.values())
        forms = [
            part for value in secrets for form in _list_forms(value) for part in form.splitlines() if part
        ]
        return "\n".join(
            masker.text(line) if any(map(line.__contains__, forms)) else line for line in log.split("\n")
        )

    def _select_secrets(self, text: str) -> dict[str, str]:
        """Return the secrets that occur in a text. Computing all encodings of thousands would take seconds."""
        for token in tokens.find_leaked_tokens(text, self._settings, (*self._names, *self._public_names)):
            self._secret_names_by_value.setdefault(token, "a setting")
        return {
            value: name
            for value, name in self._secret_names_by_value.items()
            if value not in self._names and any(map(text.__contains__, _list_forms(value)))
        }

    def finish(self, logs: Iterable[Log] = ()) -> tuple[Log, ...]:
        """Redact the messages in the objects; return the redacted logs."""
        logs = tuple(logs)
        log_text = "\n".join(f"{log.text}\n{log.errors}" for log in logs)
        self._drop_unconfirmed_hosts(log_text)
        full_text = "\n".join({*(parent[key] for parent, key in self._message_fields), log_text})
        secrets = self._select_secrets(full_text)
        masker = SecretMasker(secrets, {*self._names, *self._public_names}, self._kept_values.values())
        queries = sorted((query for query in self._queries if query in full_text), key=len, reverse=True)

        def redact_text(text: str) -> str:
            for query in queries:
                text = re.sub(rf"(?<=[\w/]){re.escape(query)}(?![\w=&])", "", text)
            return masker.text(text)

        cache: dict[str, str] = {}
        for parent, key in self._message_fields:
            text = parent[key]
            parent[key] = cache.get(text) or cache.setdefault(text, redact_text(text))
        return tuple(replace(log, text=redact_text(log.text), errors=redact_text(log.errors)) for log in logs)

    def _drop_unconfirmed_hosts(self, log_text: str) -> None:
        """Drop ambiguous hosts such as `admin:1234`, a possible login, unless a log shows a failed lookup."""
        lines = log_text.splitlines() if self._ambiguous_hosts else ()
        unresolved = set(
            re.findall(r"[a-z0-9-]+", " ".join(filter(signatures.UNRESOLVED_HOST_PATTERN.search, lines)))
        )
        for parent, key, value_without_hosts, hosts in self._ambiguous_hosts:
            if not any(host.partition(".")[0] in unresolved for host in hosts):
                parent[key] = value_without_hosts

    def _scrub_object(self, item: JsonObject) -> None:
        """Scrub one object. Checks that need the original values run first, and store their results in it."""
        metadata, version = item["metadata"], str(item.get("apiVersion") or "v1")
        managers = [_summarize_managed_fields(entry) for entry in metadata.pop("managedFields", None) or ()]
        if item["kind"] == "ConfigMap" and version == "v1":
            self._scrub_config_map(item)
        elif item["kind"] == "Secret" and version == "v1":
            self._scrub_secret(item)
        elif item["kind"] == "ControllerRevision":
            item.pop("data", None)  # any operator may store anything here
        self._inspect_containers(item)
        is_custom = not _BUILT_IN_API_VERSION.fullmatch(version)
        backup_values = backup_tools.extract_preserved_values(item)
        self._scrub_fields(metadata, _Section.BUILT_IN)
        rest = {key: item[key] for key in item.keys() - {"apiVersion", "kind", "metadata", "status"}}
        if item["kind"] == "Event":
            self._scrub_fields(item, _Section.BUILT_IN)
        elif is_custom or item["kind"] not in {"Secret", "ConfigMap"}:
            self._scrub_fields(rest, _Section.CUSTOM_SPEC if is_custom else _Section.BUILT_IN)
            item.update(rest)
            for key in _DROPPED_FIELDS & item.keys():
                del item[key]
        backup_tools.restore_preserved_values(item, backup_values)
        if isinstance(item.get("status"), dict):
            self._scrub_fields(item["status"], _Section.CUSTOM_STATUS if is_custom else _Section.BUILT_IN)
        elif "status" in item:
            del item["status"]
        if managers and item["kind"] not in {"Pod", "Event"}:
            metadata["managedFields"] = managers

    def _inspect_containers(self, item: JsonObject) -> None:
        for container in get_containers(get_pod_template(item)):
            self._public_names.add(str(container.get("image")))
            may_keep_data = item["kind"] in {"Deployment", "StatefulSet"}
            if may_keep_data and (settings := data_paths.find_unmounted_data_settings(container)):
                container[data_paths.UNMOUNTED_DATA_FIELD] = settings

    def _scrub_config_map(self, item: JsonObject) -> None:
        if size := counts.data_size_if_large(item):
            item[counts.SIZE_FIELD] = size
        if refused := corefile.find_refused_services(item, self._lookup_snapshot.of("Service")):
            item[corefile.REFUSED_SERVICES_FIELD] = refused
        item["data"] = dict(get_mapping(item, "data"))
        for key in item["data"]:
            self._scrub_variable(item["data"], key, key)
        item["data"].update(dict.fromkeys(item.pop("binaryData", None) or (), REDACTED))

    def _scrub_secret(self, item: JsonObject) -> None:
        if "data" not in item and "stringData" not in item:
            return
        plain = {key: _decode_base64(str(value or "")) for key, value in get_mapping(item, "data").items()}
        plain.update((key, str(value)) for key, value in get_mapping(item, "stringData").items())
        item.pop("stringData", None)
        for key, value in plain.items():
            self._remember_secret(key, value, secret=True)
        if validity := parse_public_fields(plain.get("tls.crt", "")):
            item["status"] = validity
        if value_flaws := detect_flaws(plain):
            item[FLAWS_FIELD] = value_flaws
        namespace = item["metadata"].get("namespace") or ""
        if wrong_ports := port_variables.find_wrong_ports(self._lookup_snapshot, namespace, plain):
            item[port_variables.WRONG_PORTS_FIELD] = {
                key: str(service) for key, service in wrong_ports.items()
            }
        item["data"] = {key: value and REDACTED for key, value in plain.items()}

    def _remember_secret(self, name: str, value: str, *, secret: bool) -> None:
        """Collect the parts of a value that `finish` must mask. `secret` means that the value is from a Secret."""
        start = value[:_LONGEST_VALUE]
        # A program may log the password of a connection string or of a file alone.
        parts = (*connections.list_passwords(start), *(list_secret_values(start) if secret else ()))
        self._secret_names_by_value.update(
            (form, name)
            for part in parts
            if len(part) >= _SHORTEST_PASSWORD
            for form in (part, unquote(part))
        )
        has_sensitive_name = may_be_secret(name) and "://" not in value and not _HARMLESS.fullmatch(value)
        # A generated password in base64 may begin with a slash.
        is_path = value.startswith("/") and not (secret and is_credential(name))
        public = (
            is_path or _NON_SECRET_NAME.search(name) or value.startswith((REDACTED, "-----BEGIN CERT", "$("))
        )
        min_length = _SHORTEST_PASSWORD if has_sensitive_name else MIN_DISTINCTIVE_LENGTH
        if (secret or has_sensitive_name) and not public and min_length <= len(value) <= _LONGEST_VALUE:
            self._secret_names_by_value[value.strip()] = name
        if len(value) >= MIN_DISTINCTIVE_LENGTH and not value.startswith((REDACTED, "-----BEGIN")):
            self._settings.add(value)

    def _scrub_variable(self, parent: JsonObject, key: str, name: str) -> None:
        """Scrub an environment variable or ConfigMap value, keeping its host even if no such Service exists."""
        value = str(parent[key])
        parent[key] = reduced = self._scrub_setting(name, value)
        addresses = () if may_be_secret(name) else parse_host_ports(name, value)
        if not addresses or not reduced.startswith(REDACTED) or "//" in reduced:
            return
        parent[key] = " ".join((reduced, *(_format_address(host, port) for host, port in addresses)))
        hosts = [host for host, _ in addresses]
        if is_address_variable(name) and all(port for _, port in addresses):
            self._public_names.update(hosts)
        else:
            self._ambiguous_hosts.append((parent, key, reduced, hosts))

    def _scrub_setting(self, name: str, value: str) -> str:
        """Reduce a value to a marker and its addresses, as in "[redacted] //db:5432". Harmless values stay."""
        self._remember_secret(name, value, secret=False)
        if may_be_secret(name) and "://" not in value:
            return value and REDACTED
        if value not in self._scrubbed_settings:
            endpoints = extract_addresses(value, self._services)
            self._public_names.update(host for host, _ in endpoints)
            hosts = (_format_address(host, port) for host, port in endpoints)
            safe_value = " ".join((REDACTED, *hosts, *(f":{port}" for port in extract_listen_ports(value))))
            self._scrubbed_settings[value] = value if _HARMLESS.fullmatch(value) else safe_value
        return self._scrubbed_settings[value]

    def _scrub_kept(self, value: str) -> str:
        """Redact the secrets in a kept field, and remember them because messages may repeat them."""
        safe_value = value if _PLAIN.fullmatch(value) else free_text.redact_field(value)
        if safe_value != value:
            self._remember_secret("a setting", value, secret=False)
        return safe_value

    def _scrub_address(self, value: str) -> str:
        return kept_fields.strip_url_credentials(self._scrub_kept(value))

    def _scrub_request(self, request: JsonObject) -> None:
        """Remove the query string of a probe or hook, and remember it because Events and logs repeat it."""
        full_text = str(request["path"])
        path = re.split(r"[?#;]", full_text, maxsplit=1)[0]
        request["path"] = free_text.redact_long_tokens(path)
        if request["path"] != full_text:
            self._settings.add(full_text)
        if query := full_text[len(path) :]:
            self._queries.add(query)
            for name, value in parse_qsl(query[1:]):
                self._remember_secret(name, value, secret=False)

    def _scrub_command(self, words: Iterable[object], *, program: bool) -> Iterator[str]:
        """Scrub a command line, keeping the program and the option names."""
        previous_word, texts = "", [str(word) for word in words]
        self._secret_names_by_value.update(
            dict.fromkeys(tokens.find_password_arguments(" ".join(texts)), "-p")
        )
        for number, word in enumerate(texts):
            if program and not number and _PROGRAM.fullmatch(word):
                yield word
            elif option := _OPTION.match(word):
                yield option[0] + self._scrub_setting(option[0].rstrip("="), word[option.end() :])
            else:
                is_option_value = previous_word.startswith("--") and "=" not in previous_word
                yield self._scrub_setting(previous_word if is_option_value else "", word)
            previous_word = word

    def _scrub_fields(self, node: JsonObject, section: _Section) -> None:
        for key, value in tuple(node.items()):
            if isinstance(value, str):
                node[key] = self._scrub_string(node, key, section)
            elif (
                section is _Section.CUSTOM_STATUS and key in _POSSIBLE_MEMBER_NAMES and _contains_state(value)
            ):
                node[key] = self._scrub_around_state(key, value)
            elif key in _DROPPED_FIELDS and not (key == "values" and "operator" in node):
                del node[key]
            elif isinstance(value, dict):
                self._scrub_mapping(key, cast("JsonObject", value), section)
            elif isinstance(value, list):
                node[key] = self._scrub_list(key, cast("list[Any]", value), section)

    def _scrub_around_state(self, name: str, value: Any) -> object:
        """Keep the conditions and states in a value, with their messages and times. All else counts as a setting."""
        if not _contains_state(value):
            return self._scrub_setting(name, str(value))
        if isinstance(value, list):
            return [self._scrub_around_state(name, element) for element in cast("list[Any]", value)]
        if has_standard_conditions(value):
            self._scrub_fields(value, _Section.CUSTOM_STATUS)
            return value
        states = _list_state_keys(value)
        kept_keys = {*states, *_MESSAGE_FIELDS, "kind", "name"} if states else set[str]()
        for key, member in tuple(value.items()):
            if isinstance(member, str) and (key in kept_keys or parse_timestamp(member)):
                value[key] = self._scrub_string(value, key, _Section.CUSTOM_STATUS)
            else:
                value[key] = self._scrub_around_state(key, member)
        return value

    def _scrub_string(self, node: JsonObject, key: str, section: _Section) -> str:
        """Return the scrubbed `node[key]`. Messages, URLs and custom status text are also queued for `finish`."""
        value: str = node[key]
        # Next to a remoteRef, secretKey holds a key name, not a secret.
        if key == "secretKey" and "remoteRef" in node:
            return value
        if section is _Section.CUSTOM_SPEC and (not _KEPT_FIELD.fullmatch(key) or _holds_secret(node, key)):
            return self._scrub_setting(key, value)
        is_custom_status = section is _Section.CUSTOM_STATUS
        if is_custom_status and may_be_secret(key) and not _KEPT_FIELD.fullmatch(key):
            return value if key in _list_state_keys(node) else REDACTED
        is_word_or_timestamp = value.isalnum() or value.endswith("Z")
        if key in _MESSAGE_FIELDS or "://" in value or (is_custom_status and not is_word_or_timestamp):
            self._message_fields.append((node, key))
            return value if key in _MESSAGE_FIELDS else self._scrub_kept(value)
        return self._kept_values.get(value) or self._kept_values.setdefault(value, self._scrub_kept(value))

    def _scrub_mapping(self, key: str, value: JsonObject, section: _Section) -> None:
        if key == "annotations":
            value.pop("kubectl.kubernetes.io/last-applied-configuration", None)
            for name, text in value.items():
                if _is_kept_annotation(name, str(text)):
                    value[name] = self._scrub_kept(str(text))
                    self._message_fields.append((value, name))
                else:
                    value[name] = self._scrub_setting(name, str(text))
        elif key in _SETTING_MAPS and section is not _Section.BUILT_IN:
            value.update({name: self._scrub_setting(name, str(setting)) for name, setting in value.items()})
        elif key not in _LABEL_MAPS:
            if key == "httpGet" and value.get("path"):
                self._scrub_request(value)
            self._scrub_fields(value, section)

    def _scrub_list(self, key: str, values: list[Any], section: _Section) -> list[Any]:
        if id(values) in self._scrubbed_lists:
            return values
        if key in _LISTS_SHARED_BY_PODS:
            self._scrubbed_lists[id(values)] = values
        if key in {"args", "command"}:
            values[:] = self._scrub_command(values, program=key == "command")
            return values
        for number, element in enumerate(values):
            if isinstance(element, dict):
                entry = cast("JsonObject", element)
                is_setting = key == "env" or key in _HEADER_LISTS or section is not _Section.BUILT_IN
                if is_setting and isinstance(entry.get("value"), str):
                    self._scrub_variable(entry, "value", str(entry.get("name", "")))
                self._scrub_fields(entry, section)
            elif isinstance(element, list):
                values[number] = self._scrub_list(key, cast("list[Any]", element), section)
            elif isinstance(element, str) and section is _Section.CUSTOM_STATUS and key == "validationErrors":
                self._message_fields.append((values, number))
            elif isinstance(element, str):
                is_kept = section is _Section.BUILT_IN or key == "values" or _KEPT_FIELD.fullmatch(key)
                values[number] = self._scrub_kept(element) if is_kept else self._scrub_setting(key, element)
        return values


def _list_state_keys(node: JsonObject) -> list[str]:
    return [key for key, state in Part((), node).states().items() if _STATE_WORDS.fullmatch(state)]


def _contains_state(value: object) -> bool:
    """Whether a value has conditions, a phase or a similar field, at any depth."""
    if isinstance(value, list):
        return any(map(_contains_state, cast("list[object]", value)))
    node = mapping_or_empty(value)
    return bool(node) and (
        bool(_list_state_keys(node))
        or has_standard_conditions(node)
        or any(map(_contains_state, node.values()))
    )


def _is_kept_annotation(name: str, text: str) -> bool:
    is_allowlisted = _KEPT_ANNOTATION.match(name) and not may_be_secret(name)
    names_volumes = name in backup_tools.VELERO_VOLUME_ANNOTATIONS and _NAMES.fullmatch(text)
    return bool(
        is_allowlisted
        or names_volumes
        or (SECRET_ANNOTATION_PATTERN.fullmatch(name) and _OBJECT_NAME.fullmatch(text))
    )


def _holds_secret(node: JsonObject, field: str) -> bool:
    """Whether a host field has credentials, or a `key` field holds key material, as in a Route's `tls`."""
    value = node[field]
    if field != "key":
        return "@" in value and "://" not in value and field.lower().endswith("host")
    is_selector = any(other.lower().endswith(("name", "operator", "property")) for other in node)
    return not _DATA_KEY.fullmatch(value) or not (is_selector or free_text.redact_long_tokens(value) == value)


def _format_address(host: str, port: int) -> str:
    return f"//{host}:{port}" if port else f"//{host}"


def _summarize_managed_fields(entry: JsonObject) -> JsonObject:
    """Reduce a managedFields entry to its manager, time and top two levels of fields."""
    fields = [
        f"{top[2:]}.{inner[2:]}"
        for top, children in get_mapping(entry, "fieldsV1").items()
        for inner in cast("JsonObject", children or {})
        if inner.startswith("f:") and top != "f:status"
    ]
    entry_summary = {key: entry[key] for key in ("manager", "time", "subresource", "fields") if key in entry}
    return {"fields": fields, **entry_summary}


def _decode_base64(value: str) -> str:
    try:
        return base64.b64decode(value, validate=True).decode(errors="replace")
    except ValueError:
        return value


def _list_forms(value: str) -> set[str]:
    """Return a value as programs usually log it: plain, in base64, in a URL and in JSON."""
    forms = {value, _encode_base64_prefix(value)}
    if not value.isalnum() and "\n" not in value:
        encoded = value.encode(errors="replace")
        forms |= {quote(encoded, safe=""), quote_plus(encoded), json.dumps(value)[1:-1]}
    return forms


def _encode_base64_prefix(value: str) -> str:
    return base64.b64encode(value.encode(errors="replace")).decode()[:-4] or value
