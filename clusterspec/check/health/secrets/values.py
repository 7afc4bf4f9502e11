"""Detect malformed Secret values. A snapshot records only the type of flaw, never the value."""

import base64
import re
from collections.abc import Iterator, Mapping

from clusterspec.check.health.fields import PodIndex, get_containers
from clusterspec.check.health.logs.lines import CREDENTIALS_REFUSED_PATTERN
from clusterspec.check.health.network import port_variables
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Level, Rule
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.core.redaction.names import is_secret

NOT_DECRYPTED = Rule(
    "NotDecrypted",
    summary="A value of a Secret that is in use is still encrypted by SOPS.",
    remediation="Set spec.decryption in the Kustomization that applies the Secret.",
    failing="A pod reads a value that begins with `ENC[AES256_GCM,`.",
    harmless="Nothing reads that Secret.",
    check="references",
    needs=("Secret",),
)
NOT_RENDERED = Rule(
    "NotRendered",
    summary="A Secret in use contains an unsubstituted placeholder. This is harmless if the application expands it.",
    remediation="Define the placeholder's variable in the template or substitution that generates the Secret.",
    failing="A pod reads the value `${DB_PASSWORD}`.",
    harmless="The value is a script that contains a variable.",
    check="references",
    level="warning",
    needs=("Secret",),
)
NOT_DECODED = Rule(
    "NotDecoded",
    summary="A file in a Secret is base64-encoded twice. The key's name indicates the expected file format.",
    remediation="Encode the value only once. In an ExternalSecret, set `decodingStrategy: Base64`.",
    failing="The mounted `store.p12` is base64 text.",
    harmless="`session.key` is a random key in base64.",
    check="references",
    level="warning",
    needs=("Secret",),
)
EMPTY_VALUE = Rule(
    "EmptyValue",
    summary="A variable from a Secret is empty, and the container logs an error about it or an authentication failure.",
    remediation="Set a value for the empty key in the Secret.",
    failing="API_KEY is empty, and the pod logs `API_KEY is not set`.",
    harmless="A chart leaves the credential of an unused feature empty.",
    check="references",
    level="warning",
    needs=("Secret", CONTAINER_LOGS),
)
TRAILING_NEWLINE = Rule(
    "TrailingNewline",
    summary="A variable from a Secret ends with a newline, and the container logs an error about it or an "
    "authentication failure.",
    remediation="Store the value without the trailing newline, for example with `printf %s`.",
    failing="The password was made by `echo | base64`, and the server refuses it.",
    harmless="The program trims the value, and logs no error.",
    check="references",
    level="warning",
    needs=("Secret", CONTAINER_LOGS),
)
ENCODED_TWICE = Rule(
    "EncodedTwice",
    summary="A variable from a Secret is base64-encoded twice, and the container logs an error about it or an "
    "authentication failure.",
    remediation="Encode the value only once: `stringData` takes the plain value.",
    failing="An encoded password is in `stringData`, and the server refuses it.",
    harmless="The value is a random key in base64.",
    check="references",
    level="warning",
    needs=("Secret", CONTAINER_LOGS),
)

FLAWS_FIELD = "flaws"
"""The field that is added to a redacted Secret. It maps each rule name to the keys with that flaw."""
_FLAW_PATTERNS: Mapping[Rule, re.Pattern[str]] = {
    NOT_DECRYPTED: re.compile(r"ENC\[AES256_GCM,data:"),
    # ${DB_PASSWORD}    postgres://app:<no value>@db
    NOT_RENDERED: re.compile(r"\$\{[A-Z_][A-Z0-9_]*\}\s*\Z|[^\n]{0,500}<no value>"),
    EMPTY_VALUE: re.compile(r"\Z"),
    TRAILING_NEWLINE: re.compile(r"[^\n]+\n\Z"),
    # aHVudGVyMg==
    ENCODED_TWICE: re.compile(r"(?:[A-Za-z0-9+/]{4}){1,500}[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]{2}\Z"),
    NOT_DECODED: re.compile(r"[A-Za-z0-9+/\n]{64,}={0,2}\s*\Z"),
}
_DESCRIPTIONS: Mapping[Rule, str] = {
    NOT_DECRYPTED: "is still encrypted by SOPS",
    NOT_RENDERED: "contains an unsubstituted placeholder",
    EMPTY_VALUE: "is empty",
    TRAILING_NEWLINE: "ends with a newline",
    ENCODED_TWICE: "is base64-encoded twice",
    NOT_DECODED: "is a file that is still encoded in base64",
}
_REPORTED_WITHOUT_LOG = (NOT_DECRYPTED, NOT_RENDERED, NOT_DECODED)
_FILE_NAME = re.compile(r".+\.(?:crt|pem|p12|pfx|jks|keytab|sso|zip|gz|json|ya?ml|toml|conf|ini)")
"""Matches the names of files whose correct content is never plain base64 text."""


def detect_flaws(plain: dict[str, str]) -> dict[str, list[str]]:
    """Map the rule name of each flaw to the keys that have it. `plain` is the Secret's decoded data."""
    keys_by_rule = {
        rule: [key for key in plain if pattern.match(plain[key])] for rule, pattern in _FLAW_PATTERNS.items()
    }
    keys_by_rule[ENCODED_TWICE] = [key for key in keys_by_rule[ENCODED_TWICE] if _is_encoded_text(plain[key])]
    keys_by_rule[NOT_DECODED] = [key for key in keys_by_rule[NOT_DECODED] if _FILE_NAME.fullmatch(key)]
    return {rule.reason: keys for rule, keys in keys_by_rule.items() if keys}


def _is_encoded_text(value: str) -> bool:
    """Whether a base64 value decodes to printable text. A random key decodes to binary data instead."""
    try:
        return base64.b64decode(value, validate=True).decode("ascii").strip().isprintable()
    except ValueError:
        return False


def _flawed_keys(snapshot: Snapshot, secret: Ref) -> list[tuple[Rule, str]]:
    recorded_flaws = mapping_or_empty(snapshot.get(secret), FLAWS_FIELD)
    return [(rule, key) for rule in _FLAW_PATTERNS for key in recorded_flaws.get(rule.reason, ())]


def _build_finding(
    rule: Rule, secret: Ref, key: str, workload: Ref, *evidence: Evidence, level: Level | None = None
) -> Finding:
    message = f"its key {key} {_DESCRIPTIONS[rule]}, and {workload} reads it"
    return Finding.of(
        rule, secret, message, *evidence, level=level, related=(workload,), needed_by=(workload,), latent=True
    )


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report Secret values in use that are malformed regardless of the application."""
    for secret in snapshot.of("Secret"):
        for rule, key in _flawed_keys(snapshot, secret):
            if rule in _REPORTED_WITHOUT_LOG:
                uses = snapshot.derived(ReferenceIndex).to.get(secret, ())
                yield from (
                    _build_finding(rule, secret, key, workload)
                    for workload, use in uses
                    if use.key in {"", key}
                )


def find_blamed_variables(snapshot: Snapshot, pod: Ref, container: str, log: Evidence) -> Iterator[Finding]:
    """Report malformed Secret values that may explain an error in a container's log.

    An environment variable is reported if the log names it, or if it is a credential and the log shows an
    authentication failure. The finding is a problem if the log names the variable or the container has no other
    credential. Variables with a wrong Service port (see `port_variables`) are reported too.
    """
    yield from port_variables.confirm_wrong_ports(snapshot, pod, container, log)
    variables = [*_list_secret_variables(snapshot, pod, container)]
    authentication_failed = CREDENTIALS_REFUSED_PATTERN.search(log.text) is not None
    credentials = [name for name, _, _ in variables if authentication_failed and is_secret(name)]
    workload = snapshot.derived(PodIndex).top(pod)
    for name, secret, key in variables:
        certain = credentials == [name] or re.search(rf"\b{re.escape(name)}\b", log.text)
        for rule in (rule for rule, flawed in _flawed_keys(snapshot, secret) if flawed == key):
            if certain:
                yield _build_finding(rule, secret, key, workload, log, level="problem")
            # Charts leave the credentials of unused features empty.
            elif name in credentials and rule is not EMPTY_VALUE:
                yield _build_finding(rule, secret, key, workload, log)


def _list_secret_variables(snapshot: Snapshot, pod: Ref, container: str) -> Iterator[tuple[str, Ref, str]]:
    """Yield the name, the Secret and the key of each variable that a container takes from a Secret."""
    for spec in (spec for spec in get_containers(snapshot.get(pod)) if spec["name"] == container):
        for variable in filter_mappings(spec.get("env")):
            if source := mapping_or_empty(variable, "valueFrom", "secretKeyRef"):
                yield variable["name"], Ref("Secret", pod.namespace, source.get("name", "")), source["key"]
        for source in filter_mappings(spec.get("envFrom")):
            secret = Ref("Secret", pod.namespace, mapping_or_empty(source, "secretRef").get("name", ""))
            for key in mapping_or_empty(snapshot.get(secret), "data"):
                yield source.get("prefix", "") + key, secret, key
